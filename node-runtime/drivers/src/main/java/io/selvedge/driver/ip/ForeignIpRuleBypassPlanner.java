// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ip;

import io.selvedge.model.Cidr;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.plan.KernelIpResource;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Computes the {@code goto} routing rules that make packets for the fabric skip the rules of other
 * programs and continue at Selvedge's first rule.
 *
 * <p>A fixed priority cannot guarantee that Selvedge's rules come first. Programs such as
 * wg-quick(8) add rules without a priority, and the kernel inserts those before the existing rules.
 * A goto rule is therefore placed just before the first foreign rule, and exists only while there
 * is a foreign rule.
 *
 * @param rules the output of {@code ip -j -d rule show} for one address family
 */
record ForeignIpRuleBypassPlanner(List<IpCommandJsonObject> rules, boolean v6) {
  private record Jump(Cidr to, long priority, long target) {
    String ruleSpec() {
      return "to %s goto %d priority %d".formatted(to, target, priority) + IpCommandBatch.OWNER;
    }
  }

  /**
   * Returns one {@link KernelIpResource.ForeignRuleBypass} for each fabric prefix that has exactly
   * the {@code goto} routing rules that it needs to bypass other programs' rules. A prefix with a
   * missing or outdated goto rule is omitted, so that reconciliation repairs it. A prefix that is
   * no longer planned but still has a goto rule is included, so that reconciliation deletes the
   * rule.
   */
  Stream<KernelIpResource> precedences() {
    var protectedPrefixes = protectedPrefixes();
    var prefixes = new TreeSet<>(protectedPrefixes);
    current().forEach(jump -> prefixes.add(jump.to()));
    var incorrect = Stream.concat(missing(), obsolete()).map(Jump::to).collect(Collectors.toSet());
    return prefixes.stream()
        .filter(to -> !protectedPrefixes.contains(to) || !incorrect.contains(to))
        .map(KernelIpResource.ForeignRuleBypass::new);
  }

  /**
   * Returns the {@code ip -batch} lines that add missing goto rules and delete obsolete goto rules.
   */
  List<String> lines() {
    return Stream.concat(
            missing().map(jump -> "rule add " + jump.ruleSpec()),
            obsolete().map(jump -> "rule del " + jump.ruleSpec()))
        .toList();
  }

  /**
   * Returns whether another program's routing rule can divert packets for the fabric. That is the
   * case if it comes before Selvedge's rule for the tunnel routes and no {@code goto} rule skips
   * it.
   */
  boolean isReached(IpCommandJsonObject rule) {
    long priority = rule.number("priority");
    return priority < HostNetworkSettings.PATH_PRIORITY
        && (priority >= HostNetworkSettings.FIRST_PRIORITY
            || current().stream().noneMatch(jump -> jump.priority() < priority));
  }

  private Stream<Jump> missing() {
    return desired().stream().filter(Predicate.not(current()::contains));
  }

  private Stream<Jump> obsolete() {
    return current().stream().filter(Predicate.not(desired()::contains));
  }

  /**
   * Returns the goto rules that should exist. Returns none if they would skip the kernel's rule for
   * local addresses, which some programs move to a later priority.
   */
  private List<Jump> desired() {
    var protectedPrefixes = protectedPrefixes();
    var foreignRules =
        rules.stream()
            .filter(rule ->
                !IpJsonParser.isManagedRule(rule)
                    && rule.number("priority") > 1
                    && rule.number("priority") < HostNetworkSettings.FIRST_PRIORITY
                    && mayMatch(rule, protectedPrefixes))
            .toList();
    if (foreignRules.isEmpty()
        || foreignRules.stream().anyMatch(rule -> rule.is("table", "local"))) {
      return List.of();
    }
    long before = foreignRules.getFirst().number("priority") - 1;
    long target =
        managedRules()
            .mapToLong(rule -> rule.number("priority"))
            .filter(priority -> priority >= HostNetworkSettings.FIRST_PRIORITY)
            .min()
            .orElse(HostNetworkSettings.LAST_PRIORITY);
    return protectedPrefixes.stream().map(to -> new Jump(to, before, target)).toList();
  }

  private boolean mayMatch(IpCommandJsonObject rule, Set<Cidr> prefixes) {
    return !rule.has("dst") || rule.has("not") || to(rule).overlapsAny(prefixes);
  }

  private List<Jump> current() {
    return managedRules()
        .filter(rule -> rule.has("goto"))
        .map(rule -> new Jump(to(rule), rule.number("priority"), rule.number("goto")))
        .toList();
  }

  private Set<Cidr> protectedPrefixes() {
    return managedRules()
        .filter(rule -> rule.number("priority") == HostNetworkSettings.LAST_PRIORITY)
        .map(this::to)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  private Stream<IpCommandJsonObject> managedRules() {
    return rules.stream().filter(IpJsonParser::isManagedRule);
  }

  private Cidr to(IpCommandJsonObject rule) {
    return rule.cidr("dst", v6);
  }
}

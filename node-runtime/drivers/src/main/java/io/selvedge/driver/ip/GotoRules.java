// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ip;

import static io.selvedge.driver.ip.IpListing.number;
import static io.selvedge.driver.ip.IpListing.text;

import io.selvedge.model.Cidr;
import io.selvedge.plan.HostConfig;
import io.selvedge.plan.IpResource;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Computes the {@code goto} routing rules that make packets for the fabric skip foreign rules and continue at Selvedge's first rule.
 * <p>The kernel puts a rule that is added without a priority before all other rules, and wg-quick(8) relies on that, so no fixed priority is safe. A goto rule is therefore placed just before the first foreign rule, and exists only while there is a foreign rule.
 * @param rules the output of {@code ip -j -d rule show} for one address family
 */
record GotoRules(List<Map<String, Object>> rules, boolean v6) {
    private record Jump(Cidr to, long priority, long target) {
        String words() {
            return IpBatch.rule("to %s goto %d".formatted(to, target), (int) priority);
        }
    }

    /**
     * Returns the observed {@link IpResource.Precedence} resources: protected prefixes whose goto rules are correct, and other prefixes that have a leftover goto rule.
     */
    Stream<IpResource> precedences() {
        var guarded = guarded();
        var prefixes = new TreeSet<>(guarded);
        standing().forEach(jump -> prefixes.add(jump.to()));
        var amiss = Stream.concat(missing(), needless()).map(Jump::to).collect(Collectors.toSet());
        return prefixes.stream()
                .filter(to -> !guarded.contains(to) || !amiss.contains(to))
                .map(IpResource.Precedence::new);
    }

    /**
     * Returns the {@code ip -batch} lines that add missing goto rules and delete obsolete goto rules.
     */
    List<String> lines() {
        return Stream.concat(
                        missing().map(jump -> "rule add " + jump.words()),
                        needless().map(jump -> "rule del " + jump.words()))
                .toList();
    }

    /**
     * Returns whether packets for the fabric are evaluated against a foreign rule before they reach the rule for the path routing table.
     */
    boolean isMet(Map<String, Object> rule) {
        long priority = number(rule, "priority");
        return priority < HostConfig.PATH_PRIORITY
                && (priority >= HostConfig.FIRST_PRIORITY
                        || standing().stream().noneMatch(jump -> jump.priority() < priority));
    }

    private Stream<Jump> missing() {
        return wanted().stream().filter(Predicate.not(standing()::contains));
    }

    private Stream<Jump> needless() {
        return standing().stream().filter(Predicate.not(wanted()::contains));
    }

    /**
     * Returns the goto rules that should exist. Returns none if they would skip the kernel's rule for local addresses, which some programs move to a later priority.
     */
    private List<Jump> wanted() {
        var guarded = guarded();
        var others =
                rules.stream()
                        .filter(rule ->
                                !IpListing.isOurRule(rule)
                                        && number(rule, "priority") > 1
                                        && number(rule, "priority") < HostConfig.FIRST_PRIORITY
                                        && mayTake(rule, guarded))
                        .toList();
        if (others.isEmpty()
                || others.stream().anyMatch(rule -> text(rule, "table").equals("local"))) {
            return List.of();
        }
        long before = number(others.getFirst(), "priority") - 1;
        long target =
                ours().mapToLong(rule -> number(rule, "priority"))
                        .filter(priority -> priority >= HostConfig.FIRST_PRIORITY)
                        .min()
                        .orElse(HostConfig.LAST_PRIORITY);
        return guarded.stream().map(to -> new Jump(to, before, target)).toList();
    }

    private boolean mayTake(Map<String, Object> rule, Set<Cidr> prefixes) {
        return !rule.containsKey("dst")
                || rule.containsKey("not")
                || prefixes.stream().anyMatch(to(rule)::overlaps);
    }

    private List<Jump> standing() {
        return ours().filter(rule -> rule.containsKey("goto"))
                .map(rule -> new Jump(to(rule), number(rule, "priority"), number(rule, "goto")))
                .toList();
    }

    private Set<Cidr> guarded() {
        return ours().filter(rule -> number(rule, "priority") == HostConfig.LAST_PRIORITY)
                .map(this::to)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private Stream<Map<String, Object>> ours() {
        return rules.stream().filter(IpListing::isOurRule);
    }

    private Cidr to(Map<String, Object> rule) {
        return IpListing.cidr(text(rule, "dst"), rule.get("dstlen"), v6);
    }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority.clusterset;

import io.selvedge.model.AllowedRemoteClusterCidrs;
import io.selvedge.model.Cidr;
import io.selvedge.model.ClusterCidrTranslation;
import io.selvedge.model.ClusterSetIntent;
import io.selvedge.model.ImmutableCopies;
import io.selvedge.model.IpAddress;
import io.selvedge.model.TextFormatting;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides on the host with which address ranges a cluster joins. If its Cluster object permits
 * translation, each prefix that overlaps gets a replacement from the {@link CidrTranslationPools}.
 * The ranges of the other clusters never change. The result depends only on the arguments.
 */
public final class ClusterSetRangeAssigner {
  private static final int MAX_LISTED_OVERLAPS = 5;
  private static final String OVERLAP_FIX =
      "change one of the clusters so that the ranges do not overlap";

  private final String name;
  private final ClusterAddresses joining;
  private final ClusterAddresses host;
  private final ClusterSetState state;
  private final ClusterSetIntent intent;
  private final Map<String, List<IpAddress>> connectors;
  private final CidrTranslationPools pool;

  /** The host and the active members, without an earlier membership of the joining cluster. */
  private final List<MemberClusterRanges> others;

  /** The untranslated ranges of a cluster, and the addresses that it lets other clusters use. */
  public record ClusterAddresses(MemberClusterRanges ranges, AllowedRemoteClusterCidrs limits) {}

  /** The decision about a join. */
  public sealed interface Result {}

  /** The cluster can join. Its pod CIDRs have the exposed form. */
  public record Assigned(MemberClusterRanges ranges) implements Result {}

  /** The cluster cannot join until the administrator has applied the fix. */
  public record Rejected(String problem, String fix) implements Result {}

  /**
   * Prepares the decision.
   *
   * @param connectors the public addresses of each cluster's connectors, including those of the
   *     joining cluster
   */
  public ClusterSetRangeAssigner(
      ClusterAddresses joining,
      ClusterAddresses host,
      ClusterSetState state,
      ClusterSetIntent intent,
      Map<String, List<IpAddress>> connectors) {
    this.name = joining.ranges().name();
    this.joining = joining;
    this.host = host;
    this.state = state;
    this.intent = intent;
    this.connectors = connectors;
    this.pool = new CidrTranslationPools(intent.translationPool());
    this.others =
        Stream.concat(
                Stream.of(host.ranges()),
                state.activeMembers().stream().map(JoinedMemberCluster::ranges))
            .filter(each -> !each.name().equals(name))
            .toList();
  }

  public Result assign() {
    var declared = intent.clusters().get(name);
    var untranslatable = untranslatableOverlaps();
    if (declared != null && declared.translateCidrs()) {
      return untranslatable.isEmpty() ? translate() : overlap(untranslatable, OVERLAP_FIX);
    }
    var fix =
        untranslatable.isEmpty()
            ? "%s, or set %s to true in Cluster %s on the host ('selvedge cluster invite %3$s --translate-cidrs')"
                .formatted(OVERLAP_FIX, ClusterCidrTranslation.FIELD, name)
            : OVERLAP_FIX;
    return check(joining.ranges(), untranslatable, fix);
  }

  /** Returns the overlaps with addresses that the tunnels need, which are never translated. */
  private SortedSet<String> untranslatableOverlaps() {
    var found = new TreeSet<>(joining.ranges().overlaps(List.of()));
    connectors.forEach((cluster, addresses) -> {
      var ranges = cluster.equals(name) ? host.ranges() : joining.ranges();
      for (var address : addresses) {
        ranges.podCidrs().stream()
            .filter(cidr -> cidr.contains(address))
            .forEach(cidr ->
                found.add(
                    "pod CIDR %s of cluster %s overlaps connector address %s of cluster %s"
                        .formatted(cidr, ranges.name(), address, cluster)));
      }
    });
    return found;
  }

  /**
   * Checks that the host's nodes would accept the joining cluster, and that the nodes of that
   * cluster would accept the host and all members. The limits of existing members are not checked,
   * because one member could otherwise prevent all further joins.
   */
  private Result check(MemberClusterRanges ranges, Collection<String> knownOverlaps, String fix) {
    var overlaps = ImmutableCopies.union(overlaps(ranges), knownOverlaps);
    if (!overlaps.isEmpty()) {
      return overlap(overlaps, fix);
    }
    var violation = host.limits().violation(name, ranges.podCidrs());
    for (var other : others) {
      if (violation == null) {
        violation =
            joining
                .limits()
                .violation(other.name(), ranges.translation().toLocal(other.podCidrs()));
      }
    }
    return violation == null
        ? new Assigned(ranges)
        : new Rejected(violation.message(), violation.withDefaultFix(fix).fix());
  }

  private List<String> overlaps(MemberClusterRanges ranges) {
    var overlaps = ranges.overlaps(others);
    return overlaps.isEmpty()
        ? new MemberClusterRanges(name, ranges.podCidrs(), new TreeSet<>()).overlaps(declared())
        : overlaps;
  }

  /** Returns the CIDRs that Cluster objects reserve, even for clusters that have not joined. */
  private List<MemberClusterRanges> declared() {
    var reserved = new ArrayList<MemberClusterRanges>();
    intent
        .clusters()
        .forEach((cluster, declared) -> {
          if (!declared.translateCidrs() && !cluster.equals(name)) {
            reserved.add(new MemberClusterRanges(cluster, declared.cidrs(), new TreeSet<>()));
          }
        });
    return reserved;
  }

  private static Rejected overlap(SortedSet<String> overlaps, String fix) {
    return new Rejected(TextFormatting.first(overlaps, MAX_LISTED_OVERLAPS), fix);
  }

  private Result translate() {
    var before = state.members().get(name);
    var previous = before == null ? ClusterCidrTranslation.NONE : before.ranges().translation();
    var used = usedPrefixes();
    var own = new TreeMap<Cidr, Cidr>();
    for (var real : joining.ranges().podCidrs()) {
      var exposed = previous.own().get(real);
      if (exposed == null || !isUsable(exposed) || conflicts(exposed)) {
        if (!conflicts(real) && !isBlockedForAnother(real)) {
          continue;
        }
        exposed = pool.lowestFree(real, host.limits(), used);
      }
      if (exposed == null) {
        return exhausted(real, name, host.ranges().name());
      }
      own.put(real, exposed);
      used.add(exposed);
    }
    var aliases = new TreeMap<Cidr, Cidr>();
    for (var other : others) {
      for (var exposed : Cidr.widest(other.podCidrs())) {
        if (aliases.size() <= ClusterCidrTranslation.MAX_ALIASES
            && joining.limits().overlapsLocal(exposed)) {
          var alias = existingAlias(exposed, previous, own, aliases);
          alias = alias != null ? alias : pool.lowestFree(exposed, joining.limits(), used);
          if (alias == null) {
            return exhausted(exposed, other.name(), name);
          }
          aliases.put(alias, exposed);
          used.add(alias);
        }
      }
    }
    ClusterCidrTranslation translation;
    try {
      translation = new ClusterCidrTranslation(own, aliases);
    } catch (IllegalArgumentException invalid) {
      return new Rejected(
          "the ranges of cluster %s cannot be translated: %s".formatted(name, invalid.getMessage()),
          OVERLAP_FIX);
    }
    var pods = new TreeSet<Cidr>();
    joining.ranges().podCidrs().forEach(real -> pods.add(own.getOrDefault(real, real)));
    return check(
        new MemberClusterRanges(name, pods, joining.ranges().reservedCidrs(), translation),
        List.of(),
        OVERLAP_FIX);
  }

  /** Returns whether other clusters could not reach the joining cluster's pods at a prefix. */
  private boolean conflicts(Cidr exposed) {
    var alone = new MemberClusterRanges(name, new TreeSet<>(List.of(exposed)), new TreeSet<>());
    return host.limits().overlapsLocal(exposed) || !overlaps(alone).isEmpty();
  }

  /**
   * Returns whether pods may still send to a prefix to reach a cluster that no longer has it,
   * unless the joining cluster already uses the prefix without translation.
   */
  private boolean isBlockedForAnother(Cidr real) {
    var before = state.members().get(name);
    return (before == null || !before.ranges().podCidrs().contains(real))
        && real.overlapsAny(blockedCidrs(member -> !member.name().equals(name)));
  }

  /** Returns the current and earlier pod CIDRs of the host, its earlier sets and some members. */
  private SortedSet<Cidr> blockedCidrs(Predicate<JoinedMemberCluster> members) {
    var blocked = new TreeSet<>(state.hostedCidrs());
    blocked.addAll(state.retainedCidrs());
    state.members().values().stream()
        .filter(members)
        .forEach(member -> blocked.addAll(member.blockedCidrs()));
    return blocked;
  }

  /** Returns the translations of the members, including removed ones until they are released. */
  private Stream<ClusterCidrTranslation> translations() {
    return state.members().values().stream()
        .map(JoinedMemberCluster::ranges)
        .filter(ranges -> !ranges.podCidrs().isEmpty())
        .map(MemberClusterRanges::translation);
  }

  private boolean isUsable(Cidr earlier) {
    return pool.contains(earlier) && !joining.limits().overlapsLocal(earlier);
  }

  /**
   * Returns the alias that a prefix had in the previous membership or has in another member, or
   * null if none is usable. Members then agree on most addresses, and the pool lasts longer.
   */
  private @Nullable Cidr existingAlias(
      Cidr exposed,
      ClusterCidrTranslation previous,
      SortedMap<Cidr, Cidr> own,
      SortedMap<Cidr, Cidr> aliases) {
    var taken = new ArrayList<>(aliases.keySet());
    taken.addAll(own.values());
    others.forEach(other -> taken.addAll(other.podCidrs()));
    return Stream.concat(Stream.of(previous), translations())
        .flatMap(each -> each.aliases().entrySet().stream())
        .filter(alias -> alias.getValue().equals(exposed))
        .map(Map.Entry::getKey)
        .filter(alias ->
            pool.contains(alias) && joining.limits().permits(alias) && !alias.overlapsAny(taken))
        .findFirst()
        .orElse(null);
  }

  /**
   * Returns the prefixes that have a meaning in any cluster. They include the blocked CIDRs and the
   * aliases of removed members, so that a pod that still sends to them does not reach the joining
   * cluster instead.
   */
  private SortedSet<Cidr> usedPrefixes() {
    var used = new TreeSet<>(joining.limits().local());
    used.addAll(host.limits().local());
    used.addAll(blockedCidrs(_ -> true));
    translations().forEach(each -> used.addAll(each.aliases().keySet()));
    var all = new ArrayList<>(List.of(joining.ranges(), host.ranges()));
    all.addAll(declared());
    for (var member : state.members().values()) {
      if (!member.removed() || member.name().equals(name)) {
        all.add(member.ranges());
      }
    }
    for (var ranges : all) {
      used.addAll(ranges.podCidrs());
      used.addAll(ranges.reservedCidrs());
      for (var pair : ranges.translation().pairs()) {
        used.add(pair.local());
        used.add(pair.exposed());
      }
    }
    connectors.values().forEach(each -> each.forEach(address -> used.add(address.asCidr())));
    return used;
  }

  private Rejected exhausted(Cidr prefix, String owner, String allowedBy) {
    return new Rejected(
        "pod CIDR %s of cluster %s needs translation, but the pool %s has no free /%d within %s of Fabric %s"
            .formatted(
                prefix,
                owner,
                pool.rangesFor(prefix),
                prefix.length(),
                AllowedRemoteClusterCidrs.FIELD,
                allowedBy),
        "add a range to %s of Fabric %s (Helm: cluster.translationPool), or run 'selvedge cluster release' for a removed cluster"
            .formatted(CidrTranslationPools.FIELD, host.ranges().name()));
  }
}

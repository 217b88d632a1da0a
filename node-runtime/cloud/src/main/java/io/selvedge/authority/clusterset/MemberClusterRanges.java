// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority.clusterset;

import io.selvedge.model.Cidr;
import io.selvedge.model.ClusterCidrTranslation;
import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.ClusterSetIntent;
import io.selvedge.model.ImmutableCopies;
import io.selvedge.model.Payload;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The address ranges of one cluster, which are checked against those of the other clusters.
 *
 * @param podCidrs the pod CIDRs in the exposed form
 * @param reservedCidrs the Service CIDRs, the fabric CIDR and the declared node CIDRs. They are not
 *     routed between clusters, so two clusters may have the same reserved CIDRs.
 * @param translation the prefixes that the cluster's connectors translate
 */
public record MemberClusterRanges(
    String name,
    SortedSet<Cidr> podCidrs,
    SortedSet<Cidr> reservedCidrs,
    ClusterCidrTranslation translation) {
  /** The limit on a member's reserved CIDRs, in which no other cluster can have pods. */
  public static final int MAX_RESERVED_CIDRS = 32;

  /** The prefix lengths whose sizes limit the sum of a member's reserved CIDRs, per family. */
  private static final int MAX_RESERVED_V4_LENGTH = 10;

  private static final int MAX_RESERVED_V6_LENGTH = 32;

  public MemberClusterRanges {
    podCidrs = ImmutableCopies.sortedSet(podCidrs);
    reservedCidrs = ImmutableCopies.sortedSet(reservedCidrs);
  }

  /** Creates the ranges of a cluster that translates no addresses. */
  public MemberClusterRanges(String name, SortedSet<Cidr> podCidrs, SortedSet<Cidr> reservedCidrs) {
    this(name, podCidrs, reservedCidrs, ClusterCidrTranslation.NONE);
  }

  /**
   * Returns the ranges of this cluster, from its published settings and its declared node CIDRs.
   */
  public static MemberClusterRanges of(Payload.FabricSettings settings, ClusterSetIntent intent) {
    var reserved = new TreeSet<>(settings.serviceCidrs());
    reserved.add(settings.fabricCidr());
    reserved.addAll(intent.nodeCidrs());
    return new MemberClusterRanges(settings.cluster(), settings.clusterCidrs(), reserved);
  }

  /** Returns the ranges in an admission as the host published it. */
  public static MemberClusterRanges of(ClusterSetAdmission admission) {
    return new MemberClusterRanges(
        admission.name(), admission.podCidrs(), admission.reservedCidrs(), admission.translation());
  }

  /**
   * Returns one message for each overlap that prevents this cluster from being in a cluster set
   * with the others. Each message names both ranges and both clusters. Ranges with this cluster's
   * own name are skipped.
   */
  public List<String> overlaps(Collection<MemberClusterRanges> others) {
    var found = new ArrayList<String>();
    var control = "the range %s, which is reserved for traffic between connectors";
    addOverlaps(found, podCidrs, pods(), List.of(ClusterSetAdmission.CONTROL_RANGE), control);
    addOverlaps(
        found, reservedCidrs, reserved(), List.of(ClusterSetAdmission.CONTROL_RANGE), control);
    addTranslationConflicts(found, this);
    addOverlaps(found, reservedCidrs, reserved(), translation.aliases().keySet(), alias());
    for (var other : others) {
      if (!other.name.equals(name)) {
        addOverlaps(found, podCidrs, pods(), other.podCidrs, other.pods());
        addOverlaps(found, unaliasedIn(other), pods(), other.reservedCidrs, other.reserved());
        addOverlaps(found, reservedCidrs, reserved(), other.unaliasedIn(this), other.pods());
        addTranslationConflicts(found, other);
        other.addTranslationConflicts(found, this);
      }
    }
    return found;
  }

  /** Returns the pod CIDRs that have their exposed form in another cluster. */
  private List<Cidr> unaliasedIn(MemberClusterRanges other) {
    return podCidrs.stream().filter(cidr -> !other.translation.hasAlias(cidr)).toList();
  }

  /** Adds the pod CIDRs whose addresses already have a meaning in a cluster that translates. */
  private void addTranslationConflicts(List<String> found, MemberClusterRanges in) {
    for (var cidr : podCidrs) {
      var pair = in.translation.conflictWith(cidr, !in.name.equals(name));
      if (pair != null) {
        var used = pair.local().overlaps(cidr) ? pair.local() : pair.exposed();
        var text =
            in.translation.own().containsKey(pair.local())
                ? in.pods()
                : used.equals(pair.local())
                    ? in.alias()
                    : "%s, for which cluster " + in.name + " has an alias";
        addOverlaps(found, List.of(cidr), pods(), List.of(used), text);
      }
    }
  }

  /** Returns the pod CIDRs that the cluster's pods really have. */
  SortedSet<Cidr> realPodCidrs() {
    return translation.toLocal(podCidrs);
  }

  /**
   * Returns these ranges with other pod CIDRs. A CIDR that contains a translated prefix only sets a
   * limit, because no more addresses can be translated without another join.
   *
   * @param real the CIDRs that the cluster's pods really have
   */
  MemberClusterRanges withRealPodCidrs(SortedSet<Cidr> real) {
    var own = new ClusterCidrTranslation(translation.own(), new TreeMap<>());
    var admitted = ImmutableCopies.union(realPodCidrs(), own.own().keySet());
    var pods = new TreeSet<Cidr>();
    for (var cidr : real) {
      var only = new TreeSet<>(List.of(cidr));
      pods.addAll(own.translatesLocal(cidr) ? Cidr.intersection(only, admitted) : only);
    }
    return new MemberClusterRanges(
        name, own.toExposed(Cidr.widest(pods)), reservedCidrs, translation);
  }

  /**
   * Returns these ranges without pod CIDRs. The aliases remain, because the cluster's nodes block
   * only the aliases that its admission lists.
   */
  MemberClusterRanges released() {
    return new MemberClusterRanges(
        name,
        new TreeSet<>(),
        reservedCidrs,
        new ClusterCidrTranslation(new TreeMap<>(), translation.aliases()));
  }

  /**
   * Returns the entries of a Cluster's {@code spec.cidrs} that describe reserved CIDRs instead of
   * pods. FabEdge lists the Service CIDRs there.
   */
  public SortedSet<Cidr> unrouted(SortedSet<Cidr> declared) {
    var unrouted = new TreeSet<>(declared);
    var pods = realPodCidrs();
    unrouted.removeIf(cidr -> !cidr.overlapsAny(reservedCidrs) || cidr.overlapsAny(pods));
    return unrouted;
  }

  /** Returns the reason why the reserved CIDRs are too large for a member, or null. */
  public @Nullable String reservedExcess() {
    var merged = Cidr.merged(reservedCidrs);
    if (merged.size() > MAX_RESERVED_CIDRS) {
      return "cluster %s has %d Service, fabric and node CIDRs, but the limit is %d"
          .formatted(name, merged.size(), MAX_RESERVED_CIDRS);
    }
    for (boolean v6 : List.of(false, true)) {
      int length = v6 ? MAX_RESERVED_V6_LENGTH : MAX_RESERVED_V4_LENGTH;
      double share =
          merged.stream()
              .filter(cidr -> cidr.isV6() == v6)
              .mapToDouble(cidr -> Math.scalb(1.0, length - cidr.length()))
              .sum();
      if (share > 1) {
        return "the %s Service, fabric and node CIDRs of cluster %s are together larger than a /%d"
            .formatted(v6 ? "IPv6" : "IPv4", name, length);
      }
    }
    return null;
  }

  /** Returns the earlier pod CIDRs that the current pod CIDRs do not cover entirely. */
  SortedSet<Cidr> givenUp(Collection<Cidr> earlier) {
    var current = Cidr.merged(podCidrs);
    var givenUp = new TreeSet<>(earlier);
    givenUp.removeIf(cidr -> cidr.isWithin(current));
    return givenUp;
  }

  private String pods() {
    return "pod CIDR %s of cluster " + name;
  }

  private String alias() {
    return "alias %s in cluster " + name;
  }

  private String reserved() {
    return "Service, fabric or node CIDR %s of cluster " + name;
  }

  private static void addOverlaps(
      List<String> found,
      Collection<Cidr> left,
      String leftText,
      Collection<Cidr> right,
      String rightText) {
    for (var one : left) {
      for (var other : right) {
        if (one.overlaps(other)) {
          found.add(
              leftText.replace("%s", one.toString())
                  + " overlaps "
                  + rightText.replace("%s", other.toString()));
        }
      }
    }
  }
}

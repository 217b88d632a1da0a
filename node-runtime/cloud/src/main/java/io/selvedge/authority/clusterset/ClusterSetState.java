// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority.clusterset;

import io.selvedge.model.Cidr;
import io.selvedge.model.ClusterCidrTranslation;
import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.ClusterSetMembership;
import io.selvedge.model.ImmutableCopies;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.replication.record.SignedRecord;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The results of all joins in which this cluster took part.
 *
 * @param members the clusters that joined this cluster, by name, including removed clusters
 * @param host the host that this cluster joined last, or null if it never joined a cluster set
 * @param retainedCidrs see {@link ClusterSetMembership#retainedCidrs}
 * @param released whether the administrator has released the CIDRs since this cluster left, so that
 *     they are not retained again while the nodes still have the membership
 * @param hostedCidrs all pod CIDRs that this cluster has had as a host with members. The members
 *     keep blocking those that it has given up.
 */
public record ClusterSetState(
    SortedMap<String, JoinedMemberCluster> members,
    @Nullable JoinedHostCluster host,
    SortedSet<Cidr> retainedCidrs,
    boolean released,
    SortedSet<Cidr> hostedCidrs) {
  public static final ClusterSetState EMPTY =
      new ClusterSetState(new TreeMap<>(), null, new TreeSet<>(), false, new TreeSet<>());

  public ClusterSetState {
    members = ImmutableCopies.sortedMap(members);
    retainedCidrs = ImmutableCopies.sortedSet(retainedCidrs);
    hostedCidrs = ImmutableCopies.sortedSet(hostedCidrs);
  }

  /** Returns whether this cluster has joined a host and has not left it. */
  public boolean isMember() {
    return host != null && !host.left();
  }

  /** Returns the members that are not removed. */
  public List<JoinedMemberCluster> activeMembers() {
    return members.values().stream().filter(member -> !member.removed()).toList();
  }

  public ClusterSetState with(JoinedMemberCluster member) {
    var all = new TreeMap<>(members);
    all.put(member.name(), member);
    return new ClusterSetState(all, host, retainedCidrs, released && member.removed(), hostedCidrs);
  }

  public ClusterSetState with(JoinedHostCluster joined) {
    return new ClusterSetState(
        members, joined, retainedCidrs, released && joined.left(), hostedCidrs);
  }

  public ClusterSetState withHostedCidrs(SortedSet<Cidr> cidrs) {
    return new ClusterSetState(members, host, retainedCidrs, released, cidrs);
  }

  /** Returns this state with further {@link #hostedCidrs}. */
  ClusterSetState hosting(SortedSet<Cidr> cidrs) {
    return withHostedCidrs(ImmutableCopies.union(hostedCidrs, cidrs));
  }

  /** Returns this state with further retained CIDRs, unless they have been released. */
  ClusterSetState retaining(SortedSet<Cidr> cidrs) {
    return released
        ? this
        : new ClusterSetState(
            members,
            host,
            Cidr.merged(ImmutableCopies.union(retainedCidrs, cidrs)),
            false,
            hostedCidrs);
  }

  /** Returns this state without the CIDRs of the cluster sets that this cluster has left. */
  public ClusterSetState withCidrsReleased() {
    return new ClusterSetState(
        members,
        host,
        new TreeSet<>(),
        host != null && host.left() && activeMembers().isEmpty(),
        hostedCidrs);
  }

  /**
   * Returns one message for each overlap of a cluster with the host or with another member.
   *
   * @param own the ranges of this cluster, which is the host
   */
  public List<String> overlaps(MemberClusterRanges joining, MemberClusterRanges own) {
    return joining.overlaps(
        Stream.concat(Stream.of(own), activeMembers().stream().map(JoinedMemberCluster::ranges))
            .toList());
  }

  /**
   * Returns the state after a cluster has joined, possibly again and with a new root key. The
   * caller must have checked for {@link #overlaps}.
   *
   * @param profile the signed profile from the join request
   * @throws IllegalArgumentException if all control CIDRs are in use
   */
  public ClusterSetState admit(
      MemberClusterRanges joining, RecordPublicKey root, SignedRecord profile) {
    var before = members.get(joining.name());
    var used =
        members.values().stream()
            .map(JoinedMemberCluster::controlIndex)
            .collect(Collectors.toSet());
    int index =
        before != null
            ? before.controlIndex()
            : IntStream.range(1, JoinedMemberCluster.CONTROL_CIDRS)
                .filter(each -> !used.contains(each))
                .findFirst()
                .orElseThrow(() ->
                    new IllegalArgumentException(
                        "a host can admit at most %d clusters, including removed clusters; reuse the name of a removed cluster"
                            .formatted(JoinedMemberCluster.CONTROL_CIDRS - 1)));
    return with(
        new JoinedMemberCluster(
            joining,
            root,
            index,
            new TreeSet<>(),
            profile,
            false,
            false,
            before == null ? new TreeSet<>() : before.blockedCidrs(),
            false,
            ClusterSetMembershipVersion.of(generation(joining.name()) + 1)));
  }

  /** Returns the state after this cluster has joined a host. */
  public ClusterSetState join(String name, RecordPublicKey root, List<SignedRecord> records) {
    return with(
        new JoinedHostCluster(
            name, root, records, false, ClusterSetMembershipVersion.of(generation() + 1)));
  }

  /**
   * Returns this state with the aliases of a translation among the retained CIDRs. Nodes then block
   * them even if the admission changes, or if their release cannot read its translation.
   */
  public ClusterSetState retainingAliases(ClusterCidrTranslation translation) {
    return retaining(new TreeSet<>(translation.aliases().keySet()));
  }

  /** Returns the number of times that this cluster has joined a host. */
  public int generation() {
    return host == null ? 0 : host.version().generation();
  }

  /** Returns the number of times that a cluster has joined this host. */
  public int generation(String cluster) {
    var member = members.get(cluster);
    return member == null ? 0 : member.version().generation();
  }

  /** Returns the records of other clusters that this cluster's nodes need in order to connect. */
  public List<SignedRecord> remoteRecords() {
    return host != null && !host.left()
        ? host.records()
        : activeMembers().stream().flatMap(member -> Stream.ofNullable(member.profile())).toList();
  }

  /**
   * Returns this state updated from the memberships and admissions that this cluster published, so
   * that a lost file does not end a membership, and an outdated file does not undo a join or a
   * removal. Other payloads are ignored.
   *
   * @param self the name of this cluster
   * @param restored whether this state comes from a backup, so that a record also overrides the
   *     CIDRs of an entry that is otherwise current
   */
  public ClusterSetState recovered(String self, List<Payload> published, boolean restored) {
    var next = this;
    for (var payload : published) {
      if (payload instanceof ClusterSetMembership membership) {
        next = next.withMembership(self, membership, restored);
      } else if (payload instanceof ClusterSetAdmission admission) {
        if (!admission.name().equals(self)) {
          next = next.withAdmission(admission, restored);
        } else if (restored || next.hostedCidrs.isEmpty()) {
          next = next.withHostedCidrs(admission.retainedCidrs());
        }
      }
    }
    return next;
  }

  private ClusterSetState withMembership(
      String self, ClusterSetMembership published, boolean restored) {
    boolean hosts = published.host().equals(self);
    boolean left = hosts || !published.active();
    var version = ClusterSetMembershipVersion.of(published.generation());
    var retained = published.retainedCidrs();
    var base =
        new ClusterSetState(members, host, retained, released && retained.isEmpty(), hostedCidrs);
    if (host == null) {
      return hosts
          ? base
          : base.with(
              new JoinedHostCluster(
                  published.host(), published.hostRoot(), List.of(), left, version));
    }
    int order =
        published.generation() == generation()
            ? Boolean.compare(left, host.left())
            : Integer.compare(published.generation(), generation());
    if (order < 0 || (order == 0 && !restored)) {
      return host.version().endPending()
          ? with(
              new JoinedHostCluster(
                  host.name(), host.root(), host.records(), true, host.version().compared()))
          : this;
    }
    var root = hosts ? host.root() : published.hostRoot();
    return base.with(
        new JoinedHostCluster(
            hosts ? host.name() : published.host(),
            root,
            root.equals(host.root()) ? host.records() : List.of(),
            left || host.version().endPending(),
            version));
  }

  private ClusterSetState withAdmission(ClusterSetAdmission published, boolean restored) {
    var before = members.get(published.name());
    if (before != null) {
      int generation = before.version().generation();
      int order =
          published.generation() == generation
              ? Integer.compare(
                  progress(published.removed(), published.podCidrs()),
                  progress(before.removed(), before.ranges().podCidrs()))
              : Integer.compare(published.generation(), generation);
      if (order < 0 || (order == 0 && !restored)) {
        return before.version().endPending()
            ? with(before.withVersion(before.version().compared()))
            : this;
      }
    }
    var same = before != null && before.root().equals(published.root()) ? before : null;
    return with(
        new JoinedMemberCluster(
            MemberClusterRanges.of(published),
            published.root(),
            (int)
                ClusterSetAdmission.CONTROL_RANGE.blockIndex(
                    ClusterSetAdmission.CONTROL_LENGTH, published.controlCidr().base()),
            published.exportNamespaces(),
            same == null ? null : same.profile(),
            same != null && same.declared(),
            published.removed() || (before != null && before.version().endPending()),
            published.retainedCidrs(),
            published.left(),
            ClusterSetMembershipVersion.of(published.generation())));
  }

  /** Orders the states within a generation: admitted, removed, and removed with released CIDRs. */
  private static int progress(boolean removed, SortedSet<Cidr> podCidrs) {
    return !removed ? 0 : podCidrs.isEmpty() ? 2 : 1;
  }
}

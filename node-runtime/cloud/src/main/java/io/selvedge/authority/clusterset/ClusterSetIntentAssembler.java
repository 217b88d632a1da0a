// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority.clusterset;

import io.selvedge.actors.publication.RecordOwnerResolver;
import io.selvedge.model.AllowedRemoteClusterCidrs;
import io.selvedge.model.Cidr;
import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.ClusterSetIntent;
import io.selvedge.model.ClusterSetMembership;
import io.selvedge.model.Intent;
import io.selvedge.model.MemberClusterProfile;
import io.selvedge.model.NodeRole;
import io.selvedge.model.Payload;
import io.selvedge.model.PersistentSortedMap;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.TrustedFabricView;
import io.selvedge.wire.RecordCodec;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Completes the desired state with the records of a cluster set and, on a member, with the local
 * part of each shared Community. The result depends only on the arguments.
 */
public final class ClusterSetIntentAssembler {
  /** The largest payload that fits in a record and in a message between cloud nodes, in bytes. */
  static final int MAX_PAYLOAD_BYTES = 12 * 1024;

  /**
   * The number of retained CIDRs that always fit in a membership, so that a host cannot prevent
   * leaving.
   */
  private static final int MAX_RETAINED_CIDRS = 400;

  private final Intent intent;
  private final ClusterSetIntent declared;
  private final String self;
  private final TrustedFabricView view;
  private final List<SignedRecord> trust;
  private final SortedMap<String, Payload> records = new TreeMap<>();
  private final List<ClusterSetProblem> problems = new ArrayList<>();
  private final ClusterSetProblemFinder checker;

  private ClusterSetIntentAssembler(
      Intent intent, TrustedFabricView view, List<SignedRecord> trust) {
    this.intent = intent;
    this.declared = intent.clusterSet();
    this.self = intent.fabric().cluster();
    this.view = view;
    this.trust = trust;
    this.checker = new ClusterSetProblemFinder(intent, view, problems);
  }

  /**
   * The desired state to pass to the entities, and the parts of the manifests that have no effect.
   */
  public record Result(Intent intent, List<ClusterSetProblem> problems) {}

  /**
   * Completes the desired state.
   *
   * @param view the view of the cloud node that runs the authority
   * @param trust the result of {@link LocalClusterProfileBuilder#trustRecords}
   * @param notifyingHost whether a cluster that has left still needs its tunnels, so that its last
   *     profile reaches the host
   */
  public static Result plan(
      Intent intent,
      ClusterSetState state,
      TrustedFabricView view,
      List<SignedRecord> trust,
      boolean notifyingHost) {
    var settings = view.fabricSettings();
    var assembler = new ClusterSetIntentAssembler(intent, view, trust);
    if (settings == null || ClusterSetStateUpdater.isStandalone(intent, state, view)) {
      assembler.checker.checkTranslationSettings(true);
      return new Result(intent, List.copyOf(assembler.problems));
    }
    return assembler.plan(state, settings, notifyingHost);
  }

  private Result plan(
      ClusterSetState state, Payload.FabricSettings settings, boolean notifyingHost) {
    var host = state.host();
    boolean admitsOthers = ClusterSetStateUpdater.admitsOthers(intent, state);
    var planned = intent;
    if (host != null && !host.left()) {
      publishMembership(state, host.name(), host.root(), true);
      planMember(host, settings);
      planned = withSharedCommunities(intent, view);
    } else if (host != null && (notifyingHost || !admitsOthers)) {
      publishMembership(state, host.name(), host.root(), notifyingHost);
      publish(LocalClusterProfileBuilder.build(view, trust, declared, Set.of(), true));
    } else if (admitsOthers) {
      planHost(state, settings);
    } else if (view.clusterSet().isHost()) {
      publishMembership(state, self, LocalClusterProfileBuilder.root(view), false);
    }
    return new Result(
        planned.with(planned.communities(), declared.withRecords(records)), List.copyOf(problems));
  }

  private void planHost(ClusterSetState state, Payload.FabricSettings settings) {
    var own = MemberClusterRanges.of(settings, declared);
    var limits = AllowedRemoteClusterCidrs.of(settings, declared);
    var root = LocalClusterProfileBuilder.root(view);
    var byCluster = new TreeMap<String, SortedMap<String, SortedSet<String>>>();
    declared
        .communities()
        .forEach((community, members) -> {
          for (var member : members) {
            var parts = member.split("\\.", 2);
            byCluster
                .computeIfAbsent(parts[0], _ -> new TreeMap<>())
                .computeIfAbsent(community, _ -> new TreeSet<>())
                .add(parts[1]);
            checker.checkMember(state, community, parts[0], parts[1]);
          }
          checker.checkCommunity(community, members);
        });
    var ownCluster = declared.clusters().get(self);
    var ownCommunities = byCluster.getOrDefault(self, new TreeMap<>());
    publishMembership(state, self, root, true);
    publishAdmission(
        own,
        root,
        0,
        ownCluster == null ? new TreeSet<>() : ownCluster.exportNamespaces(),
        ownCommunities,
        null,
        own.givenUp(state.hostedCidrs()));
    publishProfile(ownCommunities);
    for (var member : state.members().values()) {
      var communities = byCluster.get(member.name());
      publishAdmission(
          member.ranges(),
          member.root(),
          member.controlIndex(),
          member.exportNamespaces(),
          communities == null || member.removed() ? new TreeMap<>() : communities,
          member,
          member.retainedCidrs());
    }
    state.activeMembers().forEach(member -> checker.checkCluster(state, member, own, limits));
    checker.checkTranslationSettings(true);
    checker.reportConflicts();
  }

  private void planMember(JoinedHostCluster host, Payload.FabricSettings settings) {
    var own = view.clusterSet().own();
    var communities =
        own == null ? new TreeMap<String, SortedSet<String>>() : own.admission().communities();
    publishProfile(communities);
    checker.checkMembership(host, settings, communities);
  }

  /**
   * Returns a member's desired state with one local Community for each shared Community that it is
   * in.
   */
  public static Intent withSharedCommunities(Intent intent, TrustedFabricView view) {
    var clusterSet = view.clusterSet();
    var own = clusterSet.own();
    if (own == null || clusterSet.isHost()) {
      return intent;
    }
    var shared = new TreeMap<String, Intent.CommunityIntent>();
    own.admission()
        .communities()
        .forEach((community, members) -> {
          var nodes = new TreeSet<String>();
          for (var member : members) {
            if (member.equals(ClusterSetAdmission.CLOUD_MEMBER)) {
              intent.fabric().connectors().keySet().stream()
                  .filter(node -> intent.nodes().containsKey(node))
                  .forEach(node -> nodes.add(own.name() + "." + node));
            } else if (isEdge(intent, member)
                && !intent.clusterSet().deletedNodes().contains(member)) {
              nodes.add(own.name() + "." + member);
            }
          }
          var name = clusterSet.localName(community);
          shared.put(name, new Intent.CommunityIntent(name, nodes));
        });
    return intent.with(
        PersistentSortedMap.copyOf(intent.communities()).withAll(shared), intent.clusterSet());
  }

  static boolean isEdge(Intent intent, String name) {
    var node = intent.nodes().get(name);
    return node != null && node.roles().contains(NodeRole.EDGE);
  }

  private void publishMembership(
      ClusterSetState state, String host, RecordPublicKey root, boolean active) {
    var retained = state.retainedCidrs();
    if (retained.size() > MAX_RETAINED_CIDRS) {
      problems.add(
          ClusterSetProblem.ofFabric(
              "only %d of the %d pod CIDRs of previous cluster sets remain blocked"
                  .formatted(MAX_RETAINED_CIDRS, retained.size()),
              "stop the pods that send to them, and run 'selvedge cluster release'"));
    }
    publish(
        new ClusterSetMembership(
            host,
            root,
            active,
            new TreeSet<>(retained.stream().limit(MAX_RETAINED_CIDRS).toList()),
            declared.remoteCidrs(),
            declared.nodeCidrs(),
            state.generation()));
  }

  /** Publishes the admission of a member, or of this cluster if {@code joined} is null. */
  private void publishAdmission(
      MemberClusterRanges ranges,
      RecordPublicKey root,
      int controlIndex,
      SortedSet<String> namespaces,
      SortedMap<String, SortedSet<String>> communities,
      @Nullable JoinedMemberCluster joined,
      SortedSet<Cidr> givenUp) {
    var retained =
        new TreeSet<>(givenUp.stream().limit(ClusterSetAdmission.MAX_BLOCKED_CIDRS).toList());
    if (retained.size() < givenUp.size()) {
      problems.add(
          ClusterSetProblem.ofFabric(
              "only %d of the %d earlier pod CIDRs of cluster %s remain blocked"
                  .formatted(retained.size(), givenUp.size(), ranges.name()),
              "stop the pods that send to them, and run 'selvedge cluster release %s'"
                  .formatted(ranges.name())));
    }
    var entries = new ArrayList<Map.Entry<String, String>>();
    communities.forEach((community, members) ->
        members.forEach(member -> entries.add(Map.entry(community, member))));
    publishFitting(
        "the admission of cluster " + ranges.name(),
        entries,
        fitting -> {
          var listed = new TreeMap<String, SortedSet<String>>();
          fitting.forEach(entry ->
              listed.computeIfAbsent(entry.getKey(), _ -> new TreeSet<>()).add(entry.getValue()));
          return new ClusterSetAdmission(
              ranges.name(),
              root,
              ranges.podCidrs(),
              ranges.reservedCidrs(),
              JoinedMemberCluster.controlCidr(controlIndex),
              namespaces,
              listed,
              joined != null && joined.removed(),
              retained,
              joined != null && joined.left(),
              joined == null ? 0 : joined.version().generation(),
              ranges.translation());
        });
  }

  private void publishProfile(SortedMap<String, SortedSet<String>> communities) {
    var members = communities.values().stream().flatMap(Set::stream).distinct().sorted().toList();
    publishFitting(
        "the profile of this cluster",
        members,
        fitting ->
            LocalClusterProfileBuilder.build(view, trust, declared, Set.copyOf(fitting), false));
    members.forEach(member -> checker.checkPrefixes(self, member));
    if (intent.fabric().connectors().size() > MemberClusterProfile.MAX_CONNECTORS) {
      problems.add(
          ClusterSetProblem.ofFabric(
              "only %d of the %d connectors have tunnels to other clusters"
                  .formatted(
                      MemberClusterProfile.MAX_CONNECTORS, intent.fabric().connectors().size()),
              "remove connectors from spec.connectors"));
    }
  }

  /**
   * Publishes a record with as many members as fit. Rejecting an oversized record instead would
   * leave its previous version in effect, with members and keys that may have been removed since.
   */
  private <T> void publishFitting(String title, List<T> members, Function<List<T>, Payload> build) {
    var payload = build.apply(members);
    if (!fits(payload)) {
      int fitting = 0;
      for (int step = Integer.highestOneBit(members.size()); step > 0; step /= 2) {
        if (fitting + step < members.size()
            && fits(build.apply(members.subList(0, fitting + step)))) {
          fitting += step;
        }
      }
      payload = build.apply(members.subList(0, fitting));
      problems.add(
          ClusterSetProblem.ofFabric(
              "%s exceeds the limit of %d bytes, so %d of its %d members of shared Communities are not connected to other clusters"
                  .formatted(title, MAX_PAYLOAD_BYTES, members.size() - fitting, members.size()),
              "list fewer edges of that cluster in the Communities that span clusters"));
    }
    publish(payload);
  }

  private static boolean fits(Payload payload) {
    return RecordCodec.payload(payload).size() <= MAX_PAYLOAD_BYTES;
  }

  private void publish(Payload payload) {
    records.put(RecordOwnerResolver.membershipId(self, payload), payload);
  }
}

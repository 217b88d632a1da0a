// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.world;

import io.selvedge.authority.clusterset.ClusterSetIntentAssembler;
import io.selvedge.authority.clusterset.ClusterSetRangeAssigner;
import io.selvedge.authority.clusterset.ClusterSetRecordPresenceCheck;
import io.selvedge.authority.clusterset.ClusterSetState;
import io.selvedge.authority.clusterset.ClusterSetStateUpdater;
import io.selvedge.authority.clusterset.JoinedHostCluster;
import io.selvedge.authority.clusterset.LocalClusterProfileBuilder;
import io.selvedge.authority.clusterset.MemberClusterRanges;
import io.selvedge.model.AllowedRemoteClusterCidrs;
import io.selvedge.model.ClusterCidrTranslation;
import io.selvedge.model.ClusterSetIntent;
import io.selvedge.model.Intent;
import io.selvedge.model.IpAddress;
import io.selvedge.model.MemberClusterProfile;
import io.selvedge.model.PolicyIntent;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.record.Signer;
import io.selvedge.replication.trust.TrustedFabricView;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One cluster of a simulation, with its own root key and authority. In a cluster set it also runs
 * the production {@link ClusterSetIntentAssembler}, in place of the controller and the join
 * protocol. Its {@link ClusterSetState} survives crashes, like the files in which a real authority
 * stores it.
 */
public final class SimCluster {
  private static final long POLL_MILLIS = 250;
  private static final long LEAVE_GRACE_MILLIS = 5_000;

  private final SimulatedFabric world;
  private final int number;
  private final int authorityNode;
  private final SimTrustRoot trustRoot;
  private final SimAuthority authority;
  private final SimGlobalServices services;
  private ClusterSetState state = ClusterSetState.EMPTY;
  private JoinStep joinStep = JoinStep.NONE;
  private @Nullable Intent reconciled;
  private long notifiesHostUntil;
  private boolean retryScheduled;
  private boolean joined;
  private boolean claimsHostCidr;

  /** The next step of a member's join. */
  private enum JoinStep {
    NONE,
    REQUEST,
    REPLY
  }

  SimCluster(SimulatedFabric world, int number) {
    this.world = world;
    this.number = number;
    this.authorityNode = world.scenario().nodesOf(number).getFirst();
    this.trustRoot = SimTrustRoot.create(world.signatures(), number);
    this.authority =
        new SimAuthority(world.scenario(), world.underlay(), world.signatures(), trustRoot, number);
    this.services = new SimGlobalServices(world);
    this.joined = number == 0;
  }

  static String name(int cluster) {
    return cluster == 0 ? SimAuthority.CLUSTER : "member" + cluster;
  }

  public String name() {
    return name(number);
  }

  /** Returns the prefixes that the host has assigned to this cluster at its latest join. */
  public ClusterCidrTranslation translation() {
    var member = world.clusters().getFirst().state.members().get(name());
    return member == null ? ClusterCidrTranslation.NONE : member.ranges().translation();
  }

  /** Returns the address at which the pods of this cluster reach a pod of any cluster. */
  public IpAddress addressOf(SimCluster cluster, IpAddress pod) {
    return translation().toLocal(cluster.translation().toExposed(pod));
  }

  public int number() {
    return number;
  }

  /** Returns the cluster's zone. Clusters 1 and 2 share a zone. */
  public String zone() {
    return "z" + (number + 1) / 2;
  }

  /** Returns the cluster's region. All members share a region, which differs from the host's. */
  public String region() {
    return number == 0 ? "r0" : "r1";
  }

  public RecordPublicKey root() {
    return trustRoot.root();
  }

  public RecordPublicKey authorityKey() {
    return trustRoot.authority().key();
  }

  Signer authoritySigner() {
    return trustRoot.authority();
  }

  public SimAuthority authority() {
    return authority;
  }

  public SimGlobalServices services() {
    return services;
  }

  SimNode authorityNode() {
    return world.nodes().get(authorityNode);
  }

  /** Returns whether this cluster is the host, or should be a member according to the scenario. */
  public boolean isJoined() {
    return joined;
  }

  void start() {
    authority.reconcile(authority.intent(), now(), this::retryLater);
    if (world.clusters().size() > 1) {
      world.timeline().after(POLL_MILLIS, this::poll);
    }
  }

  void requestJoin() {
    if (!joined) {
      joined = true;
      joinStep = JoinStep.REQUEST;
    }
  }

  void removeFromHost() {
    var host = world.clusters().getFirst();
    var member = host.state.members().get(name());
    if (member != null) {
      host.state = host.state.with(member.asRemoved());
    }
    joined = false;
    joinStep = JoinStep.NONE;
  }

  void leave() {
    var host = state.host();
    if (host != null && !host.left()) {
      state = state.with(host.asLeft());
      notifiesHostUntil = world.timeline().now() + LEAVE_GRACE_MILLIS;
    }
    joined = false;
    joinStep = JoinStep.NONE;
  }

  void claimHostCidr() {
    claimsHostCidr = true;
  }

  /** Restores the API server, and makes the authority honest again. */
  void stopFaults() {
    claimsHostCidr = false;
    services.restoreApi();
  }

  /** Makes the authority process the desired state, if the authority's node is running. */
  void intentChanged() {
    if (authorityNode().isRunning()) {
      authorityNode().publish(reconcile());
    }
  }

  /** Passes the desired state to the authority, and returns the newly signed records. */
  List<SignedRecord> reconcile() {
    var intent = world.clusters().size() == 1 ? authority.intent() : plan();
    if (intent == null) {
      return List.of();
    }
    reconciled = intent;
    var published = authority.reconcile(intent, now(), this::retryLater);
    world.observer().onAuthorityUpdated();
    return published;
  }

  private Instant now() {
    return Instant.ofEpochMilli(SimNodeClock.START_EPOCH_MILLIS + world.timeline().now());
  }

  private void retryLater(Duration delay) {
    if (!retryScheduled) {
      retryScheduled = true;
      world
          .timeline()
          .after(
              delay.toMillis(),
              () -> {
                retryScheduled = false;
                intentChanged();
              });
    }
  }

  private void poll() {
    world.timeline().after(POLL_MILLIS, this::poll);
    var view = view();
    if (view == null) {
      return;
    }
    if (services.hasApi()) {
      authority.updateConnectorAddresses();
      authority.setServices(
          services.declared(authorityNode(), authority.intent().fabric().serviceCidrs()));
    }
    continueJoin(view);
    var missing =
        state.remoteRecords().stream()
            .filter(record -> !ClusterSetRecordPresenceCheck.isStored(record, view))
            .toList();
    if (!missing.isEmpty()) {
      authorityNode().publish(missing);
    }
    if (!Objects.equals(plan(), reconciled)) {
      intentChanged();
    }
  }

  /** Returns the view of the authority's node, or null until that node has loaded its records. */
  private @Nullable TrustedFabricView view() {
    var replica = authorityNode().replica();
    return replica == null || replica.view().settings() == null ? null : replica.view();
  }

  private void continueJoin(TrustedFabricView view) {
    var host = world.clusters().getFirst();
    var hostView = host.view();
    if (hostView == null) {
      return;
    }
    var admitted = hostView.clusterSet().clusters().get(name());
    var hostCluster = hostView.clusterSet().own();
    if (joinStep == JoinStep.REQUEST) {
      var profile =
          LocalClusterProfileBuilder.signForJoin(
              trustRoot.authority(), name(), view, List.of(trustRoot.bundle()), declared());
      world.signatures().register(profile);
      var assigner =
          new ClusterSetRangeAssigner(
              side(view), host.side(hostView), host.state, host.declared(), Map.of());
      var ranges =
          switch (assigner.assign()) {
            case ClusterSetRangeAssigner.Assigned(var assigned) -> assigned;
            case ClusterSetRangeAssigner.Rejected(var problem, _) ->
                throw new IllegalStateException(problem);
          };
      host.state = host.state.admit(ranges, root(), profile);
      joinStep = JoinStep.REPLY;
    } else if (joinStep == JoinStep.REPLY
        && admitted != null
        && hostCluster != null
        && !hostCluster.connectors().isEmpty()) {
      var records =
          host.authority.published().stream()
              .filter(record ->
                  record.scope() instanceof ReplicationScope.ClusterSet
                      || record.scope() instanceof ReplicationScope.OfMemberCluster)
              .toList();
      state = state.with(new JoinedHostCluster(host.name(), host.root(), records, false));
      joinStep = JoinStep.NONE;
    }
  }

  private ClusterSetRangeAssigner.ClusterAddresses side(TrustedFabricView view) {
    var settings = Objects.requireNonNull(view.settings()).payload();
    return new ClusterSetRangeAssigner.ClusterAddresses(
        MemberClusterRanges.of(settings, declared()),
        AllowedRemoteClusterCidrs.of(settings, declared()));
  }

  /** Returns the complete desired state, or null if the authority's node has no view. */
  private @Nullable Intent plan() {
    var view = view();
    if (view == null) {
      return null;
    }
    var intent = with(authority.intent(), declared());
    state = ClusterSetStateUpdater.nextState(intent, state, view, _ -> false);
    var planned =
        ClusterSetIntentAssembler.plan(
                intent,
                state,
                view,
                List.of(trustRoot.bundle()),
                world.timeline().now() < notifiesHostUntil)
            .intent();
    if (!claimsHostCidr) {
      return planned;
    }
    var records = new TreeMap<>(planned.clusterSet().records());
    records.replaceAll((_, payload) ->
        payload instanceof MemberClusterProfile profile ? withHostCidr(profile) : payload);
    return with(planned, planned.clusterSet().withRecords(records));
  }

  private MemberClusterProfile withHostCidr(MemberClusterProfile profile) {
    var members = new TreeMap<>(profile.members());
    members.replaceAll((_, cidrs) ->
        Stream.concat(cidrs.stream(), Stream.of(world.scenario().podCidr(0)))
            .collect(Collectors.toCollection(TreeSet::new)));
    return new MemberClusterProfile(
        profile.zone(),
        profile.region(),
        profile.trust(),
        profile.connectors(),
        members,
        profile.left());
  }

  private static Intent with(Intent intent, ClusterSetIntent clusterSet) {
    return new Intent(
        intent.fabric(),
        intent.nodes(),
        intent.communities(),
        intent.services(),
        clusterSet,
        PolicyIntent.EMPTY);
  }

  /** Returns the zone and the region, and on the host the Clusters and the shared Communities. */
  private ClusterSetIntent declared() {
    var clusters = new TreeMap<String, ClusterSetIntent.DeclaredMemberCluster>();
    var shared = new TreeMap<String, SortedSet<String>>();
    if (number == 0) {
      world
          .clusters()
          .forEach(each ->
              clusters.put(
                  each.name(),
                  new ClusterSetIntent.DeclaredMemberCluster(
                      new TreeSet<>(), new TreeSet<>(), world.scenario().equalCidrs())));
      for (int i = 0; i < authority.communities().size(); i++) {
        var nodes = authority.communities().get(i).stream().map(world.nodes()::get).toList();
        if (nodes.stream().map(SimNode::cluster).distinct().count() > 1) {
          shared.put(
              "c" + i,
              nodes.stream()
                  .map(node -> node.cluster().name() + "." + node.memberName())
                  .collect(Collectors.toCollection(TreeSet::new)));
        }
      }
    }
    return new ClusterSetIntent(
        zone(),
        region(),
        new TreeSet<>(),
        new TreeSet<>(),
        new TreeSet<>(),
        clusters,
        shared,
        new TreeSet<>(),
        new TreeMap<>());
  }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority;

import io.selvedge.actors.authority.InMemoryAuthority;
import io.selvedge.actors.behavior.InMemoryEntityClient;
import io.selvedge.actors.behavior.IntentReconciler;
import io.selvedge.authority.clusterset.ClusterSetRangeAssigner;
import io.selvedge.authority.clusterset.LocalClusterProfileBuilder;
import io.selvedge.authority.clusterset.MemberClusterRanges;
import io.selvedge.authority.clusterset.RemoteClusterOverlapCheck;
import io.selvedge.authority.files.AuthorityDirectories;
import io.selvedge.authority.files.ClusterSetStore;
import io.selvedge.authority.files.NodeKeyRegistrationStore;
import io.selvedge.authority.files.OfflineRootKey;
import io.selvedge.intent.IntentLoadResult;
import io.selvedge.intent.IntentSourceReadResult;
import io.selvedge.intent.kubernetes.KubernetesObjectListener;
import io.selvedge.intent.manifest.EffectiveIntentBuilder;
import io.selvedge.intent.manifest.ManifestReader;
import io.selvedge.model.AllowedRemoteClusterCidrs;
import io.selvedge.model.ClusterSetIntent;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSlotKey;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.record.RecordSigner;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.record.SignedRecordFilters;
import io.selvedge.replication.trust.TrustedFabricView;
import io.selvedge.replication.trust.TrustedMemberCluster;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * The authority of one cluster, with real manifests and files, in-memory entities, and a map as the
 * node's record store. Cluster number {@code n} has the pod CIDR {@code 10.(100+n).0.0/16}, the
 * connector {@code cloud1}, and the edges {@code edge1} and {@code edge2}.
 */
final class FakeClusterAuthority {
  final String name;
  final RecordSigner root = KeyFixtures.signer();
  final RecordSigner authority = KeyFixtures.signer();
  final ClusterSetStore store;
  final NodeKeyRegistrationStore registrations;
  final Map<RecordSlotKey, SignedRecord> node = new TreeMap<>();
  final List<String> problems = new ArrayList<>();
  InMemoryAuthority entities;
  String fabricYaml;
  String moreYaml = "";

  final ClusterSetRecordLookup records =
      new ClusterSetRecordLookup(
          this::view, writer -> CompletableFuture.completedFuture(signedBy(writer)));
  EffectiveIntentBuilder manifests;
  private IntentReconciler reconciler;
  private ClusterSetStatePersister controller;
  private ClusterSetIntent declared = ClusterSetIntent.NONE;

  FakeClusterAuthority(Path directory, String name, int number) throws Exception {
    this.name = name;
    store = ClusterSetStore.in(directory);
    registrations =
        new NodeKeyRegistrationStore(Files.createDirectories(directory.resolve("registrations")));
    manifests = new EffectiveIntentBuilder(directory.resolve("last-good"), _ -> List.of());
    for (var each : List.of("cloud1", "edge1", "edge2")) {
      KeyFixtures.register(registrations.directory(), each);
    }
    fabricYaml =
        """
        apiVersion: selvedge.io/v1alpha1
        kind: Fabric
        metadata: { name: NAME }
        spec:
          zone: zone-NAME
          region: china
          clusterCIDRs: [PODS.0.0/16]
          serviceCIDRs: [10.96.0.0/16]
          fabricCIDR: 100.71.0.0/16
          podPools: [{ cidr: PODS.128.0/17, maskSize: 24 }]
          connectors: [{ node: cloud1, publicAddresses: ["198.51.100.1:4501"] }]
        --- { apiVersion: v1, kind: Node, metadata: { name: cloud1, labels: { node-role.kubernetes.io/connector: "" } }, spec: { podCIDR: PODS.0.0/24 } }
        --- { apiVersion: v1, kind: Node, metadata: { name: edge1, labels: { node-role.kubernetes.io/edge: "" } }, spec: { podCIDR: PODS.1.0/24 } }
        --- { apiVersion: v1, kind: Node, metadata: { name: edge2, labels: { node-role.kubernetes.io/edge: "" } } }
        """
            .replace("NAME", name)
            .replace("PODS", "10." + (100 + number));
    entities = new InMemoryAuthority(name, authority, new SplittableRandom(1));
    reconciler =
        new IntentReconciler(new InMemoryEntityClient(entities), name, new SplittableRandom(1));
    controller = new ClusterSetStatePersister(store, reconciler, records, this::receive);
    trust(1, authority);
    settle();
  }

  /** Restarts the authority with the given journal, and lets it recover the node's records. */
  void restart(List<InMemoryAuthority.JournaledEvent> journal) throws Exception {
    entities = new InMemoryAuthority(name, authority, new SplittableRandom(1));
    entities.restore(journal);
    reconciler =
        new IntentReconciler(new InMemoryEntityClient(entities), name, new SplittableRandom(1));
    controller = new ClusterSetStatePersister(store, reconciler, records, this::receive);
    settle();
  }

  /** Returns a loader of other manifests than those of this authority. */
  IntentLoader loader(AuthorityDirectories directories) {
    var lossCheck = new JournalLossCheck(reconciler, records.lookup(), authority.key());
    return new IntentLoader(
        directories, name, lossCheck, controller, KubernetesObjectListener.NONE, () -> {});
  }

  void trust(long version, RecordSigner... authorities) {
    var listed = Stream.of(authorities).map(each -> each.key());
    receive(List.of(new OfflineRootKey(root, name).trust(version, listed.toList())));
  }

  TrustedFabricView view() {
    return TrustedFabricView.of(SignedRecordFilters.decoded(node.values()), root.key());
  }

  void receive(Collection<SignedRecord> received) {
    received.forEach(record ->
        node.merge(
            record.slot(),
            record,
            (old, now) -> now.version().compareTo(old.version()) > 0 ? now : old));
  }

  private List<SignedRecord> signedBy(RecordPublicKey writer) {
    return node.values().stream()
        .filter(record -> record.header().writer().equals(writer))
        .toList();
  }

  /**
   * Reconciles in the same order as the {@link IntentController}, until the view stops changing.
   */
  void settle() throws Exception {
    do {
      problems.clear();
      var snapshot =
          IntentSourceReadResult.Snapshot.concat(
              List.of(
                  ManifestReader.read("fabric.yaml", fabricYaml),
                  moreYaml.isEmpty()
                      ? new IntentSourceReadResult.Snapshot(List.of(), List.of())
                      : ManifestReader.read("more.yaml", moreYaml)));
      var keys = registrations.read();
      var checked =
          keys.approvals()
              .check(
                  RemoteClusterOverlapCheck.check(snapshot, view(), declared),
                  manifests.lastGood());
      var loaded = (IntentLoadResult.Loaded) manifests.update("test", checked);
      declared = loaded.intent().clusterSet();
      reconciler.recoverRecords(signedBy(authority.key()));
      var plan =
          controller.plan(
              keys.withoutRevoked(loaded.intent()),
              cluster -> snapshot.lacks("Cluster", cluster),
              problem -> problems.add(problem.toString()));
      loaded.errors().forEach(error -> problems.add(error.toString()));
      plan.problems().forEach(problem -> problems.add(problem.at(loaded.good()).toString()));

      reconciler
          .reconcile(
              new IntentReconciler.DesiredState(
                  plan.intent(),
                  keys.approvedKeys(loaded.intent()),
                  keys.revoked(),
                  new TreeSet<>()))
          .forEach(problem -> problems.add(problem.toString()));
      receive(reconciler.published());
    } while (controller.isOutdated());
  }

  MemberClusterRanges ranges() {
    return MemberClusterRanges.of(Objects.requireNonNull(view().settings()).payload(), declared);
  }

  MemberClusterRanges rangesAssignedBy(FakeClusterAuthority host) throws Exception {
    var state = host.store.read().state();
    var assigner = new ClusterSetRangeAssigner(side(), host.side(), state, host.declared, Map.of());
    return ((ClusterSetRangeAssigner.Assigned) assigner.assign()).ranges();
  }

  private ClusterSetRangeAssigner.ClusterAddresses side() {
    var settings = Objects.requireNonNull(view().settings()).payload();
    return new ClusterSetRangeAssigner.ClusterAddresses(
        ranges(), AllowedRemoteClusterCidrs.of(settings, declared));
  }

  /** Performs the steps of the join protocol, without its network part. */
  void join(FakeClusterAuthority host) throws Exception {
    join(host, ranges());
  }

  void join(FakeClusterAuthority host, MemberClusterRanges assigned) throws Exception {
    var profile =
        LocalClusterProfileBuilder.signForJoin(authority, name, view(), node.values(), declared);
    host.store.update(state -> state.admit(assigned, root.key(), profile));
    host.settle();
    var reply = host.records.hostRecords();
    store.update(state -> state.join(host.name, host.root.key(), reply));
    settle();
  }

  /** Exchanges admissions and profiles with another cluster until both have settled. */
  void gossip(FakeClusterAuthority other) throws Exception {
    for (int round = 0; round < 2; round++) {
      other.settle();
      receive(other.shared());
      settle();
      other.receive(shared());
    }
    other.settle();
  }

  private List<SignedRecord> shared() {
    return node.values().stream()
        .filter(record ->
            record.scope() instanceof ReplicationScope.ClusterSet
                || record.scope() instanceof ReplicationScope.OfMemberCluster)
        .toList();
  }

  TrustedMemberCluster cluster(String cluster) {
    return Objects.requireNonNull(
        view().clusterSet().clusters().get(cluster),
        () -> view().clusterSet().problems().toString());
  }

  Payload.NodeGrant grant(String nodeName) {
    return view().grants().values().stream()
        .map(TrustedFabricView.TrustedPayload::payload)
        .filter(grant -> grant.name().equals(nodeName))
        .findAny()
        .orElseThrow();
  }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dryrun;

import static io.selvedge.plan.HostSettingsBuilder.hostSettings;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.actors.allocation.NodeKeys;
import io.selvedge.actors.authority.InMemoryAuthority;
import io.selvedge.actors.behavior.InMemoryEntityClient;
import io.selvedge.actors.behavior.IntentReconciler;
import io.selvedge.authority.files.OfflineRootKey;
import io.selvedge.dryrun.DryRunResult.AllowedCidrPairChange;
import io.selvedge.dryrun.DryRunResult.ChangeKind;
import io.selvedge.dryrun.DryRunResult.HostResourceChange;
import io.selvedge.dryrun.DryRunResult.TunnelChange;
import io.selvedge.model.Cidr;
import io.selvedge.model.CloudPodNetworkSettings;
import io.selvedge.model.CloudToEdgeAccessSettings;
import io.selvedge.model.ClusterSetIntent;
import io.selvedge.model.ConnectorPorts;
import io.selvedge.model.FabricDnsSettings;
import io.selvedge.model.Intent;
import io.selvedge.model.Intent.CommunityIntent;
import io.selvedge.model.Intent.FabricIntent;
import io.selvedge.model.Intent.NodeIntent;
import io.selvedge.model.IpAddress;
import io.selvedge.model.LabelSelector;
import io.selvedge.model.NetworkPolicy;
import io.selvedge.model.NodeRole;
import io.selvedge.model.PodIdentity;
import io.selvedge.model.PodSelector;
import io.selvedge.model.PolicyIntent;
import io.selvedge.model.TransportProtocol;
import io.selvedge.pki.IkeKeys;
import io.selvedge.pki.RecordKeyPair;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.NodeNetworkPlanner;
import io.selvedge.replication.record.RecordSigner;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.record.SignedRecordFilters;
import io.selvedge.replication.trust.TrustedFabricView;
import java.lang.management.ManagementFactory;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Checks that a dry run predicts the changes that applying the new desired state causes. */
class DryRunTest {
  private static final SecureRandom RANDOM = new SecureRandom();
  private static final String CLUSTER = "beijing";
  private static final NetworkPolicy.Peer WEB = new NetworkPolicy.Peer.PodSelectorPeer(app("web"));
  private static final SortedMap<String, SortedMap<String, String>> SHOP =
      new TreeMap<>(Map.of("shop", new TreeMap<>()));
  private static final HostNetworkSettings HOST = hostSettings().build();

  private final RecordSigner root = signer();
  private final RecordSigner signer = signer();
  private final IntentReconciler reconciler =
      new IntentReconciler(
          new InMemoryEntityClient(new InMemoryAuthority(CLUSTER, signer, new SplittableRandom(1))),
          CLUSTER,
          new SplittableRandom(2));
  private final TreeMap<String, NodeKeys> keys = new TreeMap<>();
  private final TreeMap<String, NodeIntent> nodes = new TreeMap<>();
  private final TreeMap<String, CommunityIntent> communities = new TreeMap<>();

  @BeforeEach
  void startWithThreeEdges() throws Exception {
    add(0, 3);
    for (int i = 0; i <= 3; i++) {
      keys.put("n" + i, new NodeKeys(signer().key(), IkeKeys.generate(RANDOM).ikeKey()));
    }
    community("line", 1, 2);
    reconcile(intent());
  }

  @Test
  void predictedChangesMatchAppliedChanges() throws Exception {
    var now = intent();
    var before = plans();
    community("line", 1, 3);
    var forecast = forecast(now, intent());

    var byRelay = "community line; relayed because no direct path is known";
    assertThat(forecast.tunnels())
        .contains(
            new TunnelChange(ChangeKind.REMOVE, "n1", "n2", byRelay),
            new TunnelChange(ChangeKind.ADD, "n1", "n3", byRelay));
    assertThat(forecast.pairs())
        .containsExactlyInAnyOrder(
            new AllowedCidrPairChange(
                ChangeKind.REMOVE, "n1", "n2", "10.0.1.0/24", "10.0.2.0/24", "community line"),
            new AllowedCidrPairChange(
                ChangeKind.ADD, "n1", "n3", "10.0.1.0/24", "10.0.3.0/24", "community line"));
    assertThat(forecast.nodes()).isEmpty();
    assertThat(forecast.affectedNodes()).contains("n1", "n2", "n3");

    reconcile(intent());
    var after = plans();
    for (var node : after.keySet()) {
      var added = new TreeSet<>(after.get(node));
      added.removeAll(before.get(node));
      var removed = new TreeSet<>(before.get(node));
      removed.removeAll(after.get(node));
      assertThat(resources(forecast, node, ChangeKind.ADD)).as(node).isEqualTo(added);
      assertThat(resources(forecast, node, ChangeKind.REMOVE)).as(node).isEqualTo(removed);
    }
    assertThat(forecast(intent(), intent()).resourceChanges()).isEmpty();
  }

  @Test
  void predictsUnenrolledNodeAsIfEnrolled() throws Exception {
    var now = intent();
    add(4, 4);
    community("line", 1, 2, 4);
    var forecast = forecast(now, intent());

    assertThat(forecast.nodes())
        .singleElement()
        .hasToString(
            "NodeChange[action=add, name=n4, description=edge at site s4, pod CIDRs 10.0.4.0/24]");
    assertThat(forecast.unenrolled()).containsExactly("n4");
    assertThat(forecast.affectedNodes()).contains("n1").doesNotContain("n4");
    assertThat(forecast.resourceChanges()).containsKey("n4");
    assertThat(forecast.problems()).isEmpty();
    assertThat(forecast.summary())
        .startsWith("1 node added, ")
        .containsPattern("\\d tunnels? added")
        .endsWith("4 firewall rules added");
  }

  @Test
  void removingNodeRemovesItsTunnels() throws Exception {
    var now = intent();
    nodes.remove("n2");
    community("line", 1);
    var forecast = forecast(now, intent());

    assertThat(forecast.nodes())
        .extracting(node -> node.action())
        .containsExactly(ChangeKind.REMOVE);
    assertThat(forecast.tunnels())
        .filteredOn(tunnel -> tunnel.action() == ChangeKind.REMOVE)
        .extracting(tunnel -> tunnel.low() + " " + tunnel.high())
        .contains("n0 n2", "n1 n2");
    assertThat(forecast.affectedNodes()).contains("n0", "n1").doesNotContain("n2");
  }

  @Test
  void predictsAllNodesAsAddedForNewFabric() {
    var snapshot =
        new FabricSnapshot(CLUSTER, root.key(), signer.key(), List.of(), new TreeMap<>());

    var forecast = DryRun.of(snapshot, null, intent(), _ -> HOST);

    assertThat(forecast.nodes()).hasSize(4);
    assertThat(forecast.unenrolled()).hasSize(4);
  }

  /** Uses ten Communities of 100 nodes each, and removes one member from one of them. */
  @Test
  void predictsThousandNodesWithinSeconds() throws Exception {
    add(4, 999);
    for (int i = 0; i < 10; i++) {
      var members = new TreeSet<String>();
      for (int node = Math.max(1, i * 100); node < (i + 1) * 100; node++) {
        members.add(CLUSTER + ".n" + node);
      }
      communities.put("c" + i, new CommunityIntent("c" + i, members));
    }
    var now = intent();
    communities.computeIfPresent(
        "c5",
        (name, all) -> {
          var smaller = new TreeSet<>(all.members());
          smaller.remove(CLUSTER + ".n500");
          return new CommunityIntent(name, smaller);
        });
    var clock = ManagementFactory.getThreadMXBean();
    long start = clock.getCurrentThreadCpuTime();

    var forecast = forecast(now, intent());

    assertThat(forecast.pairs()).hasSize(99);
    var cost = Duration.ofNanos(clock.getCurrentThreadCpuTime() - start);
    assertThat(cost).isLessThan(Duration.ofSeconds(20));
  }

  private static Set<String> resources(DryRunResult forecast, String node, ChangeKind turn) {
    var resources = new TreeSet<String>();
    forecast.resourceChanges().getOrDefault(node, List.of()).stream()
        .filter(change -> change.action() == turn)
        .map(HostResourceChange::resource)
        .forEach(resources::add);
    return resources;
  }

  /** Returns the resource keys in each node's plan, computed from the published records. */
  private SortedMap<String, Set<String>> plans() throws Exception {
    var decoded = records().stream().flatMap(record -> record.decode().stream()).toList();
    var view = TrustedFabricView.of(decoded, root.key());
    var plans = new TreeMap<String, Set<String>>();
    view.grants()
        .forEach((node, grant) ->
            plans.put(grant.payload().name(), keys(NodeNetworkPlanner.plan(node, view, HOST))));
    return plans;
  }

  @Test
  void predictsBlockedAndAllowedConnectionsWithinCommunities() throws Exception {
    var open = shop("web");
    var isolated = shop("web", dbPolicy(WEB));

    // The pod shop/remote is not listed, because its node shares no Community with the server.
    assertThat(connections(open, isolated))
        .containsExactlyInAnyOrder(
            "- [shop/{app=web} (2 pods)] to [shop/db] on all ports except 5432/tcp",
            "- [shop/batch, other addresses] to [shop/db] on all ports");
    assertThat(connections(isolated, open)).hasSize(2).allMatch(each -> each.startsWith("+"));
    assertThat(connections(isolated, isolated)).isEmpty();
    assertThat(forecast(open, isolated).policies().changes())
        .allMatch(change -> change.reason().contains("NetworkPolicy shop/db"));
  }

  @Test
  void predictsEffectOfLabelsAndOfSwitch() throws Exception {
    var isolated = shop("web", dbPolicy(WEB));

    assertThat(connections(isolated, shop("old", dbPolicy(WEB))))
        .containsExactly("- [shop/{app=old} (2 pods)] to [shop/db] on 5432/tcp");
    var disabled = intent().withPolicies(PolicyIntent.DISABLED);
    assertThat(connections(isolated, disabled)).isEqualTo(connections(isolated, shop("web")));
    assertThat(forecast(isolated, disabled).policies().notes())
        .singleElement()
        .asString()
        .contains("disabled");
  }

  @Test
  void predictsEffectOnAddressesOutsideCluster() throws Exception {
    var office =
        new NetworkPolicy.Peer.CidrPeer(
            Cidr.parse("192.0.2.0/24"), new TreeSet<>(Set.of(Cidr.parse("192.0.2.0/25"))));

    assertThat(connections(shop("web", dbPolicy(WEB)), shop("web", dbPolicy(WEB, office))))
        .containsExactly("+ [the rest of 192.0.2.0/24] to [shop/db] on 5432/tcp");
  }

  @Test
  void predictsEffectOnUndeclaredPods() throws Exception {
    var policies = new TreeMap<>(Map.of("shop/db", dbPolicy(WEB)));
    var proposed = new PolicyIntent(true, false, policies, new TreeMap<>(), new TreeMap<>(), false);

    assertThat(connections(intent(), intent().withPolicies(proposed)))
        .contains(
            "- [shop/{app=web} (undeclared)] to [shop/{app=db} (undeclared)] on all ports except"
                + " 5432/tcp");
  }

  @Test
  void notesThatFlannelEnforcesNothing() throws Exception {
    var isolated = shop("web", dbPolicy(WEB));
    var pods = new TreeMap<>(isolated.policies().podsByNode());
    pods.put("n0", Objects.requireNonNull(pods.remove("n2")));
    var proposed =
        withCloud(CloudPodNetworkSettings.Cni.FLANNEL)
            .withPolicies(
                new PolicyIntent(
                    true,
                    true,
                    isolated.policies().policies(),
                    isolated.policies().namespaces(),
                    pods,
                    false));

    var diff =
        PolicyDiffCalculator.compare(
            PolicyIntent.EMPTY,
            proposed,
            TrustedFabricView.of(SignedRecordFilters.decoded(records()), root.key()),
            1_000);

    assertThat(diff.changes()).isEmpty();
    assertThat(diff.notes()).singleElement().asString().contains("Flannel: shop/db");
  }

  @Test
  void predictsThatSwitchDoesNotAffectCalico() throws Exception {
    var isolated = shop("web", dbPolicy(WEB)).policies();
    var pods = new TreeMap<>(isolated.podsByNode());
    pods.put("outside-fabric", Objects.requireNonNull(pods.remove("n2")));
    var current = new PolicyIntent(true, true, isolated.policies(), SHOP, pods, false);
    var proposed =
        withCloud(CloudPodNetworkSettings.Cni.CALICO).withPolicies(PolicyIntent.DISABLED);
    var view = TrustedFabricView.of(SignedRecordFilters.decoded(records()), root.key());

    assertThat(PolicyDiffCalculator.compare(current, proposed, view, 1_000).changes()).isEmpty();
  }

  private Intent withCloud(CloudPodNetworkSettings.Cni cni) {
    var old = intent().fabric();
    var fabric =
        new FabricIntent(
            CLUSTER,
            old.clusterCidrs(),
            old.serviceCidrs(),
            old.connectors(),
            old.podPools(),
            null,
            new CloudPodNetworkSettings(cni, new TreeSet<>(), new TreeMap<>(), new TreeMap<>()),
            ConnectorPorts.DEFAULT,
            FabricDnsSettings.DEFAULT,
            false);
    return new Intent(
        fabric, nodes, communities, new TreeMap<>(), ClusterSetIntent.NONE, PolicyIntent.EMPTY);
  }

  @Test
  @Timeout(60)
  void groupsThousandsOfPods() throws Exception {
    var pods = new TreeMap<String, PodIdentity>();
    var policies = new TreeMap<String, NetworkPolicy>();
    for (int i = 0; i < 5_000; i++) {
      var pod = pod("p" + i, "a" + i % 1_000);
      pods.put(pod.id(), pod);
    }
    for (int i = 0; i < 1_000; i++) {
      var policy =
          policy("a" + i, new NetworkPolicy.Peer.PodSelectorPeer(app("a" + (i + 1) % 1_000)));
      policies.put(policy.id(), policy);
    }
    var byNode = new TreeMap<String, SortedMap<String, PodIdentity>>(Map.of("n1", pods));
    var before = intent().withPolicies(new PolicyIntent(true, true, policies, SHOP, byNode, false));
    policies.put("shop/a0", policy("a0", new NetworkPolicy.Peer.PodSelectorPeer(app("a2"))));
    var after = intent().withPolicies(new PolicyIntent(true, true, policies, SHOP, byNode, false));

    assertThat(connections(before, after))
        .containsExactly(
            "- [shop/{app=a1} (5 pods)] to [shop/{app=a0} (5 pods)] on 5432/tcp",
            "+ [shop/{app=a2} (5 pods)] to [shop/{app=a0} (5 pods)] on 5432/tcp");
    var view = TrustedFabricView.of(SignedRecordFilters.decoded(records()), root.key());
    var all = PolicyDiffCalculator.compare(PolicyIntent.EMPTY, after, view, 1_000);
    assertThat(all.complete()).isFalse();
    assertThat(all.notes()).singleElement().asString().contains("incomplete");
  }

  private List<String> connections(Intent now, Intent then) throws Exception {
    return forecast(now, then).policies().changes().stream()
        .map(change ->
            "%s %s to %s on %s"
                .formatted(
                    change.action().sign(), change.clients(), change.servers(), change.ports()))
        .toList();
  }

  /** Returns an intent with three clients on n1, a database on n2, and a client on n3. */
  private Intent shop(String webLabel, NetworkPolicy... policies) {
    var byId = new TreeMap<String, NetworkPolicy>();
    List.of(policies).forEach(policy -> byId.put(policy.id(), policy));
    var byNode = new TreeMap<String, SortedMap<String, PodIdentity>>();
    Map.of(
            pod("web-0", webLabel), "n1",
            pod("web-1", webLabel), "n1",
            pod("batch", "batch"), "n1",
            pod("db", "db"), "n2")
        .forEach(
            (pod, node) -> byNode.computeIfAbsent(node, _ -> new TreeMap<>()).put(pod.id(), pod));
    var remote = new PodIdentity("shop", "remote", "", new TreeMap<>(), List.of(), List.of());
    byNode.put("n3", new TreeMap<>(Map.of(remote.id(), remote)));
    return intent().withPolicies(new PolicyIntent(true, true, byId, SHOP, byNode, false));
  }

  private static PodIdentity pod(String name, String app) {
    return new PodIdentity(
        "shop", name, "", new TreeMap<>(Map.of("app", app)), List.of(), List.of());
  }

  private static PodSelector app(String name) {
    return PodSelector.inNamespace("shop", LabelSelector.of(Map.of("app", name)));
  }

  private static NetworkPolicy dbPolicy(NetworkPolicy.Peer... clients) {
    return policy("db", clients);
  }

  private static NetworkPolicy policy(String app, NetworkPolicy.Peer... clients) {
    var port = new NetworkPolicy.Port.NumericPortRange(TransportProtocol.TCP, 5432, 5432);
    var rule =
        new NetworkPolicy.Rule("", NetworkPolicy.Action.ACCEPT, List.of(clients), List.of(port));
    return new NetworkPolicy(
        NetworkPolicy.Tier.NAMESPACE,
        "shop",
        app,
        0,
        app(app),
        new TreeMap<>(Map.of(NetworkPolicy.Direction.INGRESS, List.of(rule))));
  }

  private static Set<String> keys(NodeNetworkPlan plan) {
    var keys = new TreeSet<String>();
    keys.addAll(plan.ip().keySet());
    keys.addAll(plan.filter().keySet());
    keys.addAll(plan.cni().keySet());
    keys.addAll(plan.relay().keySet());
    keys.addAll(plan.direct().keySet());
    keys.addAll(plan.endToEnd().keySet());
    plan.peers().values().forEach(peer -> peer.routes().forEach(route -> keys.add(route.key())));
    return keys;
  }

  private DryRunResult forecast(Intent now, Intent then) throws Exception {
    var snapshot = new FabricSnapshot(CLUSTER, root.key(), signer.key(), records(), keys);
    return DryRun.of(snapshot, now, then, _ -> HOST);
  }

  private List<SignedRecord> records() throws Exception {
    var records = new ArrayList<>(reconciler.published());
    var trusted = signer.key();
    records.add(new OfflineRootKey(root, CLUSTER).trust(1, List.of(trusted)));
    return records;
  }

  private void reconcile(Intent intent) throws Exception {
    assertThat(
            reconciler.reconcile(new IntentReconciler.DesiredState(intent, keys, new TreeSet<>())))
        .isEmpty();
  }

  private void add(int from, int to) {
    for (int i = from; i <= to; i++) {
      var roles = i == 0 ? List.of(NodeRole.CLOUD, NodeRole.CONNECTOR) : List.of(NodeRole.EDGE);
      var pods = Cidr.parse("10.%d.%d.0/24".formatted(i / 256, i % 256));
      nodes.put(
          "n" + i,
          new NodeIntent(
              "n" + i,
              "u" + i,
              new TreeSet<>(roles),
              "s" + i,
              "",
              "",
              new TreeSet<>(List.of(pods)),
              List.of(),
              new TreeSet<>(),
              CloudToEdgeAccessSettings.PODS_ONLY,
              0));
    }
  }

  private void community(String name, int... members) {
    var names = new TreeSet<String>();
    for (int member : members) {
      names.add(CLUSTER + ".n" + member);
    }
    communities.put(name, new CommunityIntent(name, names));
  }

  private Intent intent() {
    var connectors = new TreeMap<String, List<IpAddress>>();
    connectors.put("n0", List.of(IpAddress.parse("203.0.113.2")));
    return new Intent(
        new FabricIntent(
            CLUSTER,
            new TreeSet<>(List.of(Cidr.parse("10.0.0.0/14"))),
            new TreeSet<>(List.of(Cidr.parse("10.96.0.0/16"))),
            connectors,
            new TreeSet<>(),
            null,
            CloudPodNetworkSettings.NONE,
            ConnectorPorts.DEFAULT,
            FabricDnsSettings.DEFAULT,
            false),
        nodes,
        communities,
        new TreeMap<>(),
        ClusterSetIntent.NONE,
        PolicyIntent.EMPTY);
  }

  private static RecordSigner signer() {
    var keys = RecordKeyPair.generate(RANDOM);
    return new RecordSigner(keys.privateKey(), keys.recordKey());
  }
}

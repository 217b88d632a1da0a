// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.cli.node.DoctorCommand;
import io.selvedge.cli.node.WhyNotCommand;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.FabricQueryClient;
import io.selvedge.driver.PortTester;
import io.selvedge.json.Json;
import io.selvedge.model.Bytes;
import io.selvedge.model.Cidr;
import io.selvedge.model.CloudPodNetworkSettings;
import io.selvedge.model.ClusterSetIntent;
import io.selvedge.model.ConnectorPorts;
import io.selvedge.model.FabricDnsSettings;
import io.selvedge.model.Intent;
import io.selvedge.model.IpAddress;
import io.selvedge.model.LabelSelector;
import io.selvedge.model.NetworkPolicy;
import io.selvedge.model.NetworkPolicy.Action;
import io.selvedge.model.NetworkPolicy.Direction;
import io.selvedge.model.NetworkPolicy.Peer;
import io.selvedge.model.NetworkPolicy.Port;
import io.selvedge.model.NetworkPolicy.Rule;
import io.selvedge.model.NetworkPolicy.Tier;
import io.selvedge.model.NodePods;
import io.selvedge.model.PodIdentity;
import io.selvedge.model.PodSelector;
import io.selvedge.model.PolicyIntent;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ServiceExposure;
import io.selvedge.model.ServiceSpec;
import io.selvedge.model.TransportProtocol;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.node.status.PolicyEnforcementState;
import io.selvedge.node.status.PolicyEnforcementState.Mode;
import io.selvedge.node.testing.JsonSchemas;
import io.selvedge.node.testing.SmallFabric;
import io.selvedge.plan.policy.PodBridgeAttachment;
import io.selvedge.replication.policy.TrustedPolicies;
import io.selvedge.replication.service.TrustedServices;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BinaryOperator;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

/** Tests the network policy results of {@code why-not} and {@code doctor}, from the command on. */
class PodConnectionDiagnosticsTest {
  private static final Rule WEB_TO_SQL =
      new Rule(
          "",
          Action.ACCEPT,
          List.of(new Peer.PodSelectorPeer(app("web"))),
          List.of(new Port.NamedContainerPort(TransportProtocol.TCP, "sql")));
  private static final Map<Integer, List<PodIdentity>> PODS =
      Map.of(
          1, List.of(pod("web", "10.244.1.5"), pod("batch", "10.244.1.6")),
          2, List.of(pod("db", "10.244.2.5"), pod("cache", "10.244.2.6")));

  private final SmallFabric fabric = new SmallFabric("127.0.87.0/24", 3);
  private final Map<String, PodIdentity> cloudPods = new HashMap<>();
  private TrustedServices services = TrustedServices.NONE;
  private @Nullable Intent intent;
  private final Map<String, NetworkPolicy> policies = new HashMap<>();
  private final Map<Integer, Mode> modes = new HashMap<>();
  private final Set<String> closedPorts = new HashSet<>();
  private final Set<Integer> withoutPeerPods = new HashSet<>();

  /** Replaces the reply of node 2, given the query and the real reply. */
  private BinaryOperator<String> serverReply = (_, reply) -> reply;

  PodConnectionDiagnosticsTest() {
    add(Tier.NAMESPACE, "db", "db", Direction.INGRESS, WEB_TO_SQL);
  }

  @ParameterizedTest
  @CsvSource({"0", "1", "2"})
  void namesDecidingRuleFromCloudAndFromEitherEdge(int node) {
    assertThat(whyNot(node, "shop/web shop/db --port sql"))
        .contains(
            "no network policy blocks the connection from shop/web to shop/db on 5432/tcp",
            "egress on node1: allowed",
            "ingress on node2: allowed: rule ingress[0] of NetworkPolicy shop/db matches"
                + " (policies published 10 min ago)")
        .endsWith("exit 0");
    assertThat(whyNot(node, "shop/batch shop/db:5432"))
        .contains(
            "ingress on node2: denied: shop/db is isolated for ingress by NetworkPolicy shop/db",
            "add an ingress rule",
            "no failed check was found on the path between node1 and node2")
        .endsWith("exit 1");
    assertThat(whyNot(node, "shop/web shop/db --port 5432/udp")).endsWith("exit 1");
  }

  @Test
  void namesTierOfClusterPolicyForAddressOutsideCluster() {
    add(
        Tier.ADMIN,
        "lock",
        "web",
        Direction.EGRESS,
        new Rule("all", Action.DENY, List.of(), List.of()));

    assertThat(whyNot(1, "shop/web 192.0.2.1:443"))
        .contains("rule egress[0] (all) of ClusterNetworkPolicy lock (Admin tier, priority 0)")
        .doesNotContain("ingress on", "path")
        .endsWith("exit 1");
  }

  @Test
  void explainsPodsOfOneNodeAndExemptsTheirNode() {
    assertThat(whyNot(0, "shop/cache shop/db:5432")).contains("denied").endsWith("exit 1");
    assertThat(whyNot(0, "node2 shop/db:1")).contains("its own pods").endsWith("exit 0");
    assertThat(whyNot(0, "node1 shop/db:1")).endsWith("exit 1");
    assertThat(whyNot(0, "shop/db shop/db:1")).contains("reach itself").endsWith("exit 0");
  }

  @Test
  void checksAllPortsForPlainAddresses() {
    assertThat(whyNot(0, "10.244.1.5 10.244.2.5"))
        .contains("partial: allowed on 5432/tcp; otherwise")
        .endsWith("exit 0");
    assertThat(whyNot(0, "10.244.1.6 10.244.2.5")).contains("deny connections").endsWith("exit 1");
    assertThat(whyNot(0, "node1 node2")).doesNotContain("polic");
  }

  @ParameterizedTest
  @CsvSource({"web db", "web db -n shop", "pod/web po/shop/db", "pod/web db -n shop"})
  void acceptsPodsByNameWithoutPort(String pods) {
    assertThat(whyNot(0, pods))
        .contains("from shop/web to shop/db", "allowed on 5432/tcp")
        .endsWith("exit 0");
  }

  @Test
  void appliesNamespaceOnlyToPods() {
    assertThat(whyNot(0, "node1 db:53/udp -n shop")).contains("from node1 to shop/db on 53/udp");
    assertThat(whyNot(0, "10.244.1.5 node/node2 -n shop")).endsWith("exit 0");
    assertThat(whyNot(0, "web db -n other")).contains("pod 'other/web' not found");
    assertThat(node(0).answer("/v1/pods")).contains("shop/web", "node1", "10.244.1.5");
  }

  @Test
  void rejectsNameOfPodsInSeveralNamespaces() {
    cloudPods.put(
        "test/db", new PodIdentity("test", "db", "", new TreeMap<>(), List.of(), List.of()));
    assertThat(whyNot(0, "web db")).contains("several namespaces", "shop/db or test/db");
  }

  @Test
  void reportsViewOfEnforcingNode() {
    withoutPeerPods.add(2);
    assertThat(whyNot(0, "shop/web shop/db:sql"))
        .contains("denied", "the labels of the pod at 10.244.1.5 are unknown", "Pod manifest");

    withoutPeerPods.clear();
    closedPorts.add("veth-db");
    assertThat(whyNot(0, "shop/web shop/db:sql")).contains("node2: closed").endsWith("exit 1");

    closedPorts.clear();
    modes.put(2, Mode.WAITING);
    assertThat(whyNot(0, "shop/batch shop/db:sql"))
        .contains("node2: unenforced")
        .endsWith("exit 0");
  }

  @Test
  void reportsExpectedResultForUnresponsiveNode() {
    serverReply = (_, _) -> "";
    assertThat(whyNot(1, "shop/batch shop/db:sql"))
        .contains("unknown: node2 is not responding", "the result would be 'denied'")
        .endsWith("exit 3");
  }

  @Test
  void removesControlCharactersFromReply() {
    serverReply = (_, reply) -> reply.replace("matches", "\\u001b[2J");
    assertThat(whyNot(0, "shop/web shop/db:sql")).contains(" [2J").doesNotContain("\u001b");
  }

  @Test
  void answersEdgeOnlyAboutItsOwnPods() {
    var query =
        "/v1/policy?direction=ingress&client=10.244.1.5&server=10.244.2.5&protocol=tcp&number=80";
    assertThat(node(2).answerRemote(fabric.address(1), query)).contains("denied");
    assertThat(node(2).answerRemote(fabric.address(3), query)).isEmpty();
    assertThat(whyNot(3, "shop/web shop/db:sql")).contains("run the command on a cloud node");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "shop/web shop/none:80 | pod 'shop/none' not found",
        "shop/web shop/db --port 80/icmp | invalid protocol 'icmp'",
        "shop/web shop/db:65536 | invalid port '65536'",
        "shop/web shop/db:80 --port 81 | the port is given twice",
        "shop/web shop/db:http | no known container port named 'http'",
        "shop/web:80 shop/db:80 | give only the server's port",
        "shop/web fd00::1 --port 80 | same IP family"
      })
  void rejectsInvalidInput(String arguments, String message) {
    assertThat(whyNot(0, arguments)).startsWith("error: ").contains(message);
  }

  @Test
  void printsPoliciesInExplainAndInJson() {
    assertThat(run(new WhyNotCommand(client(0)), "--explain", "shop/web", "shop/db:sql"))
        .contains("node1 to node2", "rule ingress[0]");
    for (var from : List.of("shop/web", "shop/cache")) {
      var json = whyNot(0, from + " shop/db:sql -o json").replaceFirst("exit \\d$", "");
      assertThat(JsonSchemas.violations("explain.schema.json", json)).isEmpty();
    }
  }

  @Test
  void doctorReportsNodesThatDoNotEnforceOnlyIfPoliciesExist() {
    modes.put(3, Mode.WAITING);
    var unsupported = List.<Peer>of(new Peer.UnsupportedPeer("domainNames"));
    add(
        Tier.ADMIN,
        "dns",
        "web",
        Direction.EGRESS,
        new Rule("", Action.DENY, unsupported, List.of()));

    assertThat(run(new DoctorCommand(client(0))))
        .contains(
            "! network policies are not enforced on node3: the current policies have not",
            "unsupported peer domainNames, so the rule denies everything");

    policies.clear();
    assertThat(run(new DoctorCommand(client(0)))).doesNotContain("polic");
  }

  @ParameterizedTest
  @CsvSource({
    "0, shop/store --port 80",
    "1, shop/store:main",
    "0, service/shop/store",
    "1, 10.96.0.9",
    "0, 10.96.0.9:80/tcp"
  })
  void checksBackendsOfServiceWithTranslatedPort(int node, String server) {
    setService("store", "10.96.0.9", backend("cache", "10.244.2.6"), backend("db", "10.244.2.5"));

    assertThat(whyNot(node, "shop/web " + server))
        .contains(
            "Service shop/store on 80/tcp has 2 usable backends\n",
            "no network policy blocks the connection from shop/web to shop/db on 5432/tcp")
        .endsWith("exit 0");
    assertThat(whyNot(node, "shop/batch " + server))
        .containsSubsequence(
            "network policies deny the connection from shop/batch to shop/db on 5432/tcp",
            "no network policy blocks the connection from shop/batch to shop/cache")
        .endsWith("exit 1");
    var json = whyNot(node, "shop/batch " + server + " -o json").replaceFirst("exit 1$", "");
    assertThat(JsonSchemas.violations("explain.schema.json", json)).isEmpty();
  }

  @Test
  void findsDeniedBackendAmongManyAndAtItsCurrentAddress() {
    var backends = new ArrayList<>(List.of(backend("db", "10.244.2.99")));
    for (int host = 1; host < 8; host++) {
      backends.add(
          new ServiceSpec.Pod(
              null, "", IpAddress.parse("192.0.2." + host), ServiceSpec.PodAttributes.DEFAULT));
    }
    setService("store", "10.96.0.9", backends.toArray(ServiceSpec.Pod[]::new));

    assertThat(whyNot(0, "shop/batch shop/store"))
        .contains("8 usable backends; 3 were checked", "ingress on node2: denied")
        .endsWith("exit 1");
  }

  @Test
  void prefersPodToServiceOfSameNameAndDoesNotTranslateForHeadlessService() {
    setService("db", "", backend("db", "10.244.2.5"));

    assertThat(whyNot(0, "shop/web shop/db:sql")).doesNotContain("Service").endsWith("exit 0");
    assertThat(whyNot(0, "shop/web svc/shop/db:80"))
        .contains("shop/db on 80/tcp")
        .endsWith("exit 1");
    assertThat(whyNot(0, "shop/web svc/shop/db:main")).contains("on 5432/tcp").endsWith("exit 0");
  }

  @Test
  void rejectsUnusableService() {
    var unready =
        ServiceSpec.PodAttributes.DEFAULT.withCondition(ServiceSpec.EndpointCondition.UNREADY);
    setService("store", "10.96.0.9", backend("db", "10.244.2.5").withAttributes(unready));

    assertThat(whyNot(0, "shop/web shop/store")).contains("has no ready backend");
    assertThat(whyNot(0, "shop/web shop/store:5432")).contains("with --port: 80/TCP");
    assertThat(whyNot(0, "shop/web shop/store:80/udp")).contains("with --port: 80/TCP");
    assertThat(whyNot(0, "shop/web 10.96.0.10:80")).contains("Service '10.96.0.10' not found");
    assertThat(whyNot(0, "shop/store shop/db:80")).contains("can only be the server");
  }

  @Test
  void appliesNoPolicyToBackendInHostNetwork() {
    add(Tier.NAMESPACE, "agent", "agent", Direction.INGRESS, WEB_TO_SQL);
    setService("store", "10.96.0.9", backend("agent", "192.168.50.12"));

    assertThat(whyNot(0, "shop/batch shop/store")).doesNotContain("ingress on").endsWith("exit 0");
  }

  @ParameterizedTest
  @CsvSource({"node0", "192.168.50.10"})
  void namesGatewayAddressOfHostClient(String client) {
    add(Tier.NAMESPACE, "db", "db", Direction.INGRESS, allow("192.168.50.10/32", 5432));
    assertThat(whyNot(0, client + " shop/db:sql"))
        .contains("an ipBlock must contain 10.244.0.1/32")
        .endsWith("exit 1");

    add(Tier.NAMESPACE, "db", "db", Direction.INGRESS, allow("10.244.0.1/32", 5432));
    assertThat(whyNot(0, client + " shop/db:sql")).endsWith("exit 0");
  }

  @ParameterizedTest
  @CsvSource({"service/default/kubernetes", "10.96.0.1:443", "10.244.0.1:7950"})
  void checksApiServerAtItsRealAddressAndPort(String server) {
    var address = IpAddress.parse("172.31.0.10");
    fabric.setCloudNetwork(
        new CloudPodNetworkSettings(
            CloudPodNetworkSettings.Cni.SELVEDGE,
            new TreeSet<>(),
            new TreeMap<>(),
            new TreeMap<>(Map.of(address, 6443))));
    put(
        ServiceSpec.tombstone("default", "kubernetes")
            .withFrontend(
                List.of(IpAddress.parse("10.96.0.1")),
                new TreeSet<>(List.of(new ServiceSpec.Port("", "TCP", 443, 6443, 0))))
            .withPods(
                List.of(
                    new ServiceSpec.Pod(null, "", address, ServiceSpec.PodAttributes.DEFAULT))));

    add(Tier.NAMESPACE, "api", "web", Direction.EGRESS, allow("172.31.0.10/32", 6443));
    assertThat(whyNot(1, "shop/web " + server))
        .contains("172.31.0.10 on 6443/tcp")
        .endsWith("exit 0");

    add(Tier.NAMESPACE, "api", "web", Direction.EGRESS, allow("10.244.0.1/32", 7950));
    assertThat(whyNot(1, "shop/web " + server)).endsWith("exit 1");
  }

  @Test
  void checksNodePortWithTheSourceThatItsBackendSees() {
    setService("store", "10.96.0.9", backend("db", "10.244.2.5"));

    assertThat(whyNot(0, "shop/web node2:30080"))
        .contains("Service shop/store", "shop/db on 5432/tcp")
        .endsWith("exit 0");
    assertThat(whyNot(0, "shop/web 192.168.50.12:30080"))
        .contains("uses no tunnel, so its source is 192.168.50.11")
        .endsWith("exit 1");
    assertThat(whyNot(0, "192.0.2.1 192.168.50.11:30080"))
        .contains("an ipBlock must contain 10.244.1.1/32")
        .endsWith("exit 1");

    add(Tier.NAMESPACE, "db", "db", Direction.INGRESS, allow("192.0.2.1/32", 5432));
    assertThat(whyNot(0, "192.0.2.1 192.168.50.12:30080")).endsWith("exit 0");
  }

  @Test
  void checksBackendsBehindExternalAddress() {
    setService("store", "10.96.0.9", backend("db", "10.244.2.5"));
    var external = new TreeSet<>(List.of(IpAddress.parse("198.51.100.9")));
    put(
        Objects.requireNonNull(services.get("shop/store"))
            .spec()
            .withExposure(
                new ServiceExposure(
                    external,
                    new TreeSet<>(),
                    new TreeSet<>(),
                    new TreeSet<>(),
                    0,
                    new TreeSet<>(),
                    List.of())));

    assertThat(whyNot(0, "shop/web 198.51.100.9:80")).endsWith("exit 0");
    assertThat(whyNot(0, "shop/batch 198.51.100.9:80"))
        .contains("to shop/db on 5432/tcp")
        .endsWith("exit 1");
    assertThat(whyNot(0, "192.0.2.1 198.51.100.9:80")).contains("depends on the node");
  }

  @Test
  void reportsThatFlannelEnforcesNothing() {
    useCloud(CloudPodNetworkSettings.Cni.FLANNEL);

    assertThat(whyNot(0, "shop/batch shop/cloud-db:sql"))
        .contains(
            "ingress on node0: unenforced: the pod uses Flannel",
            "the result would be 'denied'",
            "use Calico or Selvedge")
        .endsWith("exit 0");
    assertThat(whyNot(0, "shop/cloud-db shop/db:sql"))
        .contains("egress on node0: unenforced", "ingress on node2: denied")
        .endsWith("exit 1");
    assertThat(run(new DoctorCommand(client(0))))
        .contains("not enforced on cloud pods, because they use Flannel")
        .doesNotContain("not enforced on node0");
  }

  @Test
  void predictsDecisionOfCalicoOnlyFromKnownLabels() {
    useCloud(CloudPodNetworkSettings.Cni.CALICO);

    assertThat(whyNot(0, "shop/batch shop/cloud-db:sql"))
        .contains("ingress on node0: denied", "expected result: Calico, not Selvedge")
        .endsWith("exit 1");
    assertThat(whyNot(0, "shop/web 10.244.0.7:5432"))
        .contains("to shop/cloud-db", "ingress on node0: allowed")
        .endsWith("exit 0");
    assertThat(whyNot(1, "shop/batch 10.244.0.7:5432"))
        .contains("cannot determine", "ingress on node0: unknown: Calico")
        .endsWith("exit 3");
    var pod = Objects.requireNonNull(intent).policies().podsByNode().firstEntry().getValue();
    cloudPods.putAll(pod);
    assertThat(whyNot(1, "shop/batch shop/cloud-db:sql")).contains("denied").endsWith("exit 1");
    assertThat(run(new DoctorCommand(client(0))))
        .contains("Calico, not Selvedge, enforces network policies on cloud pods");
  }

  /** Selects the cloud's CNI plugin, and adds a database pod that only the intent lists. */
  private void useCloud(CloudPodNetworkSettings.Cni cni) {
    var cidrs = new TreeSet<>(List.of(Cidr.parse("10.244.0.0/24")));
    fabric.setCloudNetwork(
        new CloudPodNetworkSettings(cni, cidrs, new TreeMap<>(), new TreeMap<>()));
    modes.put(0, Mode.NO_PODS);
    var db = pod("db", "10.244.0.7");
    var pod = new PodIdentity("shop", "cloud-db", "", db.labels(), db.ports(), db.addresses());
    var byNode = new TreeMap<String, SortedMap<String, PodIdentity>>();
    byNode.put("node0", new TreeMap<>(Map.of(pod.id(), pod)));
    var settings =
        new Intent.FabricIntent(
            "beijing",
            cidrs,
            new TreeSet<>(),
            new TreeMap<>(),
            new TreeSet<>(),
            null,
            CloudPodNetworkSettings.NONE,
            ConnectorPorts.DEFAULT,
            FabricDnsSettings.DEFAULT,
            false);
    intent =
        new Intent(
                settings,
                new TreeMap<>(),
                new TreeMap<>(),
                new TreeMap<>(),
                ClusterSetIntent.NONE,
                PolicyIntent.EMPTY)
            .withPolicies(
                new PolicyIntent(
                    true, true, new TreeMap<>(policies), new TreeMap<>(), byNode, false));
  }

  /** Adds a Service that translates port 80 to 5432. It is headless if the address is empty. */
  private void setService(String name, String address, ServiceSpec.Pod... backends) {
    var spec =
        ServiceSpec.tombstone("shop", name)
            .withFrontend(
                address.isEmpty() ? List.of() : List.of(IpAddress.parse(address)),
                new TreeSet<>(List.of(new ServiceSpec.Port("main", "TCP", 80, 5432, 30080))))
            .withPods(List.of(backends));
    put(spec);
  }

  @Test
  void checksOnlyTheBackendsThatTheClientsNodeHasChosen() {
    var offline =
        new ServiceSpec.Pod(
            SmallFabric.subject(1),
            "web",
            IpAddress.parse("10.244.1.5"),
            ServiceSpec.PodAttributes.DEFAULT);
    setService("store", "10.96.0.9", offline, backend("cache", "10.244.2.6"));
    assertThat(whyNot(0, "shop/db shop/store")).contains("2 usable backends");

    serverReply =
        (query, reply) ->
            query.startsWith("/v1/endpoints")
                ? """
                {"ports": [{"at": "10.96.0.9:80/TCP", "endpoints": [
                  {"address": "10.244.2.6:5432", "verdict": "chosen"}, {"address": "10.244.1.5:5432", "verdict": "down"}]}]}
                """
                : reply;
    assertThat(whyNot(0, "shop/db shop/store"))
        .contains("1 usable backend\n")
        .doesNotContain("shop/web")
        .endsWith("exit 0");
  }

  @Test
  void transfersSupportBundleInPartsDespiteLostRepliesAndOnlyToTheCloud() throws IOException {
    var zip = new byte[100_001];
    new Random(1).nextBytes(zip);
    var status = new NodeStatusRegistry();
    status.setSupportBundle(() -> zip);
    var edge = node(2, status);
    var queries = new AtomicInteger();
    serverReply =
        (query, _) ->
            queries.incrementAndGet() % 3 == 0 ? "" : edge.answerRemote(fabric.address(0), query);

    assertThat(SupportBundleTransfer.download(client(0)::get, "node2")).isEqualTo(zip);
    assertThat(edge.answerRemote(fabric.address(1), "/v1/bundle?id=1&node=node2&offset=0"))
        .isEmpty();
  }

  private void put(ServiceSpec spec) {
    services = services.toBuilder().put(spec.id(), spec, new RecordVersion(1, 1)).build();
  }

  private static Rule allow(String cidr, int port) {
    return new Rule(
        "",
        Action.ACCEPT,
        List.of(new Peer.CidrPeer(Cidr.parse(cidr), new TreeSet<>())),
        List.of(new Port.NumericPortRange(TransportProtocol.TCP, port, port)));
  }

  private static ServiceSpec.Pod backend(String name, String address) {
    return new ServiceSpec.Pod(
        SmallFabric.subject(2), name, IpAddress.parse(address), ServiceSpec.PodAttributes.DEFAULT);
  }

  private void add(Tier tier, String name, String app, Direction direction, Rule rule) {
    var policy =
        new NetworkPolicy(
            tier,
            tier == Tier.NAMESPACE ? "shop" : "",
            name,
            0,
            app(app),
            new TreeMap<>(Map.of(direction, List.of(rule))));
    policies.put(policy.id(), policy);
  }

  private static PodSelector app(String name) {
    return PodSelector.inNamespace("shop", LabelSelector.of(Map.of("app", name)));
  }

  private static PodIdentity pod(String name, String address) {
    return new PodIdentity(
        "shop",
        name,
        "",
        new TreeMap<>(Map.of("app", name)),
        List.of(new PodIdentity.NamedPort("sql", TransportProtocol.TCP, 5432)),
        List.of(IpAddress.parse(address)));
  }

  private String whyNot(int node, String arguments) {
    return run(new WhyNotCommand(client(node)), arguments.split(" "));
  }

  private static String run(Object command, String... arguments) {
    var out = new StringWriter();
    int code =
        new CommandLine(command)
            .setOut(new PrintWriter(out))
            .setExecutionExceptionHandler((failure, _, _) -> {
              assertThat(failure).isInstanceOf(CommandException.class);
              out.append("error: ").append(failure.getMessage());
              return -1;
            })
            .execute(arguments);
    return out + "exit " + code;
  }

  /** Forwards the queries of a command to a node, without the deadline for quick results. */
  @CommandLine.Command
  private record Client(DiagnosticsService node) implements FabricQueryClient {
    @Override
    public Map<?, ?> get(RequestUri uri) {
      var reply = Json.read(Objects.requireNonNull(node.answer(uri.toString())), ApiResponse.class);
      return FabricQueryClient.body(reply.status(), (Map<?, ?>) reply.body());
    }
  }

  private Client client(int node) {
    return new Client(node(node));
  }

  private DiagnosticsService node(int node) {
    return node(node, new NodeStatusRegistry());
  }

  private DiagnosticsService node(int node, NodeStatusRegistry status) {
    status.publish(new NodeStatusRegistry.ViewAndPlan(fabric.view(), fabric.plan(node)));
    status.publish(policyState(node));
    status.publish(new NodeStatusRegistry.ServiceRuleInputs(services, null, "", null));
    status.setIntent(() -> node == 0 ? intent : null);
    return new DiagnosticsService(
        status,
        (to, query, _) -> {
          int other = to.bytes().toArray()[3] - 10;
          var reply = node(other).answerRemote(fabric.address(node), query);
          reply = other == 2 ? serverReply.apply(query, reply) : reply;
          return reply.isEmpty()
              ? CompletableFuture.failedStage(new TimeoutException("no reply"))
              : CompletableFuture.completedStage(reply);
        },
        // The policy drops pings to the database pod.
        (_, to, _, _) -> List.of(to.toString().equals("10.244.2.5") ? -1.0 : 1.0),
        (_, _, _, _, _) -> PortTester.Result.NO_REPLY,
        _ -> Optional.empty(),
        List::of,
        Map::of);
  }

  private PolicyEnforcementState policyState(int node) {
    var nodePods = new HashMap<RecordSubjectId, NodePods>();
    PODS.forEach((index, pods) -> {
      var byId = new TreeMap<String, PodIdentity>();
      pods.forEach(pod -> byId.put(pod.id(), pod));
      if (index == node || !withoutPeerPods.contains(node)) {
        nodePods.put(SmallFabric.subject(index), new NodePods(byId));
      }
    });
    long publishedAt = Instant.now().getEpochSecond() - 600;
    var snapshot =
        new TrustedPolicies.Snapshot(
            true, false, publishedAt, policies, Map.of(), cloudPods, Set.of());
    return new PolicyEnforcementState(
        modes.getOrDefault(node, Mode.ENFORCING),
        new TrustedPolicies(snapshot, false, nodePods, Map.of()),
        PODS.getOrDefault(node, List.of()).stream()
            .map(pod ->
                new PodBridgeAttachment(
                    "veth-" + pod.name(), "shop", pod.name(), "", pod.addresses(), Bytes.EMPTY))
            .toList(),
        closedPorts,
        Map.of(),
        0,
        0);
  }
}

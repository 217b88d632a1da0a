// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.manifest;

import static io.selvedge.model.ServiceOptionsBuilder.serviceOptions;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.selvedge.intent.DeclaredManifestObject;
import io.selvedge.intent.IntentAssembler;
import io.selvedge.intent.IntentLoadResult;
import io.selvedge.intent.LastGoodManifestObjects;
import io.selvedge.intent.ManifestError;
import io.selvedge.intent.UnreachableNodeIndex;
import io.selvedge.model.Intent.ServiceIntent;
import io.selvedge.model.IpAddress;
import io.selvedge.model.ServiceSpec;
import io.selvedge.model.ServiceSpec.Port;
import io.selvedge.model.ServiceSpec.TrafficDistribution;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests assembling services from Service and EndpointSlice manifests in the form that Kubernetes
 * prints.
 */
class ServiceIntentTest {
  private static final String SERVICE =
      """
      apiVersion: v1
      kind: Service
      metadata: { name: till, namespace: shop, labels: { app: till } }
      spec:
        type: NodePort
        clusterIP: 10.96.0.5
        clusterIPs: [10.96.0.5]
        internalTrafficPolicy: Cluster
        ports:
        - { name: http, port: 80, protocol: TCP, targetPort: web, nodePort: 30080 }
        - { name: dns, port: 53, protocol: UDP, targetPort: 5353 }
        selector: { app: till }
        sessionAffinity: ClientIP
        sessionAffinityConfig: { clientIP: { timeoutSeconds: 60 } }
        trafficDistribution: PreferSameZone
      status: { loadBalancer: {} }
      """;

  private static String slice(String name, int port, String... endpoints) {
    return """
    apiVersion: discovery.k8s.io/v1
    kind: EndpointSlice
    metadata: { name: %s, namespace: shop, labels: { kubernetes.io/service-name: till } }
    addressType: IPv4
    ports: [{ name: http, port: %d, protocol: TCP }, { name: dns, port: 5353, protocol: UDP }]
    endpoints: [%s]
    """
        .formatted(name, port, String.join(", ", endpoints));
  }

  private static String pod(String name, String node, boolean ready) {
    return "{ addresses: [10.244.1.7], conditions: { ready: %s }, nodeName: %s, targetRef: { kind: Pod, name: %s } }"
        .formatted(ready, node, name);
  }

  @Test
  void mergesEndpointsOfAllSlices() {
    var loaded =
        loaded(
            SERVICE,
            slice(
                "till-1",
                8080,
                pod("till-a", "node1", true),
                pod("till-b", "node1", false),
                "{ addresses: [1.2.3.4] }"),
            slice(
                "till-2",
                8080,
                "{ addresses: [10.244.2.7], conditions: { ready: false, serving: true, terminating:"
                    + " true }, zone: a, hostname: h, nodeName: node2, hints: { forZones: [{ name:"
                    + " b }] } }"));

    assertThat(loaded.errors()).isEmpty();
    var service = till(loaded);
    assertThat(service.spec())
        .isEqualTo(
            new ServiceSpec(
                "shop",
                "till",
                List.of(IpAddress.parse("10.96.0.5")),
                new TreeSet<>(
                    List.of(
                        new Port("http", "TCP", 80, 8080, 30080),
                        new Port("dns", "UDP", 53, 5353, 0))),
                60,
                TrafficDistribution.EVEN,
                new TreeSet<>(),
                serviceOptions().selecting("till").build()));
    assertThat(service.podsByNode()).containsOnlyKeys("", "node1", "node2");
    assertThat(pods(service))
        .extracting(
            ServiceSpec.Pod::name,
            pod -> String.valueOf(pod.address()),
            ServiceSpec.Pod::attributes)
        .containsExactly(
            tuple("", "1.2.3.4", ServiceSpec.PodAttributes.DEFAULT),
            tuple("till-a", "10.244.1.7", ServiceSpec.PodAttributes.DEFAULT),
            tuple(
                "till-b",
                "10.244.1.7",
                ServiceSpec.PodAttributes.DEFAULT.withCondition(
                    ServiceSpec.EndpointCondition.UNREADY)),
            tuple(
                "",
                "10.244.2.7",
                new ServiceSpec.PodAttributes(
                    ServiceSpec.EndpointCondition.DRAINING,
                    "a",
                    "h",
                    List.of(),
                    List.of("b"),
                    new TreeMap<>(),
                    Collections.emptySortedSet())));
  }

  @Test
  void usesTargetPortOfEachPodsSlice() {
    var without =
        slice("till-3", 8080, pod("portless", "node2", true))
            .replace("{ name: http, port: 8080, protocol: TCP }, ", "");
    var service =
        till(
            loaded(
                SERVICE,
                slice("till-1", 8080, pod("old", "node1", true)),
                slice("till-2", 9090, pod("new1", "node1", true), pod("new2", "node2", true)),
                without));

    assertThat(pods(service))
        .extracting(ServiceSpec.Pod::name, pod -> pod.target(service.spec().ports().last()))
        .containsExactly(
            tuple("new1", 9090), tuple("old", 8080), tuple("new2", 9090), tuple("portless", 0));
  }

  @ParameterizedTest
  @CsvSource({
    "PreferSameNode, [node1], [a]",
    "PreferSameZone, [], [a]",
    "PreferClose, [], [a]",
    "example.org/Later, [], []"
  })
  void derivesMissingHintsFromTrafficDistribution(String distribution, String nodes, String zones) {
    var loaded =
        loaded(
            SERVICE.replace("PreferSameZone", distribution),
            slice(
                "till-1", 8080, pod("a", "node1", true).replace("nodeName", "zone: a, nodeName")));

    assertThat(pods(till(loaded)))
        .singleElement()
        .extracting(ServiceSpec.Pod::attributes)
        .returns(nodes, attributes -> attributes.forNodes().toString())
        .returns(zones, attributes -> attributes.forZones().toString());
  }

  @Test
  void serviceSurvivesWriteAndReadRoundTrip() {
    var text =
        SERVICE
                .replace(
                    "labels: { app: till }", "annotations: { selvedge.io/nearest: 'site, all' }")
                .replace(
                    "internalTrafficPolicy: Cluster",
                    """
                    internalTrafficPolicy: Local
                      externalTrafficPolicy: Local
                      publishNotReadyAddresses: true\
                    """)
            + "---\n"
            + slice(
                "till-1",
                8080,
                pod("a", "node1", false),
                "{ addresses: [1.2.3.4], zone: a, hostname: h, hints: { forNodes: [{ name: n }] }"
                    + " }",
                "{ nodeName: node2, targetRef: { kind: Pod, name: b }, conditions: { ready: false,"
                    + " terminating: true } }");
    var read = ManifestReader.read("a.yaml", text).declarations();

    assertThat(ManifestReader.read("b.yaml", SampleManifests.storedText(read)).declarations())
        .hasSize(2)
        .map(DeclaredManifestObject::content)
        .isEqualTo(read.stream().map(DeclaredManifestObject::content).toList());
    assertThat(till(loaded(text)).spec())
        .returns(TrafficDistribution.NEAREST, ServiceSpec::distribution)
        .returns(
            List.of(ServiceSpec.TopologyLevel.SITE, ServiceSpec.TopologyLevel.ALL),
            spec -> spec.options().topologyLevels());
  }

  @Test
  void acceptsExternalNameAndHeadlessServices() {
    var name =
        SERVICE.replace("type: NodePort", "type: ExternalName\n  externalName: db.example.org");

    assertThat(till(loaded(name)).spec().options().externalName()).isEqualTo("db.example.org");
    assertThat(till(loaded(SERVICE.replace("10.96.0.5", "None"))).spec().clusterIps()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "sessionAffinity: ClientIP, sessionAffinity: clientip, is not a valid session affinity",
    "type: NodePort, type: ClusterIP, is not allowed for a Service of type ClusterIP"
  })
  void rejectsInvalidAffinityAndNodePortOnClusterIp(String right, String wrong, String problem) {
    assertThat(loaded(SERVICE.replace(right, wrong)).errors())
        .extracting(ManifestError::problem)
        .containsExactly(problem);
  }

  @Test
  void rejectsDuplicateNodePort() {
    var loaded =
        loaded(SERVICE, SERVICE.replace("name: till,", "name: desk,").replace("0.5", "0.6"));

    assertThat(loaded.errors())
        .extracting(ManifestError::problem)
        .singleElement()
        .asString()
        .startsWith("nodePort 30080 is already used by Service shop/desk");
  }

  private static ServiceIntent till(IntentLoadResult.Loaded loaded) {
    return Objects.requireNonNull(
        loaded.intent().services().get("shop/till"), loaded.errors()::toString);
  }

  private static List<ServiceSpec.Pod> pods(ServiceIntent service) {
    return service.podsByNode().values().stream().flatMap(Set::stream).toList();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          addresses: [192.168.50.71], nodeName: lan | [LAN_DEVICE]
          addresses: [192.168.50.71], nodeName: lan, targetRef: { kind: Pod, name: a } | a[LAN_DEVICE]
          addresses: [192.168.50.71], nodeName: deleted | [LAN_DEVICE]
          addresses: [192.168.50.71] | []
          addresses: [192.168.50.11], nodeName: lan, targetRef: { kind: Node, name: lan } | []
          addresses: [10.244.9.7], nodeName: lan, targetRef: { kind: Pod, namespace: shop, name: a } | a[]
          addresses: [10.244.9.7], nodeName: lan, targetRef: { kind: Pod, namespace: bank, name: a } | []
          addresses: [10.244.9.7], conditions: { ready: false, serving: false, terminating: true } | [TERMINATING]
          """)
  void classifiesHandWrittenEndpoint(String endpoint, String expected) {
    var loaded =
        loaded(
            node("True"),
            SERVICE.replace("selector: { app: till }", ""),
            slice("till-1", 8080, "{ " + endpoint + " }"));

    assertThat(loaded.errors()).isEmpty();
    assertThat(pods(Objects.requireNonNull(loaded.intent().services().get("shop/till"))))
        .map(pod -> pod.name() + pod.attributes().flags())
        .containsExactly(expected);
    assertThat(reloaded(loaded).intent()).isEqualTo(loaded.intent());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          clusterIP: 10.96.0.5 | 192.168.50.71], nodeName: lan | true
          clusterIP: 10.96.0.5 | 192.168.50.71] | true
          clusterIP: None, internalTrafficPolicy: Local | 192.168.50.71], nodeName: lan | true
          clusterIP: 10.96.0.5, internalTrafficPolicy: Local, externalIPs: [192.0.2.1] | 192.168.50.71], nodeName: lan | true
          clusterIP: 10.96.0.5, internalTrafficPolicy: Local | 192.168.50.71], nodeName: lan | false
          clusterIP: 10.96.0.5 | 192.168.50.71], nodeName: node0 | false
          clusterIP: 10.96.0.5 | 10.244.9.7], nodeName: lan | false
          clusterIP: 10.96.0.5 | 172.16.0.9] | false
          """)
  void warnsIfKubeProxyInTheCloudWouldUseADevice(String spec, String endpoint, boolean warns) {
    var flannel =
        """
          cloudCNI: flannel
          nodeCIDRs: { cloud: [10.99.1.0/24], edges: [192.168.0.0/16] }
          connectors:\
        """;
    var text =
        String.join(
            "---\n",
            SampleManifests.fabricOf(2).replace("  connectors:", flannel),
            node("True"),
            SERVICE.replaceFirst(
                "(?s)spec:.*", "spec: { %s, ports: [{ name: http, port: 80 }] }\n".formatted(spec)),
            slice("till-1", 8080, "{ addresses: [" + endpoint + " }"));

    var errors =
        IntentAssembler.assemble(
                "intent", ManifestReader.read("all.yaml", text), LastGoodManifestObjects.EMPTY)
            .errors();

    assertThat(errors)
        .hasSize(warns ? 1 : 0)
        .allMatch(ManifestError::isWarning)
        .allSatisfy(each ->
            assertThat(each.toString())
                .contains("shop/till", "192.168.50.71", "outside the tunnels", "gateway pod"));
  }

  @Test
  void marksServiceWithFqdnEndpoints() {
    var slice = slice("till-1", 8080, "{ addresses: [db.example.org] }");
    var loaded = loaded(SERVICE, slice.replace("IPv4", "FQDN"));

    assertThat(pods(Objects.requireNonNull(loaded.intent().services().get("shop/till"))))
        .containsExactly(new ServiceSpec.Pod(null, "", null, ServiceSpec.PodAttributes.DEFAULT));
    assertThat(reloaded(loaded).intent()).isEqualTo(loaded.intent());
  }

  @Test
  void readsAndStoresUnknownReadinessWithoutChangingIntent() {
    var ready = loaded(node("True"));
    var unknown = loaded(node("Unknown"));

    assertThat(new UnreachableNodeIndex().namesIn(ready.good())).isEmpty();
    assertThat(new UnreachableNodeIndex().namesIn(reloaded(unknown).good())).containsExactly("lan");
    assertThat(unknown.intent()).isEqualTo(ready.intent());
  }

  private static String node(String ready) {
    return """
    apiVersion: v1
    kind: Node
    metadata: { name: lan, labels: { node-role.kubernetes.io/edge: "" } }
    spec: { podCIDRs: [10.244.9.0/24] }
    status:
      addresses: [{ type: InternalIP, address: 192.168.50.11 }]
      conditions: [{ type: DiskPressure, status: Unknown }, { type: Ready, status: %s }]
    """
        .formatted(ready);
  }

  /** Writes the accepted objects as manifests and assembles them again. */
  private static IntentLoadResult.Loaded reloaded(IntentLoadResult.Loaded loaded) {
    var text = SampleManifests.storedText(loaded.good().objects().values().stream().toList());
    return (IntentLoadResult.Loaded)
        IntentAssembler.assemble(
            "intent", ManifestReader.read("all.yaml", text), LastGoodManifestObjects.EMPTY);
  }

  @Test
  void rejectsDuplicateClusterIp() {
    var loaded =
        loaded(SERVICE, SERVICE.replace("name: till,", "name: desk,").replace("30080", "30081"));

    assertThat(loaded.intent().services().keySet()).containsExactly("shop/desk");
    assertThat(loaded.errors())
        .extracting(ManifestError::problem)
        .singleElement()
        .asString()
        .startsWith(
            "address 10.96.0.5 is already used by Service shop/desk, declared at all.yaml:");
  }

  @Test
  void reportsOneErrorForAllServicesOutsideServiceCidrs() {
    var other = SERVICE.replace("10.96.0.5", "10.97.0.6");
    var loaded =
        loaded(
            other, other.replace("till,", "desk,").replace("0.6", "0.7").replace("30080", "30081"));

    assertThat(loaded.intent().services()).isEmpty();
    assertThat(loaded.errors())
        .extracting(ManifestError::problem)
        .containsExactly(
            "2 services have an address outside the service CIDRs of this Fabric, for example"
                + " Service shop/desk with [10.97.0.7]");
  }

  @Test
  void dropsOnlyTheClusterIpOutsideServiceCidrs() {
    var loaded = loaded(SERVICE.replace("[10.96.0.5]", "[10.96.0.5, 'fd00:96::5']"));

    assertThat(loaded.intent().services().values())
        .singleElement()
        .returns(List.of(IpAddress.parse("10.96.0.5")), service -> service.spec().clusterIps());
    assertThat(loaded.errors())
        .singleElement()
        .asString()
        .contains("for example Service shop/till with [fd00:96:0:0:0:0:0:5]");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          clusterIPs: [10.96.0.5]  | clusterIPs: [10.96.0.5, 10.96.0.6] | spec.clusterIPs[1]: is a second
          port: 80                 | port: 80000                        | spec.ports[0].port: 80000 is out
          protocol: UDP            | protocol: udp                      | spec.ports[1]: 'udp' is not a supported protocol
          Policy: Cluster          | Policy: local                      | use Cluster or Local
          labels: { app: till }    | annotations: { selvedge.io/nearest: rack } | 'rack' is not a topology level
          timeoutSeconds: 60       | timeoutSeconds: -1                 | use a number from 1 to 86400
          """)
  void rejectsServiceWithInvalidField(String old, String now, String error) {
    assertThat(SERVICE).contains(old);
    var read = ManifestReader.read("a.yaml", SERVICE.replace(old, now));

    assertThat(read.declarations()).isEmpty();
    assertThat(read.rejections())
        .singleElement()
        .satisfies(rejection -> {
          assertThat(rejection.key()).isEqualTo("Service shop/till");
          assertThat(rejection.error()).asString().contains(error);
        });
  }

  @ParameterizedTest
  @CsvSource({"true, 0", "false, 0", "True, 1", "yes, 1"})
  void warnsOfGlobalLabelWithoutEffect(String value, int warnings) {
    var label = "labels: { fabedge.io/global-service: '%s' }".formatted(value);

    var read = ManifestReader.read("a.yaml", SERVICE.replace("labels: { app: till }", label));

    assertThat(read.declarations()).hasSize(1);
    assertThat(read.rejections())
        .hasSize(warnings)
        .allMatch(each -> each.error().toString().contains("has no effect"));
  }

  @ParameterizedTest
  @CsvSource({"till-a, till-b", "zone: a, zone: b", "30080, 30081"})
  void reusesCachedServiceOnlyWhileUnchanged(String old, String now) {
    var text =
        String.join(
            "---\n",
            SampleManifests.fabricOf(2)
                .replace("edge: \"\"", "edge: \"\", topology.kubernetes.io/zone: a"),
            SERVICE,
            slice("till-1", 8080, pod("till-a", "node1", true)));
    BiFunction<String, IntentAssembler.Cache, Object> till =
        (all, memory) ->
            ((IntentLoadResult.Loaded)
                    IntentAssembler.assemble(
                        "intent",
                        ManifestReader.read("all.yaml", all),
                        LastGoodManifestObjects.EMPTY,
                        memory))
                .intent()
                .services()
                .firstEntry()
                .getValue();
    var memory = new IntentAssembler.Cache();
    var before = till.apply(text, memory);
    var changed = text.replace(old, now);

    assertThat(till.apply(text, memory)).isSameAs(before);
    assertThat(till.apply(changed, memory))
        .isNotEqualTo(before)
        .isEqualTo(till.apply(changed, new IntentAssembler.Cache()));
  }

  private static IntentLoadResult.Loaded loaded(String... more) {
    var text = SampleManifests.fabricOf(2) + "---\n" + String.join("---\n", more);
    var reading =
        IntentAssembler.assemble(
            "intent", ManifestReader.read("all.yaml", text), LastGoodManifestObjects.EMPTY);
    assertThat(reading).isInstanceOf(IntentLoadResult.Loaded.class);
    return (IntentLoadResult.Loaded) reading;
  }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.manifest;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.intent.DeclaredManifestObject;
import io.selvedge.intent.IntentAssembler;
import io.selvedge.intent.IntentLoadResult;
import io.selvedge.intent.LastGoodManifestObjects;
import io.selvedge.intent.ManifestError;
import io.selvedge.model.Intent.ServiceIntent;
import io.selvedge.model.IpAddress;
import io.selvedge.model.ServiceExposure;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the parts of the Service API beyond cluster IPs: external addresses, the API server, size
 * limits, and the warnings about everything that is not served.
 */
class ServiceApiTest {
  private static final String FABRIC =
      """
      apiVersion: selvedge.io/v1alpha1
      kind: Fabric
      metadata: { name: beijing }
      spec:
        clusterCIDRs: [10.244.0.0/16]
        serviceCIDRs: [10.96.0.0/16]
        connectors: [{ node: cloud1, publicAddresses: [198.51.100.1] }]
      ---
      apiVersion: v1
      kind: Node
      metadata: { name: cloud1, labels: { node-role.kubernetes.io/connector: "" } }
      spec: { podCIDRs: [10.244.0.0/24] }
      status: { addresses: [{ type: InternalIP, address: 172.31.0.10 }] }
      ---
      apiVersion: v1
      kind: Service
      metadata: { name: kubernetes }
      spec: { clusterIP: 10.96.0.1, ports: [{ port: 443 }] }
      ---
      apiVersion: discovery.k8s.io/v1
      kind: EndpointSlice
      metadata: { name: kubernetes, labels: { kubernetes.io/service-name: kubernetes } }
      ports: [{ port: 6443 }]
      endpoints:
      - { addresses: [172.31.0.10] }
      - { addresses: [172.31.0.11], conditions: { ready: false } }
      """;

  private static final String BALANCER =
      """
      apiVersion: v1
      kind: Service
      metadata:
        name: till
        labels: { app: till }
        annotations: { service.beta.kubernetes.io/load-balancer-source-ranges: "10.1.0.0/16, 10.3.0.9/16" }
      spec:
        type: LoadBalancer
        loadBalancerClass: example.org/vip
        allocateLoadBalancerNodePorts: false
        clusterIP: 10.96.0.5
        externalIPs: [203.0.113.1]
        externalTrafficPolicy: Local
        healthCheckNodePort: 31000
        ports: [{ name: a, port: 80 }, { name: b, port: 443, appProtocol: https }]
      status:
        loadBalancer:
          ingress: [{ ip: 203.0.113.2 }, { ip: 203.0.113.3, ipMode: Proxy }, { hostname: lb.example.org }]
      """;

  @Test
  void readsAndWritesLoadBalancerFields() {
    var loaded = loaded(BALANCER);
    assertThat(loaded.errors()).isEmpty();
    assertThat(exposure(loaded))
        .asString()
        .contains(
            "externalIps=[203.0.113.1], loadBalancerIps=[203.0.113.2]",
            "proxyIps=[203.0.113.3], sourceRanges=[10.1.0.0/16, 10.3.0.0/16]",
            "healthCheckNodePort=31000");

    var other = BALANCER.replace("app: till", "service.kubernetes.io/service-proxy-name: ''");
    assertThat(till(loaded(other)).spec().options().otherProxy()).isTrue();
    var read = ManifestReader.read("a.yaml", other).declarations();
    assertThat(ManifestReader.read("b.yaml", SampleManifests.storedText(read)).declarations())
        .map(DeclaredManifestObject::content)
        .containsExactly(read.getFirst().content());
  }

  /** The Kubernetes source starts a reconciliation only if the parsed objects differ. */
  @Test
  void unusedStatusFieldsDoNotChangeParsedService() {
    var changed =
        BALANCER.replace("hostname: lb.", "ports: [{ port: 80 }], hostname: other.")
            + "  conditions: [{ type: LoadBalancerPortsError, status: 'False' }]\n";
    assertThat(ManifestReader.read("a.yaml", changed))
        .isEqualTo(ManifestReader.read("a.yaml", BALANCER));
  }

  @Test
  void sourceRangesFieldOverridesAnnotation() {
    var field = "loadBalancerSourceRanges: [' 192.0.2.0/24 ']\n  clusterIP:";
    assertThat(exposure(loaded(BALANCER.replace("clusterIP:", field))).sourceRanges())
        .hasToString("[192.0.2.0/24]");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          203.0.113.1  | 169.254.25.10 | [203.0.113.2] | it is a loopback, link-local
          203.0.113.1  | 10.244.0.7    | [203.0.113.2] | in a cluster, service or fabric CIDR
          203.0.113.1  | 2001:db8::1   | [203.0.113.2] | no cluster IP of that IP family
          203.0.113.1  | 010.0.0.1     | [203.0.113.2] | is not an IP address
          203.0.113.2  | 10.96.0.1     | [203.0.113.1] | status.loadBalancer.ingress: Service default/till: 10.96.0.1
          10.3.0.9/16  | 10.3.0.9      | [203.0.113.1] | so no load balancer address is served
          Proxy        | Later         | [203.0.113.1, 203.0.113.2] | its ipMode is unknown
          loadBalancerClass | later    | [203.0.113.1, 203.0.113.2] | spec.later: is not implemented
          appProtocol  | endPort       | [203.0.113.1, 203.0.113.2] | spec.ports[1].endPort: is not implemented
          loadBalancerClass | trafficDistribution | [203.0.113.1, 203.0.113.2] | example.org/vip' is not implemented
          """)
  void reportsUnservedPartAndServesTheRest(String old, String now, String served, String error) {
    var loaded = loaded(BALANCER.replace(old, now));
    assertThat(exposure(loaded).addresses()).hasToString(served);
    assertThat(loaded.errors()).singleElement().asString().contains(error);
  }

  @ParameterizedTest
  @CsvSource({
    "198.51.100.1, 7949, Selvedge or the kubelet on that node",
    "172.31.0.10, 10250, Selvedge or the kubelet on that node",
    "172.31.0.10, 6443, the API server"
  })
  void servesNodeAddressExceptPortsThatClusterNeeds(String address, int port, String user) {
    var loaded =
        loaded(BALANCER.replace("203.0.113.2", address).replace("port: 443", "port: " + port));
    var key = address + ":" + port + "/TCP";
    assertThat(exposure(loaded).loadBalancerIps()).containsExactly(IpAddress.parse(address));
    assertThat(exposure(loaded).skipped()).containsExactly(key);
    assertThat(loaded.errors())
        .singleElement()
        .asString()
        .contains(key + " is not served because it is used by " + user);
  }

  @Test
  void externalIpCannotTakeLoadBalancerPortButMayShareItsAddress() {
    var loaded =
        loaded(
            BALANCER,
            """
            apiVersion: v1
            kind: Service
            metadata: { name: a }
            spec:
              clusterIP: 10.96.0.6
              externalIPs: [203.0.113.2]
              ports: [{ name: a, port: 80 }, { name: b, port: 80, protocol: UDP }]
            """);
    assertThat(exposure(loaded).skipped()).isEmpty();
    assertThat(Objects.requireNonNull(loaded.intent().services().get("default/a")).spec())
        .returns(Set.of("203.0.113.2:80/TCP"), spec -> spec.exposure().skipped());
    assertThat(loaded.errors()).singleElement().asString().contains("Service default/till");
  }

  @Test
  void publishesOnlyReadyApiServers() {
    assertThat(Objects.requireNonNull(loaded().intent().fabric().cloud()).apiServers())
        .isEqualTo(Map.of(IpAddress.parse("172.31.0.10"), 6443));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          openyurt.io/topologyKeys: kubernetes.io/hostname            | [node]      | 0
          openyurt.io/topologyKeys: openyurt.io/nodepool              | [site]      | 1
          topologyKeys: '["zone1", "*"]'                              | [site, all] | 1
          apps.kubeedge.io/service-topology: range-nodegroup          | [site]      | 1
          topologyKeys: '["zone1"]', selvedge.io/nearest: zone        | [zone]      | 0
          """)
  void mapsTopologyAnnotationsOfFrameworks(String annotations, String levels, int warnings) {
    var loaded = loaded(BALANCER.replace("annotations: {", "annotations: {" + annotations + ","));
    assertThat(till(loaded).spec().options().topologyLevels()).hasToString(levels);
    assertThat(loaded.errors()).hasSize(warnings);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          addressType: FQDN                                    | addressType
          ports: [{ name: a }]                                 | ports[0]
          endpoints: [{ addresses: [10.244.0.7], weight: 2 }]  | endpoints[0].weight
          """)
  void reportsUnsupportedEndpointSliceField(String content, String field) {
    assertThat(loaded(BALANCER, slice(0, content)).errors())
        .singleElement()
        .returns(field, error -> error.field());
  }

  @Test
  void listsPodOnceWhenItsPortsAreSpreadOverSlices() {
    var slices = join(0, 10, "---\n", i -> slice(i, ports(100 * i, 100) + endpoints(i / 9, 1)));
    var service = till(loaded(manyPorts(), slices));
    var pods = service.podsByNode().values().stream().flatMap(Set::stream).toList();

    assertThat(pods)
        .map(pod ->
            service.spec().ports().stream().filter(port -> pod.target(port) == port.port()).count())
        .containsExactly(900L, 100L);
    assertThat(pods).allMatch(pod -> pod.attributes().targets().size() <= 101);
  }

  @Test
  void limitsEndpointsOfHugeServiceWithReason() {
    var loaded = loaded(manyPorts(), slice(0, ports(0, 1_000) + endpoints(0, 120)));
    assertThat(till(loaded).pods()).isEqualTo(100);
    assertThat(loaded.errors())
        .singleElement()
        .asString()
        .contains("only 100 of 120 endpoints are used", "120000 combinations");
  }

  private static String manyPorts() {
    return "apiVersion: v1\nkind: Service\nmetadata: { name: till }\n"
        + "spec: { clusterIP: 10.96.0.5, %s }\n".formatted(ports(0, 1_000).strip());
  }

  private static String ports(int from, int count) {
    return "ports: [%s]\n"
        .formatted(join(from, count, ",", i -> "{ name: p%d, port: %1$d }".formatted(i + 1)));
  }

  private static String endpoints(int from, int count) {
    return "endpoints: [%s]"
        .formatted(join(from, count, ",", i -> "{ addresses: [10.244.0.%d] }".formatted(i + 2)));
  }

  private static String join(int from, int count, String separator, IntFunction<String> item) {
    return IntStream.range(from, from + count)
        .mapToObj(item)
        .collect(Collectors.joining(separator));
  }

  private static String slice(int number, String content) {
    return """
    apiVersion: discovery.k8s.io/v1
    kind: EndpointSlice
    metadata: { name: till-%d, labels: { kubernetes.io/service-name: till } }
    %s
    """
        .formatted(number, content);
  }

  private static ServiceExposure exposure(IntentLoadResult.Loaded loaded) {
    return till(loaded).spec().exposure();
  }

  private static ServiceIntent till(IntentLoadResult.Loaded loaded) {
    return Objects.requireNonNull(
        loaded.intent().services().get("default/till"), loaded.errors()::toString);
  }

  private static IntentLoadResult.Loaded loaded(String... more) {
    var text = FABRIC + "---\n" + String.join("---\n", more);
    var result =
        IntentAssembler.assemble(
            "intent", ManifestReader.read("all.yaml", text), LastGoodManifestObjects.EMPTY);
    assertThat(result).isInstanceOf(IntentLoadResult.Loaded.class);
    assertThat(result.errors())
        .as("a Service that is still served must not fail validation")
        .allMatch(ManifestError::isWarning);
    return (IntentLoadResult.Loaded) result;
  }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.service;

import static io.selvedge.model.ServiceSpec.EndpointFlag.LAN_DEVICE;
import static io.selvedge.model.ServiceSpec.EndpointFlag.NODE_RETURNED;
import static io.selvedge.model.ServiceSpec.EndpointFlag.NODE_UNKNOWN;
import static io.selvedge.model.ServiceSpec.EndpointFlag.TERMINATING;
import static io.selvedge.plan.service.ServiceFixture.entry;
import static io.selvedge.plan.service.ServiceFixture.pod;
import static io.selvedge.plan.service.ServiceFixture.till;
import static io.selvedge.replication.gossip.TestRecords.node;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.IpAddress;
import io.selvedge.model.LocalServicePods;
import io.selvedge.model.LocalServicePods.ReportedState;
import io.selvedge.model.PeerLatencies;
import io.selvedge.model.ServiceSpec;
import io.selvedge.model.ServiceSpec.EndpointCondition;
import io.selvedge.model.ServiceSpec.Pod;
import io.selvedge.model.ServiceSpec.PodAttributes;
import io.selvedge.model.ServiceSpec.TopologyLevel;
import io.selvedge.plan.Fabrics;
import io.selvedge.plan.PeerUsage;
import io.selvedge.plan.service.FlapDampedLinkState.State;
import io.selvedge.replication.gossip.TestRecords;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests which service endpoints node 1 selects. */
class ServiceEndpointSelectorTest {
  private static final PodAttributes DRAINING =
      PodAttributes.DEFAULT.withCondition(EndpointCondition.DRAINING);

  private final ServiceFixture fixture = new ServiceFixture();

  @Test
  void selectsAllReachableEndpointsByDefault() {
    fixture.link(18, State.STABLE, 5);
    assertThat(verdicts(till(pod(0), pod(1), pod(3), pod(18))))
        .isEqualTo("ALL: 0.7 1.7 18.7; 3.7 NOT_ALLOWED");
  }

  @Test
  void selectsNearestTopologyLevelWithEndpoints() {
    var pods = new ArrayList<>(Stream.of(1, 2, 16, 17, 18, 0).map(ServiceFixture::pod).toList());
    for (var expected :
        List.of("NODE: 1.7;", "SITE: 2.7;", "ZONE: 16.7;", "REGION: 17.7;", "ALL: 0.7 18.7")) {
      assertThat(verdicts(nearest(pods, TopologyLevel.values()))).startsWith(expected);
      pods.removeFirst();
    }
  }

  @Test
  void selectsNothingBeyondLastTopologyLevel() {
    assertThat(verdicts(nearest(List.of(pod(16), pod(0)), TopologyLevel.NODE, TopologyLevel.SITE)))
        .isEqualTo("ALL: ; 0.7 NOT_NEAREST, 16.7 NOT_NEAREST");
  }

  @Test
  void skipsNodePortsThatAreReserved() {
    var till = till(pod(2));
    var ports = new TreeSet<ServiceSpec.Port>();
    for (int port : List.of(500, 4500, 53, 7946, 7947, 7948, 2551, 443)) {
      ports.add(new ServiceSpec.Port("p" + port, "UDP", port, 5353, port));
    }

    assertThat(fixture.planner(till.withFrontend(till.clusterIps(), ports)).frontends())
        .map(ServiceFrontend::entry)
        .filteredOn(entry -> entry.kind() != ServiceFrontend.Kind.CLUSTER_IP)
        .map(ServiceFrontend.MatchKey::port)
        .containsOnly(443);
  }

  @Test
  void dnsListsUnreachableEndpointsLastAndOmitsUnready() {
    fixture.link(2, State.DOWN, 0);

    assertThat(
            fixture
                .planner(
                    till(
                        pod(1, PodAttributes.DEFAULT.withCondition(EndpointCondition.UNREADY)),
                        pod(2),
                        pod(16)))
                .dnsEndpoints(true))
        .filteredOn(DnsRankedEndpoint::isPublished)
        .map(each -> each.candidate().pod().name())
        .containsExactly("till-16", "till-2");
  }

  @Test
  void appliesTopologyHintsAsSpecifiedByKep() {
    fixture.link(0, State.STABLE, 5);
    assertThat(
            verdicts(
                till(hinted(1, "node1", "a"), hinted(2, "node2", "a"), hinted(0, "node0", "z0"))))
        .startsWith("NODE_HINTS: 1.7;");
    assertThat(verdicts(till(hinted(2, "node2", "a"), hinted(0, "node0", "z0"))))
        .as("no hint for this node")
        .startsWith("ZONE_HINTS: 2.7;");
    assertThat(
            verdicts(till(hinted(1, "node1", "a"), hinted(2, "", "a"), hinted(0, "node0", "z0"))))
        .as("one endpoint has no node hint")
        .startsWith("ZONE_HINTS: 1.7 2.7;");
    assertThat(verdicts(till(hinted(2, "", "a"), pod(0))))
        .as("one endpoint has no zone hint")
        .isEqualTo("ALL: 0.7 2.7; ");
    assertThat(verdicts(till(hinted(17, "", "z17"), hinted(0, "", "z0"))))
        .as("no hint for this zone")
        .isEqualTo("ALL: 0.7 17.7; ");
    assertThat(verdicts(till(hinted(2, "", "z0"), hinted(0, "", "a"))))
        .as("the hint decides, not the endpoint's location")
        .startsWith("ZONE_HINTS: 0.7;");
    assertThat(
            verdicts(
                till(
                    hinted(2, "", "a"),
                    hinted(0, "", "z0"),
                    pod(16, PodAttributes.DEFAULT.withCondition(EndpointCondition.UNREADY)))))
        .as("only hints of ready endpoints apply")
        .startsWith("ZONE_HINTS: 2.7;");
  }

  @Test
  void skipsNearEndpointThatIsDownFlappingOrSlow() {
    var service = nearest(List.of(pod(2), pod(16)), TopologyLevel.values());
    fixture.link(2, State.INTERRUPTED, 0);
    assertThat(verdicts(service)).isEqualTo("ZONE: 16.7; 2.7 DOWN");
    fixture.link(2, State.FLAPPING, 0);
    assertThat(verdicts(service)).isEqualTo("ZONE: 16.7; 2.7 FLAPPING");
    fixture.link(2, State.STABLE, 1);
    assertThat(verdicts(service)).startsWith("SITE: 2.7;");
    fixture.publish(2, new PeerLatencies(new TreeMap<>(Map.of(node(1), 2))));
    assertThat(verdicts(service))
        .as("latency reported by the peer also applies")
        .isEqualTo("ZONE: 16.7; 2.7 FAR");
  }

  @Test
  void keepsLastEndpointUntilLinkIsDown() {
    fixture.link(0, State.INTERRUPTED, 0);
    assertThat(verdicts(till(pod(0)))).isEqualTo("ALL: 0.7; ");
    fixture.link(0, State.DOWN, 0);
    assertThat(verdicts(till(pod(0)))).isEqualTo("ALL: ; 0.7 DOWN");
  }

  @Test
  void usesDrainingEndpointAsLastResortAndKeepsItsFlows() {
    assertThat(
            verdicts(
                till(
                    pod(1, DRAINING),
                    pod(2, PodAttributes.DEFAULT.withCondition(EndpointCondition.UNREADY)))))
        .isEqualTo("ALL: 1.7; 2.7 UNREADY");
    var frontend = fixture.planner(till(pod(1, DRAINING), pod(2))).frontends().getFirst();
    assertThat(frontend.backends()).hasToString("[10.244.2.7:5353]");
    assertThat(frontend.lingering()).hasToString("[10.244.1.7:5353]");
  }

  @Test
  void localPolicyAppliesToClusterIpAndExternalTraffic() {
    var frontends =
        fixture
            .planner(
                ServiceFixture.service(
                    "till", 5, List.of(), true, List.of(pod(1, DRAINING), pod(2))))
            .frontends();
    assertThat(frontends)
        .map(each -> each.entry().kind() + " " + each.backends())
        .containsExactly(
            "CLUSTER_IP [10.244.1.7:5353]",
            "NODE_PORT [10.244.2.7:5353]",
            "NODE_PORT_FROM_TUNNEL [10.244.1.7:5353]",
            "NODE_PORT_EXTERNAL [10.244.1.7:5353]");
  }

  @Test
  void prefersPeerHostViaGatewayOverUnencryptedEndpoint() {
    var outside =
        new Pod(null, "", IpAddress.parse("192.0.2.9"), ServiceSpec.PodAttributes.DEFAULT);
    var ofPeer =
        new Pod(node(2), "host", IpAddress.parse("192.168.0.2"), ServiceSpec.PodAttributes.DEFAULT);
    assertThat(fixture.planner(till(outside, ofPeer)).frontends().getFirst().backends())
        .hasToString("[10.244.2.1:5353]");
    assertThat(fixture.planner(till(outside)).frontends().getFirst().backends())
        .hasToString("[192.0.2.9:5353]");
    assertThat(
            fixture
                .planner(
                    till(
                        new Pod(
                            node(1),
                            "host",
                            IpAddress.parse("192.168.0.1"),
                            ServiceSpec.PodAttributes.DEFAULT)))
                .hostPorts())
        .containsExactly(
            Map.entry(
                new ServiceFrontend.MatchKey(
                    ServiceFrontend.Kind.HOST_PORT,
                    IpAddress.parse("10.244.1.1"),
                    ServiceFrontend.Protocol.UDP,
                    5353),
                new ServiceFrontend.Backend(IpAddress.parse("192.168.0.1"), 5353)));
  }

  @Test
  void excludesUnauthorizedHostsAndReservedAddresses() {
    assertThat(
            verdicts(
                till(
                    new Pod(
                        node(3),
                        "host",
                        IpAddress.parse("192.168.0.3"),
                        ServiceSpec.PodAttributes.DEFAULT))))
        .endsWith("NOT_ALLOWED");
    for (var address :
        List.of(
            TestRecords.grant(1).fabricAddress(),
            IpAddress.parse("10.96.0.9"),
            IpAddress.parse("127.0.0.1"))) {
      var service = till(new Pod(node(1), "host", address, ServiceSpec.PodAttributes.DEFAULT));
      assertThat(verdicts(service)).endsWith("NOT_ALLOWED");
      assertThat(fixture.planner(service).hostPorts()).isEmpty();
    }
  }

  @Test
  void nodeClaimsOverrideApiForItsOwnPods() {
    fixture.claims(
        2,
        entry("till-2", "10.244.2.7", ReportedState.GONE),
        entry("till-2", "10.244.2.8", ReportedState.READY));
    fixture.claims(16, entry("till-16", "10.244.16.7", ReportedState.READY));
    fixture.claims(17, entry("till-17", "10.244.17.7", ReportedState.UNREADY));
    assertThat(
            verdicts(
                till(
                    pod(2),
                    pod(16, PodAttributes.DEFAULT.withCondition(EndpointCondition.UNREADY)),
                    pod(17))))
        .isEqualTo("ALL: 16.7 2.8; 2.7 STALE, 17.7 UNREADY");
  }

  @Test
  void addsHintsToPodClaimedByNode() {
    fixture.claims(1, entry("new", "10.244.1.9", ReportedState.READY));
    assertThat(verdicts(till(hinted(2, "node2", "a")))).startsWith("NODE_HINTS: 1.9;");
  }

  @Test
  void ignoresClaimFromUnrelatedSiteOrWithForeignAddress() {
    fixture.claims(
        16,
        entry("thief", "10.244.16.9", ReportedState.READY),
        entry("till-2", "10.244.2.7", ReportedState.GONE));
    assertThat(verdicts(till(pod(2)))).isEqualTo("ALL: 2.7; ");
    fixture.claims(
        17,
        entry("moved", "10.244.17.9", ReportedState.READY),
        entry("forged", "10.244.2.9", ReportedState.READY));
    assertThat(verdicts(till(pod(18))))
        .startsWith("ALL: 18.7 ")
        .contains("17.9")
        .doesNotContain("2.9");
  }

  @Test
  void usesPodOfUnknownNodeOnlyWhileNodeCanBeReached() {
    var service = till(unready(1, NODE_UNKNOWN), unready(2, NODE_UNKNOWN), pod(16));
    assertThat(verdicts(service)).isEqualTo("ALL: 1.7 16.7 2.7; ");
    assertThat(fixture.planner(service).dnsEndpoints(false))
        .hasSize(3)
        .allMatch(DnsRankedEndpoint::isPublished);

    fixture.link(0, State.DOWN, 0);
    fixture.link(2, State.DOWN, 0);
    assertThat(verdicts(service)).isEqualTo("ALL: 1.7 16.7; 2.7 UNREADY");
    fixture.claims(1, entry("till-1", "10.244.1.7", ReportedState.UNREADY));
    assertThat(verdicts(service)).isEqualTo("ALL: 16.7; 1.7 UNREADY, 2.7 UNREADY");
    assertThat(fixture.planner(service).dnsEndpoints(false))
        .filteredOn(DnsRankedEndpoint::isPublished)
        .hasSize(1);
  }

  @Test
  void usesEvictedOrUnconfirmedPodOnlyAsLastResort() {
    var evicted = pod(1, unready(1, NODE_UNKNOWN).attributes().withFlag(TERMINATING));
    fixture.claims(1, entry("till-1", "10.244.1.7", ReportedState.READY));
    assertThat(verdicts(till(evicted, unready(2, NODE_RETURNED), pod(16))))
        .isEqualTo("ALL: 16.7; 1.7 DRAINING, 2.7 UNCONFIRMED");
    fixture.claims(1);
    assertThat(verdicts(till(unready(2, NODE_RETURNED)))).isEqualTo("ALL: 2.7; ");
    assertThat(verdicts(till(evicted))).isEqualTo("ALL: 1.7; ");
  }

  @Test
  void followsHostNetworkPodOfUnknownNode() {
    var attributes = unready(2, NODE_UNKNOWN).attributes();
    var service = till(new Pod(node(2), "host", IpAddress.parse("192.168.0.2"), attributes));
    assertThat(verdicts(service)).isEqualTo("ALL: 2.1; ");
    fixture.claims(2, entry("host", "10.244.2.1", ReportedState.UNREADY));
    assertThat(verdicts(service)).isEqualTo("ALL: ; 2.1 UNREADY");
  }

  @Test
  void ignoresOutdatedClaimOnceApiHasLeftPodOut() {
    var moved = entry("till-2", "10.244.2.8", ReportedState.READY);
    fixture.claims(
        2,
        new LocalServicePods.Entry(
            moved.service(), moved.pod(), moved.address(), moved.claim(), 0, true));
    assertThat(verdicts(till(pod(1), pod(2)))).contains("2.8");
    assertThat(verdicts(till(pod(1)))).isEqualTo("ALL: 1.7; ");
  }

  @Test
  void reachesLanDeviceOnlyFromItsSite() {
    var attributes = PodAttributes.DEFAULT.withFlag(LAN_DEVICE);
    var device = new Pod(node(1), "", IpAddress.parse("192.168.0.71"), attributes);
    assertThat(verdicts(till(device))).isEqualTo("ALL: 192.168.0.71; ");
    assertThat(fixture.planner(till(device)).hostPorts()).isEmpty();
    assertThat(verdicts(till(device.withNode(node(2))))).isEqualTo("ALL: 192.168.0.71; ");
    assertThat(verdicts(till(device.withNode(node(16)))))
        .isEqualTo("ALL: ; 192.168.0.71 NOT_ALLOWED");
    assertThat(verdicts(till(device.withNode(null))))
        .as("its node has left the fabric")
        .isEqualTo("ALL: ; 192.168.0.71 NOT_ALLOWED");
  }

  @Test
  void avoidsUnusedPeersThatAreOfflineOrNeedTheCloud() {
    fixture.community(1, 2, 16, 17, 18, 19);
    fixture.conditions = Fabrics.using(new PeerUsage(Set.of(node(16)), Set.of(node(18))));
    assertThat(verdicts(till(pod(16), pod(17), pod(18)))).isEqualTo("ALL: 16.7 17.7; 18.7 DOWN");
    assertThat(verdicts(till(pod(18)))).isEqualTo("ALL: 18.7; ");
    assertThat(verdicts(till(pod(16), unready(17, ServiceSpec.EndpointFlag.NODE_UNKNOWN))))
        .isEqualTo("ALL: 16.7; 17.7 UNCONFIRMED");

    fixture.link(0, State.DOWN, 0);
    assertThat(verdicts(till(pod(16), pod(17)))).isEqualTo("ALL: 16.7; 17.7 DOWN");
    assertThat(verdicts(till(pod(17)))).isEqualTo("ALL: 17.7; ");
  }

  private static Pod unready(int node, ServiceSpec.EndpointFlag flag) {
    return pod(node, PodAttributes.DEFAULT.withCondition(EndpointCondition.UNREADY).withFlag(flag));
  }

  private static Pod hinted(int node, String forNode, String forZone) {
    return pod(
        node,
        PodAttributes.DEFAULT.withHints(
            forNode.isEmpty() ? List.of() : List.of(forNode), List.of(forZone)));
  }

  private static ServiceSpec nearest(List<Pod> pods, TopologyLevel... levels) {
    return ServiceFixture.service("till", 5, List.of(levels), false, pods);
  }

  /**
   * Formats the selection as the rule, the selected endpoints and the rejected endpoints. Each
   * endpoint is shown by the last two octets of its address.
   */
  private String verdicts(ServiceSpec service) {
    var choice = fixture.planner(service).selections().getFirst().selector();
    var chosen = new StringJoiner(" ");
    var others = new StringJoiner(", ");
    for (var each : choice.evaluations()) {
      var address = each.to().toString().replace("10.244.", "");
      if (each.verdict() == ServiceEndpointSelector.Verdict.CHOSEN) {
        chosen.add(address);
      } else {
        others.add(address + " " + each.verdict());
      }
    }
    return choice.rule() + ": " + chosen + "; " + others;
  }
}

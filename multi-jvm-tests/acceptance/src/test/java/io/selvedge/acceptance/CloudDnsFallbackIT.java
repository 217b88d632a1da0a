// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.selvedge.lab.DigResult;
import io.selvedge.lab.Netns;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.ServerSocket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that the pods of a cloud node lose no lookup while its agent is replaced. Requires root.
 */
@Tag("lab")
class CloudDnsFallbackIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  /** Longer than both attempts of a lookup. */
  private static final Duration DOWNTIME = Duration.ofSeconds(11);

  private static final String NODE =
      """
      ---
      apiVersion: v1
      kind: Node
      metadata: { name: cloud%d, labels: { node-role.kubernetes.io/%s } }
      spec: { podCIDRs: [10.244.10%1$d.0/24] }
      """;

  @TempDir private Path directory = Path.of("");

  @ParameterizedTest(name = "the second node is a connector: {0}")
  @ValueSource(booleans = {true, false})
  void cloudNodesAnswerForEachOther(boolean isConnector) throws IOException {
    try (var fabric =
        up(
            isConnector ? ", { node: cloud2, publicAddresses: [10.99.1.3] }" : "",
            ", { name: cloud2, site: cloud, address: 10.99.1.3 }",
            "{ name: cloud2-a, node: cloud2 }",
            NODE.formatted(2, isConnector ? "connector: agent" : "cloud-agent: ''"))) {
      assertNoLookupIsLost(fabric, "cloud1", "cloud1-a");
      assertNoLookupIsLost(fabric, "cloud2", "cloud2-a");
    }
  }

  @Test
  void coreDnsAnswersOnTheOnlyCloudNodeEvenForAnIsolatedPod() throws IOException {
    try (var fabric = up("", "", "{ name: coredns, node: cloud1 }", "")) {
      var lab = fabric.lab();
      lab.applyManifest(
          "kube-dns.yaml",
          """
          apiVersion: v1
          kind: Service
          metadata: { name: kube-dns, namespace: kube-system }
          spec: { clusterIP: 10.96.0.10, ports: [{ port: 53, protocol: UDP }] }
          ---
          apiVersion: discovery.k8s.io/v1
          kind: EndpointSlice
          metadata: { name: kube-dns, namespace: kube-system, labels: { kubernetes.io/service-name: kube-dns } }
          addressType: IPv4
          ports: [{ name: '', port: 53, protocol: UDP }]
          endpoints: [{ addresses: [%s], nodeName: cloud1 }]
          ---
          apiVersion: networking.k8s.io/v1
          kind: NetworkPolicy
          metadata: { name: no-egress, namespace: default }
          spec: { podSelector: {}, policyTypes: [Egress] }
          """
              .formatted(lab.podAddress("coredns")));
      var pod = lab.netns("coredns");
      try (var udp = pod.inside(() -> new DatagramSocket(53));
          var tcp = pod.inside(() -> new ServerSocket(53))) {
        serve(udp, tcp);
        var client = lab.netns("cloud1-a");
        var server = "@" + lab.podAddress("coredns");
        await("the policy")
            .atMost(TIMEOUT)
            .until(() -> DigResult.query(client, server, "example.org").status().isEmpty());
        assertNoLookupIsLost(fabric, "cloud1", "cloud1-a");
      }
    }
  }

  /** Starts a lab with the connector cloud1, its pod cloud1-a, and the given additions. */
  private LabUnderTest up(String connector, String host, String pod, String node)
      throws IOException {
    Files.writeString(
        directory.resolve("fabric.yaml"),
        """
        apiVersion: selvedge.io/v1alpha1
        kind: Fabric
        metadata: { name: beijing }
        spec:
          clusterCIDRs: [10.244.0.0/16]
          serviceCIDRs: [10.96.0.0/16]
          connectors: [{ node: cloud1, publicAddresses: [10.99.1.2] }%s]
        """
            .formatted(connector));
    Files.writeString(
        directory.resolve("lab.yaml"),
        """
        apiVersion: selvedge.io/v1alpha1
        kind: Lab
        metadata: { name: clouddns }
        spec:
          sites: [{ name: cloud, nat: false, subnet: 10.99.1.0/24 }]
          nodes: [{ name: cloud1, site: cloud, address: 10.99.1.2 }%s]
          pods: [{ name: cloud1-a, node: cloud1 }, %s]
        """
            .formatted(host, pod));
    Files.writeString(directory.resolve("nodes.yaml"), NODE.formatted(1, "connector: ''") + node);
    return LabUnderTest.up("clouddns", directory);
  }

  private static void assertNoLookupIsLost(LabUnderTest fabric, String node, String pod) {
    var lab = fabric.lab();
    var agent = lab.process(node);
    await("a fallback server for " + node)
        .atMost(TIMEOUT)
        .until(() -> hasFallback(lab.netns(node)));
    try (var fromPod = new DnsGapMeter(lab.netns(pod));
        var fromHost = new DnsGapMeter(lab.netns(node))) {
      fabric.run(node, "kill", Long.toString(agent.pid().orElseThrow()));
      await().atMost(TIMEOUT).until(() -> agent.pid().isEmpty());
      await().pollDelay(DOWNTIME).atMost(TIMEOUT).until(() -> true);
      agent.start();
      assertThat(lab.awaitHealthy(TIMEOUT)).isTrue();
      for (var result : List.of(fromPod.stop(), fromHost.stop())) {
        fabric.logMeasurement("agent of %s replaced: %s".formatted(node, result));
        assertThat(result.lookups()).isGreaterThan(100);
        assertThat(result.failed() + result.retried()).as(result.toString()).isZero();
      }
    }
  }

  private static boolean hasFallback(Netns node) {
    return node.runOrThrow("nft", "list ruleset").contains("chain to_server");
  }

  /** Answers in place of CoreDNS until the sockets are closed. */
  private static void serve(DatagramSocket udp, ServerSocket tcp) {
    Thread.startVirtualThread(() -> {
      while (!udp.isClosed()) {
        try {
          var packet = new DatagramPacket(new byte[512], 512);
          udp.receive(packet);
          packet.setData(answer(packet.getData()));
          udp.send(packet);
        } catch (IOException _) {
          // The client counts the lost query.
        }
      }
    });
    Thread.startVirtualThread(() -> {
      while (!tcp.isClosed()) {
        try (var client = tcp.accept()) {
          var in = new DataInputStream(client.getInputStream());
          var answer = answer(in.readNBytes(in.readUnsignedShort()));
          var framed = ByteBuffer.allocate(2 + answer.length).putShort((short) answer.length);
          client.getOutputStream().write(framed.put(answer).array());
        } catch (IOException _) {
          // The client counts the lost query.
        }
      }
    });
  }

  /** Returns a response with the query's ID and question, and the address 10.244.1.9. */
  private static byte[] answer(byte[] query) {
    int nameEnd = 12;
    while (query[nameEnd] != 0) {
      nameEnd += query[nameEnd] + 1;
    }
    var hex = HexFormat.of();
    return hex.parseHex(
        hex.formatHex(query, 0, 2)
            + "81800001000100000000"
            + hex.formatHex(query, 12, nameEnd + 5)
            + "c00c000100010000001e00040af40109");
  }
}

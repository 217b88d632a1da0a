// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import io.selvedge.sim.link.LinkProfile;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Objects;

/** The actions that tests and benchmarks share on a running lab of {@code examples/weak-links}. */
public record WeakLinksLabActions(Lab lab) {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final int CONNECT_TIMEOUT_MILLIS = 5_000;

  /** The result of a connection attempt. */
  public enum Connection {
    ESTABLISHED,
    REFUSED,
    TIMED_OUT
  }

  /** Shapes the link of the site of edge1. */
  public void shape(String profile) {
    lab.links().shape("ship", LinkProfile.parse(profile));
  }

  /** Creates a Service with one endpoint in the cloud, and waits until edge1 reaches it. */
  public void createService() {
    var service =
        new ServiceExportManifests("web").service("cloud1", List.of(lab.podAddress("cloud1-a")));
    lab.applyManifest(
        "web.yaml", service.replace("spec: { ", "spec: { clusterIP: %s, ".formatted(clusterIp())));
    Await.require(
        TIMEOUT, "edge1 does not reach the Service", () -> connect() == Connection.ESTABLISHED);
  }

  /** Connects from a pod on edge1 to the Service. */
  public Connection connect() {
    var service =
        new InetSocketAddress(InetAddress.ofLiteral(clusterIp()), GlobalServiceClient.PORT);
    return lab.netns("edge1-a")
        .inside(() -> {
          try (var socket = new Socket()) {
            socket.connect(service, CONNECT_TIMEOUT_MILLIS);
            return Connection.ESTABLISHED;
          } catch (ConnectException refused) {
            return Connection.REFUSED;
          } catch (IOException timedOut) {
            return Connection.TIMED_OUT;
          }
        });
  }

  private String clusterIp() {
    return Objects.requireNonNull(lab.serviceAddress(50));
  }

  /** Disconnects both connectors. */
  public void cutCloud() {
    List.of("cloud1", "cloud2").forEach(site -> lab.cut(NetworkPartition.of(site, null)));
  }

  /**
   * Replaces the address of edge1, as DHCP would, and returns the time until edge2's pod reaches
   * edge1's pod again.
   *
   * @param host the last byte of the new address
   */
  public Duration readdress(int host) {
    try (var pinger =
        Pinger.start("edge2->edge1", lab.netns("edge2-a"), null, lab.podAddress("edge1-a"))) {
      Await.require(TIMEOUT, "edge1 is unreachable", () -> pinger.answeredAfter(1));
      long start = System.nanoTime();
      lab.netns("edge1")
          .ip(
              List.of(
                  "address flush dev eth0 scope global",
                  "address add 192.168.1.%d/24 dev eth0".formatted(host),
                  "route replace default via 192.168.1.1"));
      int last = pinger.highestSequence() + 1;
      Await.require(
          TIMEOUT, "edge1 is unreachable at its new address", () -> pinger.answeredAfter(last));
      return Duration.ofNanos(System.nanoTime() - start);
    }
  }

  /** Returns the bytes that have passed the WAN interface of edge1's router, in both directions. */
  public long routerBytes() {
    var statistics = "/sys/class/net/%s/statistics/".formatted(LabTopology.UPLINK);
    var router = lab.netns(lab.topology().site("ship").gatewayName()).name();
    return ProcessRunner.runOrThrow(
            List.of(
                "ip",
                "netns",
                "exec",
                router,
                "cat",
                statistics + "rx_bytes",
                statistics + "tx_bytes"),
            "")
        .lines()
        .mapToLong(Long::parseLong)
        .sum();
  }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.lab.Await;
import io.selvedge.lab.Lab;
import io.selvedge.lab.LabException;
import io.selvedge.model.IpAddress;
import io.selvedge.node.paths.IcmpProber;
import io.selvedge.paths.nat.NatDiscovery;
import io.selvedge.plan.ConnectorRanker;
import io.selvedge.replication.trust.TrustedFabricView;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * The workload of a busy fleet. Each site has a namespace with two Services, two policies and four
 * pods. Once started, the emulated edges send probes, STUN requests and keepalives at the rates of
 * real ones, and a tenth of them send pod traffic. Each minute, 1% of the online sites go offline
 * and return, and a Service in the cloud changes its endpoints twice a second.
 */
final class FleetWorkload implements AutoCloseable {
  static final int EDGES_PER_SITE = 10;

  /** The time between two packets of a pod that talks to the cloud. */
  static final int POD_PERIOD_MILLIS = 500;

  private static final Duration STEP = Duration.ofMillis(500);
  private static final int SITES_PER_FILE = 10;
  private static final int OFFLINE_STEPS = 60;
  private static final int STUN_STEPS = (int) (NatDiscovery.REFRESH_MILLIS / STEP.toMillis());
  private static final byte[] STUN = HexFormat.of().parseHex("000100002112a442" + "01".repeat(12));
  private static final byte[] KEEPALIVE = {(byte) 0xff};

  @SuppressWarnings("InlineFormatString") // too long for its caller
  private static final String APPLICATION =
      """
      ---
      { apiVersion: v1, kind: Service, metadata: { name: %2$s, namespace: %1$s },
        spec: { clusterIP: %3$s, selector: { app: %2$s }, ports: [{ port: 80 }] } }
      ---
      { apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: { name: %2$s, namespace: %1$s },
        spec: { podSelector: { matchLabels: { app: %2$s } }, ingress: [{ from: [{ podSelector: {} }] }] } }
      ---
      { apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, addressType: IPv4, ports: [{ port: 80 }],
        metadata: { name: %2$s, namespace: %1$s, labels: { kubernetes.io/service-name: %2$s } },
        endpoints: [%4$s] }
      """;

  private final Lab lab;
  private final int edges;
  private final Set<Integer> offline = ConcurrentHashMap.newKeySet();
  private final EmulatedProbes probes = new EmulatedProbes();
  private final List<DatagramChannel> sockets = new ArrayList<>();
  private @Nullable FutureTask<Void> loop;
  private volatile boolean closed;

  /** Writes the manifests of all sites. */
  FleetWorkload(Lab lab, int edges) {
    this.lab = lab;
    this.edges = edges;
    for (int site = 0; site * EDGES_PER_SITE < edges; site += SITES_PER_FILE) {
      writeFileOf(site);
    }
    writeCloudService(0);
  }

  private void writeFileOf(int site) {
    int first = site - site % SITES_PER_FILE;
    lab.applyManifest(
        "sites" + first + ".yaml",
        IntStream.range(
                first, Math.min(first + SITES_PER_FILE, Math.ceilDiv(edges, EDGES_PER_SITE)))
            .mapToObj(each -> manifests(each, !offline.contains(each)))
            .collect(Collectors.joining("---\n")));
  }

  private String manifests(int site, boolean ready) {
    var namespace = "site" + site;
    var text =
        new StringBuilder(
            "{ apiVersion: v1, kind: Namespace, metadata: { name: %s } }\n".formatted(namespace));
    for (int app = 0; app < 2; app++) {
      var endpoints = new StringBuilder();
      int first = site * EDGES_PER_SITE;
      for (int edge = first; edge < Math.min(edges, first + 2); edge++) {
        var address = "10.%d.%d.%d".formatted(129 + edge / 256, edge % 256, 10 + app);
        text.append(
            """
            ---
            { apiVersion: v1, kind: Pod, spec: { nodeName: off%2$d }, status: { podIP: %4$s },
              metadata: { name: app%3$d-%2$d, namespace: %1$s, labels: { app: app%3$d } } }
            """
                .formatted(namespace, edge, app, address));
        endpoints.append(
            "{ addresses: [%s], nodeName: off%d, conditions: { ready: %b } }, "
                .formatted(address, edge, ready));
      }
      var clusterIp = "10.96.%d.%d".formatted(1 + site / 100, 1 + site % 100 * 2 + app);
      text.append(APPLICATION.formatted(namespace, "app" + app, clusterIp, endpoints));
    }
    return text.toString();
  }

  private void writeCloudService(long step) {
    var endpoints =
        LongStream.range(step, step + 3)
            .mapToObj(pod ->
                "{ addresses: [10.128.10.%d], nodeName: %s }"
                    .formatted(100 + pod % 100, FleetBenchmark.CONNECTOR))
            .collect(Collectors.joining(", "));
    lab.applyManifest("api.yaml", APPLICATION.formatted("cloud", "api", "10.96.0.80", endpoints));
  }

  /** Starts the traffic and the changes. */
  void start(
      EmulatedTunnels tunnels,
      EmulatedAgents agents,
      List<SyntheticNodes.PrivateKeys> keys,
      TrustedFabricView view)
      throws IOException {
    var cloudPod = IpAddress.parse(lab.podAddress(FleetBenchmark.CONNECTOR + "-p"));
    var underlay = new ArrayList<InetAddress>();
    for (int i = 0; i < keys.size(); i++) {
      var host = tunnels.sites().get(i / EmulatedSite.EDGES).host();
      var edge = EmulatedTunnels.grantOf(keys.get(i), view);
      var pod = Objects.requireNonNull(edge.podCidrs().first().probeAddress());
      var connectors =
          ConnectorRanker.forReaching(
              Objects.requireNonNull(view.nodeAt(edge.fabricAddress())), view);
      boolean active = i % 10 == 0;
      int site = i / EDGES_PER_SITE;
      BooleanSupplier online = () -> !offline.contains(site);
      var purpose = connectors.size() > 1 ? IcmpProber.Purpose.CONNECTOR : IcmpProber.Purpose.PATH;
      for (var id : connectors) {
        var connector = Objects.requireNonNull(view.nodeGrant(id));
        probes.start(
            host,
            edge.fabricAddress(),
            connector.fabricAddress(),
            purpose.periodMillis(!active),
            online);
        probes.start(
            host,
            pod,
            Objects.requireNonNull(connector.podCidrs().first().probeAddress()),
            IcmpProber.Purpose.HEALTH.periodMillis(!active),
            online);
      }
      if (active) {
        probes.start(host, pod, cloudPod, POD_PERIOD_MILLIS, online);
      }
      var addresses = Objects.requireNonNull(view.fabricSettings()).connectors();
      underlay.add(
          Objects.requireNonNull(addresses.get(connectors.getFirst())).getFirst().toInetAddress());
    }
    for (var site : tunnels.sites()) {
      sockets.add(site.host().inside(() -> DatagramChannel.open(StandardProtocolFamily.INET)));
    }
    loop = new FutureTask<>(() -> run(tunnels, agents, underlay));
    Thread.ofPlatform().daemon().name("fleet-workload").start(loop);
  }

  private @Nullable Void run(
      EmulatedTunnels tunnels, EmulatedAgents agents, List<InetAddress> underlay)
      throws IOException {
    int sites = underlay.size() / EDGES_PER_SITE;
    long outageSteps = Duration.ofMinutes(100).dividedBy(STEP) / Math.max(1, sites);
    var returning = new TreeMap<Long, Integer>();
    var reconnecting = new HashSet<EmulatedSite>();
    long start = System.nanoTime();
    for (long step = 0; !closed || !returning.isEmpty(); step++) {
      writeCloudService(step + 1);
      for (int i = (int) (step % STUN_STEPS); i < underlay.size(); i += STUN_STEPS) {
        var socket = sockets.get(i / EmulatedSite.EDGES);
        socket.send(ByteBuffer.wrap(STUN), new InetSocketAddress(underlay.get(i), 3478));
        socket.send(ByteBuffer.wrap(KEEPALIVE), new InetSocketAddress(underlay.get(i), 4500));
      }
      if (step % outageSteps == 0 && sites > 0 && !closed) {
        int site = (int) (step / outageSteps * 7 % sites);
        if (!offline.contains(site)) {
          returning.put(step + OFFLINE_STEPS, site);
          setOnline(tunnels, agents, site, false);
        }
      }
      var due =
          closed
              ? returning.remove(returning.isEmpty() ? step : returning.firstKey())
              : returning.remove(step);
      if (due != null) {
        reconnecting.add(setOnline(tunnels, agents, due, true));
      }
      for (var site : step % 4 == 0 ? List.copyOf(reconnecting) : List.<EmulatedSite>of()) {
        if (site.connect() >= site.size()) {
          reconnecting.remove(site);
        }
      }
      Await.sleep(
          Duration.ofNanos(Math.max(0, start + (step + 1) * STEP.toNanos() - System.nanoTime())));
    }
    return null;
  }

  private EmulatedSite setOnline(
      EmulatedTunnels tunnels, EmulatedAgents agents, int site, boolean online) throws IOException {
    int first = site * EDGES_PER_SITE;
    var group = tunnels.sites().get(first / EmulatedSite.EDGES);
    group.setOnline(
        IntStream.range(first, first + EDGES_PER_SITE)
            .mapToObj(edge -> "off" + edge)
            .collect(Collectors.toSet()),
        online);
    if (online) {
      agents.start(first, EDGES_PER_SITE);
      offline.remove(site);
    } else {
      agents.stop(first, EDGES_PER_SITE);
      offline.add(site);
    }
    writeFileOf(site);
    return group;
  }

  @Override
  public void close() throws IOException {
    stop();
  }

  /** Stops the traffic and the changes. The manifests remain. */
  void stop() throws IOException {
    closed = true;
    probes.close();
    var running = loop;
    loop = null;
    if (running != null) {
      Await.require(Duration.ofMinutes(3), "the workload did not stop", running::isDone);
      for (var socket : sockets) {
        socket.close();
      }
      if (running.state() == Future.State.FAILED) {
        throw new LabException("the workload has failed", running.exceptionNow());
      }
    }
  }
}

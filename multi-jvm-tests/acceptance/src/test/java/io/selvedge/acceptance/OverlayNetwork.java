// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static io.selvedge.plan.OverlayCluster.AGENT;
import static io.selvedge.plan.OverlayCluster.CONNECTOR;
import static io.selvedge.plan.OverlayCluster.EDGE;
import static io.selvedge.plan.OverlayCluster.HOST;
import static io.selvedge.plan.OverlayCluster.STANDBY;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.driver.HostConfigDriver;
import io.selvedge.driver.ip.IpCommandDriver;
import io.selvedge.driver.ip.ProbePodNamespace;
import io.selvedge.driver.ip.TunnelRouteDriver;
import io.selvedge.driver.nft.NftDriver;
import io.selvedge.driver.nft.NftTableDriver;
import io.selvedge.driver.nft.NftTableName;
import io.selvedge.driver.nft.NodeAddressNatRules;
import io.selvedge.driver.testing.NetworkNamespace;
import io.selvedge.model.Cidr;
import io.selvedge.model.CloudPodNetworkSettings.Cni;
import io.selvedge.model.IpAddress;
import io.selvedge.model.RemoteClusterRoutes;
import io.selvedge.plan.HostNetworkResource;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.plan.HostResourceDiff;
import io.selvedge.plan.KernelIpResource;
import io.selvedge.plan.KernelIpResource.Route;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.OverlayCluster;
import io.selvedge.plan.PlanEntryExplanation;
import io.selvedge.plan.PlannedHostResource;
import io.selvedge.plan.UnderlayPrefixesAndRoutes;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;

/**
 * The network namespaces of a host cluster and two members, configured by the real planner and
 * drivers. Veths replace the IPsec devices: ipsec0 leads to the nodes of the same cluster, and
 * ipsec1 to remote connectors.
 */
final class OverlayNetwork implements AutoCloseable {
  static final int PORT = 8080;

  private static final int TRANSFER_BYTES = 4 << 20;

  private final List<NetworkNamespace> namespaces = new ArrayList<>();
  private final NetworkNamespace switches = namespace();

  private final List<OverlayCluster> members;

  /** Creates the switches. Only the second member may use Flannel. */
  OverlayNetwork(List<OverlayCluster> members) {

    this.members = members;
    for (var name : List.of("beijing", "shanghai", "suzhou", "wan", "flannel")) {
      switches.exec("ip link add %s up type bridge mcast_snooping 0".formatted(name));
    }
  }

  Node add(OverlayCluster cluster, int number) throws IOException {
    return new Node(cluster, number);
  }

  @Override
  public void close() {
    namespaces.forEach(NetworkNamespace::close);
  }

  /** Returns the relevant rules of Flannel and kube-proxy, with a Service for a remote pod. */
  private static String cloudRules(IpAddress backend, Cidr pods) {
    return """
    table ip cloud {
      chain service { ip daddr 10.96.0.10 dnat to %1$s; }
      chain pre { type nat hook prerouting priority dstnat; jump service; }
      chain out { type nat hook output priority -100; jump service; }
      chain invalid { type filter hook forward priority filter; ct state invalid drop; }
      chain post { type nat hook postrouting priority srcnat;
        ip saddr %2$s ip daddr != %2$s masquerade
        ip saddr != %2$s ip daddr %2$s masquerade
      }
    }
    """
        .formatted(backend, pods);
  }

  /** Asserts that a transfer between two pods succeeds with the expected source address. */
  static void assertTransfer(Node from, Node to, boolean v6) throws Exception {
    assertThat(transfer(from.pod, from.see(to, v6), to.pod)).isEqualTo(to.see(from, v6));
  }

  /** Transfers data over TCP, and returns the client's address as the server sees it. */
  static IpAddress transfer(NetworkNamespace client, IpAddress to, NetworkNamespace server)
      throws Exception {
    return transfer(client, to, server, () -> {});
  }

  /** Transfers data over TCP, and runs an action between the handshake and the data. */
  static IpAddress transfer(
      NetworkNamespace client, IpAddress to, NetworkNamespace server, Runnable connected)
      throws Exception {
    try (var listener = inside(server, () -> new ServerSocket(PORT))) {
      listener.setSoTimeout(5_000);
      var sent =
          new FutureTask<>(() -> {
            try (var socket = inside(client, () -> new Socket(to.toInetAddress(), PORT))) {
              connected.run();
              socket.getOutputStream().write(new byte[TRANSFER_BYTES]);
            }
            return true;
          });
      Thread.ofPlatform().daemon().start(sent);
      try (var accepted = listener.accept()) {
        accepted.setSoTimeout(10_000);
        assertThat(accepted.getInputStream().readAllBytes().length).isEqualTo(TRANSFER_BYTES);
        assertThat(sent.get()).isTrue();
        return IpAddress.of(accepted.getInetAddress().getAddress());
      }
    }
  }

  /** Sends an encapsulated UDP packet with any inner source, and returns whether a pod gets it. */
  static boolean injects(
      NetworkNamespace sender, IpAddress from, IpAddress to, IpAddress source, Node target)
      throws IOException {
    return injects(sender, from, to, source, target.podAddress(false), target);
  }

  /** Sends an encapsulated UDP packet with any inner addresses. */
  static boolean injects(
      NetworkNamespace sender,
      IpAddress from,
      IpAddress to,
      IpAddress source,
      IpAddress destination,
      Node target)
      throws IOException {
    var packet = ByteBuffer.allocate(36).putInt(0x0c000001).putInt(1 << 8);
    packet.putInt(0x4500001c).putInt(0).putInt(0x40110000);
    packet.put(source.bytes().toArray()).put(destination.bytes().toArray());
    int sum = 0;
    for (int i = 8; i < 28; i += 2) {
      sum += packet.getChar(i);
    }
    packet.putShort(18, (short) ~(sum % 0xffff));
    packet.putShort((short) PORT).putShort((short) PORT).putInt(8 << 16);
    return delivers(
        sender, from, to, HostNetworkSettings.OVERLAY_PORT, packet.array(), target.pod, PORT);
  }

  static boolean delivers(
      NetworkNamespace sender,
      IpAddress from,
      IpAddress to,
      int port,
      byte[] data,
      NetworkNamespace receiver,
      int receiverPort)
      throws IOException {
    try (var in = inside(receiver, () -> new DatagramSocket(receiverPort));
        var out = inside(sender, () -> new DatagramSocket(0, from.toInetAddress()))) {
      out.send(
          new DatagramPacket(data, data.length, new InetSocketAddress(to.toInetAddress(), port)));
      in.setSoTimeout(500);
      in.receive(new DatagramPacket(new byte[1], 1));
      return true;
    } catch (SocketTimeoutException dropped) {
      return false;
    }
  }

  static <T> T inside(NetworkNamespace namespace, Callable<T> task) {
    return namespace.inside(() -> {
      try {
        return task.call();
      } catch (Exception failed) {
        throw new IllegalStateException(failed);
      }
    });
  }

  private static <R extends HostNetworkResource> void reconcile(
      HostConfigDriver<R> driver, SortedMap<String, PlannedHostResource<R>> desired)
      throws IOException {
    driver.apply(HostResourceDiff.between(driver.observe(desired), desired));
    var remaining = HostResourceDiff.between(driver.observe(desired), desired);
    assertThat(remaining.add()).isEmpty();
    assertThat(remaining.remove()).allMatch(KernelIpResource.Sysctl.class::isInstance);
  }

  NetworkNamespace namespace() {
    var namespace = NetworkNamespace.create("overlay");
    namespaces.add(namespace);
    namespace.exec("sysctl -q -w net.ipv6.conf.default.accept_dad=0");
    return namespace;
  }

  /** A node with one pod. */
  final class Node {
    final NetworkNamespace host = namespace();
    final NetworkNamespace pod = namespace();
    final OverlayCluster cluster;
    final int number;
    final NodeNetworkPlan plan;

    private final IpCommandDriver ip;

    private Node(OverlayCluster cluster, int number) throws IOException {
      this.cluster = cluster;
      this.number = number;

      ip =
          new IpCommandDriver(
              host.commands(),
              HostNetworkSettings.sysctls(),
              new TreeSet<>(),
              new ProbePodNamespace(host.commands(), "none"));
      plug("ipsec0", cluster.keys().name());
      plug("ipsec1", "wan");
      var lines =
          new ArrayList<>(List.of("address add fe80::%d/64 dev ipsec0".formatted(number + 1)));
      if (cluster.cni() == Cni.FLANNEL) {
        addFlannel();
        var view =
            cluster
                .joined(members)
                .with(cluster.route(STANDBY, HOST, RemoteClusterRoutes.State.DIRECT))
                .with(
                    cluster.route(
                        CONNECTOR, members.getFirst(), RemoteClusterRoutes.State.RELAYED));
        var routers = new TreeMap<Cidr, UnderlayPrefixesAndRoutes.Router>();
        for (int other : List.of(CONNECTOR, STANDBY)) {
          routers.put(
              cluster.pods(other, false),
              new UnderlayPrefixesAndRoutes.Router(cloudAddress(other), "eth0"));
        }
        plan =
            new UnderlayPrefixesAndRoutes(new TreeSet<>(), routers)
                .withEdgeRoutes(cluster.plan(number, view), Set.of());
      } else {
        plan = cluster.plan(number, cluster.joined(members));
      }
      apply(plan);
      for (int other = CONNECTOR; other <= STANDBY; other++) {
        var address = cluster.fabricAddress(other);
        var via = address.isV6() ? " via fe80::" + (other + 1) : "";
        if (other != number) {
          lines.add("route add %s%s dev ipsec0 table 219".formatted(address, via));
        }
      }
      if (isConnector()) {
        lines.add("route add 244.0.0.0/6 dev ipsec1 src %s table 219".formatted(control()));
      }
      NetworkNamespace.wire(host, "veth0", pod, "eth0");
      lines.add("link set veth0 master cni0 mtu 1400");
      host.ip(lines.toArray(String[]::new));
      pod.ip(
          """
          link set eth0 mtu 1400
          address add %s/24 dev eth0
          address add %s/64 dev eth0
          route add default via %s
          route add ::/0 via %s
          """
              .formatted(podAddress(false), podAddress(true), gateway(false), gateway(true)));
    }

    private void addFlannel() {
      plug("eth0", "flannel");
      host.exec("ip link add cni0 up type bridge");
      host.exec("ip address add %s/24 dev cni0".formatted(gateway(false)));
      host.exec("ip address add %s/24 dev eth0".formatted(cloudAddress(number)));
      host.exec("ip route add default via 192.0.2.254");
      for (int other : List.of(CONNECTOR, AGENT, STANDBY)) {
        if (other != number) {
          host.exec(
              "ip route add %s via %s".formatted(cluster.pods(other, false), cloudAddress(other)));
        }
      }
      var backend = cluster.see(HOST, HOST.pods(EDGE, false).address(10));
      host.exec("nft -f -", cloudRules(backend, cluster.range(false)));
    }

    private static IpAddress cloudAddress(int node) {
      return IpAddress.parse("192.0.2." + (node + 1));
    }

    private void plug(String device, String network) {
      var port = device + "-" + namespaces.size();
      NetworkNamespace.wire(host, device, switches, port);
      switches.exec("ip link set %s master %s".formatted(port, network));
      host.exec("ip link set %s mtu 1400".formatted(device));
    }

    void apply(NodeNetworkPlan desired) throws IOException {
      var resources = new TreeMap<>(desired.ip());
      resources.values().removeIf(each -> each.resource() instanceof KernelIpResource.ProbeNetns);
      reconcile(ip, resources);
      reconcile(filter(), desired.filter());
      reconcile(
          new NftTableDriver(host.commands(), NftTableName.HOST_NAT),
          NodeAddressNatRules.of(desired));
    }

    /** Installs the overlay routes, given the next node for each cluster. */
    void route(Map<OverlayCluster, Node> next) throws IOException {
      var routes = new TreeMap<String, PlannedHostResource<KernelIpResource>>();
      next.forEach((to, node) -> {
        boolean local = node.cluster.equals(cluster);
        for (boolean v6 : List.of(false, true)) {
          var route =
              Route.overlay(
                  cluster.see(to, to.range(v6)),
                  local ? fabric() : control(),
                  local ? node.fabric() : node.control(),
                  gateway(v6));
          routes.put(
              route.key(),
              new PlannedHostResource<>(route, new PlanEntryExplanation("test", List.of())));
        }
      });
      reconcile(new TunnelRouteDriver(host.commands()), routes);
    }

    long dropped(String counter) throws IOException {
      return Objects.requireNonNull(filter().read().get(counter)).packets();
    }

    private boolean isConnector() {
      return number == CONNECTOR || number == STANDBY;
    }

    IpAddress fabric() {
      return cluster.fabricAddress(number);
    }

    IpAddress control() {
      return cluster.controlAddress(number);
    }

    IpAddress gateway(boolean v6) {
      return cluster.pods(number, v6).gateway();
    }

    /** Returns the address at which this node's pod reaches the pod of another node. */
    IpAddress see(Node other, boolean v6) {
      return cluster.see(other.cluster, other.podAddress(v6));
    }

    NftDriver filter() {
      return new NftDriver(host.commands());
    }

    IpAddress podAddress(boolean v6) {
      return cluster.pods(number, v6).address(10);
    }
  }
}

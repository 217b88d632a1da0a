// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import io.selvedge.model.IpAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/**
 * Creates the network namespaces and veth links of a lab from its topology. Also deletes the
 * namespaces by name and kills all processes in them.
 */
final class LabNetwork {
  private final LabPaths paths;
  private final LabTopology topology;

  LabNetwork(LabPaths paths, LabTopology topology) {
    this.paths = paths;
    this.topology = topology;
  }

  void up() {
    var namespaces = new ArrayList<String>();
    namespaces.add(LabTopology.WAN);
    topology.sites().forEach(site -> namespaces.add(site.gatewayName()));
    topology.nodes().forEach(node -> namespaces.add(node.name()));
    namespaces.forEach(
        name -> ProcessRunner.runOrThrow("ip", "netns", "add", paths.netns(name).name()));
    var vethCommands = new ArrayList<String>();
    topology
        .sites()
        .forEach(site ->
            vethCommands.add(
                vethCommand(
                    LabTopology.WAN,
                    topology.wanInterface(site),
                    site.gatewayName(),
                    LabTopology.UPLINK)));
    topology.nodes().forEach(node -> vethCommands.add(vethCommand(node)));
    ProcessRunner.runOrThrow(List.of("ip", "-batch", "-"), String.join("\n", vethCommands) + "\n");
    configureWan();
    topology.sites().forEach(this::configureGateway);
    topology.nodes().forEach(this::node);
  }

  /** Creates the network namespace of a host and attaches it to the LAN of its site. */
  void attach(LabTopology.Node node) {
    var site = topology.siteOf(node);
    ProcessRunner.runOrThrow("ip", "netns", "add", paths.netns(node.name()).name());
    ProcessRunner.runOrThrow(List.of("ip", "-batch", "-"), vethCommand(node) + "\n");
    paths.netns(site.gatewayName()).ip(bridgeCommands(node));
    node(node);
  }

  /**
   * Deletes the veth link of a lab host explicitly. Deleting the host's network namespace would not
   * remove the link promptly, because sockets with unsent data keep the namespace alive for
   * minutes.
   */
  void detach(LabTopology.Node node) {
    var gateway = paths.netns(topology.siteOf(node).gatewayName()).name();
    ProcessRunner.run(List.of("ip", "-n", gateway, "link", "del", topology.port(node)), "");
  }

  private String vethCommand(LabTopology.Node node) {
    return vethCommand(
        topology.siteOf(node).gatewayName(), topology.port(node), node.name(), "eth0");
  }

  /** Returns the ip(8) commands that attach a node's veth link to the bridge of its site. */
  private List<String> bridgeCommands(LabTopology.Node node) {
    var port = topology.port(node);
    return List.of("link set %s master lan".formatted(port), "link set %s up".formatted(port));
  }

  /** Without the limit, the second end would pass a batch of packets as one, unlike a real link. */
  private String vethCommand(String one, String oneEnd, String two, String twoEnd) {
    return "link add %s netns %s type veth peer name %s gso_max_segs 1 netns %s"
        .formatted(oneEnd, paths.netns(one).name(), twoEnd, paths.netns(two).name());
  }

  private void configureWan() {
    var lines = new ArrayList<>(List.of("link set lo up"));
    for (var site : topology.sites()) {
      var uplink = topology.wanInterface(site);
      lines.add("address add %s/30 dev %s".formatted(topology.routerAddress(site), uplink));
      lines.add("link set %s up".formatted(uplink));
      if (!site.nat()) {
        lines.add("route add %s via %s".formatted(site.subnet(), topology.gatewayWanAddress(site)));
      }
    }
    configureRouter(paths.netns(LabTopology.WAN), lines);
  }

  private void configureGateway(LabTopology.Site site) {
    var gateway = paths.netns(site.gatewayName());
    // Without its own address, the bridge takes that of a port, and changes it when nodes
    // leave.
    var lines =
        new ArrayList<>(
            List.of("link set lo up", "link add lan address 02:00:00:00:00:01 type bridge"));
    topology.nodesOf(site.name()).forEach(node -> lines.addAll(bridgeCommands(node)));
    lines.add("address add %s/%d dev lan".formatted(site.gateway(), site.subnet().length()));
    lines.add("link set lan up");
    if (site.natType() == NatType.DOUBLE) {
      addCarrierNat(site);
      lines.addAll(uplink(IpAddress.parse("192.0.0.2"), IpAddress.parse("192.0.0.1")));
    } else {
      lines.addAll(uplink(topology.gatewayWanAddress(site), topology.routerAddress(site)));
    }

    configureRouter(gateway, lines);
    // Bridged LAN traffic must not pass through the gateway's IP firewall.
    gateway.run("sysctl", "-qw", "net.bridge.bridge-nf-call-iptables=0");
    if (site.nat()) {
      gateway.nft(
          site.natType()
              .rules(
                  topology.gatewayWanAddress(site),
                  topology.nodesOf(site.name()).stream().map(LabTopology.Node::address).toList()));
    }
  }

  /**
   * Inserts a carrier-grade NAT between a site's gateway and the WAN router. The carrier NAT takes
   * over the gateway's uplink, and the gateway gets a new uplink to the carrier NAT.
   */
  private void addCarrierNat(LabTopology.Site site) {
    var gateway = paths.netns(site.gatewayName());
    var outer = paths.netns(site.carrierNatName());
    ProcessRunner.runOrThrow("ip", "netns", "add", outer.name());
    gateway.ip(List.of("link set wan netns " + outer.name()));
    ProcessRunner.runOrThrow(
        List.of("ip", "-batch", "-"),
        vethCommand(site.carrierNatName(), LabTopology.LAN, site.gatewayName(), LabTopology.UPLINK)
            + "\n");
    var lines = new ArrayList<>(List.of("address add 192.0.0.1/30 dev lan", "link set lan up"));
    lines.addAll(uplink(topology.gatewayWanAddress(site), topology.routerAddress(site)));
    configureRouter(outer, lines);
    outer.nft(NatType.carrierNatRules());
    outer.runOrThrow(
        "sysctl",
        "-qw",
        "net.netfilter.nf_conntrack_udp_timeout=30",
        "net.netfilter.nf_conntrack_udp_timeout_stream=30");
  }

  private static List<String> uplink(IpAddress local, IpAddress router) {
    return List.of(
        "address add %s/30 dev wan".formatted(local),
        "link set wan up",
        "route add default via " + router);
  }

  private void configureRouter(Netns router, List<String> lines) {
    router.runOrThrow(
        "sysctl",
        "-qw",
        "net.ipv4.ip_forward=1",
        "net.ipv4.conf.all.rp_filter=0",
        "net.ipv4.conf.default.rp_filter=0",
        "net.ipv4.conf.all.send_redirects=0",
        "net.ipv4.conf.default.send_redirects=0");
    router.ip(lines);
  }

  private void node(LabTopology.Node node) {
    var site = topology.siteOf(node);
    paths
        .netns(node.name())
        .ip(
            List.of(
                "link set lo up",
                "address add %s/%d dev eth0".formatted(node.address(), site.subnet().length()),
                "link set eth0 up",
                "route add default via %s".formatted(site.gateway())));
  }

  void applyCuts(List<NetworkPartition> cuts) {
    NetworkPartitionRules.of(topology, cuts)
        .scripts()
        .forEach((name, script) -> paths.netns(name).nft(script));
  }

  /**
   * Kills every process in the lab's network namespaces and then deletes the namespaces.
   * Idempotent.
   */
  static void down(LabPaths paths) {
    destroy(Netns.startingWith(paths.namespacePrefix()));
  }

  /** Kills every process in the given network namespaces and then deletes the namespaces. */
  static void destroy(List<Netns> namespaces) {
    var remaining = kill(namespaces);
    // With hundreds of namespaces, the first pass alone can take longer than the timeout.
    long deadline = System.nanoTime() + Duration.ofSeconds(10).toNanos();
    while (!remaining.isEmpty() && System.nanoTime() < deadline) {
      LockSupport.parkNanos(Duration.ofMillis(20).toNanos()); // wait for the processes to exit
      remaining = kill(namespaces);
    }
    if (!remaining.isEmpty()) {
      throw new LabException("these lab processes did not exit after SIGKILL: " + remaining);
    }
    for (var one : namespaces) {
      var _ = one.etc().toFile().delete();
      ProcessRunner.run(List.of("ip", "netns", "del", one.name()), "");
    }
  }

  private static List<Long> kill(List<Netns> namespaces) {
    var pids = new ArrayList<Long>();
    for (var namespace : namespaces) {
      for (long pid : namespace.pids()) {
        pids.add(pid);
        ProcessHandle.of(pid).ifPresent(ProcessHandle::destroyForcibly);
      }
    }
    return pids;
  }
}

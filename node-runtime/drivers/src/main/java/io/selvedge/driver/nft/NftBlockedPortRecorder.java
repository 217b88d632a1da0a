// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.driver.CommandRunner;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.HostNetworkSettings;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Records the published ports of local pods, such as hostPorts, whose connections a forward chain
 * drops. It observes real connections, because the host cannot create a test packet that arrives on
 * its uplink.
 *
 * <p>The first packet of a connection adds its destination to the set {@code pending_ports} before
 * the forward chains, and moves the destination to the set {@code passed_ports} after them. A port
 * that is in both sets is not blocked: the firewall only restricts its clients.
 */
public record NftBlockedPortRecorder(CommandRunner commands, String bridge) {

  /** The name of the quota, as it appears in the kernel's notifications. */
  public static final String QUOTA = "ports";

  private static final String PENDING = "pending_ports";
  private static final String PASSED = "passed_ports";

  /**
   * The destination of connections after DNAT.
   *
   * @param protocol the IP protocol number
   */
  public record PodPort(IpAddress pod, int protocol, int port) {

    private static PodPort decode(NftElement element) {
      int size = element.key().size() - 8;
      var key = ByteBuffer.wrap(element.key().toArray());
      return new PodPort(
          new IpAddress(element.keyPart(0, size)),
          Byte.toUnsignedInt(key.get(size)),
          key.getChar(size + 4));
    }

    public HostFirewallAllowRule.Packets packets() {
      return switch (protocol) {
        case 6 -> HostFirewallAllowRule.Packets.TCP;
        case 17 -> HostFirewallAllowRule.Packets.UDP;
        default -> HostFirewallAllowRule.Packets.SCTP;
      };
    }

    @Override
    public String toString() {
      return "connections to %s port %d of the pod %s".formatted(packets(), port, pod);
    }
  }

  /**
   * Returns the blocked ports, and installs the rules if they are missing. After this call, the
   * next connection to a published port depletes a quota, which the kernel announces.
   */
  public Set<PodPort> read() throws IOException {
    try (var nftables = new Nftables(commands)) {
      var table = table();
      if (!nftables.isInstalled(table)) {
        nftables.install(table);
      }
      nftables.resetQuota(NftTableName.MONITOR, QUOTA);
      var blocked = new HashSet<PodPort>();
      for (int family : List.of(4, 6)) {
        var pending = new HashSet<>(nftables.elements(NftTableName.MONITOR, PENDING + family));
        nftables.elements(NftTableName.MONITOR, PASSED + family).forEach(pending::remove);
        pending.forEach(element -> blocked.add(PodPort.decode(element)));
      }
      return blocked;
    }
  }

  /**
   * Discards observations that a firewall change has made obsolete: all passed connections, and the
   * given blocked ports.
   */
  public void forget(Collection<PodPort> blocked) throws IOException {
    try (var nftables = new Nftables(commands)) {
      var transaction = new NftTransaction();
      for (int family : List.of(4, 6)) {
        var pending =
            nftables.elements(NftTableName.MONITOR, PENDING + family).stream()
                .filter(each -> blocked.contains(PodPort.decode(each)));
        transaction.deleteElementsIfPresent(
            NftTableName.MONITOR, PENDING + family, pending.toList());
        transaction.flushSet(NftTableName.MONITOR, PASSED + family);
      }
      if (nftables.isInstalled(table())) {
        nftables.commit(transaction);
      }
    }
  }

  private NftTable table() {
    var table = PacketMonitorNftTable.builder().quota(QUOTA);
    for (int family : List.of(4, 6)) {
      var type =
          "type ipv%d_addr . inet_proto . inet_service; flags dynamic; size 1024".formatted(family);
      table
          .set(PENDING + family, type + "; timeout 10m")
          .set(PASSED + family, type + "; timeout 24h");
    }
    var published =
        "ct status dnat oifname \"%s\" iifname != { \"%1$s\", %s } meta iif != 0 meta l4proto { tcp, udp, sctp } goto "
            .formatted(bridge, String.join(", ", HostNetworkSettings.TUNNEL_DEVICES));
    var key = "N { IP daddr . meta l4proto . th dport }";
    return table
        .chain("port_pending", "update @" + PENDING + key, "quota name \"" + QUOTA + "\"")
        .chain("port_passed", "update @" + PASSED + key, "delete @" + PENDING + key)
        .chain("ports_forward", published + "port_pending")
        .chain("ports_postrouting", published + "port_passed")
        .build();
  }
}

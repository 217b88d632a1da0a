// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.driver.netlink.Netlink;
import io.selvedge.driver.netlink.NetlinkMessage;
import io.selvedge.driver.netlink.NetlinkRequest;
import io.selvedge.failure.FailureReporter;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.plan.IpsecResource;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.OnDemandPeers;
import io.selvedge.plan.PacketFilterResource;
import io.selvedge.plan.PlannedHostResource;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reports the remote addresses of the packets that concern {@link OnDemandPeers}: pod traffic other
 * than probes, and IKE_SA_INIT requests. The kernel passes one packet of each address in ten
 * seconds to an nflog group. Not thread-safe.
 */
public final class NftPeerPacketLog {
  private static final int GROUP = 213;

  // The message types and attributes of linux/netfilter/nfnetlink_log.h.
  private static final int MSG_CONFIG = 4 << 8 | 1;
  private static final int CFG_CMD = 1;
  private static final int CFG_MODE = 2;
  private static final int PAYLOAD = 9;
  private static final int PREFIX = 10;
  private static final byte CMD_BIND = 1;
  private static final byte COPY_PACKET = 2;

  private static final byte COPIED_BYTES = 40;

  private final FailureReporter failure =
      new FailureReporter(
          "peer-packets",
          "load the module nfnetlink_log, and free the nflog group %d, or set spec.keepConnected in the Communities"
              .formatted(GROUP));
  private final Thread reader;

  /** Creates an instance whose listener runs on a thread of its own. */
  public NftPeerPacketLog(Consumer<IpAddress> listener) {
    reader = Thread.ofPlatform().daemon().name("peer-packets").unstarted(() -> read(listener));
  }

  /** Returns the table that a plan needs, if any. Starts to listen with the first such plan. */
  public SortedMap<String, PlannedHostResource<NftTableResource>> desired(NodeNetworkPlan plan) {
    var routes = plan.onDemand().routes();
    if (routes.isEmpty()) {
      return new TreeMap<>();
    }
    if (reader.getState() == Thread.State.NEW) {
      reader.start();
    }
    var discard = '"' + Objects.requireNonNull(routes.getFirst().device()) + '"';
    var tunnels =
        "\"%s\", \"%s\""
            .formatted(HostNetworkSettings.DIRECT_DEVICE, HostNetworkSettings.END_TO_END_DEVICE);
    var in = new ArrayList<String>();
    var out = new ArrayList<String>();
    for (var pods : plan.resources(PacketFilterResource.LocalPodCidr.class)) {
      var cidr = pods.cidr();
      var own =
          "IP SIDE "
              + cidr
              + (cidr.probeAddress() == null ? "" : " IP SIDE != " + cidr.probeAddress());
      Stream.of(
              "oifname { %s, %s } %s %s"
                  .formatted(tunnels, discard, own.replace("SIDE", "saddr"), log("daddr")),
              "oifname %s IP saddr %s drop".formatted(discard, cidr))
          .forEach(rule -> out.add(NftTable.forFamily(rule, cidr.isV6())));
      in.add(
          NftTable.forFamily(
              "iifname { %s } %s %s".formatted(tunnels, own.replace("SIDE", "daddr"), log("saddr")),
              cidr.isV6()));
    }
    // The bytes 0x2208 are the exchange type and the flags of the request (RFC 7296, 3.1).
    var request = "udp dport %d @th,64,32 0 @th,240,16 0x2208 " + log("saddr");
    var table = NftTable.builder(NftTableName.PEERS);
    for (int family : List.of(4, 6)) {
      table.set(
          "seen" + family,
          NftTable.addressKey(family == 6) + "; size 8192; flags dynamic,timeout; timeout 10s");
    }
    table
        .baseChain("prerouting", "filter hook prerouting priority mangle", in)
        .baseChain("postrouting", "filter hook postrouting priority srcnat + 20", out)
        .baseChain(
            "input",
            "filter hook input priority filter + 20",
            request.formatted(HostNetworkSettings.END_TO_END_PORT),
            // An IKE probe has version 3.0. The packet filter would count its reply as denied.
            "udp dport %d @th,64,32 0 @th,232,8 0x30 drop"
                .formatted(HostNetworkSettings.END_TO_END_PORT),
            request.formatted(IpsecResource.Connection.NAT_PORT),
            "udp dport 500 @th,208,16 0x2208 " + log("saddr"));
    return NftTableResource.planned(table.build(), "packets connect the peers that they need");
  }

  private static String log(String side) {
    return "IP %s != @seenN limit rate 200/second burst 200 packets log prefix \"%1$s\" group %d queue-threshold 1 add @seenN { IP %1$s }"
        .formatted(side, GROUP);
  }

  private void read(Consumer<IpAddress> listener) {
    while (true) {
      try (var netlink = new Netlink(0)) {
        netlink.execute(
            new NetlinkRequest()
                .message(MSG_CONFIG, NetlinkRequest.ACK, 0, GROUP)
                .put(CFG_CMD, new byte[] {CMD_BIND})
                .put(CFG_MODE, new byte[] {0, 0, 0, COPIED_BYTES, COPY_PACKET, 0}),
            _ -> {});
        failure.clear();
        while (true) {
          Stream.ofNullable(netlink.next())
              .flatMap(datagram -> NetlinkMessage.all(datagram).stream())
              .flatMap(message -> Stream.ofNullable(address(message)))
              .forEach(listener);
        }
      } catch (IOException failed) {
        failure.retrying("failed to listen for the packets that connect unused peers", failed);
        LockSupport.parkNanos(Duration.ofSeconds(5).toNanos());
      }
    }
  }

  private static @Nullable IpAddress address(NetlinkMessage message) {
    var header = message.get(PAYLOAD).bytes();
    int size = header.length > 0 && (header[0] & 0xf0) == 0x60 ? 16 : 4;
    int at = (size == 4 ? 12 : 8) + (message.get(PREFIX).text().equals("daddr") ? size : 0);
    return header.length < at + size
        ? null
        : IpAddress.of(Arrays.copyOfRange(header, at, at + size));
  }
}

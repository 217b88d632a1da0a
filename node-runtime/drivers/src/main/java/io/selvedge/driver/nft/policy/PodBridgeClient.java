// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft.policy;

import io.selvedge.driver.ip.ProbePodNamespace;
import io.selvedge.driver.netlink.Netlink;
import io.selvedge.driver.netlink.NetlinkMessage;
import io.selvedge.driver.netlink.NetlinkRequest;
import io.selvedge.model.Bytes;
import io.selvedge.model.IpAddress;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Configures the pod bridge for network policies over rtnetlink(7). */
record PodBridgeClient(Netlink netlink) {
  private static final Logger LOG = LoggerFactory.getLogger(PodBridgeClient.class);
  private static final int NEW_LINK = 16;
  private static final int GET_LINK = 18;
  private static final int DELETE_NEIGHBOR = 29;
  private static final int ADDRESS = 1;
  private static final int NAME = 3;
  private static final int PEER = 5;
  private static final int LINK_INFO = 18;
  private static final int PEER_NAMESPACE = 37;
  private static final int TARGET_NAMESPACE = 46;
  private static final int MAC_BYTES = 6;
  private static final int CALL_IPTABLES = 36;
  private static final int CALL_IP6TABLES = 37;
  private static final int BOOLEAN_OPTIONS = 46;
  private static final int NO_LINK_LOCAL_LEARNING = 1;
  private static final int AF_INET = 2;
  private static final int AF_INET6 = 10;

  /** The size of struct ifinfomsg after its first four bytes. */
  private static final int LINK_HEADER_BYTES = 12;

  /**
   * Makes the packets between the bridge's ports pass the inet hooks, regardless of the host's
   * sysctls. Also stops the bridge from learning MAC addresses from link-local frames, which do not
   * pass the port filter. Does nothing if the bridge does not exist yet.
   *
   * @param opened addresses whose neighbor entries may have the MAC address of a previous pod
   */
  void prepare(String bridge, Collection<IpAddress> opened) throws IOException {
    var index = new int[1];
    var enabled = new boolean[1];
    execute(
        link(GET_LINK, bridge),
        reply -> {
          var body = reply.body();
          index[0] = body.getInt(0);
          var options = reply.skip(LINK_HEADER_BYTES).get(LINK_INFO).get(2);
          enabled[0] =
              options.get(CALL_IPTABLES).number() == 1 && options.get(CALL_IP6TABLES).number() == 1;
          var flags = options.get(BOOLEAN_OPTIONS).body();
          enabled[0] &= flags.limit() > 0 && (flags.getInt(0) & NO_LINK_LOCAL_LEARNING) != 0;
        });
    if (index[0] == 0) {
      return;
    }
    if (!enabled[0]) {
      var request = link(NEW_LINK, bridge).begin(LINK_INFO).text(1, "bridge").begin(2);
      request.put(CALL_IPTABLES, new byte[] {1}).put(CALL_IP6TABLES, new byte[] {1});
      request.put(BOOLEAN_OPTIONS, pair(NO_LINK_LOCAL_LEARNING, NO_LINK_LOCAL_LEARNING));
      execute(request.end().end(), _ -> {});
    }
    for (var address : opened) {
      int family = address.isV6() ? AF_INET6 : AF_INET;
      execute(
          new NetlinkRequest()
              .message(DELETE_NEIGHBOR, NetlinkRequest.ACK, family, 0)
              .extendHeader(pair(index[0], 0))
              .put(1, address.bytes().toArray()),
          _ -> {});
    }
  }

  /** Returns the MAC addresses of the bridge and the probe pod, as far as they exist. */
  List<Bytes> nodeMacAddresses(String bridge) throws IOException {
    var addresses = new ArrayList<Bytes>();
    Consumer<NetlinkMessage> collect =
        reply -> addresses.add(Bytes.of(reply.skip(LINK_HEADER_BYTES).get(ADDRESS).bytes()));
    execute(link(GET_LINK, bridge), collect);
    var peers = new ArrayList<NetlinkRequest>();
    execute(
        link(GET_LINK, ProbePodNamespace.VETH_NAME),
        reply -> {
          var port = reply.skip(LINK_HEADER_BYTES);
          var index = port.get(PEER).bytes();
          var namespace = port.get(PEER_NAMESPACE).bytes();
          if (namespace.length > 0) {
            peers.add(
                new NetlinkRequest()
                    .message(GET_LINK, NetlinkRequest.ACK, 0, 0)
                    .extendHeader(Arrays.copyOf(index, LINK_HEADER_BYTES))
                    .put(TARGET_NAMESPACE, namespace));
          }
        });
    for (var peer : peers) {
      try {
        netlink.execute(peer, collect);
      } catch (Netlink.RejectedException deleted) {
        LOG.debug("failed to read the MAC address of the probe pod", deleted);
      }
    }
    addresses.removeIf(address -> address.size() != MAC_BYTES);
    return addresses;
  }

  private static byte[] pair(int first, int second) {
    return ByteBuffer.allocate(8)
        .order(ByteOrder.nativeOrder())
        .putInt(first)
        .putInt(second)
        .array();
  }

  private static NetlinkRequest link(int type, String name) {
    return new NetlinkRequest()
        .message(type, NetlinkRequest.ACK, 0, 0)
        .extendHeader(new byte[LINK_HEADER_BYTES])
        .text(NAME, name);
  }

  private void execute(NetlinkRequest request, Consumer<NetlinkMessage> replies)
      throws IOException {
    try {
      netlink.execute(request, replies);
    } catch (Netlink.RejectedException rejected) {
      if (!rejected.isNotFound()) {
        throw rejected;
      }
    }
  }
}

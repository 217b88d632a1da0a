// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.pods;

import io.selvedge.driver.netlink.Netlink;
import io.selvedge.driver.netlink.NetlinkMessage;
import io.selvedge.driver.netlink.NetlinkRequest;
import io.selvedge.model.IpAddress;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;

/**
 * Reads the ports of a bridge and the addresses of their pods over rtnetlink(7). It refers to a
 * pod's network namespace by ID, so it does not depend on where the container runtime mounts it.
 */
record BridgePortClient(Netlink netlink) {
  /** The namespace ID of a port that does not lead into another network namespace. */
  static final int NO_NAMESPACE = -1;

  private static final int GET_LINK = 18;
  private static final int GET_ADDRESS = 22;
  private static final int LINK_NAME = 3;
  private static final int LINK_MASTER = 10;
  private static final int LINK_NAMESPACE = 37;
  private static final int ADDRESS = 1;
  private static final int ADDRESS_NAMESPACE = 10;
  private static final int AF_INET = 2;
  private static final int AF_INET6 = 10;

  /** The sizes of struct ifinfomsg and struct ifaddrmsg after their first four bytes. */
  private static final int LINK_HEADER_BYTES = 12;

  private static final int ADDRESS_HEADER_BYTES = 4;
  private static final int MAX_ATTEMPTS = 10;

  /**
   * Returns the namespace ID of each port, by name. A missing bridge has no ports.
   *
   * @param known devices that are included as long as they exist, even if they are detached
   */
  Map<String, Integer> ports(String bridge, Set<String> known) throws IOException {
    var ports = new HashMap<String, Integer>();
    var byName = linkRequest(NetlinkRequest.ACK).text(LINK_NAME, bridge);
    for (int index : query(byName, link -> link.body().getInt(0))) {
      var byMaster = linkRequest(NetlinkRequest.DUMP).put(LINK_MASTER, encode(index));
      query(byMaster, BridgePortClient::port)
          .forEach(port -> ports.put(port.getKey(), port.getValue()));
    }
    for (var name : known) {
      if (!ports.containsKey(name)) {
        query(linkRequest(NetlinkRequest.ACK).text(LINK_NAME, name), BridgePortClient::port)
            .forEach(port -> ports.put(name, port.getValue()));
      }
    }
    return ports;
  }

  /** Returns the addresses of all devices in a network namespace. */
  List<IpAddress> addresses(int namespace) throws IOException {
    var addresses = new ArrayList<IpAddress>();
    for (int family : List.of(AF_INET, AF_INET6)) {
      var request =
          new NetlinkRequest()
              .message(GET_ADDRESS, NetlinkRequest.DUMP, family, 0)
              .extendHeader(new byte[ADDRESS_HEADER_BYTES])
              .put(ADDRESS_NAMESPACE, encode(namespace));
      query(request, reply -> reply.skip(ADDRESS_HEADER_BYTES).get(ADDRESS).bytes()).stream()
          .filter(bytes -> bytes.length == (family == AF_INET ? 4 : 16))
          .forEach(bytes -> addresses.add(IpAddress.of(bytes)));
    }
    return addresses;
  }

  private static Map.Entry<String, Integer> port(NetlinkMessage reply) {
    var link = reply.skip(LINK_HEADER_BYTES);
    var namespace = link.get(LINK_NAMESPACE).body();
    return Map.entry(
        link.get(LINK_NAME).text(), namespace.limit() == 0 ? NO_NAMESPACE : namespace.getInt(0));
  }

  /** Executes a request, and repeats it if a concurrent change interrupts the reply. */
  private <T> List<T> query(NetlinkRequest request, Function<NetlinkMessage, T> parser)
      throws IOException {
    for (int attempt = 1; true; attempt++) {
      var results = new ArrayList<T>();
      try {
        netlink.execute(request, reply -> results.add(parser.apply(reply)));
        return results;
      } catch (Netlink.RejectedException rejected) {
        if (rejected.isNotFound()) {
          return List.of();
        }
        throw rejected;
      } catch (IOException interrupted) {
        if (attempt == MAX_ATTEMPTS) {
          throw new IOException("the network devices change too frequently", interrupted);
        }
      }
    }
  }

  private static NetlinkRequest linkRequest(int flags) {
    return new NetlinkRequest()
        .message(GET_LINK, flags, 0, 0)
        .extendHeader(new byte[LINK_HEADER_BYTES]);
  }

  private static byte[] encode(int value) {
    return ByteBuffer.allocate(4).order(ByteOrder.nativeOrder()).putInt(value).array();
  }
}

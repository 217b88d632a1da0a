// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ip;

import io.selvedge.driver.netlink.Netlink;
import io.selvedge.driver.netlink.NetlinkMessage;
import io.selvedge.driver.netlink.NetlinkRequest;
import io.selvedge.plan.HostNetworkSettings;
import java.io.IOException;
import java.util.HashSet;
import java.util.Set;

/**
 * Interprets the notifications of rtnetlink(7) about links, addresses, routes, routing rules and
 * forwarding settings. Not thread-safe.
 */
final class RoutingEventParser {
  /**
   * The bit mask of the multicast groups for links, and for the addresses, routes, rules and
   * settings of IPv4 and IPv6. Group n has the bit n - 1.
   */
  static final int GROUPS =
      (1 << 1 | 1 << 5 | 1 << 7 | 1 << 8 | 1 << 9 | 1 << 11 | 1 << 19 | 1 << 24 | 1 << 25) >> 1;

  static final int GET_ROUTE = 26;

  /** The size of struct rtmsg and of struct fib_rule_hdr after their first four bytes. */
  static final int ROUTE_HEADER_BYTES = 8;

  /** The size of struct ifinfomsg after its first four bytes. */
  private static final int LINK_HEADER_BYTES = 12;

  private static final int NEW_LINK = 16;
  private static final int DELETE_LINK = 17;
  private static final int GET_LINK = 18;
  private static final int DELETE_ADDRESS = 21;
  private static final int NEW_ROUTE = 24;
  private static final int DELETE_ROUTE = 25;
  private static final int NEW_RULE = 32;
  private static final int DELETE_RULE = 33;
  private static final int NEW_NETCONF = 80;

  private static final int IFLA_IFNAME = 3;
  private static final int IFLA_MTU = 4;
  private static final int IFLA_LINK = 5;
  private static final int IFLA_MASTER = 10;
  private static final int IFF_UP = 0x1;
  private static final int IFF_BROADCAST = 0x2;
  private static final int IFF_NOARP = 0x80;

  private static final int RTA_OIF = 4;

  /** The attribute with the table of a route or rule (RTA_TABLE and FRA_TABLE). */
  private static final int TABLE = 15;

  private static final int FRA_PROTOCOL = 21;
  private static final int RT_TABLE_MAIN = 254;
  private static final int RTPROT_KERNEL = 2;
  private static final int RTM_F_CLONED = 0x200;

  private static final int NETCONFA_IFINDEX = 1;
  private static final int NETCONFA_FORWARDING = 2;
  private static final int NETCONFA_RP_FILTER = 3;
  private static final int ALL_DEVICES = -1;

  private final Set<String> names;

  /** The interface indexes of the managed devices that exist. */
  private final Set<Integer> indexes = new HashSet<>();

  /** Receives the meaning of notifications. One notification may cause several calls. */
  interface RoutingListener {
    /**
     * Reports any change, except for the new routes into tunnels that this node adds all the time.
     */
    void onChange();

    /** Reports a change that may have broken managed state. */
    void onDrift();

    /** Reports that a route of a path or probe was deleted, usually by this node. */
    void onPathLoss();

    /** Reports a new routing rule of another program, which could divert fabric traffic. */
    void onForeignRule();

    /** Reports a link that was added, changed or deleted. */
    void onLink(String name);

    /** Reports that a routing table has lost a route or a rule. */
    void onLoss(int table);

    /** Returns whether an IKE daemon of this node maintains a routing table. */
    boolean isDaemonTable(int table);
  }

  /** Creates an interpreter for a host on which the given devices are managed. */
  RoutingEventParser(Set<String> devices) {
    names = new HashSet<>(devices);
    names.add(ProbePodNamespace.VETH_NAME);
  }

  /**
   * Looks up the managed devices, because most notifications identify a device only by its index.
   * Call this after subscribing, and after notifications were lost.
   */
  void findDevices() throws IOException {
    indexes.clear();
    try (var netlink = Netlink.routing()) {
      for (var name : names) {
        var request =
            new NetlinkRequest()
                .message(GET_LINK, NetlinkRequest.ACK, 0, 0)
                .extendHeader(new byte[LINK_HEADER_BYTES])
                .text(IFLA_IFNAME, name);
        try {
          netlink.execute(request, link -> indexes.add(link.body().getInt(0)));
        } catch (Netlink.RejectedException absent) {
          // A notification will announce the device.
        }
      }
    }
  }

  void read(NetlinkMessage message, RoutingListener listener) {
    boolean drift =
        switch (message.type()) {
          case NEW_LINK, DELETE_LINK -> link(message, listener);
          case NEW_ROUTE, DELETE_ROUTE -> route(message, listener);
          case NEW_RULE, DELETE_RULE -> rule(message, listener);
          default -> {
            listener.onChange();
            yield message.type() == DELETE_ADDRESS
                ? indexes.contains(message.body().getInt(0))
                : message.type() == NEW_NETCONF && blocksForwarding(message);
          }
        };
    if (drift) {
      listener.onDrift();
    }
  }

  private boolean link(NetlinkMessage message, RoutingListener listener) {
    int index = message.body().getInt(0);
    int flags = message.body().getInt(4);
    var link = message.skip(LINK_HEADER_BYTES);
    var name = link.get(IFLA_IFNAME).text();
    boolean managed = names.contains(name);
    boolean deleted = message.type() == DELETE_LINK;
    listener.onChange();
    listener.onLink(name);
    // A bridge announces the removal of a port as a deletion with its own address family.
    boolean exists = !deleted || message.family() != 0;
    boolean wasManaged = indexes.remove(index);
    if (managed && exists) {
      indexes.add(index);
    }
    boolean lost = deleted || (flags & IFF_UP) == 0;
    if (!managed) {
      int master = link.get(IFLA_MASTER).nativeNumber(0);
      return wasManaged || (lost && name.startsWith("veth") && indexes.contains(master));
    }
    boolean bridgeWithoutArp =
        (~flags & (IFF_BROADCAST | IFF_NOARP)) == 0
            && link.get(IFLA_LINK).nativeNumber(index) == index;
    int mtu = link.get(IFLA_MTU).nativeNumber(Integer.MAX_VALUE);
    return lost || bridgeWithoutArp || mtu < HostNetworkSettings.TUNNEL_MTU;
  }

  private boolean route(NetlinkMessage message, RoutingListener listener) {
    if ((message.body().getInt(4) & RTM_F_CLONED) != 0) {
      return false; // an entry of the route cache
    }
    var route = message.skip(ROUTE_HEADER_BYTES);
    int table = route.get(TABLE).nativeNumber(0);
    int protocol = Byte.toUnsignedInt(message.body().get(1));
    boolean own = protocol == IpCommandBatch.PROTOCOL;
    boolean deleted = message.type() == DELETE_ROUTE;
    boolean onManagedDevice = indexes.contains(route.get(RTA_OIF).nativeNumber(0));
    if (deleted || !onManagedDevice || !(own || listener.isDaemonTable(table))) {
      listener.onChange();
    }
    if (deleted) {
      listener.onLoss(table);
    }
    if (deleted && own && isPathTable(table)) {
      listener.onPathLoss();
      return false;
    }
    boolean connected = onManagedDevice && protocol == RTPROT_KERNEL && table == RT_TABLE_MAIN;
    return own ? deleted : table == HostNetworkSettings.PATH_TABLE || (deleted && connected);
  }

  /** Returns whether a message is about the route of a path, a probe or an IKE daemon. */
  static boolean isTunnelRoute(NetlinkMessage message, RoutingListener listener) {
    if (message.type() != NEW_ROUTE && message.type() != DELETE_ROUTE) {
      return false;
    }
    int table = message.skip(ROUTE_HEADER_BYTES).get(TABLE).nativeNumber(0);
    return Byte.toUnsignedInt(message.body().get(1)) == IpCommandBatch.PROTOCOL
        ? isPathTable(table)
        : listener.isDaemonTable(table);
  }

  private static boolean isPathTable(int table) {
    return table == HostNetworkSettings.PATH_TABLE || table == HostNetworkSettings.PROBE_TABLE;
  }

  private static boolean rule(NetlinkMessage message, RoutingListener listener) {
    var rule = message.skip(ROUTE_HEADER_BYTES);
    listener.onChange();
    if (message.type() == DELETE_RULE) {
      listener.onLoss(rule.get(TABLE).nativeNumber(0));
      return true;
    }
    boolean foreign = rule.get(FRA_PROTOCOL).number() != IpCommandBatch.PROTOCOL;
    if (foreign) {
      listener.onForeignRule();
    }
    return foreign;
  }

  private boolean blocksForwarding(NetlinkMessage settings) {
    int index = settings.get(NETCONFA_IFINDEX).nativeNumber(0);
    return (index == ALL_DEVICES || indexes.contains(index))
        && (settings.get(NETCONFA_FORWARDING).nativeNumber(1) == 0
            || settings.get(NETCONFA_RP_FILTER).nativeNumber(0) != 0);
  }
}

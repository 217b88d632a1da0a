// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.net;

import io.selvedge.model.IpAddress;
import io.selvedge.sim.link.LinkProfile;
import io.selvedge.sim.link.ShapedLinkPacketQueue;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The simulated physical network below the fabric. It consists of sites with LANs, optional NAT
 * gateways, and links between nodes. Links can drop, delay, duplicate, reorder and rate-limit
 * datagrams, and can be cut. Payloads are opaque.
 */
public final class SimUnderlay {
  private final VirtualTimeScheduler timeline;
  private final long seed;
  private final int nodes;
  private final SimLink[] links;
  private final Location[] locations;
  private final Map<IpAddress, Integer> byAddress = new HashMap<>();
  private final TreeMap<Integer, SimNat> nats = new TreeMap<>();
  private final Map<IpAddress, Integer> natSites = new HashMap<>();
  private final Map<Integer, Uplink> uplinks = new HashMap<>();
  private final SimConnectorAccess access = new SimConnectorAccess(this);
  private boolean stickyPorts;
  private LinkFaults faults = LinkFaults.NONE;
  private Receiver receiver = (_, _, _, _, _) -> {};

  /** Receives the datagrams that the simulated network delivers to nodes. */
  @FunctionalInterface
  public interface Receiver {
    void arrive(int node, int port, UdpEndpoint from, Object payload, boolean corrupt);
  }

  /** A payload that firewalls recognize as ESP. */
  public interface EspPayload {}

  /** The link between a site and the WAN. */
  private record Uplink(
      LinkProfile profile, ShapedLinkPacketQueue up, ShapedLinkPacketQueue down) {}

  /** The site and current underlay address of a simulated node. */
  private static final class Location {
    private final int site;
    private IpAddress address;
    private int moves;

    Location(int site, IpAddress address) {
      this.site = site;
      this.address = address;
    }
  }

  /**
   * The node and port at which a datagram arrives, and its source endpoint after any NAT
   * translation.
   */
  public record Route(int node, int port, UdpEndpoint seenFrom) {}

  public SimUnderlay(VirtualTimeScheduler timeline, long seed, int nodes) {
    this.timeline = timeline;
    this.seed = seed;
    this.nodes = nodes;
    this.links = new SimLink[nodes * nodes];
    this.locations = new Location[nodes];
  }

  public SimConnectorAccess access() {
    return access;
  }

  public void receiver(Receiver newReceiver) {
    receiver = newReceiver;
  }

  /** Sets the impairments of all links from now on. */
  public void faults(LinkFaults newFaults) {
    faults = newFaults;
  }

  /** Sets the profile of a site's link to the WAN, which applies in addition to the faults. */
  public void shape(int site, LinkProfile profile) {
    var known = uplinks.get(site);
    uplinks.put(
        site,
        known == null
            ? new Uplink(
                profile,
                new ShapedLinkPacketQueue(site, seed * 31 + site),
                new ShapedLinkPacketQueue(site, ~(seed * 31 + site)))
            : new Uplink(profile, known.up(), known.down()));
  }

  /** Returns whether the packets between two nodes pass a shaped link. */
  public boolean isShaped(int from, int to) {
    return siteOf(from) != siteOf(to)
        && (uplinks.containsKey(siteOf(from)) || uplinks.containsKey(siteOf(to)));
  }

  /**
   * Runs a task when a packet has passed the shaped links between two nodes, or never if the packet
   * is lost. Runs it immediately if there is no such link.
   */
  public void traverse(int from, int to, int bytes, Runnable arrived) {
    if (isShaped(from, to)) {
      traverse(
          siteOf(from),
          Uplink::up,
          bytes,
          () -> traverse(siteOf(to), Uplink::down, bytes, arrived));
    } else {
      arrived.run();
    }
  }

  private void traverse(
      int site, Function<Uplink, ShapedLinkPacketQueue> direction, int bytes, Runnable arrived) {
    var uplink = uplinks.get(site);
    long now = timeline.now();
    double due =
        uplink == null ? now : direction.apply(uplink).send(uplink.profile(), bytes, (double) now);
    if (due != ShapedLinkPacketQueue.LOST) {
      int copies = uplink == null ? 1 : direction.apply(uplink).copies(uplink.profile());
      for (int i = 0; i < copies; i++) {
        timeline.at((long) Math.ceil(due), arrived);
      }
    }
  }

  /** Puts a site behind a NAT gateway. Call this method before attaching nodes to the site. */
  public void nat(int site, long timeoutMillis, boolean strict, boolean symmetric) {
    var outside = IpAddress.parse("198.51.100." + (site + 1));
    nats.put(site, new SimNat(outside, timeoutMillis, strict, symmetric));
    natSites.put(outside, site);
  }

  /** Attaches a node to the LAN of a site and assigns it an address. */
  public void attach(int node, int site) {
    locations[node] = new Location(site, address(node, site, 0));
    byAddress.put(locations[node].address, node);
  }

  /** Assigns a node a different address on its LAN. */
  public void changeAddress(int node) {
    var location = locations[node];
    byAddress.remove(location.address);
    location.address = address(node, location.site, ++location.moves);
    byAddress.put(location.address, node);
  }

  private IpAddress address(int node, int site, int moves) {
    var prefix = nats.containsKey(site) ? "192.168." : "203.0.";
    return IpAddress.parse(prefix + site + "." + (10 + node + 20 * (moves % 10)));
  }

  public IpAddress addressOf(int node) {
    return locations[node].address;
  }

  public int siteOf(int node) {
    return locations[node].site;
  }

  public boolean isBehindNat(int node) {
    return nats.containsKey(locations[node].site);
  }

  /**
   * Cuts the link from one node to another. Cuts are counted, so the link works again only after it
   * has been restored the same number of times.
   */
  public void cut(int from, int to) {
    link(from, to).cuts++;
  }

  /** Undoes one cut of the link from one node to another. */
  public void restore(int from, int to) {
    var link = link(from, to);
    link.cuts = Math.max(0, link.cuts - 1);
  }

  /** Undoes all cuts, and removes the profiles of all sites. */
  public void restoreAll() {
    uplinks.clear();
    access.restoreAll();
    for (var link : links) {
      if (link != null) {
        link.cuts = 0;
      }
    }
  }

  public boolean isCut(int from, int to) {
    return link(from, to).cuts > 0;
  }

  /**
   * Makes the IKE daemons keep a peer's old port as strongSwan does with userspace ESP. By default,
   * they follow the source of every packet, as a responder with kernel ESP does.
   */
  public void useStickyPorts() {
    stickyPorts = true;
  }

  public boolean hasStickyPorts() {
    return stickyPorts;
  }

  /** Clears all mappings of a site's NAT gateway, if the site has one. */
  public void clearNatMappings(int site) {
    var nat = nats.get(site);
    if (nat != null) {
      nat.clearMappings();
    }
  }

  /** Sends a datagram from the node's current underlay address, subject to NAT and link faults. */
  public void send(int node, int port, UdpEndpoint to, int bytes, Object payload) {
    var route =
        access.route(
            node, port, to, payload instanceof EspPayload, () -> route(node, port, to, true));
    if (route == null) {
      return;
    }
    var link = link(node, route.node());
    if (link.cuts > 0 || link.loses(faults)) {
      return;
    }
    traverse(
        node,
        route.node(),
        bytes,
        () -> {
          deliver(link, route, bytes, payload);
          if (link.duplicates(faults)) {
            deliver(link, route, bytes, payload);
          }
        });
  }

  private void deliver(SimLink link, Route route, int bytes, Object payload) {
    long delay = link.deliveryMillis(faults, bytes, timeline.now());
    if (delay < 0) {
      return;
    }
    boolean corrupt = link.corrupts(faults);
    timeline.after(
        delay,
        () -> receiver.arrive(route.node(), route.port(), route.seenFrom(), payload, corrupt));
  }

  /**
   * Sends a datagram to all other nodes on the sender's LAN. Each copy can be lost independently.
   */
  public void multicast(int node, int port, int bytes, Object payload) {
    for (int other = 0; other < nodes; other++) {
      if (other != node && locations[other].site == locations[node].site) {
        send(node, port, new UdpEndpoint(locations[other].address, port), bytes, payload);
      }
    }
  }

  /**
   * Returns where an ESP packet would arrive now if no random fault affected it, or null if it has
   * no route or the link is cut.
   *
   * @param sent whether the datagram is really sent, which refreshes the sender's NAT mapping
   */
  public @Nullable Route currentRoute(int node, int port, UdpEndpoint to, boolean sent) {
    var route = access.route(node, port, to, true, () -> route(node, port, to, sent));
    return route == null || isCut(node, route.node()) ? null : route;
  }

  private @Nullable Route route(int node, int port, UdpEndpoint to, boolean refreshNat) {
    var own = new UdpEndpoint(locations[node].address, port);
    var target = byAddress.get(to.address());
    if (target != null && locations[target].site == locations[node].site) {
      return new Route(target, to.port(), own);
    }
    var nat = nats.get(locations[node].site);
    var seen = nat == null ? own : outside(nat, own, to, refreshNat);
    if (target != null) {
      return isBehindNat(target) ? null : new Route(target, to.port(), seen);
    }
    var site = natSites.get(to.address());
    var remoteNat = site == null ? null : nats.get(site);
    var inside = remoteNat == null ? null : remoteNat.admit(to.port(), seen, timeline.now());
    var targetNode = inside == null ? null : byAddress.get(inside.address());
    return inside == null || targetNode == null ? null : new Route(targetNode, inside.port(), seen);
  }

  private UdpEndpoint outside(SimNat nat, UdpEndpoint own, UdpEndpoint to, boolean refreshNat) {
    return refreshNat ? nat.translate(own, to, timeline.now()) : nat.peek(own, to, timeline.now());
  }

  private SimLink link(int from, int to) {
    int index = from * nodes + to;
    var known = links[index];
    if (known == null) {
      known = new SimLink(seed, from, to);
      links[index] = known;
    }
    return known;
  }
}

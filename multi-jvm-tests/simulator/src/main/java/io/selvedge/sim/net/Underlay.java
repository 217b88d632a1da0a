// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.net;

import io.selvedge.model.IpAddress;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The simulated physical network below the fabric. It consists of sites with LANs, optional NAT gateways, and links between nodes. Links can drop, delay, duplicate, reorder and rate-limit datagrams, and can be cut. Payloads are opaque.
 */
public final class Underlay {
    private final Timeline timeline;
    private final long seed;
    private final int nodes;
    private final Link[] links;
    private final Place[] places;
    private final Map<IpAddress, Integer> byAddress = new HashMap<>();
    private final TreeMap<Integer, NatBox> nats = new TreeMap<>();
    private final Map<IpAddress, Integer> natSites = new HashMap<>();
    private LinkFaults faults = LinkFaults.NONE;
    private Receiver receiver = (_, _, _, _, _) -> {};

    /**
     * Receives the datagrams that the simulated network delivers to nodes.
     */
    @FunctionalInterface
    public interface Receiver {
        void arrive(int node, int port, UdpEndpoint from, Object what, boolean corrupt);
    }

    /**
     * The site and current underlay address of a simulated node.
     */
    private static final class Place {
        private final int site;
        private IpAddress address;
        private int moves;

        Place(int site, IpAddress address) {
            this.site = site;
            this.address = address;
        }
    }

    /**
     * The node and port at which a datagram arrives, and its source endpoint after any NAT translation.
     */
    public record Way(int node, int port, UdpEndpoint seenFrom) {}

    public Underlay(Timeline timeline, long seed, int nodes) {
        this.timeline = timeline;
        this.seed = seed;
        this.nodes = nodes;
        this.links = new Link[nodes * nodes];
        this.places = new Place[nodes];
    }

    public void receiver(Receiver wanted) {
        receiver = wanted;
    }

    /**
     * Sets the impairments of all links from now on.
     */
    public void faults(LinkFaults wanted) {
        faults = wanted;
    }

/**
     * Puts a site behind a NAT gateway. Call this method before attaching nodes to the site.
     */
    public void nat(int site, long timeoutMillis, boolean strict, boolean symmetric) {
        var outside = IpAddress.parse("198.51.100." + (site + 1));
        nats.put(site, new NatBox(outside, timeoutMillis, strict, symmetric));
        natSites.put(outside, site);
    }

    /**
     * Attaches a node to the LAN of a site and assigns it an address.
     */
    public void place(int node, int site) {
        places[node] = new Place(site, address(node, site, 0));
        byAddress.put(places[node].address, node);
    }

    /**
     * Assigns a node a different address on its LAN.
     */
    public void move(int node) {
        var place = places[node];
        byAddress.remove(place.address);
        place.address = address(node, place.site, ++place.moves);
        byAddress.put(place.address, node);
    }

    private IpAddress address(int node, int site, int moves) {
        var prefix = nats.containsKey(site) ? "192.168." : "203.0.";
        return IpAddress.parse(prefix + site + "." + (10 + node + 20 * (moves % 10)));
    }

    public IpAddress addressOf(int node) {
        return places[node].address;
    }

    public int siteOf(int node) {
        return places[node].site;
    }

    public boolean isBehindNat(int node) {
        return nats.containsKey(places[node].site);
    }

    /**
     * Cuts the link from one node to another. Cuts are counted, so the link works again only after it has been restored the same number of times.
     */
    public void cut(int from, int to) {
        link(from, to).cuts++;
    }

/**
     * Undoes one cut of the link from one node to another.
     */
    public void mend(int from, int to) {
        var link = link(from, to);
        link.cuts = Math.max(0, link.cuts - 1);
    }

    public void mendAll() {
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
     * Clears all mappings of a site's NAT gateway, if the site has one.
     */
    public void natForgets(int site) {
        var nat = nats.get(site);
        if (nat != null) {
            nat.forget();
        }
    }

    /**
     * Sends a datagram from the node's current underlay address, subject to NAT and link faults.
     */
    public void send(int node, int port, UdpEndpoint to, int bytes, Object what) {
        var way = way(node, port, to, true);
        if (way == null) {
            return;
        }
        var link = link(node, way.node());
        if (link.cuts > 0 || link.loses(faults)) {
            return;
        }
        deliver(link, way, bytes, what);
        if (link.duplicates(faults)) {
            deliver(link, way, bytes, what);
        }
    }

    private void deliver(Link link, Way way, int bytes, Object what) {
        long transit = link.transit(faults, bytes, timeline.now());
        if (transit < 0) {
            return;
        }
        boolean corrupt = link.corrupts(faults);
        timeline.after(
                transit,
                () -> receiver.arrive(way.node(), way.port(), way.seenFrom(), what, corrupt));
    }

    /**
     * Sends a datagram to all other nodes on the sender's LAN. Each copy can be lost independently.
     */
    public void multicast(int node, int port, int bytes, Object what) {
        for (int other = 0; other < nodes; other++) {
            if (other != node && places[other].site == places[node].site) {
                send(node, port, new UdpEndpoint(places[other].address, port), bytes, what);
            }
        }
    }

    /**
     * Returns where a datagram would arrive now if no random fault affected it, or null if it has no route or the link is cut.
     * @param sent whether the datagram is really sent, which refreshes the sender's NAT mapping
     */
    public @Nullable Way wayNow(int node, int port, UdpEndpoint to, boolean sent) {
        var way = way(node, port, to, sent);
        return way == null || isCut(node, way.node()) ? null : way;
    }

    private @Nullable Way way(int node, int port, UdpEndpoint to, boolean remember) {
        var own = new UdpEndpoint(places[node].address, port);
        var target = byAddress.get(to.address());
        if (target != null && places[target].site == places[node].site) {
            return new Way(target, to.port(), own);
        }
        var nat = nats.get(places[node].site);
        var seen = nat == null ? own : outside(nat, own, to, remember);
        if (target != null) {
            return isBehindNat(target) ? null : new Way(target, to.port(), seen);
        }
        var site = natSites.get(to.address());
        var theirs = site == null ? null : nats.get(site);
        var inside = theirs == null ? null : theirs.admit(to.port(), seen, timeline.now());
        var behind = inside == null ? null : byAddress.get(inside.address());
        return inside == null || behind == null ? null : new Way(behind, inside.port(), seen);
    }

    private UdpEndpoint outside(NatBox nat, UdpEndpoint own, UdpEndpoint to, boolean remember) {
        return remember
                ? nat.translate(own, to, timeline.now())
                : nat.seen(own, to, timeline.now());
    }

    private Link link(int from, int to) {
        int index = from * nodes + to;
        var known = links[index];
        if (known == null) {
            known = new Link(seed, from, to);
            links[index] = known;
        }
        return known;
    }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.authority;

import io.selvedge.model.Intent.NodeIntent;
import io.selvedge.model.Role;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Selects the backbone tunnels, which connect edges of different sites for control traffic only.
 * Each site selects two partner sites, and at least one end of each link must have a public
 * address.
 *
 * <p>Partners are selected by rendezvous hashing, so adding or removing a site moves few links and
 * needs no coordination. A site can also be selected by other sites, until it has {@value
 * #MAX_LINKS} links. If all sites with a public address have reached that limit, the remaining
 * sites get no backbone link and exchange control traffic only through the connectors.
 */
public final class BackboneSelector {
    private static final int LINKS_PER_SITE = 2;
    private static final int MAX_LINKS = 32;

    private BackboneSelector() {}

    /**
     * An edge node that can be the endpoint of a backbone link, a tunnel between two sites for
     * control traffic.
     */
    private record Candidate(String name, long hash, boolean isPublic) {}

    /**
     * A site and those of its edges that can be endpoints of control traffic tunnels to other
     * sites. If any edge of the site has a public address, only edges with a public address are
     * candidates.
     */
    private record SiteCandidates(String site, long hash, boolean isPublic, List<Candidate> ends) {}

    /**
     * Returns the backbone peers of each node, by node name. Backbone peers are edges in other
     * sites to which the node has a tunnel for control traffic only. The relation is symmetric, and
     * nodes without such peers are omitted.
     */
    public static Map<String, SortedSet<String>> of(Collection<NodeIntent> nodes) {
        var sites = sites(nodes);
        var withPublicAddress = sites.stream().filter(SiteCandidates::isPublic).toList();
        var peers = new TreeMap<String, SortedSet<String>>();
        var links = new HashMap<String, Set<String>>();
        for (var site : sites) {
            for (var other : nearest(site, site.isPublic() ? sites : withPublicAddress, links)) {
                link(site, other, peers);
                links.computeIfAbsent(site.site(), _ -> new HashSet<>()).add(other.site());
                links.computeIfAbsent(other.site(), _ -> new HashSet<>()).add(site.site());
            }
        }
        return peers;
    }

    /**
     * Selects the two sites to which a site opens tunnels for control traffic. They are the sites
     * with the lowest rendezvous hashing scores among those that have not reached {@link
     * #MAX_LINKS}.
     */
    private static List<SiteCandidates> nearest(
            SiteCandidates site, List<SiteCandidates> among, Map<String, Set<String>> links) {
        var nearest = new ArrayList<SiteCandidates>();
        var order =
                Comparator.<SiteCandidates>comparingLong(other -> score(site.hash(), other.hash()))
                        .thenComparing(SiteCandidates::site);
        for (var other : among) {
            var others = links.getOrDefault(other.site(), Set.of());
            boolean isNear =
                    nearest.size() < LINKS_PER_SITE || order.compare(other, nearest.getLast()) < 0;
            if (isNear
                    && !other.site().equals(site.site())
                    && (others.size() < MAX_LINKS || others.contains(site.site()))) {
                nearest.add(other);
                nearest.sort(order);
                if (nearest.size() > LINKS_PER_SITE) {
                    nearest.removeLast();
                }
            }
        }
        return nearest;
    }

    /**
     * Returns the name of a node's site. A node without a site forms a site of its own, named after
     * the node.
     */
    public static String site(NodeIntent node) {
        return node.site().isEmpty() ? node.name() : node.site();
    }

    private static List<SiteCandidates> sites(Collection<NodeIntent> nodes) {
        var ends = new TreeMap<String, List<Candidate>>();
        for (var node : nodes) {
            if (node.roles().contains(Role.EDGE) && !node.roles().contains(Role.CONNECTOR)) {
                var end =
                        new Candidate(
                                node.name(), hash(node.name()), !node.publicAddresses().isEmpty());
                ends.computeIfAbsent(site(node), _ -> new ArrayList<>()).add(end);
            }
        }
        var sites = new ArrayList<SiteCandidates>();
        ends.forEach((site, all) -> {
            var withPublicAddress = all.stream().filter(Candidate::isPublic).toList();
            sites.add(
                    new SiteCandidates(
                            site,
                            hash(site),
                            !withPublicAddress.isEmpty(),
                            withPublicAddress.isEmpty() ? all : withPublicAddress));
        });
        return sites;
    }

    private static void link(
            SiteCandidates a, SiteCandidates b, Map<String, SortedSet<String>> peers) {
        String from = end(a, b);
        String to = end(b, a);
        peers.computeIfAbsent(from, _ -> new TreeSet<>()).add(to);
        peers.computeIfAbsent(to, _ -> new TreeSet<>()).add(from);
    }

    /**
     * Returns the name of the edge in {@code site} that is the endpoint of the tunnel to the site
     * {@code other}. The choice depends on the hash of {@code other}, so that tunnels to different
     * sites are spread across the edges.
     */
    private static String end(SiteCandidates site, SiteCandidates other) {
        return site.ends().stream()
                .min(
                        Comparator.<Candidate>comparingLong(end -> score(end.hash(), other.hash()))
                                .thenComparing(Candidate::name))
                .map(Candidate::name)
                .orElseThrow();
    }

    /** Returns the rendezvous hashing score of two hashes, which does not depend on their order. */
    private static long score(long a, long b) {
        return mix(mix(Math.min(a, b)) + Math.max(a, b));
    }

    /**
     * Hashes a name with FNV-1a and then mixes the bits, so that names that differ only in their
     * last letter get unrelated hashes.
     */
    private static long hash(String name) {
        long hash = 0xcbf29ce484222325L;
        for (int i = 0; i < name.length(); i++) {
            hash = (hash ^ name.charAt(i)) * 0x100000001b3L;
        }
        return mix(hash);
    }

    /** Mixes the bits of a hash with the MurmurHash3 finalizer. */
    private static long mix(long value) {
        long mix = (value ^ (value >>> 33)) * 0xff51afd7ed558ccdL;
        mix = (mix ^ (mix >>> 33)) * 0xc4ceb9fe1a85ec53L;
        return mix ^ (mix >>> 33);
    }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.authority;

import io.selvedge.model.Intent.NodeIntent;
import io.selvedge.model.NodeRole;
import io.selvedge.model.PersistentSortedMap;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Selects the backbone tunnels, which connect edges of different sites for control traffic only.
 * Each site selects two partner sites, and at least one end of each link must have a public
 * address.
 *
 * <p>Partners are selected by rendezvous hashing, so adding or removing a site moves few links and
 * needs no coordination. A site can also be selected by other sites, until it has {@value
 * #MAX_LINKS} links. If all sites with a public address have reached that limit, the remaining
 * sites get no backbone link and exchange control traffic only through the connectors.
 *
 * <p>An instance follows successive versions of the nodes. It visits all sites only if a site
 * appears or disappears, or gets its first or loses its last public address. Not thread-safe.
 */
public final class GossipBackboneTunnelSelector {
  private static final int LINKS_PER_SITE = 2;
  private static final int MAX_LINKS = 32;

  private final Map<String, Set<Candidate>> edgesBySite = new HashMap<>();
  private final SortedMap<String, CandidateSite> sites = new TreeMap<>();

  /** The sites that each site would select if no site had reached {@link #MAX_LINKS}. */
  private final Map<String, List<CandidateSite>> preferred = new HashMap<>();

  private Map<String, Set<String>> links = Map.of();
  private PersistentSortedMap<String, NodeIntent> nodes = PersistentSortedMap.empty();
  private PersistentSortedMap<String, SortedSet<String>> peers = PersistentSortedMap.empty();

  GossipBackboneTunnelSelector() {}

  /**
   * An edge node that can be the endpoint of a backbone link, a tunnel between two sites for
   * control traffic.
   */
  private record Candidate(String name, String site, long hash, boolean isPublic) {}

  /** A site with edges, which is public if any of its edges has a public address. */
  private record CandidateSite(String name, long hash, boolean isPublic) {}

  /**
   * Returns the backbone peers of each node, by node name. Backbone peers are edges in other sites
   * to which the node has a tunnel for control traffic only. The relation is symmetric, and nodes
   * without such peers are omitted.
   */
  PersistentSortedMap<String, SortedSet<String>> update(
      PersistentSortedMap<String, NodeIntent> now) {
    var changed = updateEdges(now);
    var moved = changed.stream().filter(this::updateSite).collect(Collectors.toSet());
    var affected = new HashSet<>(changed);
    if (!moved.isEmpty()) {
      var before = links;
      links = selectLinks(moved);
      sites.keySet().stream()
          .filter(site -> !Objects.equals(links.get(site), before.get(site)))
          .forEach(affected::add);
    }
    changed.forEach(site -> affected.addAll(links.getOrDefault(site, Set.of())));
    affected.forEach(this::updatePeers);
    return peers;
  }

  /** Stores the changed edges, and returns the names of their previous and current sites. */
  private Set<String> updateEdges(PersistentSortedMap<String, NodeIntent> now) {
    var changed = new HashSet<String>();
    for (var name : now.changedKeys(nodes)) {
      var before = candidate(nodes.get(name));
      var after = candidate(now.get(name));
      if (before != null && !before.equals(after)) {
        edgesBySite.computeIfPresent(
            before.site(), (_, all) -> all.remove(before) && all.isEmpty() ? null : all);
        peers = peers.with(name, null);
        changed.add(before.site());
      }
      if (after != null && !after.equals(before)) {
        edgesBySite.computeIfAbsent(after.site(), _ -> HashSet.newHashSet(1)).add(after);
        changed.add(after.site());
      }
    }
    nodes = now;
    return changed;
  }

  private static @Nullable Candidate candidate(@Nullable NodeIntent node) {
    if (node == null
        || !node.roles().contains(NodeRole.EDGE)
        || node.roles().contains(NodeRole.CONNECTOR)
        || node.roles().contains(NodeRole.SPARE)) {
      return null;
    }
    return new Candidate(
        node.name(), node.site(), hash(node.name()), !node.publicAddresses().isEmpty());
  }

  /** Derives a site from its edges, and returns whether the result has changed. */
  private boolean updateSite(String name) {
    var edges = edgesBySite.get(name);
    if (edges == null) {
      preferred.remove(name);
      return sites.remove(name) != null;
    }
    var site = new CandidateSite(name, hash(name), edges.stream().anyMatch(Candidate::isPublic));
    return !site.equals(sites.put(name, site));
  }

  /**
   * Returns the linked sites of each site. A site compares its preferred sites only with the moved
   * sites, unless one of its preferred sites has moved.
   *
   * @param moved the sites that were added or removed, or have become public or private
   */
  private Map<String, Set<String>> selectLinks(Set<String> moved) {
    var all = List.copyOf(sites.values());
    var withPublicAddress = all.stream().filter(CandidateSite::isPublic).toList();
    var added = all.stream().filter(site -> moved.contains(site.name())).toList();
    var selected = new HashMap<String, Set<String>>();
    for (var site : all) {
      var reachable = site.isPublic() ? all : withPublicAddress;
      var among = reachable;
      var before = moved.contains(site.name()) ? null : preferred.get(site.name());
      if (before != null && before.stream().noneMatch(each -> moved.contains(each.name()))) {
        among = new ArrayList<>(before);
        among.addAll(added);
      }
      var best = nearest(site, among, Map.of());
      preferred.put(site.name(), best);
      boolean fit = best.stream().allMatch(other -> hasRoom(other, site, selected));
      for (var other : fit ? best : nearest(site, reachable, selected)) {
        selected.computeIfAbsent(site.name(), _ -> new HashSet<>()).add(other.name());
        selected.computeIfAbsent(other.name(), _ -> new HashSet<>()).add(site.name());
      }
    }
    return selected;
  }

  /**
   * Selects the two sites to which a site opens tunnels for control traffic. They are the sites
   * with the lowest rendezvous hashing scores among those that have not reached {@link #MAX_LINKS}.
   */
  private static List<CandidateSite> nearest(
      CandidateSite site, List<CandidateSite> among, Map<String, Set<String>> links) {
    var nearest = new ArrayList<CandidateSite>();
    var order =
        Comparator.<CandidateSite>comparingLong(other -> score(site.hash(), other.hash()))
            .thenComparing(CandidateSite::name);
    for (var other : among) {
      boolean isNear =
          nearest.size() < LINKS_PER_SITE || order.compare(other, nearest.getLast()) < 0;
      if (isNear
          && (site.isPublic() || other.isPublic())
          && !other.name().equals(site.name())
          && hasRoom(other, site, links)) {
        nearest.add(other);
        nearest.sort(order);
        if (nearest.size() > LINKS_PER_SITE) {
          nearest.removeLast();
        }
      }
    }
    return nearest;
  }

  private static boolean hasRoom(
      CandidateSite site, CandidateSite from, Map<String, Set<String>> links) {
    var others = links.getOrDefault(site.name(), Set.of());
    return others.size() < MAX_LINKS || others.contains(from.name());
  }

  /** Derives the peers of a site's edges from the links of that site. */
  private void updatePeers(String site) {
    var byEdge = new HashMap<String, SortedSet<String>>();
    for (var other : links.getOrDefault(site, Set.of())) {
      byEdge.computeIfAbsent(end(site, other), _ -> new TreeSet<>()).add(end(other, site));
    }
    for (var edge : edgesBySite.getOrDefault(site, Set.of())) {
      peers = peers.with(edge.name(), byEdge.get(edge.name()));
    }
  }

  /**
   * Returns the name of the edge in {@code site} that is the endpoint of the tunnel to the site
   * {@code other}. Edges with a public address take precedence. The choice depends on the hash of
   * {@code other}, so that tunnels to different sites are spread across the edges.
   */
  private String end(String site, String other) {
    long target = hash(other);
    return edgesBySite.getOrDefault(site, Set.of()).stream()
        .min(
            Comparator.<Candidate, Boolean>comparing(end -> !end.isPublic())
                .thenComparingLong(end -> score(end.hash(), target))
                .thenComparing(Candidate::name))
        .map(Candidate::name)
        .orElseThrow();
  }

  /** Returns the rendezvous hashing score of two hashes, which does not depend on their order. */
  private static long score(long a, long b) {
    return mix(mix(Math.min(a, b)) + Math.max(a, b));
  }

  /**
   * Hashes a name with FNV-1a and then mixes the bits, so that names that differ only in their last
   * letter get unrelated hashes.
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

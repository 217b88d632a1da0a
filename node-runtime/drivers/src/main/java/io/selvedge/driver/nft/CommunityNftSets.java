// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.model.Cidr;
import io.selvedge.model.EnumNames;
import io.selvedge.plan.PacketFilterResource.CommunityCidr;
import io.selvedge.plan.PacketFilterResource.CommunityCidr.Side;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * The part of the filter table that lets a relay forward packets within Communities. Its size is
 * linear in the number of memberships. Not thread-safe.
 *
 * <p>Each side of a Community has a set of its prefixes, and a chain with the same name that
 * accepts packets to the set. Verdict maps lead from a packet's source to the chains of its
 * Communities. A map has one entry for a prefix, so there are as many maps as one prefix has
 * Communities.
 */
final class CommunityNftSets {
  private static final String CHAIN = "communities";

  /** The rule that accepts a packet if a Community allows it. */
  static final String JUMP = "jump " + CHAIN;

  private static final Pattern SET_NAME =
      Pattern.compile("community_(edges|local|remote|relayed)[46]_(.+)");

  /** The map in which each member has its entry. */
  private final Map<CommunityCidr, SourceMap> members = new HashMap<>();

  /** The number of members that are in each set or jump to its chain. */
  private final SortedMap<CommunitySet, Integer> references =
      new TreeMap<>(Comparator.comparing(CommunitySet::name));

  private final List<SourceMap> maps = new ArrayList<>();

  private record CommunitySet(String name, boolean v6) {
    static CommunitySet of(CommunityCidr member, Side side) {
      boolean v6 = member.cidr().isV6();
      return new CommunitySet(
          "community_" + EnumNames.lower(side) + (v6 ? "6_" : "4_") + member.community(), v6);
    }

    static CommunitySet containing(CommunityCidr member) {
      return of(member, member.side());
    }

    static CommunitySet reachedBy(CommunityCidr member) {
      return of(member, member.side().partner());
    }
  }

  private record SourceMap(String name, boolean v6, NavigableSet<Cidr> sources) {}

  /**
   * The steps that apply a change to the kernel.
   *
   * @param declarations the new sets, maps and chains, which are empty and must be added first
   */
  record Change(NftTable declarations, NftTransaction transaction) {}

  Set<CommunityCidr> members() {
    return Collections.unmodifiableSet(members.keySet());
  }

  /** Updates this object, and returns the steps that make the same change in the kernel. */
  Change change(Collection<CommunityCidr> removed, Collection<CommunityCidr> added) {
    var deletions = new TreeMap<String, List<NftElement>>();
    var unused = new HashSet<CommunitySet>();
    for (var member : removed) {
      var map = members.remove(member);
      if (map != null) {
        map.sources().remove(member.cidr());
        collectElements(member, map, deletions);
        for (var set : setsOf(member)) {
          references.merge(set, -1, Integer::sum);
          unused.add(set);
        }
      }
    }
    int knownMaps = maps.size();
    var declarations = NftTable.builder(NftTableName.FILTER);
    var additions = new TreeMap<String, List<NftElement>>();
    for (var member : added) {
      if (!members.containsKey(member)) {
        setsOf(member).stream()
            .filter(set -> !references.containsKey(set))
            .forEach(set -> declare(set, declarations));
        var map = mapFor(member.cidr());
        add(member, map);
        collectElements(member, map, additions);
      }
    }
    if (maps.size() > knownMaps) {
      declareMaps(declarations);
    }
    var transaction = new NftTransaction();
    deletions.forEach((set, all) -> transaction.deleteElements(NftTableName.FILTER, set, all));
    additions.forEach((set, all) -> transaction.addElements(NftTableName.FILTER, set, all));
    for (var set : unused) {
      if (references.remove(set, 0)) {
        transaction.flushChain(NftTableName.FILTER, set.name());
        transaction.deleteChain(NftTableName.FILTER, set.name());
        transaction.deleteSet(NftTableName.FILTER, set.name());
      }
    }
    return new Change(declarations.build(), transaction);
  }

  /** Adds all sets, maps, chains and elements to a table. */
  void addTo(NftTable.Builder table) {
    var elements = new TreeMap<String, List<String>>();
    for (var set : references.keySet()) {
      declare(set, table);
      elements.put(set.name(), new ArrayList<>());
    }
    declareMaps(table);
    maps.forEach(map -> elements.put(map.name(), new ArrayList<>()));
    members.forEach((member, map) -> {
      append(elements, CommunitySet.containing(member).name(), member.cidr().toString());
      append(
          elements, map.name(), member.cidr() + " : jump " + CommunitySet.reachedBy(member).name());
    });
    elements.forEach((set, all) -> table.elements(set, new TreeSet<>(all)));
  }

  /**
   * Reads the members from the kernel into this empty object. Returns false if the kernel also has
   * elements that belong to no member.
   */
  boolean read(Nftables nftables, InstalledNftTable table) throws IOException {
    var entries = new HashMap<NftElement, SourceMap>();
    int unmatched = 0;
    for (boolean v6 : List.of(false, true)) {
      while (table.objects().containsKey(nextMapName(v6))) {
        var map = addMap(v6);
        for (var entry : nftables.elements(NftTableName.FILTER, map.name())) {
          entries.put(entry, map);
          unmatched++;
        }
      }
    }
    for (var set : table.objects().keySet()) {
      var name = SET_NAME.matcher(set);
      if (name.matches()) {
        var side = Side.valueOf(name.group(1).toUpperCase(Locale.ROOT));
        for (var element : nftables.elements(NftTableName.FILTER, set)) {
          var cidr = NftFilterElement.decodePrefix(element);
          var member = cidr == null ? null : new CommunityCidr(name.group(2), side, cidr);
          var map = member == null ? null : entries.remove(mapEntry(member));
          if (member != null && map != null) {
            add(member, map);
          }
          unmatched += map == null ? 1 : -1;
        }
      }
    }
    return unmatched == 0;
  }

  private void add(CommunityCidr member, SourceMap map) {
    members.put(member, map);
    map.sources().add(member.cidr());
    setsOf(member).forEach(set -> references.merge(set, 1, Integer::sum));
  }

  private SourceMap mapFor(Cidr source) {
    return maps.stream()
        .filter(map -> map.v6() == source.isV6() && source.overlapIn(map.sources()) == null)
        .findFirst()
        .orElseGet(() -> addMap(source.isV6()));
  }

  private SourceMap addMap(boolean v6) {
    maps.add(new SourceMap(nextMapName(v6), v6, new TreeSet<>()));
    // The order determines the rules, so it must not depend on the order of the changes.
    var added = maps.getLast();
    maps.sort(Comparator.comparing(SourceMap::v6));
    return added;
  }

  private String nextMapName(boolean v6) {
    return "community_sources"
        + (v6 ? "6_" : "4_")
        + maps.stream().filter(map -> map.v6() == v6).count();
  }

  private void declareMaps(NftTable.Builder table) {
    var rules = new ArrayList<String>();
    for (var map : maps) {
      table.set(map.name(), NftTable.addressKey(map.v6()) + " : verdict; flags interval");
      rules.add((map.v6() ? "ip6" : "ip") + " saddr vmap @" + map.name());
    }
    table.chain(CHAIN, rules);
  }

  private static void declare(CommunitySet set, NftTable.Builder table) {
    table
        .set(set.name(), NftTable.addressKey(set.v6()) + "; flags interval")
        .chain(set.name(), (set.v6() ? "ip6" : "ip") + " daddr @" + set.name() + " accept");
  }

  private static List<CommunitySet> setsOf(CommunityCidr member) {
    return List.of(CommunitySet.containing(member), CommunitySet.reachedBy(member));
  }

  private static NftElement mapEntry(CommunityCidr member) {
    return NftElement.interval(member.cidr()).withJump(CommunitySet.reachedBy(member).name());
  }

  private static void collectElements(
      CommunityCidr member, SourceMap map, Map<String, List<NftElement>> bySet) {
    append(bySet, CommunitySet.containing(member).name(), NftElement.interval(member.cidr()));
    append(bySet, map.name(), mapEntry(member));
  }

  private static <T> void append(Map<String, List<T>> bySet, String set, T element) {
    bySet.computeIfAbsent(set, _ -> new ArrayList<>()).add(element);
  }
}

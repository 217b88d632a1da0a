// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.driver.CommandRunner;
import io.selvedge.driver.HostConfigDriver;
import io.selvedge.driver.KernelReadCache;
import io.selvedge.driver.netlink.Netlink;
import io.selvedge.model.PersistentSortedMap;
import io.selvedge.plan.HostNetworkResource;
import io.selvedge.plan.HostResourceDiff;
import io.selvedge.plan.PacketFilterResource;
import io.selvedge.plan.PacketFilterResource.CommunityCidr;
import io.selvedge.plan.PacketFilterResource.FixedRules;
import io.selvedge.plan.PlannedHostResource;
import io.selvedge.plan.UnreadableHostResource;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reconciles the packet filter table {@code inet selvedge}.
 *
 * <p>Each diff takes effect in one transaction, so the filter is never absent. The driver remembers
 * the set elements, and reads them again only if another program may have changed them. The drop
 * counters may be read from any thread.
 */
public final class NftDriver implements HostConfigDriver<PacketFilterResource>, DropCounters {
  /** Represents rules or elements that only a rewrite of the table can remove. */
  static final HostNetworkResource UNKNOWN_RULES =
      new UnreadableHostResource("unknown filter rules");

  private final CommandRunner commands;
  private final KernelReadCache<InstalledFilter> cache;
  private @Nullable InstalledFilter known;

  /** The last result of {@link #diff}, and the plan that applying it installs. */
  private @Nullable PendingDiff pending;

  private record PendingDiff(
      HostResourceDiff<PacketFilterResource> diff,
      InstalledFilter from,
      PersistentSortedMap<String, PlannedHostResource<PacketFilterResource>> plan) {}

  /** The filter in the kernel. */
  private static final class InstalledFilter {
    final NftElementIndex elements = new NftElementIndex();
    final CommunityNftSets communities = new CommunityNftSets();
    @Nullable InstalledNftTable table;

    /** The planned rules that the table was found to have, if any. */
    @Nullable FixedRules rules;

    /** The plan that the filter is known to match, if any. */
    @Nullable PersistentSortedMap<String, PlannedHostResource<PacketFilterResource>> plan;

    /** Whether another program has added an element that no plan can contain. */
    boolean hasInvalidElements;

    /** The nftables generation number for which this object is valid. */
    int generation;
  }

  /** Creates a driver that reads the table again after a change to any table. */
  public NftDriver(CommandRunner commands) {
    this(commands, KernelReadCache.UNMONITORED);
  }

  /**
   * Creates a driver that ignores changes to other tables.
   *
   * @param revision changes with the table, as {@link KernelReadCache} requires
   */
  public NftDriver(CommandRunner commands, LongSupplier revision) {
    this.commands = commands;
    this.cache = new KernelReadCache<>(revision);
  }

  @Override
  public String name() {
    return "nft";
  }

  @Override
  public List<HostNetworkResource> observe() throws IOException {
    return observe(new TreeMap<>());
  }

  /**
   * A planned element exists if the installed elements match all of its packets, and an installed
   * element is surplus if it matches a packet that no planned element matches.
   */
  @Override
  public List<HostNetworkResource> observe(
      SortedMap<String, PlannedHostResource<PacketFilterResource>> desired) throws IOException {
    var found = new ArrayList<HostNetworkResource>();
    var installed = installed();
    var rules = fixedRules(desired.values());
    if (installed.rules != null && !installed.rules.equals(rules)) {
      known = null;
      cache.clear();
      installed = installed();
    }
    var table = installed.table;
    if (table == null) {
      return found;
    }
    boolean current =
        !desired.isEmpty()
            && !installed.hasInvalidElements
            && ((rules != null && rules.equals(installed.rules))
                || table.matches(
                    NftFilterTableBuilder.of(rules, new NftElementIndex(), installed.communities)));
    installed.rules = current ? rules : null;
    if (!current) {
      found.add(UNKNOWN_RULES);
    } else if (rules != null) {
      found.add(rules);
    }
    var planned = new NftElementIndex();
    elements(desired.values()).forEach(planned::add);
    var elements = installed.elements;
    var surplus = elements.elements().filter(each -> !planned.covers(each)).toList();
    // A planned element that only surplus elements cover must be added when these are removed.
    surplus.forEach(elements::remove);
    desired
        .values()
        .forEach(each -> {
          if (NftFilterElement.of(each.resource()).anyMatch(elements::covers)) {
            found.add(each.resource());
          }
        });
    surplus.forEach(elements::add);
    surplus.forEach(each -> found.add(each.resource()));
    found.addAll(installed.communities.members());
    return found;
  }

  /** Compares only the changed entries of the plan, if the kernel has the previous plan. */
  @Override
  public HostResourceDiff<PacketFilterResource> diff(
      SortedMap<String, PlannedHostResource<PacketFilterResource>> desired) throws IOException {
    var plan = PersistentSortedMap.copyOf(desired);
    var before = installed().plan;
    var diff = before == null || plan.isEmpty() ? null : changes(before, plan);
    if (diff == null) {
      diff = HostConfigDriver.super.diff(plan);
    }
    var installed = known;
    pending = installed == null ? null : new PendingDiff(diff, installed, plan);
    if (installed != null && diff.isEmpty()) {
      installed.plan = plan;
    }
    return diff;
  }

  /** Returns null if the rules change, or if an element is removed that may overlap others. */
  private static @Nullable HostResourceDiff<PacketFilterResource> changes(
      PersistentSortedMap<String, PlannedHostResource<PacketFilterResource>> before,
      PersistentSortedMap<String, PlannedHostResource<PacketFilterResource>> plan) {
    var remove = new ArrayList<HostNetworkResource>();
    var add = new ArrayList<PlannedHostResource<PacketFilterResource>>();
    for (var key : plan.changedKeys(before)) {
      var old = before.get(key);
      var next = plan.get(key);
      if (old == null && next != null && !(next.resource() instanceof FixedRules)) {
        add.add(next);
      } else if (next == null && old != null && old.resource() instanceof CommunityCidr) {
        remove.add(old.resource());
      } else if (old == null || next == null) {
        return null;
      }
    }
    return new HostResourceDiff<>(remove, add);
  }

  @Override
  public void apply(HostResourceDiff<PacketFilterResource> diff) throws IOException {
    if (diff.isEmpty()) {
      return;
    }
    int generation;
    try (var nftables = new Nftables(commands)) {
      generation = nftables.netlink().generation();
    }
    var installed = installed();
    // The commits to other tables so far, such as for Services, must not cause a read afterwards.
    installed.generation = Math.max(installed.generation, generation);
    known = null;
    cache.clear();
    installed.plan =
        pending != null && pending.from().equals(installed) && pending.diff().equals(diff)
            ? pending.plan()
            : null;
    pending = null;
    var changes = new HashMap<NftFilterElement, Boolean>();
    diff.removed(PacketFilterResource.class).stream()
        .flatMap(NftFilterElement::of)
        .filter(installed.elements::remove)
        .forEach(each -> changes.put(each, false));
    installed.elements.merge(
        elements(diff.add()), (element, added) -> changes.merge(element, added, (_, _) -> null));
    var communities =
        installed.communities.change(
            diff.removed(CommunityCidr.class), diff.added(CommunityCidr.class));
    var rules = fixedRules(diff.add());
    try (var nftables = new Nftables(commands)) {
      if (rules == null && installed.table != null && !diff.remove().contains(UNKNOWN_RULES)) {
        update(nftables, installed, changes, communities);
      } else if (rules == null
          && installed.elements.elements().findAny().isEmpty()
          && installed.communities.members().isEmpty()) {
        nftables.delete(NftTableName.FILTER);
      } else {
        nftables.install(
            NftFilterTableBuilder.of(rules, installed.elements, installed.communities));
      }
    }
    if (known != null) {
      // From now on, a change to another table does not require a read.
      var _ = installed();
    }
  }

  /** Adds the elements that are mapped to true, and deletes the others. */
  private void update(
      Nftables nftables,
      InstalledFilter installed,
      Map<NftFilterElement, Boolean> changes,
      CommunityNftSets.Change communities)
      throws IOException {
    var transaction = communities.transaction();
    bySet(changes, false)
        .forEach((set, all) -> transaction.deleteElements(NftTableName.FILTER, set, all));
    bySet(changes, true)
        .forEach((set, all) -> transaction.addElements(NftTableName.FILTER, set, all));
    try {
      if (!communities.declarations().objects().isEmpty()) {
        nftables.extend(communities.declarations());
        installed.generation++;
      }
      installed.generation += nftables.commit(transaction) > 0 ? 1 : 0;
      // Only verified rules make the outdated structure in installed.table irrelevant.
      known = installed.rules == null ? null : installed;
    } catch (Netlink.RejectedException | NftCommand.RejectedScriptException otherElements) {
      if (installed.rules == null) {
        throw otherElements;
      }
      nftables.install(
          NftFilterTableBuilder.of(installed.rules, installed.elements, installed.communities));
    }
  }

  private static Map<String, List<NftElement>> bySet(
      Map<NftFilterElement, Boolean> changes, boolean added) {
    return changes.entrySet().stream()
        .filter(each -> each.getValue() == added)
        .map(Map.Entry::getKey)
        .collect(
            Collectors.groupingBy(
                NftFilterElement::setName,
                Collectors.mapping(NftFilterElement::encode, Collectors.toList())));
  }

  private InstalledFilter installed() throws IOException {
    return cache.get(() -> {
      try (var nftables = new Nftables(commands)) {
        int generation = nftables.netlink().generation();
        if (known == null || known.generation != generation) {
          known = null;
          known = readFilter(nftables);
          known.generation = generation;
        }
        return known;
      }
    });
  }

  private static InstalledFilter readFilter(Nftables nftables) throws IOException {
    var filter = new InstalledFilter();
    filter.table = nftables.read(NftTableName.FILTER);
    for (var set : PacketFilterPrefixSet.values()) {
      for (boolean v6 : List.of(false, true)) {
        for (var element : nftables.elements(NftTableName.FILTER, set.nftName(v6))) {
          var decoded = NftFilterElement.decode(set, v6, element);
          if (decoded == null) {
            filter.hasInvalidElements = true;
          } else {
            filter.elements.add(decoded);
          }
        }
      }
    }
    if (filter.table != null) {
      filter.hasInvalidElements |= !filter.communities.read(nftables, filter.table);
    }
    return filter;
  }

  private static Stream<NftFilterElement> elements(
      Collection<PlannedHostResource<PacketFilterResource>> planned) {
    return planned.stream().flatMap(each -> NftFilterElement.of(each.resource()));
  }

  private static @Nullable FixedRules fixedRules(
      Collection<PlannedHostResource<PacketFilterResource>> planned) {
    for (var each : planned) {
      if (each.resource() instanceof FixedRules rules) {
        return rules;
      }
    }
    return null;
  }

  /** Returns the drop counters by name, or an empty map if the filter table does not exist. */
  @Override
  public Map<String, NftCounter> read() throws IOException {
    var counters = counters();
    counters.keySet().removeIf(name -> !name.endsWith(SUFFIX));
    return counters;
  }

  @Override
  public Map<String, Long> translatedPackets() throws IOException {
    var packets = new TreeMap<String, Long>();
    counters()
        .forEach((name, count) -> {
          if (name.startsWith(OverlayPrefixNatRules.COUNTER)) {
            packets.put(name.substring(OverlayPrefixNatRules.COUNTER.length()), count.packets());
          }
        });
    return packets;
  }

  private Map<String, NftCounter> counters() throws IOException {
    try (var nftables = new Nftables(commands)) {
      return nftables.counters(NftTableName.FILTER);
    }
  }

  @Override
  public Map<DroppedTrafficPrefixes, NftCounter> deniedPairs() throws IOException {
    var pairs = new HashMap<DroppedTrafficPrefixes, NftCounter>();
    try (var nftables = new Nftables(commands)) {
      for (boolean v6 : List.of(false, true)) {
        nftables
            .elementCounters(NftTableName.FILTER, DroppedTrafficPrefixes.set(v6))
            .forEach((element, counter) -> pairs.put(DroppedTrafficPrefixes.of(element), counter));
      }
    }
    pairs.values().removeIf(counter -> counter.packets() == 0);
    return pairs;
  }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft.service;

import io.selvedge.driver.CommandRunner;
import io.selvedge.driver.ServiceLoadBalancerTable;
import io.selvedge.driver.netlink.Netlink;
import io.selvedge.driver.nft.NftTableName;
import io.selvedge.driver.nft.NftTransaction;
import io.selvedge.driver.nft.Nftables;
import io.selvedge.model.ImmutableCopies;
import io.selvedge.model.Problem;
import io.selvedge.plan.service.ServiceFrontend;
import io.selvedge.plan.service.ServiceProxyNodeConfig;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A {@link ServiceLoadBalancerTable} implemented by the nftables table {@code inet
 * selvedge-services}.
 *
 * <p>An update is one transaction that contains only the changed set elements, regardless of the
 * size of the table. The rules are rewritten only when a backend count or session affinity timeout
 * is used for the first time.
 */
public final class NftServiceTable implements ServiceLoadBalancerTable {
  private static final int MAX_AFFINITY_PASSES = 10;

  private final CommandRunner commands;
  private final Nftables nftables;

  /**
   * The number of Service frontends that have each backend count. Similarly, {@link #affinities} is
   * the number of frontends that have each session affinity timeout.
   */
  private final SortedMap<Integer, Integer> counts = new TreeMap<>();

  private final SortedMap<Integer, Integer> affinities = new TreeMap<>();

  /**
   * The installed rules, or null if a full synchronization is required before the next incremental
   * change.
   */
  private @Nullable ServiceNftRules rules;

  public NftServiceTable(CommandRunner commands) throws IOException {
    this.commands = commands;
    this.nftables = new Nftables(commands);
  }

  /** Returns the netlink port ID that the kernel reports as the sender of this object's changes. */
  public int port() {
    return nftables.netlink().port();
  }

  @Override
  public int sync(ServiceProxyNodeConfig baseConfig, FrontendSource all) throws IOException {
    rules = null;
    nftables.startTracking();
    var table = nftables.read(NftTableName.SERVICES);
    var installed = ServiceNftRules.read(nftables, baseConfig);
    var difference = new ElementDiff(baseConfig);
    all.forEach(difference::addDesired);
    var needed = needed(baseConfig);
    boolean rulesCurrent =
        table != null && installed.covers(needed) && table.matches(installed.table());
    // For a new table, write the rules after the elements, so that no connection is rejected
    // while the table is incomplete.
    if (table == null) {
      nftables.install(ServiceNftRules.sets().build());
    } else if (!rulesCurrent) {
      write(union(installed, needed));
    }
    int operations = difference.apply();
    if (table == null) {
      write(needed);
    }
    operations += (rulesCurrent ? 0 : 1) + removeStale(difference.stale);
    rules = difference.hasDuplicateKeys ? null : rulesCurrent ? installed : needed;
    return operations;
  }

  @Override
  public int change(List<ServiceFrontend> before, List<ServiceFrontend> after) throws IOException {
    var installed = rules;
    if (installed == null) {
      throw new IOException(
          "cannot update the service table incrementally: two services use the"
              + " same port, or the table has not been synchronized");
    }
    rules = null;
    var previous = needed(installed.baseConfig());
    var remove = new HashSet<NftServiceElement>();
    var add = new ArrayList<NftServiceElement>();
    for (var frontend : before) {
      count(frontend, -1);
      NftServiceElement.of(frontend, remove::add);
    }
    for (var frontend : after) {
      count(frontend, 1);
      NftServiceElement.of(
          frontend,
          element -> {
            if (!remove.remove(element)) {
              add.add(element);
            }
          });
    }
    var needed = needed(installed.baseConfig());
    if (!installed.covers(needed)) {
      installed = union(previous, needed);
      write(installed);
    }
    int operations =
        transact(remove, add)
            + removeStale(StaleConntrackEntryFinder.between(installed.baseConfig(), before, after));
    rules = installed;
    return operations;
  }

  @Override
  public int remove() throws IOException {
    var installed = rules;
    rules = null;
    nftables.startTracking();
    if (!nftables.delete(NftTableName.SERVICES)) {
      return 0;
    }
    return 1
        + (installed == null
            ? 0
            : new StaleConntrackEntryFinder(installed.baseConfig())
                .includeUnknown()
                .deleteUdpFlows(nftables.netlink(), commands));
  }

  @Override
  public boolean isUntouched() throws IOException {
    return nftables.isUntouched();
  }

  @Override
  public @Nullable Problem conflictingProxy() throws IOException {
    return KubeProxyDetector.find(nftables.netlink(), commands);
  }

  @Override
  public void close() {
    nftables.close();
  }

  /**
   * Computes the difference between the set elements in the kernel and the desired set elements.
   */
  private final class ElementDiff {
    private final Set<NftServiceElement> surplus = new HashSet<>();
    private final Set<NftServiceElement> keys = new HashSet<>();
    private final List<NftServiceElement> missing = new ArrayList<>();
    private final Set<ServiceFrontend.MatchKey> externals = new HashSet<>();
    private final StaleConntrackEntryFinder stale;
    private boolean hasDuplicateKeys;

    ElementDiff(ServiceProxyNodeConfig baseConfig) throws IOException {
      stale = new StaleConntrackEntryFinder(baseConfig).includeUnknown();
      counts.clear();
      affinities.clear();
      for (var set : NftServiceSet.PLANNED) {
        NftServiceElement.read(nftables, set, false).forEach(surplus::add);
        NftServiceElement.read(nftables, set, true).forEach(surplus::add);
      }
    }

    void addDesired(ServiceFrontend frontend) {
      // While an address moves between Services, both may have it. Their source ranges must
      // not be mixed, and the kernel rejects ranges that overlap.
      if (frontend.entry().kind().isExternalAddress() && !externals.add(frontend.entry())) {
        hasDuplicateKeys = true;
        return;
      }
      count(frontend, 1);
      stale.addFrontend(frontend);
      NftServiceElement.of(
          frontend,
          element -> {
            if (!keys.add(element.keyOnly())) {
              hasDuplicateKeys = true;
            } else if (!surplus.remove(element)) {
              missing.add(element);
            }
          });
    }

    int apply() throws IOException {
      keys.clear();
      surplus.stream()
          .filter(each -> each.set() == NftServiceSet.NODE_PORTS)
          .forEach(stale::addPreviousNodePort);
      surplus.stream()
          .filter(each -> each.set() == NftServiceSet.FLAGS)
          .forEach(stale::addPreviousExternalAddress);
      return transact(surplus, missing);
    }
  }

  private int removeStale(StaleConntrackEntryFinder stale) throws IOException {
    // A remaining affinity entry would send a deleted UDP flow to the same backend again.
    return removeStaleClients(stale) + stale.deleteUdpFlows(nftables.netlink(), commands);
  }

  /**
   * Removes stale session affinity entries until a read finds none. The kernel deletes expired
   * entries concurrently, which can make a read skip other entries or make a transaction fail.
   */
  private int removeStaleClients(StaleConntrackEntryFinder stale) throws IOException {
    int removed = 0;
    for (int pass = 1; pass <= MAX_AFFINITY_PASSES; pass++) {
      var clients = stale.clients(nftables);
      if (clients.isEmpty()) {
        break;
      }
      try {
        var transaction = new NftTransaction();
        NftServiceElement.bySet(clients)
            .forEach(
                (set, all) -> transaction.deleteElementsIfPresent(NftTableName.SERVICES, set, all));
        nftables.commit(transaction);
        removed += clients.size();
      } catch (Netlink.RejectedException rejected) {
        if (pass == MAX_AFFINITY_PASSES) {
          throw rejected;
        }
      }
    }
    return removed;
  }

  private int transact(Collection<NftServiceElement> remove, Collection<NftServiceElement> add)
      throws IOException {
    var transaction = new NftTransaction();
    NftServiceElement.bySet(remove)
        .forEach((set, all) -> transaction.deleteElements(NftTableName.SERVICES, set, all));
    NftServiceElement.bySet(add)
        .forEach((set, all) -> transaction.addElements(NftTableName.SERVICES, set, all));
    return nftables.commit(transaction);
  }

  private void count(ServiceFrontend frontend, int delta) {
    counts.merge(NftServiceElement.backendCount(frontend), delta, NftServiceTable::sum);
    affinities.merge(frontend.affinitySeconds(), delta, NftServiceTable::sum);
  }

  private static @Nullable Integer sum(int one, int other) {
    return one + other == 0 ? null : one + other;
  }

  private ServiceNftRules needed(ServiceProxyNodeConfig baseConfig) {
    return new ServiceNftRules(
        baseConfig, new TreeSet<>(counts.keySet()), new TreeSet<>(affinities.keySet()));
  }

  /**
   * Returns rules that support both the current and the new frontends, so that the current
   * frontends work until their elements are replaced.
   */
  private static ServiceNftRules union(ServiceNftRules installed, ServiceNftRules needed) {
    var counts = ImmutableCopies.union(installed.counts(), needed.counts());
    var affinities = ImmutableCopies.union(installed.affinities(), needed.affinities());
    return new ServiceNftRules(needed.baseConfig(), counts, affinities);
  }

  private void write(ServiceNftRules desired) throws IOException {
    if (!nftables.install(desired.table())) {
      throw new IOException(
          "the nftables table for Services had an incompatible object and was recreated; its"
              + " elements must be written again");
    }
  }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft.service;

import io.selvedge.driver.CommandRunner;
import io.selvedge.driver.ServiceTable;
import io.selvedge.driver.netlink.Netlink;
import io.selvedge.model.Problem;
import io.selvedge.plan.service.ServiceFrontend;
import io.selvedge.plan.service.ServiceRulesNodeConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A {@link ServiceTable} implemented by the nftables table {@code inet selvedge-services}.
 *
 * <p>An update is one transaction that contains only the changed set elements, regardless of the
 * size of the table. The rules are rewritten only when a backend count or session affinity timeout
 * is used for the first time.
 */
public final class NftServiceTable implements ServiceTable {
    public static final String NAME = "selvedge-services";
    public static final String TABLE = "inet " + NAME;

    private static final int MAX_AFFINITY_PASSES = 10;

    private static final Pattern OBJECT_HEADER =
            Pattern.compile("(?m)^\\t(?:chain|set|map|counter|quota|flowtable) (\\S+) \\{");

    private final CommandRunner commands;
    private final Netlink netlink;
    private final NftSetNetlinkClient sets;
    private final ServiceFingerprint fingerprint;

    /**
     * The number of Service frontends that have each backend count. Similarly, {@link #affinities}
     * is the number of frontends that have each session affinity timeout.
     */
    private final SortedMap<Integer, Integer> counts = new TreeMap<>();

    private final SortedMap<Integer, Integer> affinities = new TreeMap<>();

    /**
     * The installed rules, or null if a full synchronization is required before the next
     * incremental change.
     */
    private @Nullable ServiceRules rules;

    /** The nftables generation number that is expected if no other program has made a change. */
    private int generation;

    /**
     * Creates a Service table for the network namespace of the calling thread. The commands must
     * run in the same namespace.
     */
    public NftServiceTable(CommandRunner commands, Path stateDir) throws IOException {
        this.commands = commands;
        this.netlink = new Netlink(0);
        this.sets = new NftSetNetlinkClient(netlink);
        this.fingerprint = new ServiceFingerprint(stateDir);
    }

    /**
     * Returns the netlink port ID that the kernel reports as the sender of this object's changes.
     */
    public int port() {
        return netlink.port();
    }

    @Override
    public int sync(ServiceRulesNodeConfig baseConfig, Frontends all) throws IOException {
        rules = null;
        generation = netlink.generation();
        var listing = listing();
        var installed = listing == null ? null : fingerprint.installedRules(baseConfig, listing);
        if (installed == null && (listing == null || !hasOnlyManagedObjects(listing, baseConfig))) {
            nft("table %s\ndelete table %1$s\n".formatted(TABLE) + ServiceRules.sets());
            listing = null;
        } else if (installed == null && listing != null) {
            repair(listing);
        }
        var difference = new ElementDiff(baseConfig);
        all.forEach(difference::addDesired);
        var needed = needed(baseConfig);
        boolean rulesCurrent = installed != null && installed.covers(needed);
        // For a new table, write the rules after the elements, so that no connection is rejected
        // while the table is incomplete.
        if (!rulesCurrent && listing != null) {
            write(installed == null ? needed : union(installed, needed));
        }
        int operations = difference.apply();
        if (listing == null) {
            write(needed);
        }
        operations += (rulesCurrent ? 0 : 1) + removeStale(difference.stale);
        rules = difference.hasDuplicateKeys ? null : rulesCurrent ? installed : needed;
        return operations;
    }

    @Override
    public int change(List<ServiceFrontend> before, List<ServiceFrontend> after)
            throws IOException {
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
                        + removeStale(
                                StaleFlowFinder.between(installed.baseConfig(), before, after));
        rules = installed;
        return operations;
    }

    @Override
    public int remove() throws IOException {
        var installed = rules;
        rules = null;
        generation = netlink.generation();
        if (listing() == null) {
            return 0;
        }
        nft("delete table " + TABLE);
        return 1
                + (installed == null
                        ? 0
                        : new StaleFlowFinder(installed.baseConfig())
                                .includeUnknown()
                                .deleteUdpFlows(netlink, commands));
    }

    @Override
    public boolean isUntouched() throws IOException {
        return netlink.generation() == generation;
    }

    @Override
    public @Nullable Problem conflictingProxy() throws IOException {
        return KubeProxyDetector.find(netlink, commands);
    }

    @Override
    public void close() {
        netlink.close();
    }

    /**
     * Computes the difference between the set elements in the kernel and the desired set elements.
     */
    private final class ElementDiff {
        private final Set<NftServiceElement> surplus = new HashSet<>();
        private final Set<NftServiceElement> keys = new HashSet<>();
        private final List<NftServiceElement> missing = new ArrayList<>();
        private final Set<ServiceFrontend.MatchKey> externals = new HashSet<>();
        private final StaleFlowFinder stale;
        private boolean hasDuplicateKeys;

        ElementDiff(ServiceRulesNodeConfig baseConfig) throws IOException {
            stale = new StaleFlowFinder(baseConfig).includeUnknown();
            counts.clear();
            affinities.clear();
            for (var set : NftServiceSet.PLANNED) {
                sets.read(set, false, surplus::add);
                sets.read(set, true, surplus::add);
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

    private int removeStale(StaleFlowFinder stale) throws IOException {
        // A remaining affinity entry would send a deleted UDP flow to the same backend again.
        return removeStaleClients(stale) + stale.deleteUdpFlows(netlink, commands);
    }

    /**
     * Removes stale session affinity entries until a read finds none. The kernel deletes expired
     * entries concurrently, which can make a read skip other entries or make a transaction fail.
     */
    private int removeStaleClients(StaleFlowFinder stale) throws IOException {
        int removed = 0;
        for (int pass = 1; pass <= MAX_AFFINITY_PASSES; pass++) {
            var clients = stale.clients(sets);
            if (clients.isEmpty()) {
                break;
            }
            try {
                sets.removeIfPresent(clients);
                generation++;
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
        if (!remove.isEmpty() || !add.isEmpty()) {
            sets.write(remove, add);
            generation++;
        }
        return remove.size() + add.size();
    }

    private void count(ServiceFrontend frontend, int delta) {
        counts.merge(NftServiceElement.backendCount(frontend), delta, NftServiceTable::sum);
        affinities.merge(frontend.affinitySeconds(), delta, NftServiceTable::sum);
    }

    private static @Nullable Integer sum(int one, int other) {
        return one + other == 0 ? null : one + other;
    }

    private ServiceRules needed(ServiceRulesNodeConfig baseConfig) {
        return new ServiceRules(
                baseConfig, new TreeSet<>(counts.keySet()), new TreeSet<>(affinities.keySet()));
    }

    /**
     * Returns rules that support both the current and the new frontends, so that the current
     * frontends work until their elements are replaced.
     */
    private static ServiceRules union(ServiceRules installed, ServiceRules needed) {
        var counts = new TreeSet<>(installed.counts());
        counts.addAll(needed.counts());
        var affinities = new TreeSet<>(installed.affinities());
        affinities.addAll(needed.affinities());
        return new ServiceRules(needed.baseConfig(), counts, affinities);
    }

    /**
     * Returns whether the table contains only chains and sets that Selvedge defines, so that
     * rewriting the rules leaves nothing foreign behind.
     */
    private static boolean hasOnlyManagedObjects(
            String listing, ServiceRulesNodeConfig baseConfig) {
        var names =
                new HashSet<>(
                        new ServiceRules(baseConfig, new TreeSet<>(), new TreeSet<>())
                                .chains()
                                .keySet());
        Stream.of(NftServiceSet.values())
                .forEach(set -> names.addAll(List.of(set.nftName(false), set.nftName(true))));
        return OBJECT_HEADER
                .matcher(listing)
                .results()
                .allMatch(each -> names.contains(each.group(1)));
    }

    /** Recreates any sets that are missing from the table. */
    private void repair(String listing) throws IOException {
        if (Stream.of(NftServiceSet.values())
                .anyMatch(set ->
                        !listing.contains(" " + set.nftName(false) + " {")
                                || !listing.contains(" " + set.nftName(true) + " {"))) {
            nft(ServiceRules.sets());
        }
    }

    /**
     * Writes the rules. If an existing set or chain has an incompatible type, the table is deleted
     * so that the next attempt starts from scratch.
     */
    private void write(ServiceRules desired) throws IOException {
        try {
            nft(desired.script());
        } catch (IOException rejected) {
            if (String.valueOf(rejected.getMessage())
                    .matches("(?s).*(File exists|not supported|mismatch).*")) {
                nft("delete table " + TABLE);
            }
            throw rejected;
        }
        fingerprint.write(desired, Objects.requireNonNullElse(listing(), ""));
    }

    private void nft(String script) throws IOException {
        commands.run(script, "nft", "-f", "-");
        generation++;
    }

    /** Lists the table without its elements, or returns null if the table does not exist. */
    private @Nullable String listing() throws IOException {
        var command = List.of("nft", "--terse", "--stateless", "list", "table", "inet", NAME);
        var output = commands.attempt(Map.of(), "", command);
        if (output.exit() != 0 && !output.stderr().contains("No such file or directory")) {
            throw commands.failed(command, output);
        }
        return output.exit() == 0 ? output.stdout() : null;
    }
}

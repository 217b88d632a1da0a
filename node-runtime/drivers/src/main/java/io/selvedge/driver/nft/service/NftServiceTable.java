// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft.service;

import io.selvedge.driver.Commands;
import io.selvedge.driver.ServiceTable;
import io.selvedge.driver.netlink.Netlink;
import io.selvedge.plan.service.Frontend;
import io.selvedge.plan.service.ServiceBaseConfig;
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
 * <p>An update is one transaction that contains only the changed set elements, regardless of the size of the table. The rules are rewritten only when a backend count or session affinity timeout is used for the first time.
 */
public final class NftServiceTable implements ServiceTable {
    public static final String NAME = "selvedge-services";
    public static final String TABLE = "inet " + NAME;

    private static final Pattern OBJECT =
            Pattern.compile("(?m)^\\t(?:chain|set|map|counter|quota|flowtable) (\\S+) \\{");

    private final Commands commands;
    private final Netlink netlink;
    private final SetElements sets;
    private final ServiceFingerprint seal;

    /**
     * The number of frontends for each backend count. The next field has the same for each session affinity timeout.
     */
    private final SortedMap<Integer, Integer> counts = new TreeMap<>();

    private final SortedMap<Integer, Integer> affinities = new TreeMap<>();

    /**
     * The installed rules, or null if a full synchronization is required before the next incremental change.
     */
    private @Nullable ServiceRules rules;

    /**
     * The nftables generation number that is expected if no other program has made a change.
     */
    private int generation;

    /**
     * Creates a Service table for the network namespace of the calling thread. The commands must run in the same namespace.
     */
    public NftServiceTable(Commands commands, Path stateFolder) throws IOException {
        this.commands = commands;
        this.netlink = new Netlink(0);
        this.sets = new SetElements(netlink);
        this.seal = new ServiceFingerprint(stateFolder);
    }

    /**
     * Returns the netlink port ID that the kernel reports as the sender of this object's changes.
     */
    public int port() {
        return netlink.port();
    }

    @Override
    public int hold(ServiceBaseConfig ground, Frontends all) throws IOException {
        rules = null;
        generation = netlink.generation();
        var listing = listing();
        var standing = listing == null ? null : seal.standing(ground, listing);
        if (standing == null && (listing == null || !isOurs(listing, ground))) {
            nft("table %s\ndelete table %1$s\n".formatted(TABLE) + ServiceRules.sets());
            listing = null;
        } else if (standing == null && listing != null) {
            repair(listing);
        }
        var difference = new Difference(ground);
        all.forEach(difference::want);
        var needed = needed(ground);
        boolean ruled = standing != null && standing.serve(needed);
        // For a new table, write the rules after the elements, so that no connection is rejected
        // while the table is incomplete.
        if (!ruled && listing != null) {
            write(standing == null ? needed : both(standing, needed));
        }
        int operations = difference.make();
        if (listing == null) {
            write(needed);
        }
        operations += (ruled ? 0 : 1) + end(difference.stale);
        rules = difference.contested ? null : ruled ? standing : needed;
        return operations;
    }

    @Override
    public int change(List<Frontend> before, List<Frontend> after) throws IOException {
        var standing = rules;
        if (standing == null) {
            throw new IOException("cannot update the service table incrementally: two services use the" + " same port, or the table has not been synchronized");
        }
        rules = null;
        var former = needed(standing.ground());
        var remove = new HashSet<ServiceElement>();
        var add = new ArrayList<ServiceElement>();
        for (var frontend : before) {
            count(frontend, -1);
            ServiceElement.of(frontend, remove::add);
        }
        for (var frontend : after) {
            count(frontend, 1);
            ServiceElement.of(
                    frontend,
                    element -> {
                        if (!remove.remove(element)) {
                            add.add(element);
                        }
                    });
        }
        var needed = needed(standing.ground());
        if (!standing.serve(needed)) {
            standing = both(former, needed);
            write(standing);
        }
        int operations =
                transact(remove, add) + end(StaleFlows.between(standing.ground(), before, after));
        rules = standing;
        return operations;
    }

    @Override
    public int remove() throws IOException {
        var standing = rules;
        rules = null;
        generation = netlink.generation();
        if (listing() == null) {
            return 0;
        }
        nft("delete table " + TABLE);
        return 1
                + (standing == null
                        ? 0
                        : new StaleFlows(standing.ground()).ofAll().endFlows(netlink, commands));
    }

    @Override
    public boolean isUntouched() throws IOException {
        return netlink.generation() == generation;
    }

    @Override
    public @Nullable String rival() throws IOException {
        return KubeProxy.find(netlink, commands);
    }

    @Override
    public void close() {
        netlink.close();
    }

    /**
     * Computes the difference between the set elements in the kernel and the desired set elements.
     */
    private final class Difference {
        private final Set<ServiceElement> surplus = new HashSet<>();
        private final Set<ServiceElement> keys = new HashSet<>();
        private final List<ServiceElement> missing = new ArrayList<>();
        private final StaleFlows stale;
        private boolean contested;

        Difference(ServiceBaseConfig ground) throws IOException {
            stale = new StaleFlows(ground).ofAll();
            counts.clear();
            affinities.clear();
            for (var set : ServiceSet.PLANNED) {
                sets.read(set, false, surplus::add);
                sets.read(set, true, surplus::add);
            }
        }

        void want(Frontend frontend) {
            count(frontend, 1);
            stale.keep(frontend);
            ServiceElement.of(
                    frontend,
                    element -> {
                        if (!keys.add(element.keyAlone())) {
                            contested = true;
                        } else if (!surplus.remove(element)) {
                            missing.add(element);
                        }
                    });
        }

        int make() throws IOException {
            keys.clear();
            surplus.stream()
                    .filter(each -> each.set() == ServiceSet.NODE_PORTS)
                    .forEach(stale::had);
            return transact(surplus, missing);
        }
    }

    private int end(StaleFlows stale) throws IOException {
        return transact(stale.clients(sets), List.of()) + stale.endFlows(netlink, commands);
    }

    private int transact(Collection<ServiceElement> remove, Collection<ServiceElement> add)
            throws IOException {
        if (!remove.isEmpty() || !add.isEmpty()) {
            sets.write(remove, add);
            generation++;
        }
        return remove.size() + add.size();
    }

    private void count(Frontend frontend, int more) {
        counts.merge(ServiceElement.count(frontend), more, NftServiceTable::sum);
        affinities.merge(frontend.affinitySeconds(), more, NftServiceTable::sum);
    }

    private static @Nullable Integer sum(int one, int other) {
        return one + other == 0 ? null : one + other;
    }

    private ServiceRules needed(ServiceBaseConfig ground) {
        return new ServiceRules(
                ground, new TreeSet<>(counts.keySet()), new TreeSet<>(affinities.keySet()));
    }

    /**
     * Returns rules that support both the current and the new frontends, so that the current frontends work until their elements are replaced.
     */
    private static ServiceRules both(ServiceRules standing, ServiceRules needed) {
        var counts = new TreeSet<>(standing.counts());
        counts.addAll(needed.counts());
        var affinities = new TreeSet<>(standing.affinities());
        affinities.addAll(needed.affinities());
        return new ServiceRules(needed.ground(), counts, affinities);
    }

    /**
     * Returns whether the table contains only chains and sets that Selvedge defines, so that rewriting the rules leaves nothing foreign behind.
     */
    private static boolean isOurs(String listing, ServiceBaseConfig ground) {
        var names =
                new HashSet<>(
                        new ServiceRules(ground, new TreeSet<>(), new TreeSet<>())
                                .chains()
                                .keySet());
        Stream.of(ServiceSet.values())
                .forEach(set -> names.addAll(List.of(set.in(false), set.in(true))));
        return OBJECT.matcher(listing).results().allMatch(each -> names.contains(each.group(1)));
    }

    /**
     * Recreates any sets that are missing from the table.
     */
    private void repair(String listing) throws IOException {
        if (Stream.of(ServiceSet.values())
                .anyMatch(set ->
                        !listing.contains(" " + set.in(false) + " {")
                                || !listing.contains(" " + set.in(true) + " {"))) {
            nft(ServiceRules.sets());
        }
    }

    /**
     * Writes the rules. If an existing set or chain has an incompatible type, the table is deleted so that the next attempt starts from scratch.
     */
    private void write(ServiceRules wanted) throws IOException {
        try {
            nft(wanted.script());
        } catch (IOException refused) {
            if (String.valueOf(refused.getMessage())
                    .matches("(?s).*(File exists|not supported|mismatch).*")) {
                nft("delete table " + TABLE);
            }
            throw refused;
        }
        seal.write(wanted, Objects.requireNonNullElse(listing(), ""));
    }

    private void nft(String script) throws IOException {
        commands.run(script, "nft", "-f", "-");
        generation++;
    }

    /**
     * Lists the table without its elements, or returns null if the table does not exist.
     */
    private @Nullable String listing() throws IOException {
        var command = List.of("nft", "--terse", "--stateless", "list", "table", "inet", NAME);
        var output = commands.attempt(Map.of(), "", command);
        if (output.exit() != 0 && !output.stderr().contains("No such file or directory")) {
            throw commands.failed(command, output);
        }
        return output.exit() == 0 ? output.stdout() : null;
    }
}

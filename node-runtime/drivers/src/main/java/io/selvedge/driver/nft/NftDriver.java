// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.driver.CommandRunner;
import io.selvedge.driver.Driver;
import io.selvedge.driver.KernelReadCache;
import io.selvedge.driver.netlink.Netlink;
import io.selvedge.plan.FilterResource;
import io.selvedge.plan.HostResource;
import io.selvedge.plan.HostResourceDiff;
import io.selvedge.plan.OpaqueResource;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Reconciles the packet filter table {@code inet selvedge} through nft(8).
 *
 * <p>Each diff is applied as one transaction. Set elements are updated individually. A change to
 * the chains replaces the whole table atomically, so the filter is never absent. The drop counters
 * may be read from any thread.
 */
public final class NftDriver implements Driver<FilterResource>, DropCounters {
    private static final int NFPROTO_INET = 1;

    /** The number of attempts to read the counters while other programs change nftables. */
    private static final int MAX_READ_ATTEMPTS = 10;

    private static final List<String> LIST_TABLE_COMMAND =
            List.of("nft", "-s", "-j", "list", "table", "inet", "selvedge");

    /**
     * The placeholder resource key that {@link #observe} reports when the filter's chains differ
     * from the recorded fingerprint, or no fingerprint exists. It matches no planned resource, so
     * reconciliation rewrites the table.
     */
    private static final String ALTERED_KEY = "skeleton altered";

    private final CommandRunner commands;
    private final FilterFingerprint fingerprint;

    /**
     * The table read by the last call to {@link #observe}. The next diff reuses it, because listing
     * thousands of elements takes half a second.
     */
    private @Nullable NftTable observed;

    private final KernelReadCache<Optional<NftTable>> listing;

    /** Creates a driver that lists the table every time. */
    public NftDriver(CommandRunner commands, Path stateDir) {
        this(commands, stateDir, KernelReadCache.UNMONITORED);
    }

    /**
     * Creates a driver that lists the table again only after it has changed.
     *
     * @param revision changes with the table, as {@link KernelReadCache} requires
     */
    public NftDriver(CommandRunner commands, Path stateDir, LongSupplier revision) {
        this.listing = new KernelReadCache<>(revision);
        this.commands = commands;
        this.fingerprint = new FilterFingerprint(stateDir);
    }

    @Override
    public String name() {
        return "nft";
    }

    @Override
    public List<HostResource> observe() throws IOException {
        var installed = new ArrayList<HostResource>();
        var listed = list();
        observed = listed.orElse(null);
        if (listed.isPresent()) {
            var table = listed.get();
            table.cover().planned().forEach(each -> installed.add(each.resource()));
            var installedKey = fingerprint.installedKey(table);
            if (table.hasChains()) {
                installed.add(new OpaqueResource(installedKey.orElse(ALTERED_KEY)));
            }
        }
        return installed;
    }

    @Override
    public void apply(HostResourceDiff<FilterResource> diff) throws IOException {
        if (diff.isEmpty()) {
            return;
        }
        var skeleton = skeleton(diff);
        boolean losesSkeleton = !diff.removed(OpaqueResource.class).isEmpty();
        boolean replaces = skeleton != null || losesSkeleton;
        if (replaces && observed != null) {
            listing.clear(); // The new table inherits the counters, which change without an event.
        }
        var table = observed == null || replaces ? list() : Optional.of(observed);
        observed = null;
        var planned = new TreeSet<NftFilterElement>();
        table.ifPresent(each -> planned.addAll(each.cover().planned()));
        diff.removed(FilterResource.class).stream()
                .flatMap(NftFilterElement::of)
                .forEach(planned::remove);
        diff.add().stream()
                .flatMap(each -> NftFilterElement.of(each.resource()))
                .forEach(planned::add);
        if (replaces) {
            replace(table, skeleton, planned);
        } else if (table.isPresent() && table.get().isComplete()) {
            change(table.get(), planned);
        } else if (table.isPresent() && table.get().hasChains()) {
            throw new IOException(
                    "another program is modifying the nftables table inet selvedge;"
                            + " the update must be retried");
        } else {
            replace(table, null, planned);
        }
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
                    if (name.startsWith(TranslationRules.COUNTER)) {
                        packets.put(
                                name.substring(TranslationRules.COUNTER.length()), count.packets());
                    }
                });
        return packets;
    }

    private Map<String, NftCounter> counters() throws IOException {
        return commands.call(() -> {
            try (var netlink = new Netlink(0)) {
                for (int attempt = 1; true; attempt++) {
                    var counters = new TreeMap<String, NftCounter>();
                    try {
                        netlink.counters(
                                NFPROTO_INET,
                                "selvedge",
                                (name, packets, bytes) ->
                                        counters.put(name, new NftCounter(packets, bytes)));
                        return counters;
                    } catch (IOException interrupted) {
                        if (attempt == MAX_READ_ATTEMPTS) {
                            throw interrupted;
                        }
                    }
                }
            }
        });
    }

    @Override
    public Map<DroppedTrafficPrefixes, NftCounter> deniedPairs() throws IOException {
        var deniedPairs = new HashMap<DroppedTrafficPrefixes, NftCounter>();
        for (boolean v6 : new boolean[] {false, true}) {
            var set =
                    List.of(
                            "nft",
                            "-j",
                            "list",
                            "set",
                            "inet",
                            "selvedge",
                            DroppedTrafficPrefixes.set(v6));
            list(set).ifPresent(table -> deniedPairs.putAll(table.deniedPairs()));
        }
        return deniedPairs;
    }

    private void replace(
            Optional<NftTable> old,
            FilterResource.@Nullable FixedRules skeleton,
            Collection<NftFilterElement> planned)
            throws IOException {
        fingerprint.remove();
        if (skeleton == null && planned.isEmpty()) {
            transact(NftScript.deleteTable());
            return;
        }
        var counters = old.map(NftTable::counters).orElse(Map.of());
        var denied = old.isEmpty() ? Map.<DroppedTrafficPrefixes, NftCounter>of() : deniedPairs();
        transact(NftScript.replaceTable(skeleton, planned, counters, denied));
        var created = list();
        if (skeleton != null && created.isPresent()) {
            fingerprint.write(skeleton.key(), created.get());
        }
    }

    private void change(NftTable table, SortedSet<NftFilterElement> planned) throws IOException {
        if (planned.isEmpty() && !table.hasChains()) {
            transact(NftScript.deleteTable());
            return;
        }
        var script = NftScript.change(table, planned);
        if (!script.isEmpty()) {
            transact(script);
        }
    }

    private void transact(String script) throws IOException {
        listing.clear();
        commands.run(script, "nft", "-f", "-");
    }

    private Optional<NftTable> list() throws IOException {
        return listing.get(() -> list(LIST_TABLE_COMMAND));
    }

    private Optional<NftTable> list(List<String> command) throws IOException {
        var output = commands.attempt(Map.of(), "", command);
        if (output.exit() == 0) {
            return Optional.of(NftTable.parse(output.stdout()));
        }
        if (output.stderr().contains("No such file or directory")) {
            return Optional.empty();
        }
        throw commands.failed(command, output);
    }

    private static FilterResource.@Nullable FixedRules skeleton(
            HostResourceDiff<FilterResource> diff) {
        for (var planned : diff.add()) {
            if (planned.resource() instanceof FilterResource.FixedRules skeleton) {
                return skeleton;
            }
        }
        return null;
    }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import com.fasterxml.jackson.jr.ob.JSON;
import io.selvedge.model.Digests;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The packet filter table, parsed from the output of {@code nft -j list table}.
 *
 * @param sets the names of the existing sets
 * @param setsWithRanges the names of sets to which another program added ranges that are not
 *     prefixes
 * @param deniedPairs the drop counters per denied prefix pair; present only if the listing includes
 *     counters
 * @param hasChains whether the table has any chains, and thus filters packets
 * @param fingerprint a digest of the table without its elements, handles and counter values
 */
record NftTable(
        NftIntervalMerger cover,
        SortedSet<String> sets,
        SortedSet<String> setsWithRanges,
        boolean hasChains,
        Map<String, NftCounter> counters,
        Map<DroppedTrafficPrefixes, NftCounter> deniedPairs,
        String fingerprint) {

    static NftTable parse(String json) throws IOException {
        var reader = new Reader();
        if (JSON.std.mapFrom(json).get("nftables") instanceof List<?> objects) {
            for (Object object : objects) {
                if (object instanceof Map<?, ?> single) {
                    single.forEach((kind, body) -> reader.read((String) kind, body));
                }
            }
        }
        return reader.table();
    }

    /**
     * Returns whether all managed sets exist, so that elements can be added and deleted
     * incrementally.
     */
    boolean isComplete() {
        return sets.containsAll(NftScript.SETS);
    }

    private static final class Reader {
        private final SortedSet<NftFilterElement> installed = new TreeSet<>();
        private final SortedSet<NftFilterElement> covered = new TreeSet<>();
        private final SortedSet<String> sets = new TreeSet<>();
        private final SortedSet<String> setsWithRanges = new TreeSet<>();
        private final Map<String, NftCounter> counters = new TreeMap<>();
        private final Map<DroppedTrafficPrefixes, NftCounter> deniedPairs = new HashMap<>();
        private final List<Object> structure = new ArrayList<>();
        private boolean hasChains;

        void read(String kind, Object body) {
            if (kind.equals("metainfo") || !(body instanceof Map<?, ?> fields)) {
                return;
            }
            var retained = new LinkedHashMap<String, Object>();
            retained.put("kind", kind);
            fields.forEach((name, value) -> retained.put((String) name, value));
            retained.remove("handle");
            var name = String.valueOf(fields.get("name"));
            switch (kind) {
                case "set" -> {
                    sets.add(name);
                    elements(name, retained.remove("elem"));
                    retained.remove("count"); // newer nft(8) versions list the number of elements
                }
                case "counter" ->
                        counters.put(
                                name,
                                new NftCounter(
                                        number(retained.remove("packets")),
                                        number(retained.remove("bytes"))));
                case "chain" -> hasChains = true;
                default -> {}
            }
            structure.add(retained);
        }

        private void elements(String name, @Nullable Object list) {
            if (!(list instanceof List<?> elements)) {
                return;
            }
            for (Object element : elements) {
                if (name.equals(NftScript.coveredSet(false))
                        || name.equals(NftScript.coveredSet(true))) {
                    covered.add(NftElementParser.covered(element));
                } else if (name.equals(DroppedTrafficPrefixes.set(false))
                        || name.equals(DroppedTrafficPrefixes.set(true))) {
                    count(element);
                } else {
                    NftScript.setOf(name).ifPresent(set -> addInstalled(name, set, element));
                }
            }
        }

        private void count(Object element) {
            if (element instanceof Map<?, ?> map
                    && map.get("elem") instanceof Map<?, ?> wrapper
                    && wrapper.get("counter") instanceof Map<?, ?> counter) {
                var count =
                        new NftCounter(
                                number(counter.get("packets")), number(counter.get("bytes")));
                NftElementParser.tuples(element)
                        .forEach(tuple -> deniedPairs.put(DroppedTrafficPrefixes.of(tuple), count));
            }
        }

        private void addInstalled(String name, FilterSet set, Object element) {
            var tuples = NftElementParser.tuples(element, set == FilterSet.IP6_SENDERS ? 128 : 32);
            tuples.forEach(tuple -> installed.add(new NftFilterElement(set, tuple)));
            if (tuples.size() > 1) {
                setsWithRanges.add(name);
            }
        }

        NftTable table() throws IOException {
            var fingerprint = Digests.sha256Hex(JSON.std.asString(structure));
            var cover = new NftIntervalMerger(installed, covered);
            return new NftTable(
                    cover, sets, setsWithRanges, hasChains, counters, deniedPairs, fingerprint);
        }

        private static long number(@Nullable Object value) {
            return value instanceof Number number ? number.longValue() : 0;
        }
    }
}

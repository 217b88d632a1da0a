// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.plan.FilterResource;
import io.selvedge.ratelimit.FloodLimits;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.ObjIntConsumer;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Generates scripts for {@code nft -f -} that create, update or delete the packet filter table.
 * Each script is one atomic transaction.
 */
public final class NftScript {
    static final String TABLE = "inet selvedge";
    static final SortedSet<String> SETS = new TreeSet<>();

    private static final int ELEMENTS_PER_LINE = 200;
    private static final String TIMEOUT_SET_FORMAT =
            "\tset %s%s { %s; size %d; flags dynamic,timeout; timeout %ds; }\n";
    private static final boolean[] FAMILIES = {false, true};

    static {
        for (boolean v6 : FAMILIES) {
            SETS.add(coveredSet(v6));
            for (var set : FilterSet.values()) {
                // Older versions of nft(8) cannot declare these sets, so only the overlay has them.
                if (!set.listsSenders()) {
                    SETS.add(set.nftName(v6));
                }
            }
        }
    }

    private NftScript() {}

    /**
     * Returns the name of the bookkeeping set that records planned filter elements that overlap
     * other elements (see {@link NftIntervalMerger}). The set exists only so that the plan can be
     * read back, and no rule refers to it.
     */
    static String coveredSet(boolean v6) {
        return v6 ? "covered6" : "covered4";
    }

    static Optional<FilterSet> setOf(String name) {
        for (var set : FilterSet.values()) {
            if (name.equals(set.nftName(false)) || name.equals(set.nftName(true))) {
                return Optional.of(set);
            }
        }
        return Optional.empty();
    }

    static String deleteTable() {
        return "add table " + TABLE + "\ndelete table " + TABLE + "\n";
    }

    /** Returns a script that replaces the whole filter table, with all counters at zero. */
    static String replaceTable(
            FilterResource.@Nullable FixedRules skeleton, Collection<NftFilterElement> planned) {
        return replaceTable(skeleton, planned, Map.of(), Map.of());
    }

    /**
     * Returns a script that replaces the whole filter table and preserves the given counter values.
     */
    static String replaceTable(
            FilterResource.@Nullable FixedRules skeleton,
            Collection<NftFilterElement> planned,
            Map<String, NftCounter> counters,
            Map<DroppedTrafficPrefixes, NftCounter> deniedPairs) {
        var text = new StringBuilder(deleteTable()).append("table " + TABLE + " {\n");
        var names = new ArrayList<>(NftRules.COUNTERS);
        if (skeleton != null && skeleton.translation() != null) {
            names.addAll(TranslationRules.counters());
        }
        for (var name : names) {
            var count = counters.getOrDefault(name, new NftCounter(0, 0));
            text.append(
                    "\tcounter %s { packets %d bytes %d }\n"
                            .formatted(name, count.packets(), count.bytes()));
        }
        for (boolean v6 : FAMILIES) {
            var type = v6 ? "ipv6_addr" : "ipv4_addr";
            for (var set : FilterSet.values()) {
                var key = set.sides == 2 ? "type " + type + " . " + type : addressKey(v6);
                if (set.listsSenders()) {
                    if (skeleton == null || !skeleton.overlay()) {
                        continue;
                    }
                    key = "typeof " + set.senderKey(v6);
                }
                text.append("\tset %s { %s; flags interval; }\n".formatted(set.nftName(v6), key));
            }
            text.append(
                    "\tset %s { type mark . %s . mark . %s . mark; }\n"
                            .formatted(coveredSet(v6), type, type));
            text.append(
                    "\tset %s { type %s . %s; size %d; flags dynamic; }\n"
                            .formatted(
                                    DroppedTrafficPrefixes.set(v6),
                                    type,
                                    type,
                                    DroppedTrafficPrefixes.MAX_COUNTED));
            appendRateLimitSets(v6 ? "6" : "4", addressKey(v6), text);
        }
        if (skeleton != null) {
            if (skeleton.limitsTcpRate()) {
                appendIkeSets(text);
            }
            text.append(NftRules.render(skeleton));
        }
        text.append("}\n");
        var cover = NftIntervalMerger.of(planned);
        elements("add", text, group(cover.installed()));
        coveredElements("add", text, cover.covered());
        elements("add", text, deniedElements(deniedPairs));
        return text.toString();
    }

    /**
     * Returns the key declaration for a set of addresses, in a form that every nft(8) version can
     * list. This matters because the container image and the host can have different nft versions.
     */
    static String addressKey(boolean v6) {
        return v6 ? "typeof ip6 saddr" : "typeof ip saddr";
    }

    private static void appendIkeSets(StringBuilder text) {
        int size = FloodLimits.MAX_IKE_SENDERS;
        for (var limit : IkeRateLimit.values()) {
            for (int family : List.of(4, 6)) {
                var key = "type ipv%d_addr . inet_service".formatted(family);
                text.append(
                        TIMEOUT_SET_FORMAT.formatted(
                                limit.set(), family, key, size, limit.rate.refillSeconds() + 1));
                text.append(
                        TIMEOUT_SET_FORMAT.formatted(
                                limit.exceededSet(),
                                family,
                                key,
                                size,
                                IkeRateLimit.THROTTLE_SECONDS));
            }
        }
        text.append(
                TIMEOUT_SET_FORMAT.formatted(
                        "waiting", "", "typeof meta mark", size, IkeRateLimit.WAIT_SECONDS));
        text.append(
                TIMEOUT_SET_FORMAT.formatted(
                        "waited", "", "typeof meta mark", size, IkeRateLimit.REMEMBERED_SECONDS));
    }

    private static void appendRateLimitSets(String family, String key, StringBuilder text) {
        ObjIntConsumer<String> declareSet =
                (name, seconds) ->
                        text.append(
                                TIMEOUT_SET_FORMAT.formatted(
                                        name, family, key, FloodLimits.MAX_NFT_SENDERS, seconds));
        // A sender's entry expires once the sender has been idle long enough for its token bucket
        // to be full again.
        declareSet.accept("gossip", FloodLimits.NFT_GOSSIP.refillSeconds() + 1);
        declareSet.accept("reports", FloodLimits.NFT_REPORTS.refillSeconds() + 1);
        declareSet.accept("others", FloodLimits.NFT_OTHER.refillSeconds() + 1);
        for (var limit : TcpRateLimit.values()) {
            declareSet.accept(limit.set(), limit.rate.refillSeconds() + 2);
        }
        declareSet.accept(TcpRateLimit.EXCEEDED_SET, 3_600);
        text.append(
                TIMEOUT_SET_FORMAT.formatted(
                        FloodProtectionRules.EXCEEDED,
                        family,
                        key,
                        DroppedTrafficPrefixes.MAX_COUNTED,
                        3_600));
    }

    /**
     * Returns a script that updates the filter sets to the planned elements, or an empty string if
     * nothing changes.
     *
     * <p>Pairs are updated individually. Sets of single prefixes are small and are rewritten
     * completely, as are sets to which another program added address ranges.
     */
    static String change(NftTable table, Collection<NftFilterElement> planned) {
        var text = new StringBuilder();
        var before = table.cover();
        var after = NftIntervalMerger.of(planned);
        var installed = new TreeSet<>(before.installed());
        for (boolean v6 : FAMILIES) {
            for (var set : FilterSet.values()) {
                var old = of(before.installed(), set, v6);
                var isReshaped = table.setsWithRanges().contains(set.nftName(v6));
                var isSmall = set.sides == 1;
                if (isReshaped || (isSmall && !old.equals(of(after.installed(), set, v6)))) {
                    text.append("flush set %s %s\n".formatted(TABLE, set.nftName(v6)));
                    installed.removeAll(old);
                }
            }
        }
        elements("delete", text, group(minus(installed, after.installed())));
        elements("add", text, group(minus(after.installed(), installed)));
        coveredElements("delete", text, minus(before.covered(), after.covered()));
        coveredElements("add", text, minus(after.covered(), before.covered()));
        return text.toString();
    }

    private static SortedSet<NftFilterElement> of(
            SortedSet<NftFilterElement> elements, FilterSet set, boolean v6) {
        return elements.stream()
                .filter(each -> each.set() == set && each.isV6() == v6)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private static SortedSet<NftFilterElement> minus(
            SortedSet<NftFilterElement> all, SortedSet<NftFilterElement> excluded) {
        var remaining = new TreeSet<>(all);
        remaining.removeAll(excluded);
        return remaining;
    }

    private static Map<String, List<String>> group(SortedSet<NftFilterElement> elements) {
        return elements.stream()
                .collect(
                        Collectors.groupingBy(
                                each -> each.set().nftName(each.isV6()),
                                TreeMap::new,
                                Collectors.mapping(NftFilterElement::text, Collectors.toList())));
    }

    private static Map<String, List<String>> deniedElements(
            Map<DroppedTrafficPrefixes, NftCounter> deniedPairs) {
        var elements = new TreeMap<String, List<String>>();
        deniedPairs.forEach((pair, count) ->
                elements.computeIfAbsent(
                                DroppedTrafficPrefixes.set(pair.from().isV6()),
                                _ -> new ArrayList<>())
                        .add(
                                "%s . %s counter packets %d bytes %d"
                                        .formatted(
                                                pair.from().base(),
                                                pair.to().base(),
                                                count.packets(),
                                                count.bytes())));
        return elements;
    }

    private static void coveredElements(
            String verb, StringBuilder text, SortedSet<NftFilterElement> elements) {
        var byName =
                elements.stream()
                        .collect(
                                Collectors.groupingBy(
                                        each -> coveredSet(each.isV6()),
                                        TreeMap::new,
                                        Collectors.mapping(
                                                NftScript::coveredElement, Collectors.toList())));
        elements(verb, text, byName);
    }

    private static String coveredElement(NftFilterElement element) {
        var sides = element.tuple().sides();
        var parts = new ArrayList<String>(List.of("" + element.set().code));
        for (var side : List.of(sides.getFirst(), sides.getLast())) {
            parts.add(side.base().toString());
            parts.add("" + side.length());
        }
        return String.join(" . ", parts);
    }

    private static void elements(
            String verb, StringBuilder text, Map<String, List<String>> elements) {
        elements.forEach((name, all) -> {
            for (int from = 0; from < all.size(); from += ELEMENTS_PER_LINE) {
                var chunk = all.subList(from, Math.min(from + ELEMENTS_PER_LINE, all.size()));
                text.append(
                        "%s element %s %s { %s }\n"
                                .formatted(verb, TABLE, name, String.join(", ", chunk)));
            }
        });
    }

    /**
     * Expands the placeholders of a rule, and leaves its quoted names, such as devices, unchanged.
     */
    public static String replaceOutsideQuotes(String rule, UnaryOperator<String> expand) {
        var parts = rule.split("\"", -1);
        for (int i = 0; i < parts.length; i += 2) {
            parts[i] = expand.apply(parts[i]);
        }
        return String.join("\"", parts);
    }
}

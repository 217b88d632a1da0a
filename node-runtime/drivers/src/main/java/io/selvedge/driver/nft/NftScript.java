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
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Generates scripts for {@code nft -f -} that create, update or delete the packet filter table. Each script is one atomic transaction.
 */
final class NftScript {
    static final String TABLE = "inet selvedge";
    static final SortedSet<String> SETS = new TreeSet<>();

    private static final int ELEMENTS_PER_LINE = 200;
    private static final String FLEETING =
            "\tset %s%s { %s; size %d; flags dynamic,timeout; timeout %ds; }\n";
    private static final boolean[] FAMILIES = {false, true};

    static {
        for (boolean v6 : FAMILIES) {
            SETS.add(covered(v6));
            for (var set : FilterSet.values()) {
                SETS.add(set.in(v6));
            }
        }
    }

    private NftScript() {}

    /**
     * Returns the name of the bookkeeping set that records the covered elements of an address family (see {@link IntervalCover}). No rule refers to this set.
     */
    static String covered(boolean v6) {
        return v6 ? "covered6" : "covered4";
    }

    static Optional<FilterSet> setOf(String name) {
        for (var set : FilterSet.values()) {
            if (name.equals(set.in(false)) || name.equals(set.in(true))) {
                return Optional.of(set);
            }
        }
        return Optional.empty();
    }

    static String deleteTable() {
        return "add table " + TABLE + "\ndelete table " + TABLE + "\n";
    }

    /**
     * Returns a script that replaces the whole filter table, with all counters at zero.
     */
    static String replaceTable(
            FilterResource.@Nullable Skeleton skeleton, Collection<Element> planned) {
        return replaceTable(skeleton, planned, Map.of(), Map.of());
    }

    /**
     * Returns a script that replaces the whole filter table and preserves the given counter values.
     */
    static String replaceTable(
            FilterResource.@Nullable Skeleton skeleton,
            Collection<Element> planned,
            Map<String, NftCounter> counters,
            Map<DeniedPair, NftCounter> strangers) {
        var text = new StringBuilder(deleteTable()).append("table " + TABLE + " {\n");
        for (var name : NftRules.COUNTERS) {
            var count = counters.getOrDefault(name, new NftCounter(0, 0));
            text.append(
                    "\tcounter %s { packets %d bytes %d }\n"
                            .formatted(name, count.packets(), count.bytes()));
        }
        for (boolean v6 : FAMILIES) {
            var type = v6 ? "ipv6_addr" : "ipv4_addr";
            for (var set : FilterSet.values()) {
                var key = set.sides == 2 ? "type " + type + " . " + type : addressKey(v6);
                text.append("\tset %s { %s; flags interval; }\n".formatted(set.in(v6), key));
            }
            text.append(
                    "\tset %s { type mark . %s . mark . %s . mark; }\n"
                            .formatted(covered(v6), type, type));
            text.append(
                    "\tset %s { type %s . %s; size %d; flags dynamic; }\n"
                            .formatted(DeniedPair.set(v6), type, type, DeniedPair.COUNTED_MAX));
            senders(v6 ? "6" : "4", addressKey(v6), text);
        }
        if (skeleton != null) {
            if (skeleton.isHub()) {
                requests(text);
            }
            text.append(NftRules.render(skeleton));
        }
        text.append("}\n");
        var cover = IntervalCover.of(planned);
        elements("add", text, group(cover.standing()));
        coveredElements("add", text, cover.covered());
        elements("add", text, counted(strangers));
        return text.toString();
    }

    /**
     * Returns the key declaration for a set of addresses, in a form that every nft(8) version can list. This matters because the container image and the host can have different nft versions.
     */
    static String addressKey(boolean v6) {
        return v6 ? "typeof ip6 saddr" : "typeof ip saddr";
    }

    private static void requests(StringBuilder text) {
        int size = FloodLimits.MAX_IKE_SENDERS;
        for (var limit : IkeLimit.values()) {
            for (int family : List.of(4, 6)) {
                var key = "type ipv%d_addr . inet_service".formatted(family);
                text.append(
                        FLEETING.formatted(
                                limit.set(), family, key, size, limit.rate.refillSeconds() + 1));
                text.append(
                        FLEETING.formatted(
                                limit.exceeded(), family, key, size, IkeLimit.HASTY_SECONDS));
            }
        }
        text.append(
                FLEETING.formatted("waiting", "", "typeof meta mark", size, IkeLimit.WAIT_SECONDS));
        text.append(
                FLEETING.formatted(
                        "waited", "", "typeof meta mark", size, IkeLimit.REMEMBERED_SECONDS));
    }

    private static void senders(String family, String key, StringBuilder text) {
        ObjIntConsumer<String> ofAll =
                (name, seconds) ->
                        text.append(
                                FLEETING.formatted(
                                        name, family, key, FloodLimits.MAX_SENDERS, seconds));
        // An element may expire once its sender has been idle long enough to have a full burst.
        ofAll.accept("gossip", FloodLimits.NFT_GOSSIP.refillSeconds() + 1);
        ofAll.accept("reports", FloodLimits.NFT_REPORTS.refillSeconds() + 1);
        ofAll.accept("others", FloodLimits.NFT_OTHER.refillSeconds() + 1);
        for (var limit : StreamLimit.values()) {
            ofAll.accept(limit.set(), limit.rate.refillSeconds() + 2);
        }
        ofAll.accept(StreamLimit.EXCEEDED, 3_600);
        text.append(
                FLEETING.formatted(
                        FloodRules.EXCEEDED, family, key, DeniedPair.COUNTED_MAX, 3_600));
    }

    /**
     * Returns a script that updates the filter sets to the planned elements, or an empty string if nothing changes.
     * <p>Pairs are updated individually. Sets of single prefixes are small and are rewritten completely, as are sets to which another program added address ranges.
     */
    static String change(NftTable table, Collection<Element> planned) {
        var text = new StringBuilder();
        var before = table.cover();
        var after = IntervalCover.of(planned);
        var standing = new TreeSet<>(before.standing());
        for (boolean v6 : FAMILIES) {
            for (var set : FilterSet.values()) {
                var old = of(before.standing(), set, v6);
                var isReshaped = table.reshaped().contains(set.in(v6));
                var isSmall = set.sides == 1;
                if (isReshaped || (isSmall && !old.equals(of(after.standing(), set, v6)))) {
                    text.append("flush set %s %s\n".formatted(TABLE, set.in(v6)));
                    standing.removeAll(old);
                }
            }
        }
        elements("delete", text, group(minus(standing, after.standing())));
        elements("add", text, group(minus(after.standing(), standing)));
        coveredElements("delete", text, minus(before.covered(), after.covered()));
        coveredElements("add", text, minus(after.covered(), before.covered()));
        return text.toString();
    }

    private static SortedSet<Element> of(SortedSet<Element> elements, FilterSet set, boolean v6) {
        return elements.stream()
                .filter(each -> each.set() == set && each.isV6() == v6)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private static SortedSet<Element> minus(SortedSet<Element> all, SortedSet<Element> those) {
        var left = new TreeSet<>(all);
        left.removeAll(those);
        return left;
    }

    private static Map<String, List<String>> group(SortedSet<Element> elements) {
        return elements.stream()
                .collect(
                        Collectors.groupingBy(
                                each -> each.set().in(each.isV6()),
                                TreeMap::new,
                                Collectors.mapping(
                                        each -> each.box().toString(), Collectors.toList())));
    }

    private static Map<String, List<String>> counted(Map<DeniedPair, NftCounter> strangers) {
        var elements = new TreeMap<String, List<String>>();
        strangers.forEach((ends, count) ->
                elements.computeIfAbsent(DeniedPair.set(ends.from().isV6()), _ -> new ArrayList<>())
                        .add(
                                "%s . %s counter packets %d bytes %d"
                                        .formatted(
                                                ends.from().base(),
                                                ends.to().base(),
                                                count.packets(),
                                                count.bytes())));
        return elements;
    }

    private static void coveredElements(
            String verb, StringBuilder text, SortedSet<Element> elements) {
        var byName =
                elements.stream()
                        .collect(
                                Collectors.groupingBy(
                                        each -> covered(each.isV6()),
                                        TreeMap::new,
                                        Collectors.mapping(
                                                NftScript::coveredElement, Collectors.toList())));
        elements(verb, text, byName);
    }

    private static String coveredElement(Element element) {
        var sides = element.box().sides();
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
                var some = all.subList(from, Math.min(from + ELEMENTS_PER_LINE, all.size()));
                text.append(
                        "%s element %s %s { %s }\n"
                                .formatted(verb, TABLE, name, String.join(", ", some)));
            }
        });
    }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft.policy;

import io.selvedge.driver.netlink.Netlink;
import io.selvedge.driver.netlink.NetlinkMessage;
import io.selvedge.driver.netlink.NetlinkRequest;
import io.selvedge.driver.nft.policy.PolicyTableState.Element;
import io.selvedge.driver.nft.policy.PolicyTableState.Family;
import io.selvedge.driver.nft.policy.PolicyTableState.SetType;
import io.selvedge.model.Bytes;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * Reads and writes the policy tables over netlink (linux/netfilter/nf_tables.h). Unlike nft(8), it
 * does not read all chains and sets of the host before each change.
 */
record PolicyNetlinkClient(Netlink netlink) {
    private static final int NFTABLES = 10;
    private static final int BATCH_BEGIN = 0x10;
    private static final int BATCH_END = 0x11;
    private static final int GET_TABLE = 1;
    private static final int NEW_CHAIN = 3;
    private static final int GET_CHAIN = 4;
    private static final int DELETE_CHAIN = 5;
    private static final int NEW_RULE = 6;
    private static final int GET_RULE = 7;
    private static final int DELETE_RULE = 8;
    private static final int NEW_SET = 9;
    private static final int GET_SET = 10;
    private static final int DELETE_SET = 11;
    private static final int NEW_ELEMENTS = 12;
    private static final int GET_ELEMENTS = 13;
    private static final int DELETE_ELEMENTS = 14;
    private static final int GET_OBJECT = 19;

    /** NLM_F_CREATE and NLM_F_APPEND. */
    private static final int APPEND = 0xc00;

    private static final int ANONYMOUS_SET = 1;
    private static final int INTERVAL_SET = 4;
    private static final int INTERVAL_END = 1;

    /** The number of elements that always fits into the 64 KiB of one netlink attribute. */
    private static final int MAX_ELEMENTS_PER_MESSAGE = 200;

    /** Reads a table. It is empty if the table does not exist. */
    PolicyTableState read(Family family) throws IOException {
        var state = new PolicyTableState();
        if (!exists(family)) {
            return state;
        }
        dump(
                GET_CHAIN,
                family,
                chain -> state.chains().put(chain.get(3).text(), new ArrayList<>()));
        dump(
                GET_RULE,
                family,
                rule ->
                        state.chains()
                                .computeIfAbsent(rule.get(2).text(), _ -> new ArrayList<>())
                                .add(new PolicyRule(comment(rule.get(7).bytes()), Bytes.EMPTY)));
        var names = new ArrayList<String>();
        dump(
                GET_SET,
                family,
                set -> {
                    if ((set.get(3).number() & ANONYMOUS_SET) == 0) {
                        names.add(set.get(2).text());
                    }
                });
        for (var name : names) {
            state.sets().put(name, elements(family, name));
        }
        return state;
    }

    boolean exists(Family family) throws IOException {
        return netlink.hasTable(family.number, NftPolicyTable.NAME);
    }

    /** Returns the chains that packets reach from a hook and that accept packets by default. */
    Set<String> activeBaseChains(Family family) throws IOException {
        var active = new HashSet<String>();
        if (exists(family)) {
            dump(
                    GET_CHAIN,
                    family,
                    chain -> {
                        if (chain.get(5).number() == PolicyRule.ACCEPT) {
                            active.add(chain.get(3).text());
                        }
                    });
            netlink.execute(
                    start(new NetlinkRequest(), GET_TABLE, NetlinkRequest.ACK, family),
                    table -> {
                        boolean dormant = (table.get(2).number() & 1) != 0;
                        if (dormant) {
                            active.clear();
                        }
                    });
        }
        return active;
    }

    Set<Element> elements(Family family, String set) throws IOException {
        var elements = new HashSet<Element>();
        var ends = new TreeSet<Bytes>(PolicyNetlinkClient::compareKeys);
        netlink.execute(
                start(new NetlinkRequest(), GET_ELEMENTS, NetlinkRequest.DUMP, family).text(2, set),
                reply -> {
                    for (var each : reply.get(3).attributes()) {
                        var key = Bytes.of(each.get(1).get(1).bytes());
                        var verdict = each.get(2).get(2);
                        if (each.get(3).number() == INTERVAL_END) {
                            ends.add(key);
                        } else {
                            elements.add(new Element(key, Bytes.EMPTY, verdict.get(2).text()));
                        }
                    }
                });
        if (ends.isEmpty()) {
            return elements;
        }
        var intervals = new HashSet<Element>();
        for (var start : elements) {
            var end = ends.higher(start.key());
            intervals.add(new Element(start.key(), end == null ? Bytes.EMPTY : end, ""));
        }
        return intervals;
    }

    /** Returns the number of packets of each named counter. */
    Map<String, Long> counters(Family family) throws IOException {
        var packets = new HashMap<String, Long>();
        dump(
                GET_OBJECT,
                family,
                counter ->
                        packets.put(
                                counter.get(2).text(),
                                new BigInteger(1, counter.get(4).get(2).bytes()).longValue()));
        return packets;
    }

    /** Turns one state into another in one transaction, and returns the number of operations. */
    int write(Map<Family, PolicyTableState> from, Map<Family, PolicyTableState> to)
            throws IOException {
        var request = new NetlinkRequest().message(BATCH_BEGIN, 0, 0, NFTABLES);
        int operations = 0;
        for (var table : to.entrySet()) {
            var installed = from.getOrDefault(table.getKey(), new PolicyTableState());
            operations +=
                    new TableWriter(request, table.getKey()).write(installed, table.getValue());
        }
        if (operations > 0) {
            netlink.execute(request.acknowledged().message(BATCH_END, 0, 0, NFTABLES), _ -> {});
        }
        return operations;
    }

    /** Appends the messages for one table to a transaction. */
    private static final class TableWriter {
        private final NetlinkRequest request;
        private final Family family;
        private int operations;

        TableWriter(NetlinkRequest request, Family family) {
            this.request = request;
            this.family = family;
        }

        /** Creates each object before its first reference, and deletes it after its last one. */
        int write(PolicyTableState from, PolicyTableState to) {
            var rewritten = new ArrayList<>(minus(to.chains().keySet(), from.chains().keySet()));
            rewritten.forEach(chain -> message(NEW_CHAIN, NetlinkRequest.CREATE).text(3, chain));
            from.chains()
                    .forEach((chain, rules) -> {
                        var desired = to.chains().get(chain);
                        if (desired == null || !haveSameComments(rules, desired)) {
                            message(DELETE_RULE, 0).text(2, chain);
                            rewritten.add(chain);
                        }
                    });
            to.sets()
                    .forEach((set, desired) -> {
                        var installed = from.sets().get(set);
                        if (installed == null) {
                            createSet(set);
                            writeElements(NEW_ELEMENTS, set, List.copyOf(desired));
                        } else if (!installed.equals(desired)) {
                            writeElements(DELETE_ELEMENTS, set, minus(installed, desired));
                            writeElements(NEW_ELEMENTS, set, minus(desired, installed));
                        }
                    });
            for (var chain : rewritten) {
                to.chains().getOrDefault(chain, List.of()).forEach(rule -> appendRule(chain, rule));
            }
            minus(from.sets().keySet(), to.sets().keySet())
                    .forEach(set -> message(DELETE_SET, 0).text(2, set));
            minus(from.chains().keySet(), to.chains().keySet())
                    .forEach(chain -> message(DELETE_CHAIN, 0).text(3, chain));
            return operations;
        }

        private void appendRule(String chain, PolicyRule rule) {
            var comment = "\0%c%s\0".formatted(rule.comment().length() + 1, rule.comment());
            message(NEW_RULE, APPEND)
                    .text(2, chain)
                    .nested(4, rule.expressions().toArray())
                    .put(7, comment.getBytes(StandardCharsets.US_ASCII));
        }

        /** Creates a set with the type numbers of nft(8), which needs them to list the set. */
        private void createSet(String set) {
            boolean v6 = SetType.isV6(set);
            int type = v6 ? 8 : 7;
            int length = v6 ? 16 : 4;
            boolean ports = SetType.PORTS.isTypeOf(set);
            message(NEW_SET, NetlinkRequest.CREATE)
                    .text(2, set)
                    .number(3, SetType.CIDRS.isTypeOf(set) ? INTERVAL_SET : 0)
                    .number(4, ports ? type << 12 | 12 << 6 | 13 : type)
                    .number(5, ports ? length + 8 : length)
                    .number(10, operations);
        }

        private void writeElements(int type, String set, List<Element> elements) {
            var sorted = new ArrayList<>(elements);
            if (SetType.CIDRS.isTypeOf(set)) {
                // The kernel accepts an interval without an end only as the last element.
                sorted.sort(Comparator.comparing(Element::key, PolicyNetlinkClient::compareKeys));
            }
            for (int at = 0; at < sorted.size(); at += MAX_ELEMENTS_PER_MESSAGE) {
                int flags = type == NEW_ELEMENTS ? NetlinkRequest.CREATE : 0;
                start(request, type, flags, family).text(2, set).begin(3);
                sorted.subList(at, Math.min(sorted.size(), at + MAX_ELEMENTS_PER_MESSAGE))
                        .forEach(element -> writeElement(type, element));
                request.end();
            }
            operations += sorted.size();
        }

        private void writeElement(int type, Element element) {
            request.begin(1).begin(1).put(1, element.key().toArray()).end();
            if (type == NEW_ELEMENTS && !element.chain().isEmpty()) {
                PolicyRule.writeVerdict(request.begin(2), PolicyRule.JUMP, element.chain());
                request.end();
            }
            request.end();
            if (element.end().size() > 0) {
                request.begin(1).begin(1).put(1, element.end().toArray()).end();
                request.number(3, INTERVAL_END).end();
            }
        }

        private NetlinkRequest message(int type, int flags) {
            operations++;
            return start(request, type, flags, family);
        }
    }

    private static boolean haveSameComments(List<PolicyRule> one, List<PolicyRule> other) {
        return one.equals(other) || comments(one).equals(comments(other));
    }

    static List<String> comments(List<PolicyRule> rules) {
        return rules.stream().map(PolicyRule::comment).toList();
    }

    private static <T> List<T> minus(Set<T> all, Set<T> excluded) {
        return all.stream().filter(each -> !excluded.contains(each)).toList();
    }

    private static int compareKeys(Bytes one, Bytes other) {
        return Arrays.compareUnsigned(one.toArray(), other.toArray());
    }

    /** Decodes the user data of a rule: a type, a length and a null-terminated comment. */
    private static String comment(byte[] data) {
        return data.length < 3 ? "" : new String(data, 2, data.length - 3, StandardCharsets.UTF_8);
    }

    private void dump(int type, Family family, Consumer<NetlinkMessage> objects)
            throws IOException {
        netlink.execute(
                start(new NetlinkRequest(), type, NetlinkRequest.DUMP, family),
                reply -> {
                    // The kernel does not filter every type of object by table.
                    if (reply.get(1).text().equals(NftPolicyTable.NAME)) {
                        objects.accept(reply);
                    }
                });
    }

    private static NetlinkRequest start(
            NetlinkRequest request, int type, int flags, Family family) {
        return request.message(NFTABLES << 8 | type, flags, family.number, 0)
                .text(1, NftPolicyTable.NAME);
    }
}

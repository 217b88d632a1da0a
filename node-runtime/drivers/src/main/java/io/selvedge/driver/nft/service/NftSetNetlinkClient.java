// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft.service;

import io.selvedge.driver.netlink.Netlink;
import io.selvedge.driver.netlink.NetlinkRequest;
import io.selvedge.model.Bytes;
import java.io.IOException;
import java.util.Collection;
import java.util.Comparator;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Reads and writes the set elements of the Service table over netlink
 * (linux/netfilter/nf_tables.h).
 */
record NftSetNetlinkClient(Netlink netlink) {
    static final int NFTABLES = 10 << 8;

    private static final int BATCH_BEGIN = 0x10;
    private static final int BATCH_END = 0x11;
    private static final int NEWSETELEM = NFTABLES | 12;
    private static final int GETSETELEM = NFTABLES | 13;
    private static final int DELSETELEM = NFTABLES | 14;

    private static final int INET = 1;

    private static final int TABLE = 1;
    private static final int SET = 2;
    private static final int ELEMENTS = 3;
    private static final int ELEMENT = 1;
    private static final int KEY = 1;
    private static final int DATA = 2;
    private static final int KEY_END = 10;
    private static final int VALUE = 1;

    /** The maximum number of set elements in one netlink message. */
    private static final int MAX_ELEMENTS_PER_MESSAGE = 500;

    private static final Comparator<NftServiceElement> BY_SET =
            Comparator.comparing(NftServiceElement::set).thenComparing(NftServiceElement::v6);

    void read(NftServiceSet set, boolean v6, Consumer<NftServiceElement> consumer)
            throws IOException {
        netlink.execute(
                startMessage(new NetlinkRequest(), GETSETELEM, NetlinkRequest.DUMP, set, v6),
                reply -> {
                    for (var each : reply.get(ELEMENTS).attributes()) {
                        consumer.accept(
                                new NftServiceElement(
                                        set,
                                        v6,
                                        Bytes.of(each.get(KEY).get(VALUE).bytes()),
                                        Bytes.of(each.get(dataAttribute(set)).get(VALUE).bytes())));
                    }
                });
    }

    /**
     * Removes and adds set elements in one transaction. The whole transaction fails if an element
     * to remove is missing or an element to add already exists.
     */
    void write(Collection<NftServiceElement> remove, Collection<NftServiceElement> add)
            throws IOException {
        var request = beginBatch();
        write(request, DELSETELEM, 0, remove);
        write(request, NEWSETELEM, NetlinkRequest.CREATE, add);
        commit(request);
    }

    /**
     * Removes set elements in one transaction, including elements that have expired since they were
     * read. The transaction first adds the elements, because the kernel can ignore a missing
     * element only since Linux 6.3 (NFT_MSG_DESTROYSETELEM).
     */
    void removeIfPresent(Set<NftServiceElement> elements) throws IOException {
        var request = beginBatch();
        write(request, NEWSETELEM, 0, elements);
        write(request, DELSETELEM, 0, elements);
        commit(request);
    }

    private static NetlinkRequest beginBatch() {
        return new NetlinkRequest().message(BATCH_BEGIN, 0, 0, NFTABLES >> 8);
    }

    private void commit(NetlinkRequest request) throws IOException {
        netlink.execute(request.acknowledged().message(BATCH_END, 0, 0, NFTABLES >> 8), _ -> {});
    }

    private static void write(
            NetlinkRequest request, int type, int flags, Collection<NftServiceElement> elements) {
        NftServiceElement first = null;
        int written = 0;
        for (var each : elements.stream().sorted(BY_SET).toList()) {
            if (first == null
                    || BY_SET.compare(first, each) != 0
                    || written++ == MAX_ELEMENTS_PER_MESSAGE) {
                if (first != null) {
                    request.end();
                }
                startMessage(request, type, flags, each.set(), each.v6()).begin(ELEMENTS);
                first = each;
                written = 1;
            }
            request.begin(ELEMENT).begin(KEY).put(VALUE, each.key().toArray()).end();
            int attribute = dataAttribute(each.set());
            if (attribute == KEY_END || (type == NEWSETELEM && each.data().size() > 0)) {
                request.begin(attribute).put(VALUE, each.data().toArray()).end();
            }
            request.end();
        }
        if (first != null) {
            request.end();
        }
    }

    private static int dataAttribute(NftServiceSet set) {
        return set == NftServiceSet.SOURCES ? KEY_END : DATA;
    }

    private static NetlinkRequest startMessage(
            NetlinkRequest request, int type, int flags, NftServiceSet set, boolean v6) {
        return request.message(type, flags, INET, 0)
                .text(TABLE, NftServiceTable.NAME)
                .text(SET, set.nftName(v6));
    }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ip;

import io.selvedge.driver.netlink.NetlinkMessage;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A change of nftables, as far as its netlink message says what was done to which table
 * (linux/netfilter/nf_tables.h). Not by {@code nft monitor}: that keeps the tables of all owners in
 * memory, and Debian 12's crashes.
 *
 * @param table its name, without the family
 * @param sender the netlink port of who did it
 */
record NftEvent(Kind kind, String table, int sender) {
    /** The attribute that names the table, in messages of all kinds. */
    private static final int TABLE = 1;

    enum Kind {
        /** A table, chain or rule is new, or another than it was. */
        RULED,
        /** A set is new, or elements of one. */
        FILLED,
        /** A table, chain or rule is gone. */
        UNRULED,
        /** A set is gone, elements of one, or an object. */
        REMOVED,
        /** The kernel says by itself that a quota is used up. */
        USED_UP
    }

    /** Those of a datagram that are of these kinds; a message that is cut off ends it. */
    static List<NftEvent> read(ByteBuffer datagram) {
        var events = new ArrayList<NftEvent>();
        for (var message : NetlinkMessage.all(datagram)) {
            var kind = kind(message.type() & 0xff, message.sender());
            if (kind != null) {
                events.add(new NftEvent(kind, message.get(TABLE).text(), message.sender()));
            }
        }
        return events;
    }

    private static @Nullable Kind kind(int type, int sender) {
        return switch (type) {
            case 0, 3, 6 -> Kind.RULED; // NFT_MSG_NEWTABLE, NEWCHAIN, NEWRULE
            case 9, 12 -> Kind.FILLED; // NEWSET, NEWSETELEM
            case 2, 5, 8, 26, 27, 28 -> Kind.UNRULED; // DEL and DESTROY of a table, chain or rule
            case 11, 14, 20, 29, 30, 31 -> Kind.REMOVED; // the same of a set, elements, an object
            case 18 -> sender == 0 ? Kind.USED_UP : null; // NEWOBJ
            default -> null;
        };
    }
}

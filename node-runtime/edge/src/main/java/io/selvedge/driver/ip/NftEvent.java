// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ip;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A change of nftables, as far as its netlink message says what was done to which table
 * (linux/netfilter/nf_tables.h).
 *
 * @param table its name, without the family
 */
record NftEvent(Kind kind, String table) {
    /** Of a message: nlmsghdr, then nfgenmsg. */
    private static final int HEAD = 20;

    private static final int TYPE_AT = 4;
    private static final int SENDER_AT = 12;

    private static final int ATTRIBUTE_HEAD = 4;

    /** The attribute that names the table, in messages of all kinds. */
    private static final int TABLE = 1;

    enum Kind {
        /** A table, chain or rule is new, or another than it was. */
        RULED,
        /** Something is gone, be it an element or all. */
        REMOVED,
        /** The kernel says by itself that a quota is used up. */
        USED_UP
    }

    /** Those of a datagram that are of these kinds; a message that is cut off ends it. */
    static List<NftEvent> read(ByteBuffer datagram) {
        var bytes = datagram.slice().order(ByteOrder.nativeOrder());
        var events = new ArrayList<NftEvent>();
        int at = 0;
        while (bytes.limit() - at >= HEAD) {
            int length = bytes.getInt(at);
            if (length < HEAD || length > bytes.limit() - at) {
                break;
            }
            var kind = kind(bytes.getShort(at + TYPE_AT) & 0xff, bytes.getInt(at + SENDER_AT));
            if (kind != null) {
                events.add(new NftEvent(kind, table(bytes, at + HEAD, at + length)));
            }
            at += aligned(length);
        }
        return events;
    }

    private static @Nullable Kind kind(int type, int sender) {
        return switch (type) {
            case 0, 3, 6 -> Kind.RULED; // NFT_MSG_NEWTABLE, NEWCHAIN, NEWRULE
            case 2, 5, 8, 11, 14, 20 -> Kind.REMOVED; // DEL of these, a set, elements, an object
            case 26, 27, 28, 29, 30, 31 -> Kind.REMOVED; // DESTROY of the same
            case 18 -> sender == 0 ? Kind.USED_UP : null; // NEWOBJ
            default -> null;
        };
    }

    private static String table(ByteBuffer bytes, int from, int end) {
        int at = from;
        while (end - at > ATTRIBUTE_HEAD) {
            int length = bytes.getChar(at);
            if (length <= ATTRIBUTE_HEAD || length > end - at) {
                break;
            }
            if (bytes.getChar(at + Character.BYTES) == TABLE) {
                var withoutZero = bytes.slice(at + ATTRIBUTE_HEAD, length - ATTRIBUTE_HEAD - 1);
                return StandardCharsets.UTF_8.decode(withoutZero).toString();
            }
            at += aligned(length);
        }
        return "";
    }

    private static int aligned(int length) {
        return (length + 3) & ~3;
    }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft.policy;

import io.selvedge.model.Bytes;
import io.selvedge.model.Cidr;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The installed or desired content of one policy table, as far as it is written over netlink, or
 * the part of that content that a change affects.
 *
 * @param chains the rules of each chain, by name
 * @param sets the elements of each set or map, by name
 */
record PolicyTableState(Map<String, List<PolicyRule>> chains, Map<String, Set<Element>> sets) {
    private static final int DEVICE_NAME_BYTES = 16;

    PolicyTableState() {
        this(new HashMap<>(), new HashMap<>());
    }

    /** The nftables family of a policy table. */
    enum Family {
        INET(1, "inet"),
        BRIDGE(7, "bridge");

        /** The NFPROTO_ constant. */
        final int number;

        /** The family and the name of the table, as nft(8) expects them. */
        final String table;

        Family(int number, String keyword) {
            this.number = number;
            this.table = keyword + " " + NftPolicyTable.NAME;
        }
    }

    /** The type of a set that rules create on demand. The set's name starts with its type. */
    enum SetType {
        ADDRESSES("addresses"),
        CIDRS("cidrs"),
        PORTS("ports");

        private final String prefix;

        SetType(String prefix) {
            this.prefix = prefix;
        }

        String nftName(String name, boolean v6) {
            return prefix + (v6 ? "6_" : "4_") + name;
        }

        boolean isTypeOf(String nftName) {
            return nftName.startsWith(nftName("", false)) || nftName.startsWith(nftName("", true));
        }

        static boolean isV6(String nftName) {
            return nftName.charAt(nftName.indexOf('_') - 1) == '6';
        }
    }

    /**
     * An element of a set or a verdict map.
     *
     * @param end the first key after an interval; empty if there is none
     * @param chain the chain to which a map element jumps; empty in a set
     */
    record Element(Bytes key, Bytes end, String chain) {
        /** Concatenates fields, each of which must be padded to a multiple of four bytes. */
        static Element of(Bytes... fields) {
            var key = ByteBuffer.allocate(Arrays.stream(fields).mapToInt(Bytes::size).sum());
            Arrays.stream(fields).forEach(field -> key.put(field.toArray()));
            return new Element(Bytes.of(key.array()), Bytes.EMPTY, "");
        }

        static Element of(Cidr cidr) {
            var end = cidr.base().bytes().toArray();
            // Add one at the last bit of the prefix.
            int sum = 0x80 >> Math.floorMod(cidr.length() - 1, Byte.SIZE);
            for (int at = Math.floorDiv(cidr.length() - 1, Byte.SIZE); at >= 0; at--) {
                sum += Byte.toUnsignedInt(end[at]);
                end[at] = (byte) sum;
                sum >>= Byte.SIZE;
            }
            return new Element(cidr.base().bytes(), sum == 0 ? Bytes.of(end) : Bytes.EMPTY, "");
        }
    }

    /** Returns a device name as a field of a key. */
    static Bytes device(String name) {
        return Bytes.of(Arrays.copyOf(name.getBytes(StandardCharsets.UTF_8), DEVICE_NAME_BYTES));
    }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ipsec;

import io.selvedge.jvici.Message;
import io.selvedge.model.Cidr;
import io.selvedge.plan.IpsecResource.Connection;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.SortedSet;
import java.util.zip.CRC32;

/**
 * What a child says besides for ESP in the kernel. That holds a decrypted packet against the one
 * best policy for its addresses, and drops it if another peer's tunnel brought it: as when one
 * connector passes on what another could. So a peer that passes others' packets on has a mark of
 * its own, which its states set and its policies ask for; where nobody does, no packet is marked.
 * See ADR 5.
 */
final class XfrmChildConfig {
    /** Clear of the bits of kube-proxy, Calico and portmap. */
    private static final int MASK = 0x1fff;

    /**
     * In every mark, so that none is a small number that a rule of somebody's routing waits for.
     */
    private static final int DECRYPTED = 0x1000;

    /** Below the bit that the filter sets. */
    private static final int NUMBERS = 0x7ff;

    private XfrmChildConfig() {}

    /**
     * @param remote the child's selectors of the other end
     * @param device the id of the daemon's XFRM interface
     */
    static void add(
            Message.Builder child, Connection connection, SortedSet<Cidr> remote, int device) {
        boolean passesOn = remote.stream().noneMatch(XfrmChildConfig::isAddress);
        // Equal policies of two peers need one reqid; others' keep apart who shares a NAT.
        child.put("reqid", Long.toString(passesOn ? device : checksum(connection.remoteId())))
                .put("if_id_in", Integer.toString(device))
                .put("if_id_out", Integer.toString(device));
        if (connection.transit() != null) {
            var mark = "0x%x/0x%x".formatted(DECRYPTED + (passesOn ? number(connection) : 0), MASK);
            child.put("mark_in", mark).put("set_mark_in", mark);
        }
    }

    private static long checksum(String name) {
        var sum = new CRC32();
        sum.update(name.getBytes(StandardCharsets.UTF_8));
        return sum.getValue();
    }

    /** From 1 to 2047, by the peer's fabric address: those are given out in a row. */
    private static int number(Connection connection) {
        long sum =
                connection.remoteSelectors().stream()
                        .filter(XfrmChildConfig::isAddress)
                        .mapToLong(XfrmChildConfig::end)
                        .sum();
        return 1 + (int) (sum % NUMBERS);
    }

    /** The last 16 bits of an address. */
    static int end(Cidr address) {
        var bytes = ByteBuffer.wrap(address.base().bytes().toArray());
        return bytes.getChar(bytes.limit() - Character.BYTES);
    }

    static boolean isAddress(Cidr selector) {
        return selector.length() == selector.base().bits();
    }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ipsec;

import io.selvedge.model.Cidr;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * "From anywhere, to any address of ours", for a connection that waits for its peer.
 *
 * <p>For each IKE_SA_INIT strongSwan sorts all connections by how closely their addresses match,
 * and each passes all before it that match as well or better: among equals, the square of their
 * number. So later ones name the same addresses in longer prefixes, which match more closely, and
 * pass those of their own rank alone.
 *
 * @param local its {@code local_addrs}
 * @param remote its {@code remote_addrs}
 */
record WildcardAddress(List<String> local, List<String> remote) {
    /** Connections of one rank. */
    static final int ALIKE = 256;

    /** Of a higher one, the prefixes would cost what they save. */
    static final int RANK_MAX = 7;

    private static final List<Cidr> ALL = List.of(Cidr.parse("0.0.0.0/0"), Cidr.parse("::/0"));

    /** For a daemon that holds so many connections already. */
    static WildcardAddress after(int connections) {
        int rank = Math.min(connections / ALIKE, RANK_MAX);
        // A bit of the remote prefix weighs as two of the local one.
        return new WildcardAddress(inPrefixesOf(rank % 2), inPrefixesOf(rank / 2));
    }

    private static List<String> inPrefixesOf(int bits) {
        var prefixes =
                ALL.stream()
                        .filter(_ -> bits > 0)
                        .flatMap(all ->
                                LongStream.range(0, all.blocks(bits))
                                        .mapToObj(index -> all.block(bits, index).toString()));
        return Stream.concat(Stream.of("%any"), prefixes).toList();
    }
}

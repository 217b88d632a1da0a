// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ipsec;

import io.selvedge.model.Cidr;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * The address lists that make a responder connection accept IKE from any remote address on any
 * local address.
 *
 * <p>For each IKE_SA_INIT, strongSwan sorts all connections by how closely their addresses match.
 * Sorting takes quadratic time in the number of connections that match equally well. To limit that
 * number, connections are split into groups (ranks). Each group writes "any address" with a
 * different prefix length, such as {@code 0.0.0.0/1} plus {@code 128.0.0.0/1}, so different groups
 * never match equally well.
 *
 * @param local the value of {@code local_addrs}
 * @param remote the value of {@code remote_addrs}
 */
record IkeWildcardAddresses(List<String> local, List<String> remote) {
  /**
   * The number of connections in one group (rank) that writes "any address" with the same prefixes.
   * Small groups speed up strongSwan's sorting of the connections that match an IKE request.
   */
  static final int CONNECTIONS_PER_RANK = 256;

  /**
   * The highest group number (rank) for connections that accept any address. Higher ranks need more
   * prefixes to express "any address". Above this rank, strongSwan would spend as much time
   * matching those prefixes as the grouping saves in sorting.
   */
  static final int MAX_RANK = 7;

  private static final List<Cidr> DEFAULT_PREFIXES =
      List.of(Cidr.parse("0.0.0.0/0"), Cidr.parse("::/0"));

  /**
   * Returns the wildcard addresses for the next connection of a daemon that has already loaded the
   * given number of connections.
   */
  static IkeWildcardAddresses forNextConnection(int connections) {
    int rank = Math.min(connections / CONNECTIONS_PER_RANK, MAX_RANK);
    // In strongSwan's ranking, one bit of the remote prefix counts as much as two bits of the
    // local prefix.
    return new IkeWildcardAddresses(inPrefixesOf(rank % 2), inPrefixesOf(rank / 2));
  }

  private static List<String> inPrefixesOf(int bits) {
    var prefixes =
        DEFAULT_PREFIXES.stream()
            .filter(_ -> bits > 0)
            .flatMap(all ->
                LongStream.range(0, all.blocks(bits))
                    .mapToObj(index -> all.block(bits, index).toString()));
    return Stream.concat(Stream.of("%any"), prefixes).toList();
  }
}

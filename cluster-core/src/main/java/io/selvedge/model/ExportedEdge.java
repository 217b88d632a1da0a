// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Describes an edge in a shared Community to the edges of other clusters, so that they can
 * establish direct tunnels to it. Each connector of the edge's cluster publishes its own copy in
 * the {@link ReplicationScope.OfExports} scope. The edge's pod CIDRs come from the cluster's
 * profile.
 *
 * @param ikeKey null if the edge accepts no direct tunnels any more, for example because its key is
 *     revoked
 * @param publicAddresses the underlay addresses at which the edge accepts IKE without hole punching
 * @param publicPort the UDP port that is forwarded to port 4500 of the edge; 0 for the standard IKE
 *     ports
 * @param mapping the edge's NAT mapping, or null if it is not known
 */
public record ExportedEdge(
    String name,
    @Nullable IkeKey ikeKey,
    List<IpAddress> publicAddresses,
    int publicPort,
    @Nullable NatMapping mapping)
    implements Payload {

  private static final int MAX_IKE_KEY_BYTES = 1_024;

  public ExportedEdge {
    if (publicAddresses.size() > Payload.Endpoint.MAX_ADDRESSES) {
      throw new IllegalArgumentException(
          "an edge can have at most %d public addresses".formatted(Payload.Endpoint.MAX_ADDRESSES));
    }
    if (ikeKey != null && ikeKey.spki().size() > MAX_IKE_KEY_BYTES) {
      throw new IllegalArgumentException(
          "an IKE key can have at most %d bytes".formatted(MAX_IKE_KEY_BYTES));
    }
    publicAddresses = List.copyOf(publicAddresses);
  }

  /** Returns the subject of the record that describes an edge of a cluster. */
  public static RecordSubjectId subject(String cluster, String name) {
    return new RecordSubjectId(cluster, "edge:" + Digests.shortHex(name));
  }

  /** Returns the record that replaces this record once the edge accepts no direct tunnels. */
  public ExportedEdge withdrawn() {
    return new ExportedEdge(name, null, List.of(), 0, null);
  }

  @Override
  public RecordType type() {
    return RecordType.EXPORTED_EDGE;
  }
}

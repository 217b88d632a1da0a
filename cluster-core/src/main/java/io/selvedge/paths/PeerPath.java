// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths;

import io.selvedge.plan.ConnectorEndpoint;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The path that packets to a peer currently take.
 *
 * @param ikeIds the ids of the IKE SAs with the peer itself, even while traffic uses the relay;
 *     without a direct tunnel, those of the end-to-end tunnel
 */
public record PeerPath(
    String peer,
    State state,
    PathType type,
    List<Long> ikeIds,
    List<Long> childIds,
    long sinceMillis,
    Details details) {
  public PeerPath {
    ikeIds = List.copyOf(ikeIds);
    childIds = List.copyOf(childIds);
  }

  /**
   * Additional details about the path to a peer.
   *
   * @param relay the name of the relaying node, or null if the path is not relayed
   * @param standby for a connector, whether another connector currently handles the relayed traffic
   * @param transport the transport of the tunnel to the next hop
   * @param postQuantum whether the direct tunnel, or the end-to-end tunnel of a relayed path, has
   *     ML-KEM
   * @param endToEndBlocked whether the direct path works, but no end-to-end tunnel can be
   *     established
   */
  public record Details(
      @Nullable String relay,
      boolean standby,
      ConnectorEndpoint.Transport transport,
      boolean postQuantum,
      boolean endToEndBlocked) {
    public static final Details NONE =
        new Details(null, false, ConnectorEndpoint.Transport.UDP, false, false);
  }

  public PeerPath withSince(long millis) {
    return new PeerPath(peer, state, type, ikeIds, childIds, millis, details);
  }

  public boolean isSamePath(PeerPath other) {
    return state == other.state && type == other.type;
  }

  /** The connection state of the path to a peer. */
  public enum State {
    UP,
    CONNECTING,
    DOWN
  }

  /** The kind of path that packets to a peer take. */
  public enum PathType {
    DIRECT,
    LAN,
    RELAY,
    NONE
  }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import java.io.IOException;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The verified claims of a Kubernetes service account token that is bound to a node (KEP-4193).
 *
 * @param id identifies the token, regardless of how it is encoded
 * @param nodeUid the UID of the Node that the token is bound to, or that its pod runs on
 * @param isAuthority whether the token belongs to the authority's pod, on a Node that the Fabric
 *     lists as an authority node
 */
public record BoundServiceAccountToken(
    String id, Instant issued, String node, String nodeUid, boolean isAuthority) {
  /** Verifies tokens with Kubernetes. Implementations must be thread-safe. */
  @FunctionalInterface
  public interface TokenReviewer {
    /**
     * Verifies a token and returns its claims. May block for several seconds.
     *
     * @throws io.selvedge.join.JoinRejectedException if the token is not an agent token for this
     *     fabric; any other failure may be temporary
     */
    BoundServiceAccountToken of(String token) throws IOException;
  }

  /** Looks up the current Kubernetes Nodes. Implementations must be thread-safe. */
  @FunctionalInterface
  public interface NodeLookup {
    /**
     * Returns the UID of a token's Node, or null if the Node does not exist. May block for several
     * seconds.
     */
    @Nullable String uidOf(BoundServiceAccountToken token) throws IOException;
  }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import io.selvedge.authority.files.AuthorityFiles;
import io.selvedge.intent.manifest.NodeManifestParser;
import io.selvedge.join.JoinRejectedException;
import io.selvedge.join.JoinRequest;
import io.selvedge.model.Intent;
import io.selvedge.model.NodeRole;
import io.selvedge.model.PrivilegeLevel;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a host may join with a Kubernetes service account token. The token must be bound
 * to the Node that the host joins as. That Node must still exist with the same UID, be part of the
 * desired state, and have an approved role. Only the token of the authority's pod admits a node
 * that runs the authority, and the Fabric's list of such nodes approves that role.
 *
 * @param intentSupplier supplies the desired state in effect, or null if there is none yet
 */
public record ServiceAccountJoinValidator(
    BoundServiceAccountToken.TokenReviewer review,
    BoundServiceAccountToken.NodeLookup nodes,
    Supplier<@Nullable Intent> intentSupplier) {
  /** Rejects all tokens, for nodes that accept only invitations. */
  public static final ServiceAccountJoinValidator NONE =
      new ServiceAccountJoinValidator(
          _ -> {
            throw new JoinRejectedException(
                "token enrollment is disabled on this cloud node; enable"
                    + " selvedge.node.authority.tokens.accepted in its configuration");
          },
          _ -> null,
          () -> null);

  BoundServiceAccountToken verify(JoinRequest request, NodeEnrollmentAdmin enrollment)
      throws IOException {
    var token = review.of(new String(request.secret().toArray(), StandardCharsets.UTF_8));
    if (!token.node().equals(request.node())) {
      throw new JoinRejectedException(
          "this token is bound to node %s and cannot be used to join as %s"
              .formatted(token.node(), request.node()));
    }
    if (!token.nodeUid().equals(nodes.uidOf(token))) {
      throw new JoinRejectedException(
          ("this token is bound to Node %s with UID %s, which no longer"
                  + " exists; a recreated Node needs a new token")
              .formatted(token.node(), token.nodeUid()));
    }
    if (token.isAuthority()) {
      if (!AuthorityFiles.isShared(enrollment.authority().path())) {
        throw new IOException(
            ("%s cannot run the authority while its state is in the embedded database; set the Helm"
                    + " value cluster.databaseSecret, and check 'selvedge doctor'")
                .formatted(token.node()));
      }
      enrollment.authority().registrationStore().approve(token.node(), PrivilegeLevel.AUTHORITY);
    }
    var intent = intentSupplier.get();
    var node = intent == null ? null : intent.nodes().get(token.node());
    if (intent == null
        || node == null
        || (token.isAuthority() && !node.roles().contains(NodeRole.CLOUD))) {
      throw new IOException(
          "the authority has not accepted Node %s; check 'kubectl describe node %1$s' and try again"
              .formatted(token.node()));
    }

    if (node.roles().contains(NodeRole.CLOUD) && !token.isAuthority()) {
      throw new JoinRejectedException(
          ("%s is not an edge, and cloud nodes can join only by"
                  + " invitation; add the label %s, or run 'selvedge invite %1$s'")
              .formatted(node.name(), NodeManifestParser.EDGE));
    }
    enrollment.requireApprovedRole(intent, node.name());
    return token;
  }
}

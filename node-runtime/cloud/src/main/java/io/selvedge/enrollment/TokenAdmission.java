// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import io.selvedge.intent.manifest.NodeManifest;
import io.selvedge.join.JoinRefused;
import io.selvedge.join.JoinRequest;
import io.selvedge.model.Intent;
import io.selvedge.model.Role;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Who may join by a token: the edge or cloud agent that Kubernetes says it is bound to, while that
 * very Node is wanted.
 *
 * @param wanted the intent that counts now; null before there is any
 */
public record TokenAdmission(
        BoundToken.Review review, BoundToken.Nodes nodes, Supplier<@Nullable Intent> wanted) {
    /** Where invitations alone count. */
    public static final TokenAdmission NONE =
            new TokenAdmission(
                    _ -> {
                        throw new JoinRefused(
                                "this cloud node accepts no tokens: set selvedge.node.authority.tokens.accepted there");
                    },
                    _ -> null,
                    () -> null);

    BoundToken of(JoinRequest request) throws IOException {
        var token = review.of(new String(request.secret().toArray(), StandardCharsets.UTF_8));
        if (!token.node().equals(request.node())) {
            throw new JoinRefused(
                    "this token is of %s, and gets nothing for %s"
                            .formatted(token.node(), request.node()));
        }
        if (!token.nodeUid().equals(nodes.uidOf(token.node()))) {
            throw new JoinRefused(
                    "this token is of a Node %s that is gone (uid %s): one that was made anew needs a new token"
                            .formatted(token.node(), token.nodeUid()));
        }
        var intent = wanted.get();
        var node = intent == null ? null : intent.nodes().get(token.node());
        if (node == null) {
            throw new IOException(
                    "the Node %s does not count, or not yet: see 'kubectl describe node %1$s', and do the same again"
                            .formatted(token.node()));
        }

        if (node.roles().contains(Role.CLOUD)) {
            throw new JoinRefused(
                    "%s is no edge, and cloud nodes join by invitation alone: label it %s, or do 'selvedge invite %1$s'"
                            .formatted(node.name(), NodeManifest.EDGE));
        }
        return token;
    }
}

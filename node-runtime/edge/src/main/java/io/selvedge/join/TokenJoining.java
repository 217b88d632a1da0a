// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.join;

import com.fasterxml.jackson.jr.ob.JSON;
import io.selvedge.disk.AtomicFile;
import io.selvedge.file.BoundedFile;
import io.selvedge.file.SecretFile;
import io.selvedge.model.Bytes;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.node.settings.Identity;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Base64;
import java.util.Map;

/**
 * Enrolls this host as the Node that a Kubernetes service account token is bound to (KEP-4193).
 * <p>If the host is already enrolled as that Node, no request is sent, so the join can run before every start of the agent. An interrupted join can be repeated.
 * @param folder the enrollment directory; it is replaced if it belongs to a Node that has since been deleted
 */
public record TokenJoining(JoinEndpoint entrance, Path tokenFile, Path folder) {
    /**
     * The name of the file that stores the UID of the Node for which the keys were generated.
     */
    private static final String UID = "node-uid";

    /**
     * Joins the fabric if necessary, and returns the node's grant.
     */
    public NodeGrant join() throws IOException {
        takeOver();
        var token = BoundedFile.text(tokenFile, JoinRequest.SIZE_MAX).strip();
        var uid = claim(token, "uid");
        var name = claim(token, "name");
        if (Files.notExists(folder) || isAnothers(name, uid)) {
            var secret = Bytes.of(token.getBytes(StandardCharsets.UTF_8));
            var joining =
                    new InvitationJoin(
                            entrance.inviting(name, Instant.MAX, secret), beside("next"));
            joining.join(JoinClient.BY_TOKEN, joining.begin(UID, uid));
            takeOver();
        }
        return Identity.load(folder).grant();
    }

    /**
     * Returns whether the enrollment belongs to an earlier Node with the same name. An enrollment that was not created with a token has no UID, and is assigned to the current Node.
     */
    private boolean isAnothers(String name, String uid) throws IOException {
        var own = Identity.load(folder).grant().name();
        if (!own.equals(name)) {
            throw new JoinRefused(
                    ("this host is enrolled as node %s, but the token is bound to" + " node %s: to enroll with this token, remove %s")
                            .formatted(own, name, folder));
        }
        var file = folder.resolve(UID);
        if (Files.notExists(file)) {
            AtomicFile.writeSecret(file, uid);
        }
        return !SecretFile.text(file).equals(uid);
    }

    /**
     * Replaces the enrollment directory with the newly created one, if there is one. The previous directory stays in use until the new one is complete.
     */
    private void takeOver() throws IOException {
        var former = beside("former");
        if (Files.exists(beside("next"))) {
            if (Files.exists(folder)) {
                Files.move(folder, former);
            }
            Files.move(beside("next"), folder);
        }
        if (Files.exists(former)) {
            try (var files = Files.list(former)) {
                for (var file : files.toList()) {
                    Files.delete(file);
                }
            }
            AtomicFile.delete(former);
        }
    }

    private Path beside(String which) {
        return folder.resolveSibling("." + folder.getFileName() + "." + which);
    }

    /**
     * Returns a claim about the Node from the token, without verifying the token. The authority verifies it with the Kubernetes API.
     */
    private String claim(String token, String name) throws IOException {
        var parts = token.split("\\.", -1);
        if (parts.length == 3
                && JSON.std.anyFrom(Base64.getUrlDecoder().decode(parts[1]))
                        instanceof Map<?, ?> claims
                && claims.get("kubernetes.io") instanceof Map<?, ?> bound
                && bound.get("node") instanceof Map<?, ?> node
                && node.get(name) instanceof String value) {
            return value;
        }
        throw new JoinRefused(
                ("%s does not contain a token that is bound to a Node: use a" + " projected service account token of a pod")
                        .formatted(tokenFile));
    }
}

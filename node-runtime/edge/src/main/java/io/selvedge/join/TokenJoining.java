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
 * Makes of this machine the Node that a token of Kubernetes' is bound to (KEP-4193), unless it is
 * that already: then nobody is asked, so this may come before each start of an agent. Whatever
 * interrupts it, the same again goes on.
 *
 * @param folder that the node starts from; one of a Node that was deleted since is replaced
 */
public record TokenJoining(JoinEndpoint entrance, Path tokenFile, Path folder) {
    /** For which Node the keys were made. */
    private static final String UID = "node-uid";

    /** Gives what the node was granted, once its folder is whole. */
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

    /** A folder that came another way is of the Node that has its name now. */
    private boolean isAnothers(String name, String uid) throws IOException {
        var own = Identity.load(folder).grant().name();
        if (!own.equals(name)) {
            throw new JoinRefused(
                    "this machine is %s, and the token is of %s: remove %s if it is to be that"
                            .formatted(own, name, folder));
        }
        var file = folder.resolve(UID);
        if (Files.notExists(file)) {
            AtomicFile.writeSecret(file, uid);
        }
        return !SecretFile.text(file).equals(uid);
    }

    /** The former folder counts until the next is whole. */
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

    /** What a token says of its Node; whether that is true, Kubernetes tells the authority. */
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
                "%s holds no token that is bound to a Node: take one that a kubelet projects into a pod"
                        .formatted(tokenFile));
    }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.join;

import io.selvedge.model.Bytes;
import io.selvedge.model.RecordKey;
import java.time.Instant;
import java.util.List;

/**
 * Where machines ask to become nodes of a fabric, and by what they know that it is that one.
 * Nothing of it is secret.
 *
 * @param askAt addresses with ports, {@code host:port}
 * @param server SHA-256 over the public key that who answers there proves: each node has a
 *     certificate of the fabric's CA, so one of those would prove too little
 * @param root the key that says whom to trust
 * @param authority the key to which a node's keys are proven
 * @param ca SHA-256 over the certificate of the fabric's CA
 */
public record JoinEndpoint(
        String fabric,
        List<String> askAt,
        Bytes server,
        RecordKey root,
        RecordKey authority,
        Bytes ca) {
    public JoinEndpoint {
        askAt = List.copyOf(askAt);
    }

    /** Reads a {@link #text}, or that of an invitation. */
    public static JoinEndpoint parse(String text) {
        return Invitation.read(text, JoinEndpoint::of);
    }

    static JoinEndpoint of(Fields fields) {
        return new JoinEndpoint(
                fields.text("fabric"),
                List.of(fields.text("ask").split(",")),
                fields.bytes("server"),
                fields.recordKey("root"),
                fields.recordKey("authority"),
                fields.bytes("ca"));
    }

    /** As it is handed over. */
    public String text() {
        return Invitation.written(fields());
    }

    /** For one node, which knows a secret. */
    public Invitation inviting(String node, Instant until, Bytes secret) {
        return new Invitation(node, fabric, askAt, server, until, root, authority, ca, secret);
    }

    Fields fields() {
        return Fields.none()
                .with("fabric", fabric)
                .with("ask", String.join(",", askAt))
                .with("server", server)
                .with("root", root.bytes())
                .with("authority", authority.bytes())
                .with("ca", ca);
    }
}

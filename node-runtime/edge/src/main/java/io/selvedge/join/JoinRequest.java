// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.join;

import io.selvedge.model.Bytes;
import io.selvedge.model.RecordKey;
import java.util.regex.Pattern;

/**
 * What an invited machine says: the secret of its invitation, and its public keys with what proves
 * them. The same again is the same request.
 *
 * @param certificateRequest as {@link io.selvedge.pki.CertificateRequest} reads it
 * @param possession as {@link io.selvedge.replication.record.ProofOfPossession} has it
 */
public record JoinRequest(
        String node,
        Bytes secret,
        RecordKey recordKey,
        Bytes certificateRequest,
        Bytes possession) {
    /** Several times what one has. */
    public static final int SIZE_MAX = 8 * 1024;

    /** As manifests have them; files are named by them, too. */
    private static final Pattern NAME = Pattern.compile("[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?");

    public JoinRequest {
        if (!NAME.matcher(node).matches()) {
            throw new IllegalArgumentException("no node has such a name");
        }
    }

    /** Reads {@link #text}; an {@link IllegalArgumentException} says what is wrong in it. */
    public static JoinRequest parse(String text) {
        var fields = Fields.parse(text);
        return new JoinRequest(
                fields.text("node"),
                fields.bytes("secret"),
                fields.recordKey("record-key"),
                fields.bytes("certificate-request"),
                fields.bytes("possession"));
    }

    public String text() {
        return Fields.none()
                .with("node", node)
                .with("secret", secret)
                .with("record-key", recordKey.bytes())
                .with("certificate-request", certificateRequest)
                .with("possession", possession)
                .text();
    }

    @Override
    public String toString() {
        return "JoinRequest[%s, %s]".formatted(node, recordKey);
    }
}

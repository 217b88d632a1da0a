// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.join;

import io.selvedge.model.Bytes;
import io.selvedge.model.IkeKey;
import io.selvedge.model.RecordKey;
import io.selvedge.replication.record.Sha256;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.function.Function;

/**
 * What a machine has to know to become one certain node of one certain fabric, in one text. Whoever
 * has that text first is the node. All but its name, end and secret is the {@link JoinEndpoint}.
 */
public record Invitation(
        String node,
        String fabric,
        List<String> askAt,
        Bytes server,
        Instant until,
        RecordKey root,
        RecordKey authority,
        Bytes ca,
        Bytes secret) {
    private static final String PREFIX = "selvedge-join-";

    public Invitation {
        askAt = List.copyOf(askAt);
    }

    /** Reads a {@link #token}; line breaks that a terminal or a mail put in do no harm. */
    public static Invitation parse(String token) {
        if (read(token, fields -> fields.has("server") && !fields.has("node"))) {
            throw new IllegalArgumentException(
                    "this invites no certain node: name a token of Kubernetes' with --token-file");
        }
        return read(
                token,
                fields ->
                        JoinEndpoint.of(fields)
                                .inviting(
                                        fields.text("node"),
                                        fields.instant("until"),
                                        fields.bytes("secret")));
    }

    static <T> T read(String token, Function<Fields, T> as) {
        var whole = token.replaceAll("\\s", "");
        try {
            if (!whole.startsWith(PREFIX)) {
                throw new IllegalArgumentException("it does not begin with " + PREFIX);
            }
            byte[] text = Base64.getUrlDecoder().decode(whole.substring(PREFIX.length()));
            return as.apply(Fields.parse(new String(text, StandardCharsets.UTF_8)));
        } catch (IllegalArgumentException wrong) {
            throw new IllegalArgumentException(
                    "this is no whole invitation (%s): copy all that 'selvedge invite' printed"
                            .formatted(wrong.getMessage()),
                    wrong);
        }
    }

    /** The text that is handed over: letters, digits, {@code -} and {@code _}. */
    public String token() {
        var entrance = new JoinEndpoint(fabric, askAt, server, root, authority, ca);
        return written(
                entrance.fields().with("node", node).with("until", until).with("secret", secret));
    }

    static String written(Fields fields) {
        return PREFIX
                + Base64.getUrlEncoder()
                        .withoutPadding()
                        .encodeToString(fields.text().getBytes(StandardCharsets.UTF_8));
    }

    /** Of the key that a node proves in IKE and TLS: SHA-256 over its SubjectPublicKeyInfo. */
    public static Bytes fingerprint(IkeKey key) {
        return Sha256.of(key.spki());
    }

    @Override
    public String toString() {
        return "Invitation[%s of %s, until %s]".formatted(node, fabric, until);
    }
}

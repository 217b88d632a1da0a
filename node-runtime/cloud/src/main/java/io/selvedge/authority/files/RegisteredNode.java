// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority.files;

import io.selvedge.actors.allocation.NodeKeys;
import io.selvedge.model.Bytes;
import io.selvedge.model.IkeKey;
import io.selvedge.model.RecordKey;
import java.io.IOException;
import java.io.StringReader;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.spec.X509EncodedKeySpec;
import java.util.Collections;
import java.util.Properties;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * What one node is registered with: {@code record-key} (32 bytes), {@code ike-key} (DER
 * SubjectPublicKeyInfo) and, if it has one, {@code possession} (the proof of both for the
 * authority), in hexadecimal; and {@code revoked}, the record keys that it had and that count no
 * more. Revoked keys stay as its last ones until the authority has said so.
 *
 * @param keys the last ones; null when there are none, or when all is said of them
 */
public record RegisteredNode(@Nullable NodeKeys keys, SortedSet<RecordKey> revoked) {
    static final RegisteredNode NONE = new RegisteredNode(null, new TreeSet<>());

    private static final String RECORD_KEY = "record-key";
    private static final String REVOKED = "revoked";

    public RegisteredNode {
        revoked = Collections.unmodifiableSortedSet(new TreeSet<>(revoked));
    }

    /** Reads {@link #text}; an {@link IllegalArgumentException} says what is wrong in it. */
    static RegisteredNode parse(String text) throws IOException {
        var properties = new Properties();
        properties.load(new StringReader(text));
        var revoked = new TreeSet<RecordKey>();
        for (var key : properties.getProperty(REVOKED, "").split(",", -1)) {
            if (!key.isBlank()) {
                revoked.add(RecordKey.ofHex(key.strip()));
            }
        }
        boolean isBare = !revoked.isEmpty() && !properties.containsKey(RECORD_KEY);
        return new RegisteredNode(isBare ? null : keys(properties), revoked);
    }

    String text() {
        var text = new StringBuilder();
        if (keys != null) {
            text.append(
                    "record-key=%s\nike-key=%s\npossession=%s\n"
                            .formatted(
                                    keys.recordKey().hex(),
                                    keys.ikeKey(),
                                    keys.possession().hex()));
        }
        if (!revoked.isEmpty()) {
            text.append(
                    "revoked=%s\n"
                            .formatted(
                                    revoked.stream()
                                            .map(RecordKey::hex)
                                            .collect(Collectors.joining(","))));
        }
        return text.toString();
    }

    /** The keys that count, if any. */
    public @Nullable NodeKeys standing() {
        return isRevocationDue() ? null : keys;
    }

    /** Whether the authority has yet to say that the last keys are revoked. */
    public boolean isRevocationDue() {
        return keys != null && revoked.contains(keys.recordKey());
    }

    /** Whether the node had keys, and none of them counts. */
    boolean isRevoked() {
        return standing() == null && !revoked.isEmpty();
    }

    /** After its last keys were revoked. */
    public RegisteredNode withoutTrust() {
        if (keys == null) {
            return this;
        }
        var all = new TreeSet<>(revoked);
        all.add(keys.recordKey());
        return new RegisteredNode(keys, all);
    }

    /** After the authority said so: others may take their place. */
    public RegisteredNode withoutKeys() {
        return new RegisteredNode(null, revoked);
    }

    private static NodeKeys keys(Properties properties) {
        var ike = IkeKey.ofHex(required(properties, "ike-key"));
        try {
            KeyFactory.getInstance("EC")
                    .generatePublic(new X509EncodedKeySpec(ike.spki().toArray()));
        } catch (GeneralSecurityException noKey) {
            throw new IllegalArgumentException("ike-key: " + noKey.getMessage(), noKey);
        }
        return new NodeKeys(
                RecordKey.ofHex(required(properties, RECORD_KEY)),
                ike,
                Bytes.ofHex(properties.getProperty("possession", "").strip()));
    }

    private static String required(Properties properties, String name) {
        String value = properties.getProperty(name, "").strip();
        if (value.isEmpty()) {
            throw new IllegalArgumentException(name + " is missing");
        }
        return value;
    }
}

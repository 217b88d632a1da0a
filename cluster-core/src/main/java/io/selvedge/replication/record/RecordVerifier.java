// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.record;

import io.selvedge.model.Bytes;
import io.selvedge.model.RecordKey;
import java.util.LinkedHashMap;
import java.util.function.Predicate;
import org.bouncycastle.math.ec.rfc8032.Ed25519;
import org.bouncycastle.math.ec.rfc8032.Ed25519.PublicPoint;
import org.jspecify.annotations.Nullable;

/**
 * Whether a record's writer signed it (Ed25519, RFC 8032). Says nothing about whether the writer
 * may say so. Owned by one thread: it remembers parsed keys, a bounded number of them.
 */
public final class RecordVerifier implements Verifier, Predicate<SignedRecord> {
    private static final int KEYS_MAX = 1_024;

    private final LinkedHashMap<RecordKey, PublicPoint> keys = new LinkedHashMap<>(16, 0.75f, true);

    @Override
    public boolean test(SignedRecord record) {
        return verify(record);
    }

    /** False also when the 32 bytes of the key are no point of the curve. */
    @Override
    public boolean verify(RecordKey key, Bytes bytes, Bytes signature) {
        var point = signature.size() == Ed25519.SIGNATURE_SIZE ? point(key) : null;
        if (point == null) {
            return false;
        }
        byte[] message = bytes.toArray();
        return Ed25519.verify(signature.toArray(), 0, point, message, 0, message.length);
    }

    private @Nullable PublicPoint point(RecordKey key) {
        var known = keys.get(key);
        if (known == null) {
            known = Ed25519.validatePublicKeyPartialExport(key.bytes().toArray(), 0);
            if (known != null) {
                keys.put(key, known);
                if (keys.size() > KEYS_MAX) {
                    keys.pollFirstEntry();
                }
            }
        }
        return known;
    }
}

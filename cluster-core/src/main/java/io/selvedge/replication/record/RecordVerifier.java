// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.record;

import io.selvedge.model.Bytes;
import io.selvedge.model.RecordPublicKey;
import java.util.LinkedHashMap;
import java.util.function.Predicate;
import org.bouncycastle.math.ec.rfc8032.Ed25519;
import org.bouncycastle.math.ec.rfc8032.Ed25519.PublicPoint;
import org.jspecify.annotations.Nullable;

/**
 * Verifies the Ed25519 signatures (RFC 8032) of records. It does not check whether the writer is
 * authorized. Not thread-safe, because it caches a bounded number of parsed keys.
 */
public final class RecordVerifier implements SignatureVerifier, Predicate<SignedRecord> {
  private static final int KEYS_MAX = 1_024;

  private final LinkedHashMap<RecordPublicKey, PublicPoint> keys =
      new LinkedHashMap<>(16, 0.75f, true);

  @Override
  public boolean test(SignedRecord record) {
    return verify(record);
  }

  /**
   * Returns whether the signature is valid. Also returns false if the key is not a valid curve
   * point.
   */
  @Override
  public boolean verify(RecordPublicKey key, Bytes bytes, Bytes signature) {
    var point = signature.size() == Ed25519.SIGNATURE_SIZE ? point(key) : null;
    if (point == null) {
      return false;
    }
    byte[] message = bytes.toArray();
    return Ed25519.verify(signature.toArray(), 0, point, message, 0, message.length);
  }

  private @Nullable PublicPoint point(RecordPublicKey key) {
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

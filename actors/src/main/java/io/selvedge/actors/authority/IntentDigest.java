// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.authority;

import io.selvedge.model.Intent.FabricIntent;
import io.selvedge.model.PersistentSortedMap;
import java.math.BigInteger;
import org.jspecify.annotations.Nullable;

/**
 * Identifies a desired state. The digest is the sum of the SHA-256 hashes of the parts of that
 * state, so a change hashes only the changed parts. It orders the commands of the cloud nodes, and
 * no trust depends on it. Not thread-safe.
 *
 * <p>Services are represented only by their names. Their pods change constantly, and including the
 * pods would create a new revision in the Fabric entity for each change.
 */
final class IntentDigest {

  private static final BigInteger MODULUS = BigInteger.TWO.pow(256);

  private final FabricIntent fabric;
  private final IntentSnapshot snapshot;
  private final BigInteger sum;

  /** One hashed part. */
  private record HashedPart(String kind, String name, Object value) {}

  /** Computes the digest of a desired state, from the digest of any other state if possible. */
  IntentDigest(FabricIntent fabric, IntentSnapshot now, @Nullable IntentDigest earlier) {
    this.fabric = fabric;
    this.snapshot = now;
    var before = earlier == null ? IntentSnapshot.EMPTY : earlier.snapshot;
    var total = earlier == null ? BigInteger.ZERO : earlier.sum;
    if (earlier == null || !fabric.equals(earlier.fabric)) {
      total = total.add(hash("fabric", "", fabric));
      total = total.subtract(hash("fabric", "", earlier == null ? null : earlier.fabric));
    }
    for (var name : now.services().changedKeys(before.services())) {
      int sign =
          Boolean.compare(now.services().containsKey(name), before.services().containsKey(name));
      if (sign != 0) {
        total = total.add(hash("service", name, "").multiply(BigInteger.valueOf(sign)));
      }
    }
    this.sum =
        total
            .add(difference("node", now.nodes(), before.nodes()))
            .add(difference("keys", now.keys(), before.keys()))
            .add(difference("community", now.communities(), before.communities()))
            .mod(MODULUS);
  }

  private static <V> BigInteger difference(
      String kind, PersistentSortedMap<String, V> now, PersistentSortedMap<String, V> before) {
    var total = BigInteger.ZERO;
    for (var name : now.changedKeys(before)) {
      total =
          total.add(hash(kind, name, now.get(name))).subtract(hash(kind, name, before.get(name)));
    }
    return total;
  }

  private static BigInteger hash(String kind, String name, @Nullable Object value) {
    return value == null
        ? BigInteger.ZERO
        : new BigInteger(CanonicalTextEncoder.digest(new HashedPart(kind, name, value)), 16);
  }

  String text() {
    return sum.toString(16);
  }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.manifest;

import io.selvedge.intent.LastGoodManifestObjects;
import io.selvedge.model.Digests;
import java.util.HexFormat;

/**
 * Computes a hash of the desired state, so that a client that changes manifests can detect when the
 * authority has accepted them. The same manifests give the same hash in every process of one
 * release, regardless of their source files and of the addresses to which host names resolve.
 */
public final class IntentHash {
  private LastGoodManifestObjects current = LastGoodManifestObjects.EMPTY;

  /** The sum of the hashes of the current objects, which one object can update. */
  private long sum;

  public static String of(LastGoodManifestObjects good) {
    return new IntentHash().update(good);
  }

  /** Returns the hash, and visits only the objects that changed since the previous call. */
  String update(LastGoodManifestObjects good) {
    sum +=
        good.changedKeys(current).stream()
            .mapToLong(key -> hash(good, key) - hash(current, key))
            .sum();
    current = good;
    return Digests.shortHex(Long.toString(sum));
  }

  private static long hash(LastGoodManifestObjects good, String key) {
    var object = good.objects().get(key);
    return object == null
        ? 0
        : HexFormat.fromHexDigitsToLong(Digests.shortHex(object.manifest().text()));
  }
}

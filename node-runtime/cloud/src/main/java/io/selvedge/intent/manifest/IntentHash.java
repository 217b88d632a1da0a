// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.manifest;

import io.selvedge.intent.LastGoodObjects;

/**
 * Computes a hash of the desired state, so that a client that changes manifests can detect when the
 * authority has accepted them. The same objects give the same hash in every process of one release,
 * regardless of their source files and of the addresses to which host names resolve.
 */
public final class IntentHash {
    private IntentHash() {}

    public static String of(LastGoodObjects good) {
        return of(good, new ManifestTextCache());
    }

    static String of(LastGoodObjects good, ManifestTextCache texts) {
        texts.update(good);
        return texts.hash();
    }
}

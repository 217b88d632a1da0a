// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.manifest;

import io.selvedge.intent.LastGood;
import io.selvedge.model.Digests;

/**
 * A name for what is wanted, so that one who changes manifests can tell when an authority took
 * them: equal for the same objects in every process, wherever they stand and whatever the addresses
 * of host names are.
 */
public final class IntentHash {
    private IntentHash() {}

    public static String of(LastGood good) {
        return of(good, new ManifestTexts());
    }

    static String of(LastGood good, ManifestTexts texts) {
        return Digests.shortHex(String.join("\n", texts.of(good)));
    }
}

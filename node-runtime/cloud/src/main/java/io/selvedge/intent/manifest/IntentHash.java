// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.manifest;

import io.selvedge.intent.LastGood;
import io.selvedge.replication.record.Sha256;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;

/**
 * A name for what is wanted, so that one who changes manifests can tell when an authority took
 * them: equal for the same objects in every process, wherever they stand and whatever the addresses
 * of host names are.
 */
public final class IntentHash {
    private static final int BYTES = 8;

    private IntentHash() {}

    public static String of(LastGood good) {
        return of(good, new ManifestTexts());
    }

    static String of(LastGood good, ManifestTexts texts) {
        var text = String.join("\n", texts.of(good));
        var digest = Sha256.digest().digest(text.getBytes(StandardCharsets.UTF_8));
        return HexFormat.of().formatHex(digest, 0, BYTES);
    }
}

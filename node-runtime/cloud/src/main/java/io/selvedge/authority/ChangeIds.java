// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority;

import io.selvedge.model.Digests;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Assigns IDs to changes of the desired state. A manifest change is identified by the hash of the manifests, as in {@code selvedge apply}. A change of node keys only, such as a join or a revocation, gets an ID derived from the previous ID. Not thread-safe.
 */
final class ChangeIds {
    private @Nullable String wanted;
    private Map<String, ?> keys = Map.of();
    private @Nullable String last;

    @Nullable String of(@Nullable String wanted, Map<String, ?> keys) {
        if (last == null || !Objects.equals(wanted, this.wanted)) {
            last = wanted;
        } else if (!keys.equals(this.keys)) {
            var digest =
                    Digests.sha256()
                            .digest((last + keys.keySet()).getBytes(StandardCharsets.UTF_8));
            last = HexFormat.of().formatHex(digest, 0, 8);
        }
        this.wanted = wanted;
        this.keys = keys;
        return last;
    }
}

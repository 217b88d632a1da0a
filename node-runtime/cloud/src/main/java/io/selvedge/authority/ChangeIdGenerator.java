// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority;

import io.selvedge.actors.allocation.NodeKeys;
import io.selvedge.model.Digests;
import io.selvedge.model.PersistentSortedMap;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.Objects;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/**
 * Assigns IDs to changes of the desired state. A manifest change is identified by the hash of the
 * manifests, as in {@code selvedge apply}. A change of node keys only, such as a join or a
 * revocation, gets an ID derived from the previous ID. Not thread-safe.
 */
final class ChangeIdGenerator {
    private @Nullable String manifestHash;
    private PersistentSortedMap<String, NodeKeys> keys = PersistentSortedMap.empty();
    private @Nullable String lastId;

    @Nullable String idFor(@Nullable String manifestHash, SortedMap<String, NodeKeys> registered) {
        var keys = PersistentSortedMap.copyOf(registered);
        if (lastId == null || !Objects.equals(manifestHash, this.manifestHash)) {
            lastId = manifestHash;
        } else if (!keys.equals(this.keys)) {
            var digest =
                    Digests.sha256()
                            .digest(
                                    (lastId + keys.changedKeys(this.keys))
                                            .getBytes(StandardCharsets.UTF_8));
            lastId = HexFormat.of().formatHex(digest, 0, 8);
        }
        this.manifestHash = manifestHash;
        this.keys = keys;
        return lastId;
    }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.authority;

import io.selvedge.model.Bytes;
import io.selvedge.model.RecordKey;
import io.selvedge.replication.record.Sha256;
import io.selvedge.replication.record.Signer;

/** Signs fast, always the same, and nothing that anybody should believe. */
public record CheapSigner(RecordKey key) implements Signer {
    @Override
    public Bytes sign(Bytes bytes) {
        String half = Sha256.of(bytes).hex();
        return Bytes.ofHex(half + half);
    }
}

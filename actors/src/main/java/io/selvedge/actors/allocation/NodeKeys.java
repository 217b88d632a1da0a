// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.allocation;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.selvedge.model.Bytes;
import io.selvedge.model.IkeKey;
import io.selvedge.model.RecordPublicKey;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The public keys that a node is registered with.
 *
 * @param possession the node's proof to this authority that it has the private keys (see {@link
 *     io.selvedge.replication.record.ProofOfPossession}), or empty if the node provided no proof
 */
public record NodeKeys(
        RecordPublicKey recordKey,
        IkeKey ikeKey,
        @JsonInclude(JsonInclude.Include.NON_EMPTY) Bytes possession) {
    /**
     * Treats a null proof of possession as empty, because older journals do not contain this field.
     */
    public NodeKeys(RecordPublicKey recordKey, IkeKey ikeKey, @Nullable Bytes possession) {
        this.recordKey = recordKey;
        this.ikeKey = ikeKey;
        this.possession = Objects.requireNonNullElse(possession, Bytes.EMPTY);
    }

    public NodeKeys(RecordPublicKey recordKey, IkeKey ikeKey) {
        this(recordKey, ikeKey, Bytes.EMPTY);
    }
}

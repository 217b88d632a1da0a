// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.authority;

import io.selvedge.model.Bytes;
import io.selvedge.model.IkeKey;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.replication.record.ProofOfPossession;
import io.selvedge.replication.record.RecordVerifier;

/**
 * The public keys that a node was registered with.
 *
 * @param possession the node's {@link ProofOfPossession} for the authority, or empty if there is
 *     none
 */
public record Registration(RecordPublicKey recordKey, IkeKey ikeKey, Bytes possession) {
    public Registration(RecordPublicKey recordKey, IkeKey ikeKey) {
        this(recordKey, ikeKey, Bytes.EMPTY);
    }

    /**
     * Returns whether the proof of possession is either absent or valid for the given authority.
     */
    boolean hasNoInvalidProof(RecordPublicKey authority) {
        return possession.size() == 0
                || ProofOfPossession.verify(
                        authority, recordKey, ikeKey, possession, new RecordVerifier());
    }
}

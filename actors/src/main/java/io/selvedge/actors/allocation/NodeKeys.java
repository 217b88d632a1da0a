// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.allocation;

import io.selvedge.model.Bytes;
import io.selvedge.model.IkeKey;
import io.selvedge.model.RecordPublicKey;

/**
 * The public keys that a node is registered with.
 *
 * @param possession the node's proof to this authority that it has the private keys (see {@link
 *     io.selvedge.replication.record.ProofOfPossession}), or empty if the node provided no proof
 */
public record NodeKeys(RecordPublicKey recordKey, IkeKey ikeKey, Bytes possession) {

    public NodeKeys(RecordPublicKey recordKey, IkeKey ikeKey) {
        this(recordKey, ikeKey, Bytes.EMPTY);
    }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.authority;

import io.selvedge.model.Bytes;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.replication.record.Sha256;
import io.selvedge.replication.record.Signer;

/**
 * A fast, deterministic and insecure signer for tests. The signature is derived from the SHA-256
 * hash of the input alone.
 */
public record CheapSigner(RecordPublicKey key) implements Signer {
  @Override
  public Bytes sign(Bytes bytes) {
    String half = Sha256.of(bytes).hex();
    return Bytes.ofHex(half + half);
  }
}

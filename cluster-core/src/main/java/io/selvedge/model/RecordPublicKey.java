// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

/**
 * The 32-byte Ed25519 public key (RFC 8032) that verifies a writer's records. The key also
 * identifies the writer, so a record can be verified before the writer's grant is known. It is
 * separate from the node's {@link IkeKey}.
 */
public record RecordPublicKey(Bytes bytes) implements Comparable<RecordPublicKey> {
  public RecordPublicKey {
    if (bytes.size() != 32) {
      throw new IllegalArgumentException("an Ed25519 key must have 32 bytes, got " + bytes.size());
    }
  }

  public static RecordPublicKey ofHex(String hex) {
    return new RecordPublicKey(Bytes.ofHex(hex));
  }

  public String hex() {
    return bytes.hex();
  }

  @Override
  public int compareTo(RecordPublicKey other) {
    return bytes.compareTo(other.bytes);
  }

  @Override
  public String toString() {
    return hex();
  }
}

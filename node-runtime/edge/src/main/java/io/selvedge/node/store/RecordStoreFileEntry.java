// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.store;

import io.selvedge.model.Bytes;
import io.selvedge.wire.RecordCodec;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * One entry in a record store file. A frame consists of the body's length (big-endian), the kind,
 * the body, and an HMAC over these and the frame's location. The HMAC detects frames that were
 * altered, moved, or left over from an older file.
 */
record RecordStoreFileEntry(Kind kind, Bytes body) {
  private static final int HEADER_SIZE = 5;
  private static final int OVERHEAD = HEADER_SIZE + RecordStoreHmacKey.HMAC_SIZE;

  enum Kind {
    /** The body is a signed record. */
    RECORD(1),
    /** The body is the hash of a record to delete. */
    DROP(2),
    /** The last frame of a snapshot. The body is the number of records in the snapshot. */
    END(3);

    private final int number;

    Kind(int number) {
      this.number = number;
    }

    private static @Nullable Kind of(int number) {
      for (var kind : values()) {
        if (kind.number == number) {
          return kind;
        }
      }
      return null;
    }
  }

  static RecordStoreFileEntry end(long records) {
    return new RecordStoreFileEntry(
        Kind.END, Bytes.of(ByteBuffer.allocate(Long.BYTES).putLong(records).array()));
  }

  int size() {
    return OVERHEAD + body.size();
  }

  /** Encodes the frame, including its HMAC, for the given location. */
  byte[] encode(RecordStoreHmacKey key, RecordFileLocation location) {
    byte[] bytes =
        ByteBuffer.allocate(size())
            .putInt(body.size())
            .put((byte) kind.number)
            .put(body.toArray())
            .array();
    byte[] hmac = key.hmac(location, bytes, 0);
    System.arraycopy(hmac, 0, bytes, bytes.length - hmac.length, hmac.length);
    return bytes;
  }

  /**
   * Parses the frame at an offset without verifying its HMAC. Returns null if the header at that
   * offset is not plausible.
   */
  static @Nullable RecordStoreFileEntry parse(byte[] file, int offset) {
    if (file.length - offset < OVERHEAD) {
      return null;
    }
    var bytes = ByteBuffer.wrap(file);
    int length = bytes.getInt(offset);
    boolean fits =
        length > 0
            && length <= RecordCodec.RECORD_SIZE_MAX
            && length <= file.length - offset - OVERHEAD;
    var kind = Kind.of(bytes.get(offset + 4));
    if (!fits || kind == null) {
      return null;
    }
    byte[] body = new byte[length];
    bytes.get(offset + HEADER_SIZE, body);
    return new RecordStoreFileEntry(kind, Bytes.of(body));
  }
}

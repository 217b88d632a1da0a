// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.store;

import io.selvedge.disk.FileStorage;
import io.selvedge.model.Digests;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.random.RandomGenerator;
import java.util.zip.CRC32C;
import javax.crypto.Mac;
import org.jspecify.annotations.Nullable;

/**
 * The node-local HMAC key that authenticates stored records, so that their signatures need not be
 * verified again. The algorithm is HMAC-SHA-256, truncated to {@value #HMAC_SIZE} bytes. The key is
 * stored in a file with a checksum. Not thread-safe.
 */
final class RecordStoreHmacKey {
  static final String NAME = "store.key";
  static final int HMAC_SIZE = 16;

  private static final int KEY_SIZE = 32;

  private final Mac mac;

  private RecordStoreHmacKey(byte[] key) {
    mac = Digests.hmacSha256(key);
  }

  /** Reads the key from disk, or returns null if the key file is missing or corrupt. */
  static @Nullable RecordStoreHmacKey read(FileStorage disk) throws IOException {
    byte[] file;
    try {
      file = disk.read(NAME);
    } catch (NoSuchFileException none) {
      return null;
    }
    byte[] key = Arrays.copyOf(file, KEY_SIZE);
    return Arrays.equals(file, file(key)) ? new RecordStoreHmacKey(key) : null;
  }

  /** Generates a new key and writes it to disk. */
  static RecordStoreHmacKey generate(FileStorage disk, RandomGenerator random) throws IOException {
    byte[] key = new byte[KEY_SIZE];
    random.nextBytes(key);
    disk.replace(NAME, out -> out.write(file(key)));
    return new RecordStoreHmacKey(key);
  }

  /** Computes the HMAC over a frame's location and its bytes, which start at index {@code from}. */
  byte[] hmac(RecordFileLocation location, byte[] bytes, int from) {
    mac.update(
        ByteBuffer.allocate(17)
            .put((byte) location.file().part().number())
            .putLong(location.file().generation())
            .putLong(location.offset())
            .flip());
    mac.update(bytes, from, location.size() - HMAC_SIZE);
    return Arrays.copyOf(mac.doFinal(), HMAC_SIZE);
  }

  /**
   * Returns whether the frame whose bytes start at index {@code from} has a valid HMAC for the
   * given location.
   */
  boolean verify(RecordFileLocation location, byte[] bytes, int from) {
    int end = from + location.size();
    byte[] found = Arrays.copyOfRange(bytes, end - HMAC_SIZE, end);
    return MessageDigest.isEqual(found, hmac(location, bytes, from));
  }

  private static byte[] file(byte[] key) {
    var crc = new CRC32C();
    crc.update(key);
    return ByteBuffer.allocate(KEY_SIZE + 4).put(key).putInt((int) crc.getValue()).array();
  }
}

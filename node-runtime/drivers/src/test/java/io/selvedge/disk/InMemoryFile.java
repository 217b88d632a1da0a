// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.disk;

import java.util.Arrays;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A file on a {@link InMemoryFileStorage}. Tracks both the content that readers see and the part of
 * it that would survive a power failure.
 */
final class InMemoryFile {
  private static final int SECTOR_BYTES = 512;

  private byte[] bytes;
  private int size;
  private int durableSize;
  private boolean nameOnDisk;
  private int lostFrom;
  private int lostTo;

  /**
   * The content on disk before a truncation that has not been synced yet, or null if there is no
   * such truncation.
   */
  private byte @Nullable [] beforeTruncation;

  /** Creates an empty file whose directory entry is not yet durable. */
  InMemoryFile() {
    bytes = new byte[0];
  }

  /** Creates a file whose content is durable but whose directory entry is not. */
  InMemoryFile(byte[] initial) {
    bytes = initial.clone();
    size = initial.length;
    durableSize = initial.length;
  }

  int size() {
    return size;
  }

  boolean isNameOnDisk() {
    return nameOnDisk;
  }

  void markNameOnDisk() {
    nameOnDisk = true;
  }

  byte[] content() {
    return Arrays.copyOf(bytes, size);
  }

  byte[] content(int from, int length) {
    return Arrays.copyOfRange(bytes, from, from + length);
  }

  void append(byte[] data, int length) {
    if (size + length > bytes.length) {
      bytes = Arrays.copyOf(bytes, Math.max(size + length, size + size / 2));
    }
    System.arraycopy(data, 0, bytes, size, length);
    size += length;
  }

  void truncate(int length) {
    if (length < durableSize) {
      if (beforeTruncation == null) {
        beforeTruncation = Arrays.copyOf(bytes, durableSize);
      }
      durableSize = length;
    }
    size = length;
    lostTo = Math.min(lostTo, length);
  }

  void force() {
    durableSize = size;
    beforeTruncation = null;
    nameOnDisk = true;
  }

  /**
   * Simulates a failed fsync: the kernel treats the unsynced bytes as written, but they never reach
   * the disk.
   */
  void failToForce() {
    lostFrom = lostFrom < lostTo ? Math.min(lostFrom, durableSize) : durableSize;
    lostTo = size;
  }

  void flipBit(long bit) {
    bytes[(int) (bit / 8)] ^= (byte) (1 << (bit % 8));
  }

  /**
   * Simulates a power failure by randomly truncating or zeroing unsynced bytes, or by undoing an
   * unsynced truncation.
   */
  void losePower(RandomGenerator random) {
    if (lostFrom < lostTo) {
      Arrays.fill(bytes, lostFrom, lostTo, (byte) 0);
    }
    if (beforeTruncation != null && random.nextBoolean()) {
      bytes = beforeTruncation;
      size = beforeTruncation.length;
    } else if (size > durableSize) {
      int written = random.nextInt(durableSize, size + 1);
      switch (random.nextInt(3)) {
        case 0 -> size = written;
        case 1 -> Arrays.fill(bytes, written, size, (byte) 0);
        default -> Arrays.fill(bytes, written, Math.min(size, written + SECTOR_BYTES), (byte) 0);
      }
    }
    lostTo = 0;
    force();
  }
}

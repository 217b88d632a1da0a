// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.store;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.selvedge.disk.DirectoryFileStorage;
import io.selvedge.disk.FileStorage;
import io.selvedge.model.RecordVersion;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;

/**
 * Persists the highest version that is reserved for the node's own records, so that no version is
 * reused after a restart. Calls block on the disk. Not thread-safe.
 */
public final class RecordVersionReservationFile {
  /** The initial version, which is used if the file does not exist yet. */
  public static final RecordVersion FIRST = new RecordVersion(1, 0);

  private final FileStorage disk;
  private final String name;
  private RecordVersion reserved;

  private RecordVersionReservationFile(FileStorage disk, String name, RecordVersion reserved) {
    this.disk = disk;
    this.name = name;
    this.reserved = reserved;
  }

  /**
   * Opens a sequence file, or starts a new sequence at {@link #FIRST} if the file does not exist.
   */
  public static RecordVersionReservationFile open(FileStorage disk, String name)
      throws IOException {
    return new RecordVersionReservationFile(
        disk, name, disk.list().contains(name) ? read(disk, name) : FIRST);
  }

  /**
   * Opens a sequence file by its path, like {@link #open(FileStorage, String)}. The directory need
   * not exist.
   */
  public static RecordVersionReservationFile open(Path file) throws IOException {
    var directory =
        Objects.requireNonNull(
            file.toAbsolutePath().getParent(), "the sequence file must have a parent directory");
    return open(DirectoryFileStorage.at(directory), String.valueOf(file.getFileName()));
  }

  /**
   * Returns the highest reserved version. All versions up to this one may already have been used.
   */
  public RecordVersion reserved() {
    return reserved;
  }

  /** Reserves all versions up to the given version, and returns once the reservation is durable. */
  public void reserve(RecordVersion upTo) throws IOException {
    byte[] text = "%d.%d\n".formatted(upTo.epoch(), upTo.sequence()).getBytes(US_ASCII);
    disk.replace(name, out -> out.write(text));
    reserved = upTo;
  }

  private static RecordVersion read(FileStorage disk, String name) throws IOException {
    var text = new String(disk.read(name), US_ASCII).strip();
    int dot = text.indexOf('.');
    try {
      return new RecordVersion(
          Long.parseLong(text.substring(0, Math.max(dot, 0))),
          Long.parseLong(text.substring(dot + 1)));
    } catch (IllegalArgumentException broken) {
      throw new IOException(
          ("%s does not contain a valid version; write a version to it that is higher than any this"
                  + " node's key has used, in a format such as 1.0")
              .formatted(name),
          broken);
    }
  }
}

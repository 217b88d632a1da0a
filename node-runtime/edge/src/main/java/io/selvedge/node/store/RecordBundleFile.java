// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.store;

import io.selvedge.disk.AtomicFile;
import io.selvedge.file.SecretFile;
import io.selvedge.model.Bytes;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.wire.MalformedRecordException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/**
 * Reads and writes a file of signed records, each stored as a four-byte big-endian length followed
 * by the record's bytes. Only the owner can read the file, because the records of older enrollments
 * can include a secret key.
 */
public final class RecordBundleFile {
  /** The maximum file size in bytes, which exceeds the size of the records of any enrollment. */
  private static final int LENGTH_MAX = 64 << 20;

  private RecordBundleFile() {}

  /** Replaces the file atomically with the given records. */
  public static void write(Path file, Collection<SignedRecord> records) throws IOException {
    AtomicFile.writeSecret(file, content(records).toArray());
  }

  /** Encodes records in the bundle format. */
  public static Bytes content(Collection<SignedRecord> records) {
    int size = records.stream().mapToInt(record -> 4 + record.bytes().size()).sum();
    var content = ByteBuffer.allocate(size);
    for (var record : records) {
      content.putInt(record.bytes().size()).put(record.bytes().toArray());
    }
    return Bytes.of(content.array());
  }

  /** Reads a file that {@link #write} wrote. Signatures are not verified. */
  public static List<SignedRecord> read(Path file) throws IOException {
    return records(
        file.toString(), Bytes.of(SecretFile.read(SecretFile.makePrivate(file), LENGTH_MAX)));
  }

  /**
   * Decodes the format of {@link #content}. Signatures are not verified.
   *
   * @param source the name of the input, for error messages
   */
  public static List<SignedRecord> records(String source, Bytes content) throws IOException {
    var bytes = ByteBuffer.wrap(content.toArray());
    var records = new ArrayList<SignedRecord>();
    while (bytes.hasRemaining()) {
      int length = bytes.remaining() < 4 ? -1 : bytes.getInt();
      if (length < 0 || length > bytes.remaining()) {
        throw new IOException(
            source + " is truncated in the middle of a record; enroll the node again");
      }
      byte[] record = new byte[length];
      bytes.get(record);
      try {
        records.add(SignedRecord.parse(Bytes.of(record)));
      } catch (MalformedRecordException malformed) {
        throw new IOException(
            "%s: %s; enroll the node again".formatted(source, malformed.getMessage()), malformed);
      }
    }
    return records;
  }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.store;

import io.selvedge.disk.AtomicFile;
import io.selvedge.file.SecretFile;
import io.selvedge.model.Bytes;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.wire.MalformedRecord;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/**
 * A file of signed records, among them the key of LANs: each as its length in four bytes,
 * big-endian, and its bytes. For its owner alone.
 */
public final class RecordBundleFile {
    /** More than all records have that a node is enrolled with. */
    private static final int LENGTH_MAX = 64 << 20;

    private RecordBundleFile() {}

    /** Replaces the file in one step. */
    public static void write(Path file, Collection<SignedRecord> records) throws IOException {
        AtomicFile.writeSecret(file, content(records).toArray());
    }

    /** What such a file holds. */
    public static Bytes content(Collection<SignedRecord> records) {
        int size = records.stream().mapToInt(record -> 4 + record.bytes().size()).sum();
        var content = ByteBuffer.allocate(size);
        for (var record : records) {
            content.putInt(record.bytes().size()).put(record.bytes().toArray());
        }
        return Bytes.of(content.array());
    }

    /** Reads what {@link #write} wrote; verifies no signature. */
    public static List<SignedRecord> read(Path file) throws IOException {
        return records(
                file.toString(), Bytes.of(SecretFile.read(SecretFile.reclaim(file), LENGTH_MAX)));
    }

    /**
     * Reads {@link #content}; verifies no signature.
     *
     * @param source how an error names it
     */
    public static List<SignedRecord> records(String source, Bytes content) throws IOException {
        var bytes = ByteBuffer.wrap(content.toArray());
        var records = new ArrayList<SignedRecord>();
        while (bytes.hasRemaining()) {
            int length = bytes.remaining() < 4 ? -1 : bytes.getInt();
            if (length < 0 || length > bytes.remaining()) {
                throw new IOException(source + " ends within a record; enrol the node again");
            }
            byte[] record = new byte[length];
            bytes.get(record);
            try {
                records.add(SignedRecord.parse(Bytes.of(record)));
            } catch (MalformedRecord malformed) {
                throw new IOException(
                        "%s: %s; enrol the node again".formatted(source, malformed.getMessage()),
                        malformed);
            }
        }
        return records;
    }
}

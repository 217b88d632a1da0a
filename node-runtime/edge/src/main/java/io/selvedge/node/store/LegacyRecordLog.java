// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.store;

import io.selvedge.model.Bytes;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.wire.MalformedRecord;
import io.selvedge.wire.RecordCodec;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Reads the legacy record log that nodes wrote before stored records had an HMAC. Each record is
 * preceded by its length and its CRC-32C (RFC 3720), both big-endian.
 */
final class LegacyRecordLog {
    static final String NAME = "records.log";

    private static final int HEADER_SIZE = 8;

    private LegacyRecordLog() {}

    /**
     * Returns the records of a legacy log up to the first damaged entry. Only the checksums are
     * verified, not the signatures.
     */
    static List<SignedRecord> records(byte[] content) {
        var log = ByteBuffer.wrap(content);
        var records = new ArrayList<SignedRecord>();
        int at = 0;
        for (byte @Nullable [] frame = frame(log, at); frame != null; frame = frame(log, at)) {
            try {
                records.add(SignedRecord.parse(Bytes.of(frame)));
            } catch (MalformedRecord notOfThisVersion) {
                return records;
            }
            at += HEADER_SIZE + frame.length;
        }
        return records;
    }

    private static byte @Nullable [] frame(ByteBuffer log, int at) {
        if (log.capacity() - at < HEADER_SIZE) {
            return null;
        }
        int length = log.getInt(at);
        boolean fits =
                length > 0
                        && length <= RecordCodec.RECORD_SIZE_MAX
                        && length <= log.capacity() - at - HEADER_SIZE;
        if (!fits) {
            return null;
        }
        byte[] bytes = new byte[length];
        log.get(at + HEADER_SIZE, bytes);
        return checksum(bytes) == log.getInt(at + 4) ? bytes : null;
    }

    private static int checksum(byte[] bytes) {
        var crc = new CRC32C();
        crc.update(bytes);
        return (int) crc.getValue();
    }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.report;

import io.selvedge.model.Bytes;
import io.selvedge.model.HybridTimestamp;
import io.selvedge.report.ReportOutboxEntry;
import io.selvedge.wire.MalformedRecordException;
import io.selvedge.wire.ReportCodec;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The on-disk encoding of one line of the outbox, the node's queue of unacknowledged reports. A
 * frame consists of the body's length, a CRC-32C checksum over the file offset and the body, and
 * the body itself. The body has the kind of line, the outbox's epoch (generation), a sequence
 * number and kind-specific data. All integers are big-endian.
 *
 * @param line the decoded line, or null if the checksum is valid but the body is not a valid outbox
 *     line
 */
record ReportOutboxEntryCodec(@Nullable ReportOutboxEntry line, int size) {
  private static final int HEADER_SIZE = 8;
  private static final int FIXED_BODY_SIZE = 17;
  private static final int BODY_MAX = 16 * 1024;

  private static final byte KIND_HEAD = 1;
  private static final byte KIND_ENTRY = 2;
  private static final byte KIND_ACKNOWLEDGED = 3;

  /** Encodes a line as a frame for the given file offset. */
  static byte[] encode(long offset, ReportOutboxEntry line) {
    return encode(offset, body(line));
  }

  static byte[] encode(long offset, byte[] body) {
    return ByteBuffer.allocate(HEADER_SIZE + body.length)
        .putInt(body.length)
        .putInt(checksum(offset, body))
        .put(body)
        .array();
  }

  /** Decodes the frame at the given file offset, or returns null if there is no intact frame. */
  static @Nullable ReportOutboxEntryCodec read(byte[] file, int offset) {
    if (file.length - offset < HEADER_SIZE + FIXED_BODY_SIZE) {
      return null;
    }
    var bytes = ByteBuffer.wrap(file).position(offset);
    int length = bytes.getInt();
    int checksum = bytes.getInt();
    if (length < FIXED_BODY_SIZE || length > BODY_MAX || length > bytes.remaining()) {
      return null;
    }
    byte[] body = new byte[length];
    bytes.get(body);
    return checksum == checksum(offset, body)
        ? new ReportOutboxEntryCodec(line(ByteBuffer.wrap(body)), HEADER_SIZE + length)
        : null;
  }

  private static byte[] body(ReportOutboxEntry line) {
    return switch (line) {
      case ReportOutboxEntry.Header(long epoch, long last, var hlc) ->
          fixed(KIND_HEAD, epoch, last, 12).putLong(hlc.millis()).putInt(hlc.count()).array();
      case ReportOutboxEntry.ReportLine(long epoch, long number, var what) -> {
        byte[] report = ReportCodec.encode(what).toArray();
        yield fixed(KIND_ENTRY, epoch, number, report.length).put(report).array();
      }
      case ReportOutboxEntry.Acknowledged(long epoch, long upTo) ->
          fixed(KIND_ACKNOWLEDGED, epoch, upTo, 0).array();
    };
  }

  private static ByteBuffer fixed(byte kind, long epoch, long number, int more) {
    return ByteBuffer.allocate(FIXED_BODY_SIZE + more).put(kind).putLong(epoch).putLong(number);
  }

  private static @Nullable ReportOutboxEntry line(ByteBuffer body) {
    byte kind = body.get();
    long epoch = body.getLong();
    long number = body.getLong();
    try {
      var line =
          switch (kind) {
            case KIND_HEAD ->
                new ReportOutboxEntry.Header(
                    epoch, number, new HybridTimestamp(body.getLong(), body.getInt()));
            case KIND_ENTRY -> {
              byte[] report = new byte[body.remaining()];
              body.get(report);
              var what = ReportCodec.decode(Bytes.of(report));
              yield new ReportOutboxEntry.ReportLine(epoch, number, what);
            }
            case KIND_ACKNOWLEDGED -> new ReportOutboxEntry.Acknowledged(epoch, number);
            default -> null;
          };
      return line != null && line.isValid() ? line : null;
    } catch (MalformedRecordException
        | BufferUnderflowException
        | IllegalArgumentException garbage) {
      return null; // invalid, or written by another version
    }
  }

  private static int checksum(long offset, byte[] body) {
    var crc = new CRC32C();
    crc.update(ByteBuffer.allocate(Long.BYTES).putLong(offset).flip());
    crc.update(body);
    return (int) crc.getValue();
  }
}

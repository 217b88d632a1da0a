// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.message;

import io.selvedge.model.Bytes;
import java.io.ByteArrayOutputStream;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Parses one DNS message sequentially. Malformed input causes an {@link IllegalArgumentException}
 * or one of the exceptions of {@link ByteBuffer}.
 */
final class DnsReader {
  private final ByteBuffer in;
  private boolean edns;
  private int extendedRcode;

  DnsReader(byte[] bytes) {
    this.in = ByteBuffer.wrap(bytes);
  }

  static List<DomainName> namesOf(ResourceRecord record) {
    var names = DnsType.nameLayout(record.type());
    var reader = new DnsReader(record.rdata().toArray());
    reader.in.position(names.offset());
    return Stream.generate(reader::name).limit(names.count()).toList();
  }

  DnsQuestion question(int at) {
    in.position(at);
    return new DnsQuestion(name(), in.getChar());
  }

  DnsResponse response() {
    int flags = in.getChar(2);
    int questions = in.getChar(4);
    require(
        (flags & (DnsHeader.RESPONSE | DnsHeader.OPCODE)) == DnsHeader.RESPONSE && questions <= 1);
    in.position(DnsHeader.SIZE);
    var question = questions == 0 ? null : question(DnsHeader.SIZE);
    require(question == null || in.getChar() == DnsHeader.CLASS_IN);
    boolean truncated = (flags & DnsHeader.TRUNCATED) != 0;
    var answers = new ArrayList<ResourceRecord>();
    var authority = new ArrayList<ResourceRecord>();
    var additional = new ArrayList<ResourceRecord>();
    try {
      readRecords(in.getChar(6), answers);
      if (!truncated) {
        readRecords(in.getChar(8), authority);
        readRecords(in.getChar(10), additional);
      }
    } catch (BufferUnderflowException
        | IllegalArgumentException
        | IndexOutOfBoundsException cutOff) {
      // Some routers cut a response off in the middle of a record, with or without TC.
      truncated = true;
      authority.clear();
      additional.clear();
    }
    var rcode = Rcode.of(extendedRcode << 4 | (flags & DnsHeader.RCODE));
    boolean referral =
        rcode == Rcode.NOERROR
            && !truncated
            && in.getChar(6) == 0
            && (flags & (DnsHeader.AUTHORITATIVE | DnsHeader.RECURSION_AVAILABLE)) == 0
            && authority.stream().noneMatch(each -> each.type() == DnsType.SOA);
    return new DnsResponse(
        in.getChar(0),
        truncated,
        question,
        new DnsResponseSections(rcode, answers, authority, additional),
        referral,
        edns);
  }

  /**
   * Reads the records of a section into a list. OPT records, which apply to a single hop, and
   * records of classes other than IN are skipped.
   */
  private void readRecords(int count, List<ResourceRecord> records) {
    for (int i = 0; i < count; i++) {
      var name = name();
      int type = in.getChar();
      int recordClass = in.getChar();
      int ttl = in.getInt();
      var rdata = rdata(type, in.getChar());
      if (type == DnsType.OPT) {
        edns = true;
        extendedRcode = ttl >>> 24;
      } else if (recordClass == DnsHeader.CLASS_IN) {
        records.add(new ResourceRecord(name, type, Math.max(0, ttl), rdata));
      }
    }
  }

  private Bytes rdata(int type, int length) {
    int end = in.position() + length;
    var names = DnsType.nameLayout(type);
    var out = new ByteArrayOutputStream();
    out.writeBytes(take(names.offset()));
    for (int i = 0; i < names.count(); i++) {
      out.writeBytes(name().bytes());
    }
    out.writeBytes(take(end - in.position()));
    return Bytes.of(out.toByteArray());
  }

  private byte[] take(int length) {
    require(length >= 0 && length <= in.remaining());
    var bytes = new byte[length];
    in.get(bytes);
    return bytes;
  }

  private DomainName name() {
    var labels = new ArrayList<String>();
    int resumeAt = -1;
    for (int steps = 0, length = in.get() & 0xff; length != 0; length = in.get() & 0xff) {
      require(++steps <= DomainName.SIZE_MAX);
      if (length < DnsHeader.POINTER) {
        labels.add(new String(take(length), StandardCharsets.ISO_8859_1));
      } else {
        int to = (length - DnsHeader.POINTER) << 8 | (in.get() & 0xff);
        resumeAt = resumeAt < 0 ? in.position() : resumeAt;
        in.position(to);
      }
    }
    in.position(resumeAt < 0 ? in.position() : resumeAt);
    return new DomainName(labels);
  }

  private static void require(boolean condition) {
    if (!condition) {
      throw new IllegalArgumentException("malformed DNS message");
    }
  }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.message;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntUnaryOperator;

/**
 * The answer, authority and additional sections for one DNS question, pre-encoded in wire format.
 * Names are compressed with pointers into the question, so they have the same letter case as the
 * client's query. Immutable.
 */
public final class EncodedDnsAnswer {
  /**
   * The maximum size in bytes of the header, question and records, which leaves room for EDNS in
   * the largest DNS message.
   */
  private static final int SIZE_MAX = 0xffff - 64;

  /** The TTL of stale answers in seconds, as recommended by RFC 8767, section 4. */
  private static final int STALE_TTL = 30;

  final byte[] body;

  /** The offset of each record's TTL field in the body. The RDLENGTH field follows it. */
  final char[] ttlOffsets;

  final int records;
  final int answers;
  final int authorities;

  /**
   * The number of address records, starting at {@link #firstRotatable}, whose order is rotated
   * between responses to spread the load. These records all have the same length.
   */
  final int rotatable;

  final int firstRotatable;

  /**
   * Whether answer records are missing, because they exceed the maximum message size or an upstream
   * server omitted them.
   */
  final boolean partial;

  final boolean stale;
  private final Rcode rcode;

  private EncodedDnsAnswer(EncodedDnsAnswer source, byte[] body, boolean stale) {
    this(source, body, stale, source.partial, source.firstRotatable, source.rotatable);
  }

  private EncodedDnsAnswer(
      EncodedDnsAnswer source,
      byte[] body,
      boolean stale,
      boolean partial,
      int firstRotatable,
      int rotatable) {
    this.body = body;
    this.stale = stale;
    this.ttlOffsets = source.ttlOffsets;
    this.records = source.records;
    this.answers = source.answers;
    this.authorities = source.authorities;
    this.rotatable = rotatable;
    this.firstRotatable = firstRotatable;
    this.partial = partial;
    this.rcode = source.rcode;
  }

  /**
   * Encodes the sections for a question.
   *
   * @param rotatable the number of leading answers that are equally preferred addresses of the
   *     queried name
   */
  public EncodedDnsAnswer(DomainName queryName, DnsResponseSections sections, int rotatable) {
    var writer = new NameCompressor(queryName);
    var all = sections.all();
    var offsets = new char[all.size()];
    int count = 0;
    int size = 0;
    for (var record : all) {
      int offset = writer.write(record);
      if (writer.start + writer.out.size() > SIZE_MAX) {
        break;
      }
      offsets[count++] = (char) offset;
      size = writer.out.size();
    }
    this.body = Arrays.copyOf(writer.out.toByteArray(), size);
    this.ttlOffsets = Arrays.copyOf(offsets, count);
    this.records = count;
    this.answers = Math.min(count, sections.answers().size());
    this.authorities = Math.min(count - answers, sections.authority().size());
    this.rotatable = Math.min(rotatable, answers);
    this.firstRotatable = 0;
    this.partial = answers < sections.answers().size();
    this.stale = false;
    this.rcode = sections.rcode();
  }

  public static EncodedDnsAnswer empty(Rcode rcode) {
    return new EncodedDnsAnswer(DomainName.ROOT, DnsResponseSections.empty(rcode), 0);
  }

  public Rcode rcode() {
    return rcode;
  }

  public boolean isTruncated() {
    return partial;
  }

  /** Returns a copy that is sent with the TC flag. */
  public EncodedDnsAnswer truncated() {
    return new EncodedDnsAnswer(this, body, stale, true, firstRotatable, rotatable);
  }

  /**
   * Returns this answer with the address records at the end of its answer section rotated between
   * responses, so that clients do not all use the first address of a cached answer.
   */
  public EncodedDnsAnswer rotated() {
    int first = answers;
    while (first > 0 && isAddressLike(first - 1, answers - 1)) {
      first--;
    }
    return answers - first < 2
        ? this
        : new EncodedDnsAnswer(this, body, stale, partial, first, answers - first);
  }

  /**
   * Returns whether two records are addresses with the same type, length and compressed owner name.
   * No compression pointer refers to such records, so they can be reordered.
   */
  private boolean isAddressLike(int record, int other) {
    int start = end(record);
    int otherStart = end(other);
    int type = DnsHeader.get(body, ttlOffsets[record] - 4);
    return (type == DnsType.A || type == DnsType.AAAA)
        && ttlOffsets[record] == start + 6
        && end(record + 1) - start == end(other + 1) - otherStart
        && Arrays.equals(body, start, start + 6, body, otherStart, otherStart + 6);
  }

  /** Returns the approximate memory usage in bytes. */
  public int weight() {
    return 80 + body.length + 2 * ttlOffsets.length;
  }

  /** Returns this answer with all TTLs reduced by the given number of seconds. */
  public EncodedDnsAnswer aged(int seconds) {
    return seconds == 0
        ? this
        : new EncodedDnsAnswer(this, bodyWithTtls(ttl -> Math.max(0, ttl - seconds)), false);
  }

  /**
   * Returns a copy marked as stale, to be served after expiry when no fresh answer is available.
   */
  public EncodedDnsAnswer stale() {
    return new EncodedDnsAnswer(this, bodyWithTtls(_ -> STALE_TTL), true);
  }

  private byte[] bodyWithTtls(IntUnaryOperator ttl) {
    var other = ByteBuffer.wrap(body.clone());
    for (char offset : ttlOffsets) {
      other.putInt(offset, ttl.applyAsInt(other.getInt(offset)));
    }
    return other.array();
  }

  /** Decodes the sections back into records. */
  public DnsResponseSections sections(DomainName queryName) {
    var name = queryName.bytes();
    var message =
        ByteBuffer.allocate(DnsHeader.SIZE + name.length + 4 + body.length)
            .putInt(DnsHeader.RESPONSE | DnsHeader.RECURSION_AVAILABLE | rcode.number());
    message
        .putShort((short) 1)
        .putShort((short) answers)
        .putShort((short) authorities)
        .putShort((short) (records - answers - authorities));
    return new DnsReader(message.put(name).putInt(DnsHeader.CLASS_IN).put(body).array())
        .response()
        .sections();
  }

  /** Returns the offset in the body after the given number of records. */
  int end(int count) {
    return count == records
        ? body.length
        : count == 0
            ? 0
            : ttlOffsets[count - 1] + 6 + DnsHeader.get(body, ttlOffsets[count - 1] + 4);
  }

  /** Writes the records that follow a question, with name compression (RFC 1035, section 4.1.4). */
  private static final class NameCompressor {
    private static final int POINTER_LIMIT = 0x4000;

    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final Map<List<String>, Integer> offsets = new HashMap<>();
    private final int start;

    NameCompressor(DomainName queryName) {
      this.start = DnsHeader.SIZE + name(queryName, DnsHeader.SIZE, false).length + 4;
    }

    /** Writes a record and returns the offset of its TTL field. */
    int write(ResourceRecord record) {
      out.writeBytes(name(record.name(), start + out.size(), true));
      int ttl = out.size() + 4;
      var rdata = rdata(record, start + ttl + 6);
      out.writeBytes(
          ByteBuffer.allocate(10)
              .putShort((short) record.type())
              .putShort((short) DnsHeader.CLASS_IN)
              .putInt(record.ttl())
              .putShort((short) rdata.length)
              .array());
      out.writeBytes(rdata);
      return ttl;
    }

    private byte[] rdata(ResourceRecord record, int at) {
      var plain = record.rdata().toArray();
      var names = DnsType.nameLayout(record.type());
      if (names.count() == 0) {
        return plain;
      }
      var rdata = new ByteArrayOutputStream();
      int read = names.offset();
      rdata.write(plain, 0, read);
      for (var name : DnsReader.namesOf(record)) {
        rdata.writeBytes(name(name, at + rdata.size(), names.compressed()));
        read += name.bytes().length;
      }
      rdata.write(plain, read, plain.length - read);
      return rdata.toByteArray();
    }

    private byte[] name(DomainName name, int at, boolean compressed) {
      var labels = name.labels();
      var bytes = name.bytes();
      for (int i = 0, size = 0; i < labels.size(); size += 1 + labels.get(i++).length()) {
        var rest = labels.subList(i, labels.size());
        var known =
            at + size < POINTER_LIMIT ? offsets.putIfAbsent(rest, at + size) : offsets.get(rest);
        if (known != null && compressed) {
          var shorter = Arrays.copyOf(bytes, size + 2);
          DnsHeader.put(shorter, size, DnsHeader.POINTER << 8 | known);
          return shorter;
        }
      }
      return bytes;
    }
  }
}

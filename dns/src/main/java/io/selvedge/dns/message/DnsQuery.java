// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.message;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A reusable buffer that parses a client's DNS query in place. For each query, a listener fills
 * {@link #bytes} and calls {@link #read}. Not thread-safe.
 */
public final class DnsQuery {
  /** The maximum query size in bytes. A larger query is cut off and treated as malformed. */
  public static final int SIZE_MAX = 1_024;

  /** The largest UDP payload in bytes that crosses any IPv6 path without fragmentation. */
  public static final int UDP_MAX = 1_232;

  private static final int UDP_MIN = 512;

  private final byte[] bytes;
  private int size;
  private int questionEnd;
  private int hash;
  private int udpSize;
  private boolean dnssec;
  private byte @Nullable [] cookie;

  public DnsQuery() {
    this(new byte[SIZE_MAX]);
  }

  private DnsQuery(byte[] bytes) {
    this.bytes = bytes;
  }

  /**
   * Encodes a recursive query. {@code edns} adds an OPT record, which allows large responses and is
   * required for the DNSSEC OK flag.
   */
  public static byte[] write(int id, QuestionWithFlags request, boolean edns) {
    var name = request.question().name().bytes();
    var out =
        ByteBuffer.allocate(DnsHeader.SIZE + name.length + 4 + (edns ? DnsHeader.OPT_SIZE : 0));
    out.putShort((short) id)
        .putShort(
            (short)
                (DnsHeader.RECURSION_DESIRED
                    | (request.checkingDisabled() ? DnsHeader.CHECKING_DISABLED : 0)));
    out.putShort((short) 1).putInt(0).putShort((short) (edns ? 1 : 0));
    out.put(name).putShort((short) request.question().type()).putShort((short) DnsHeader.CLASS_IN);
    if (edns) {
      out.put((byte) 0)
          .putShort((short) DnsType.OPT)
          .putShort((short) UDP_MAX)
          .putInt(request.dnssec() ? DnsHeader.DNSSEC_OK : 0);
    }
    return out.array();
  }

  /**
   * A question with the flags that affect its answer: DNSSEC OK (RFC 3225) and Checking Disabled
   * (RFC 4035).
   */
  public record QuestionWithFlags(DnsQuestion question, boolean dnssec, boolean checkingDisabled) {}

  public byte[] bytes() {
    return bytes;
  }

  /**
   * Parses the first {@code length} bytes of the buffer, which may contain arbitrary data. Returns
   * {@code NOERROR} for a valid query, or the error code to respond with. Returns null if the
   * message must be dropped without a response, because it is too short or is itself a response.
   */
  public @Nullable Rcode read(int length) {
    size = length;
    questionEnd = DnsHeader.SIZE;
    udpSize = 0;
    dnssec = false;
    cookie = null;
    if (length < DnsHeader.SIZE || (flags() & DnsHeader.RESPONSE) != 0) {
      return null;
    }
    boolean hasQuestion = DnsHeader.get(bytes, 4) == 1 && readQuestion();
    var rest =
        hasQuestion && DnsHeader.get(bytes, 6) == 0 && DnsHeader.get(bytes, 8) == 0
            ? readAdditional()
            : Rcode.FORMERR;
    return (flags() & DnsHeader.OPCODE) != 0 ? Rcode.NOTIMP : rest;
  }

  private boolean readQuestion() {
    var in = bytes;
    int at = DnsHeader.SIZE;
    int sum = 0;
    for (int end = Math.min(size, at + DomainName.SIZE_MAX); at < end; ) {
      int length = in[at++];
      if (length == 0 && at + 4 <= size) {
        hash = 31 * sum + DnsHeader.get(in, at);
        questionEnd = at + 4;
        return true;
      }
      if (length <= 0 || length > DomainName.LABEL_MAX || at + length > end) {
        return false;
      }
      for (int next = at + length; at < next; at++) {
        sum = 131 * sum + (in[at] | 0x20);
      }
    }
    return false;
  }

  private Rcode readAdditional() {
    int at = questionEnd;
    int count = DnsHeader.get(bytes, 10);
    if (count == 0) {
      return Rcode.NOERROR;
    }
    if (count > 1
        || at + DnsHeader.OPT_SIZE > size
        || bytes[at] != 0
        || DnsHeader.get(bytes, at + 1) != DnsType.OPT) {
      return Rcode.FORMERR;
    }
    udpSize = Math.clamp(DnsHeader.get(bytes, at + 3), UDP_MIN, UDP_MAX);
    dnssec = (DnsHeader.get(bytes, at + 7) & DnsHeader.DNSSEC_OK) != 0;
    int end = at + DnsHeader.OPT_SIZE + DnsHeader.get(bytes, at + 9);
    if (bytes[at + 6] != 0) {
      return Rcode.BADVERS;
    }
    return end <= size && readOptions(at + DnsHeader.OPT_SIZE, end) ? Rcode.NOERROR : Rcode.FORMERR;
  }

  private boolean readOptions(int from, int end) {
    int at = from;
    while (at + 4 <= end) {
      int length = DnsHeader.get(bytes, at + 2);
      int next = at + 4 + length;
      if (next <= end && DnsHeader.get(bytes, at) == DnsHeader.COOKIE) {
        if (length != 8 && (length < 16 || length > 40)) {
          return false;
        } // RFC 7873, section 5.2.2
        cookie = Arrays.copyOfRange(bytes, at + 4, next);
      }
      at = next;
    }
    return at == end;
  }

  /**
   * Returns an independent copy, for a query that is answered after this buffer has been reused.
   */
  public DnsQuery copy() {
    var copy = new DnsQuery(Arrays.copyOf(bytes, size));
    var _ = copy.read(size);
    return copy;
  }

  /** Returns the question, or null if it is missing or malformed. */
  public @Nullable DnsQuestion question() {
    return questionEnd == DnsHeader.SIZE ? null : new DnsReader(bytes).question(DnsHeader.SIZE);
  }

  /**
   * Returns the query's question and its DNSSEC flags. Call this method only after {@link #read}
   * has returned {@code NOERROR}. The same applies to the methods that follow it.
   */
  public QuestionWithFlags request() {
    return new QuestionWithFlags(
        Objects.requireNonNull(question()), dnssec, (flags() & DnsHeader.CHECKING_DISABLED) != 0);
  }

  /** Returns whether the query has the class IN and is not a zone transfer. */
  public boolean isOrdinary() {
    int type = DnsHeader.get(bytes, questionEnd - 4);
    return DnsHeader.get(bytes, questionEnd - 2) == DnsHeader.CLASS_IN
        && type != DnsType.AXFR
        && type != DnsType.IXFR;
  }

  /** Returns a cache key that consists of the lower-cased name and the type. */
  public byte[] key() {
    var key = Arrays.copyOfRange(bytes, DnsHeader.SIZE, questionEnd - 2);
    for (int i = 0; i < key.length - 2; i++) {
      key[i] = (byte) DomainName.lower(key[i]);
    }
    return key;
  }

  /** Returns a hash code that is equal for all queries with the same {@link #key}. */
  public int hash() {
    return hash;
  }

  /**
   * Returns whether the query's {@link #key} equals the given key. Does not allocate if the query
   * matches and its name is in lower case.
   */
  public boolean hasKey(byte[] key) {
    if (key.length != questionEnd - 2 - DnsHeader.SIZE) {
      return false;
    }
    var in = bytes;
    int same = 0;
    while (same < key.length && key[same] == in[DnsHeader.SIZE + same]) {
      same++;
    }
    return same == key.length || Arrays.equals(key, key());
  }

  public int size() {
    return size;
  }

  /** Returns the size in bytes of the largest UDP response that the client accepts. */
  public int udpLimit() {
    return Math.max(udpSize, UDP_MIN);
  }

  /**
   * Returns the DNS cookie: the 8-byte client cookie, followed by the server cookie if there is
   * one. Returns null if the query has no cookie option.
   */
  public byte @Nullable [] cookie() {
    return cookie;
  }

  int flags() {
    return DnsHeader.get(bytes, 2);
  }

  int questionEnd() {
    return questionEnd;
  }

  boolean hasEdns() {
    return udpSize != 0;
  }

  boolean wantsDnssec() {
    return dnssec;
  }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.message;

import org.jspecify.annotations.Nullable;

/**
 * Encodes the DNS response for a query and its answer into a buffer that is reused for the next
 * response. Not thread-safe.
 */
public final class DnsResponseWriter {
  /** The maximum size of a DNS message in bytes, which is possible only over TCP. */
  public static final int SIZE_MAX = 0xffff;

  /** The EDNS option for the Extended DNS Error "Stale Answer" (RFC 8914). */
  private static final byte[] STALE_ANSWER_OPTION = {0, 15, 0, 2, 0, 3};

  private static final EncodedDnsAnswer EMPTY_ANSWER = EncodedDnsAnswer.empty(Rcode.NOERROR);

  private final byte[] out = new byte[SIZE_MAX + 1];
  private int rotationSeed;

  /** The combinations of the Authoritative Answer and Recursion Available flags in a response. */
  public enum AaRaHeaderFlags {
    /** The server is authoritative for the name and offers recursion. */
    AUTHORITATIVE_RECURSIVE(DnsHeader.AUTHORITATIVE | DnsHeader.RECURSION_AVAILABLE),
    FORWARDED(DnsHeader.RECURSION_AVAILABLE),
    /** The server is authoritative for the name and does not offer recursion to this client. */
    AUTHORITATIVE_ONLY(DnsHeader.AUTHORITATIVE),
    NONE(0);

    private final int flags;

    AaRaHeaderFlags(int flags) {
      this.flags = flags;
    }

    public static AaRaHeaderFlags of(boolean authoritative, boolean recursive) {
      if (authoritative) {
        return recursive ? AUTHORITATIVE_RECURSIVE : AUTHORITATIVE_ONLY;
      }
      return recursive ? FORWARDED : NONE;
    }
  }

  public byte[] bytes() {
    return out;
  }

  /**
   * Writes a response and returns its size in bytes. If the response would exceed the limit, the
   * additional section is dropped first. If it is still too large, it is truncated after the last
   * record that fits.
   *
   * @param limit the maximum size in bytes, which must be at least the size of the query
   * @param cookie the DNS cookie to return, or null; it is omitted if it does not fit
   */
  public int write(
      DnsQuery query,
      EncodedDnsAnswer answer,
      AaRaHeaderFlags serverFlags,
      int limit,
      byte @Nullable [] cookie) {
    int start = query.questionEnd();
    int opt =
        query.hasEdns() ? DnsHeader.OPT_SIZE + (answer.stale ? STALE_ANSWER_OPTION.length : 0) : 0;
    var sentCookie = cookie != null && start + opt + 4 + cookie.length <= limit ? cookie : null;
    int room = limit - start - opt - (sentCookie == null ? 0 : 4 + sentCookie.length);
    int needed = answer.answers + answer.authorities;
    int records = answer.body.length <= room ? answer.records : fitting(answer, needed, room);
    int answers = Math.min(records, answer.answers);
    int authorities = Math.min(records, needed) - answers;
    System.arraycopy(query.bytes(), 0, out, 0, start);
    DnsHeader.put(
        out,
        2,
        DnsHeader.RESPONSE
            | serverFlags.flags
            | (query.flags()
                & (DnsHeader.OPCODE | DnsHeader.RECURSION_DESIRED | DnsHeader.CHECKING_DISABLED))
            | (records < needed || answer.partial ? DnsHeader.TRUNCATED : 0)
            | (answer.rcode().number() & DnsHeader.RCODE));
    DnsHeader.put(out, 4, start == DnsHeader.SIZE ? 0 : 1);
    DnsHeader.put(out, 6, answers);
    DnsHeader.put(out, 8, authorities);
    DnsHeader.put(out, 10, records - answers - authorities + (opt == 0 ? 0 : 1));
    copy(answer, start);
    int end = start + answer.end(records);
    return opt == 0 ? end : edns(end, query, answer, sentCookie);
  }

  /**
   * Writes an empty response with the TC flag, which makes the client retry over TCP, and returns
   * its size in bytes.
   */
  public int truncate(DnsQuery query) {
    int size = write(query, EMPTY_ANSWER, AaRaHeaderFlags.NONE, query.size(), null);
    DnsHeader.put(out, 2, DnsHeader.get(out, 2) | DnsHeader.TRUNCATED);
    return size;
  }

  private static int fitting(EncodedDnsAnswer answer, int limit, int room) {
    int records = 0;
    while (records < limit && answer.end(records + 1) <= room) {
      records++;
    }
    return records;
  }

  private void copy(EncodedDnsAnswer answer, int to) {
    System.arraycopy(answer.body, 0, out, to, answer.body.length);
    if (answer.rotatable > 1) {
      // Rotate pseudo-randomly. With plain round robin, a client that alternates between two
      // names would always get the same order.
      rotationSeed = rotationSeed * 1_664_525 + 1_013_904_223;
      int first = answer.firstRotatable;
      int start = answer.end(first);
      int end = answer.end(first + answer.rotatable);
      int offset = answer.end(first + (rotationSeed >>> 16) % answer.rotatable);
      System.arraycopy(answer.body, offset, out, to + start, end - offset);
      System.arraycopy(answer.body, start, out, to + start + end - offset, offset - start);
    }
  }

  private int edns(int start, DnsQuery query, EncodedDnsAnswer answer, byte @Nullable [] cookie) {
    out[start] = 0;
    int at = DnsHeader.put(out, start + 1, DnsType.OPT);
    at = DnsHeader.put(out, at, DnsQuery.UDP_MAX);
    at = DnsHeader.put(out, at, answer.rcode().number() >> 4 << 8);
    at = DnsHeader.put(out, at, query.wantsDnssec() ? DnsHeader.DNSSEC_OK : 0) + 2;
    if (cookie != null) {
      at =
          append(
              DnsHeader.put(out, DnsHeader.put(out, at, DnsHeader.COOKIE), cookie.length), cookie);
    }
    if (answer.stale) {
      at = append(at, STALE_ANSWER_OPTION);
    }
    DnsHeader.put(out, start + DnsHeader.OPT_SIZE - 2, at - start - DnsHeader.OPT_SIZE);
    return at;
  }

  private int append(int at, byte[] bytes) {
    System.arraycopy(bytes, 0, out, at, bytes.length);
    return at + bytes.length;
  }
}

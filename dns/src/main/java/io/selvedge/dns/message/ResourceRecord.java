// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.message;

import io.selvedge.model.Bytes;
import io.selvedge.model.IpAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.StringJoiner;

/**
 * A DNS resource record of the class IN.
 *
 * @param ttl the time to live in seconds
 * @param rdata the record data in wire format, without name compression
 */
public record ResourceRecord(DomainName name, int type, int ttl, Bytes rdata) {
  private static final int REFRESH = 7_200;
  private static final int RETRY = 1_800;
  private static final int EXPIRE = 86_400;

  /** Creates an A or AAAA record, depending on the address family. */
  public static ResourceRecord address(DomainName name, int ttl, IpAddress address) {
    return new ResourceRecord(
        name, address.isV6() ? DnsType.AAAA : DnsType.A, ttl, address.bytes());
  }

  /** Creates a record whose data is a single domain name: NS, CNAME or PTR. */
  public static ResourceRecord withTarget(DomainName name, int type, int ttl, DomainName target) {
    return new ResourceRecord(name, type, ttl, Bytes.of(target.bytes()));
  }

  /** Creates a TXT record from up to 255 ASCII characters. */
  public static ResourceRecord text(DomainName name, int ttl, String text) {
    return new ResourceRecord(
        name,
        DnsType.TXT,
        ttl,
        Bytes.of(((char) text.length() + text).getBytes(StandardCharsets.ISO_8859_1)));
  }

  /** The data of an SRV record (RFC 2782). */
  public record Srv(int priority, int weight, int port, DomainName target) {}

  public static ResourceRecord server(DomainName name, int ttl, Srv server) {
    var target = server.target().bytes();
    var rdata =
        ByteBuffer.allocate(6 + target.length)
            .putShort((short) server.priority())
            .putShort((short) server.weight())
            .putShort((short) server.port());
    return new ResourceRecord(name, DnsType.SRV, ttl, Bytes.of(rdata.put(target).array()));
  }

  /**
   * Creates the SOA record of a zone that is never transferred. Negative answers get the same TTL
   * as positive ones.
   */
  public static ResourceRecord soa(
      DomainName zone, int ttl, DomainName server, DomainName mailbox) {
    var first = server.bytes();
    var second = mailbox.bytes();
    var rdata =
        ByteBuffer.allocate(first.length + second.length + 5 * Integer.BYTES)
            .put(first)
            .put(second);
    return new ResourceRecord(
        zone,
        DnsType.SOA,
        ttl,
        Bytes.of(rdata.putInt(1).putInt(REFRESH).putInt(RETRY).putInt(EXPIRE).putInt(ttl).array()));
  }

  public ResourceRecord withTtl(int seconds) {
    return new ResourceRecord(name, type, seconds, rdata);
  }

  /**
   * Returns the time in seconds for which a negative answer may be cached (RFC 2308, section 5).
   * Only meaningful for an SOA record.
   */
  public int negativeTtl() {
    return rdata.size() < Integer.BYTES
        ? 0
        : Math.clamp(ByteBuffer.wrap(rdata.toArray()).getInt(rdata.size() - Integer.BYTES), 0, ttl);
  }

  /** Returns the record data in a human-readable form that is safe to print. */
  public String value() {
    var bytes = rdata.toArray();
    var names = DnsType.nameLayout(type);
    var words = new StringJoiner(" ");
    if ((type == DnsType.A && bytes.length == 4) || (type == DnsType.AAAA && bytes.length == 16)) {
      return IpAddress.of(bytes).toString();
    }
    if (type == DnsType.TXT) {
      return new String(bytes, StandardCharsets.ISO_8859_1).replaceAll("(?s)^.|[^ -~]", "");
    }
    for (int at = 0; at < names.offset(); at += 2) {
      words.add(String.valueOf((int) ByteBuffer.wrap(bytes).getChar(at)));
    }
    DnsReader.namesOf(this).forEach(each -> words.add(each.toString()));
    return names.count() == 0 ? "\\# %d %s".formatted(bytes.length, rdata.hex()) : words.toString();
  }
}

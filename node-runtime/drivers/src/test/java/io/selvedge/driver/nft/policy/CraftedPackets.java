// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft.policy;

import io.selvedge.model.IpAddress;
import io.selvedge.model.TransportProtocol;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/** Builds packets with valid checksums. Each packet starts with its EtherType. */
final class CraftedPackets {
  private static final int ICMP = 1;
  private static final int TCP = 6;
  private static final int UDP = 17;
  private static final int ICMPV6 = 58;
  private static final int SCTP = 132;

  private CraftedPackets() {}

  /** Returns the first packet of a connection, or an echo request if the protocol is null. */
  static byte[] request(
      @Nullable TransportProtocol protocol, IpAddress from, int source, IpAddress to, int port) {
    return switch (protocol) {
      case null -> icmp(from, to, from.isV6() ? 128 : 8, "%04x0001".formatted(source));
      case TCP -> tcp(from, source, to, port, 0x02);
      case UDP -> udp(from, source, to, port, 8);
      case SCTP -> {
        var init = "0000000000000000 01000014 00000001 0000ffff 00010001 00000001";
        var body = hex("%04x%04x%s".formatted(source, port, init));
        var checksum = new CRC32C();
        checksum.update(body);
        ByteBuffer.wrap(body).putInt(8, Integer.reverseBytes((int) checksum.getValue()));
        yield ip(from, to, SCTP, body, 0);
      }
    };
  }

  static byte[] tcp(IpAddress from, int source, IpAddress to, int port, int flags) {
    var body =
        hex("%04x%04x 00000001 00000000 50%02x ffff 00000000".formatted(source, port, flags));
    return ip(from, to, TCP, withChecksum(body, 16, pseudoHeader(from, to, TCP, body)), 0);
  }

  static byte[] udp(IpAddress from, int source, IpAddress to, int port, int size) {
    var body = Arrays.copyOf(hex("%04x%04x%04x".formatted(source, port, 8 + size)), 8 + size);
    return ip(from, to, UDP, withChecksum(body, 6, pseudoHeader(from, to, UDP, body)), 0);
  }

  /** Returns one of the two fragments of an IPv4 packet. The first has 16 bytes of payload. */
  static byte[] fragment(IpAddress from, IpAddress to, byte[] packet, boolean first) {
    var part = Arrays.copyOfRange(packet, first ? 22 : 38, first ? 38 : packet.length);
    return ip(from, to, packet[11], part, first ? 0x2000 : 2);
  }

  /** Returns a destination-unreachable error about a packet. */
  static byte[] error(IpAddress from, IpAddress to, byte[] packet) {
    var quoted = HexFormat.of().formatHex(packet, 2, packet.length);
    return icmp(from, to, from.isV6() ? 1 : 3, "00000000" + quoted);
  }

  /** Returns an announcement of an address: a gratuitous ARP or a neighbor advertisement. */
  static byte[] announcement(String mac, IpAddress source, IpAddress target) {
    var address = target.bytes().hex();
    return target.isV6()
        ? icmp(source, IpAddress.parse("ff02::1"), 136, "20000000" + address + "0201" + mac)
        : hex("0806 0001 0800 0604 0001" + mac + address + "000000000000" + address);
  }

  static byte[] icmp(IpAddress from, IpAddress to, int type, String content) {
    var body = hex("%02x000000%s".formatted(type, content));
    return from.isV6()
        ? ip(from, to, ICMPV6, withChecksum(body, 2, pseudoHeader(from, to, ICMPV6, body)), 0)
        : ip(from, to, ICMP, withChecksum(body, 2, new byte[0]), 0);
  }

  static byte[] hex(String digits) {
    return HexFormat.of().parseHex(digits.replace(" ", ""));
  }

  static byte[] concat(byte[] one, byte[] other) {
    return ByteBuffer.allocate(one.length + other.length).put(one).put(other).array();
  }

  private static byte[] ip(IpAddress from, IpAddress to, int protocol, byte[] body, int fragment) {
    var addresses = from.bytes().hex() + to.bytes().hex();
    if (from.isV6()) {
      return concat(
          hex("86dd 60000000 %04x %02x ff".formatted(body.length, protocol) + addresses), body);
    }
    var header = "4500 %04x 0001 %04x ff %02x 0000".formatted(20 + body.length, fragment, protocol);
    return concat(
        concat(hex("0800"), withChecksum(hex(header + addresses), 10, new byte[0])), body);
  }

  private static byte[] pseudoHeader(IpAddress from, IpAddress to, int protocol, byte[] body) {
    return hex(from.bytes().hex() + to.bytes().hex() + "%04x%04x".formatted(protocol, body.length));
  }

  private static byte[] withChecksum(byte[] bytes, int offset, byte[] prefix) {
    int sum = 0;
    for (var words = ByteBuffer.wrap(concat(prefix, bytes)); words.hasRemaining(); ) {
      sum += words.getChar();
      sum = (sum & 0xffff) + (sum >> 16);
    }
    return ByteBuffer.wrap(bytes).putChar(offset, (char) (sum == 0xffff ? sum : ~sum)).array();
  }
}

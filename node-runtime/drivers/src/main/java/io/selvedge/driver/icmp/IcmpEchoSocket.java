// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.icmp;

import io.selvedge.driver.netlink.Libc;
import io.selvedge.model.IpAddress;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * A raw(7) socket that sends echo requests with one random identifier, in the network namespace of
 * the thread that opened it. A socket filter passes only the replies with that identifier, so other
 * ICMP traffic does not wake the process. No call blocks.
 *
 * <p>Requires CAP_NET_RAW. Unprivileged ping sockets are not used, because {@code
 * net.ipv4.ping_group_range} disables them by default, even for root.
 */
final class IcmpEchoSocket implements AutoCloseable {
  private static final int AF_INET = 2;
  private static final int AF_INET6 = 10;
  private static final int IPPROTO_IP = 0;
  private static final int IPPROTO_ICMP = 1;
  private static final int IPPROTO_IPV6 = 41;
  private static final int IPPROTO_ICMPV6 = 58;
  private static final int IP_TOS = 1;
  private static final int IP_MTU_DISCOVER = 10;
  private static final int IPV6_MTU_DISCOVER = 23;
  private static final int IPV6_TCLASS = 67;
  private static final int PMTUDISC_PROBE = 3;
  private static final int SO_ATTACH_FILTER = 26;
  private static final int SIOCGSTAMPNS = 0x8907;

  private static final int ICMP_HEADER_BYTES = 8;

  /**
   * The limit of each socket buffer, in bytes. Requests that wait for the link-layer address of an
   * unreachable target count against the send buffer, and must not fill it.
   */
  private static final int BUFFER_BYTES = 32 << 20;

  /** The size of struct sockaddr_in6, which the kernel also accepts for IPv4. */
  private static final int ADDRESS_BYTES = 28;

  /** The offset of the packet in {@link #memory}, after a socket address and its length. */
  private static final int PACKET = 32;

  /** The size of the longest IPv4 header, plus one byte that reveals a reply that is too long. */
  private static final int EXTRA_BYTES = 61;

  private final boolean v6;
  private final int size;
  private final int identifier = ThreadLocalRandom.current().nextInt(1 << 16);
  private final int descriptor;
  private final MemorySegment memory;
  private final ByteBuffer buffer;

  /** The packet area of {@link #memory}, in network byte order. */
  private final ByteBuffer packet;

  /**
   * An echo reply that has the identifier and the size of this socket's requests.
   *
   * @param queuedNanos the time for which the reply waited in the socket, by the system clock
   */
  record EchoReply(IpAddress from, int sequence, long queuedNanos) {}

  IcmpEchoSocket(IcmpEchoRequestFormat format, boolean v6) throws IOException {
    this.v6 = v6;
    size = ICMP_HEADER_BYTES + format.payloadBytes();
    memory = Arena.ofAuto().allocate(PACKET + size + EXTRA_BYTES, Long.BYTES);
    buffer = Libc.bytes(memory);
    packet = buffer.slice(PACKET, size + EXTRA_BYTES);
    descriptor =
        Libc.call(
            "socket",
            v6 ? AF_INET6 : AF_INET,
            Libc.SOCK_RAW | Libc.CLOEXEC,
            v6 ? IPPROTO_ICMPV6 : IPPROTO_ICMP);
    require(descriptor >= 0, "open an ICMP socket; check that the process has CAP_NET_RAW");
    int level = v6 ? IPPROTO_IPV6 : IPPROTO_IP;
    require(
        attachFilter()
            && set(level, v6 ? IPV6_TCLASS : IP_TOS, format.tos())
            && (!format.dontFragment()
                || set(level, v6 ? IPV6_MTU_DISCOVER : IP_MTU_DISCOVER, PMTUDISC_PROBE)),
        "set the options of an ICMP socket");
    // Without CAP_NET_ADMIN, the buffers keep their default size.
    var _ = set(Libc.SOL_SOCKET, Libc.SO_SNDBUFFORCE, BUFFER_BYTES);
    var _ = set(Libc.SOL_SOCKET, Libc.SO_RCVBUFFORCE, BUFFER_BYTES / 8);
    var _ = queuedNanos(); // The first query makes the kernel record arrival times.
    var source = format.source();
    if (source != null) {
      putAddress(source);
      require(
          Libc.call("bind", descriptor, memory.address(), ADDRESS_BYTES) == 0,
          "send echo requests from " + source + "; check that the address exists");
    }
  }

  int descriptor() {
    return descriptor;
  }

  /** Sends a request. A request that the kernel refuses is dropped silently. */
  void send(IpAddress to, int sequence) {
    if (to.isV6() != v6) {
      return;
    }
    putAddress(to);
    packet
        .put(0, new byte[size])
        .put(0, (byte) (v6 ? 128 : 8))
        .putChar(4, (char) identifier)
        .putChar(6, (char) sequence);
    if (!v6) { // The kernel computes and verifies the checksums of ICMPv6.
      packet.putChar(2, checksum(0));
    }
    long start = memory.address();
    var _ =
        Libc.call(
            "sendto", descriptor, start + PACKET, size, Libc.MSG_DONTWAIT, start, ADDRESS_BYTES);
  }

  /**
   * Returns the next valid reply, or null if there is none among the next {@code limit} packets.
   */
  @Nullable EchoReply receive(int limit) {
    long start = memory.address();
    for (int i = 0; i < limit; i++) {
      buffer.putInt(ADDRESS_BYTES, ADDRESS_BYTES);
      int length =
          Libc.call(
              "recvfrom",
              descriptor,
              start + PACKET,
              packet.capacity(),
              Libc.MSG_DONTWAIT,
              start,
              start + ADDRESS_BYTES);
      if (length < 0) {
        return null;
      }
      int icmp = v6 ? 0 : (packet.get(0) & 0xf) * 4;
      // The filter does not apply to packets that arrived before it was attached.
      if (length == icmp + size
          && packet.getChar(icmp) == replyTypeAndCode()
          && packet.getChar(icmp + 4) == identifier
          && (v6 || checksum(icmp) == 0)) {
        var from = new byte[v6 ? 16 : 4];
        buffer.get(addressOffset(), from);
        return new EchoReply(IpAddress.of(from), packet.getChar(icmp + 6), queuedNanos());
      }
    }
    return null;
  }

  @Override
  public void close() {
    Libc.close(descriptor);
  }

  /** Returns the time since the packet that was read last arrived, or 0 if it is unknown. */
  private long queuedNanos() {
    if (Libc.call("ioctl", descriptor, SIOCGSTAMPNS, memory.address()) < 0) {
      return 0;
    }
    var arrival = Instant.ofEpochSecond(buffer.getLong(0), buffer.getLong(Long.BYTES));
    return Duration.between(arrival, Instant.now()).toNanos();
  }

  /** Attaches a classic BPF program, which sees the IP header only for IPv4. */
  private boolean attachFilter() {
    int[][] program = { // operation, jump if true, jump if false, operand
      {v6 ? 0x01 : 0xb1, 0, 0, 0}, // X = the offset of the ICMP header
      {0x48, 0, 0, 0}, // A = the type and the code
      {0x15, 0, 3, replyTypeAndCode()},
      {0x48, 0, 0, 4}, // A = the identifier
      {0x15, 0, 1, identifier},
      {0x06, 0, 0, -1}, // accept
      {0x06, 0, 0, 0} // drop
    };
    int header = 16; // struct sock_fprog
    try (var arena = Arena.ofConfined()) {
      var filter = arena.allocate(header + 8L * program.length, Long.BYTES);
      var bytes = Libc.bytes(filter).putShort((short) program.length);
      bytes.position(Long.BYTES).putLong(filter.address() + header);
      for (var each : program) {
        bytes.putShort((short) each[0]).put((byte) each[1]).put((byte) each[2]);
        bytes.putInt(each[3]);
      }
      long at = filter.address();
      return Libc.call("setsockopt", descriptor, Libc.SOL_SOCKET, SO_ATTACH_FILTER, at, header)
          == 0;
    }
  }

  private int replyTypeAndCode() {
    return v6 ? 129 << Byte.SIZE : 0;
  }

  /** Returns the checksum (RFC 1071) of the ICMP message at an offset of the packet. */
  private char checksum(int offset) {
    int sum = 0;
    for (int i = 0; i < size; i++) {
      sum += Byte.toUnsignedInt(packet.get(offset + i)) << (i % 2 == 0 ? Byte.SIZE : 0);
    }
    sum = (sum & 0xffff) + (sum >>> 16);
    return (char) ~(sum + (sum >>> 16));
  }

  private void putAddress(IpAddress address) {
    buffer
        .put(0, new byte[ADDRESS_BYTES])
        .putShort(0, (short) (v6 ? AF_INET6 : AF_INET))
        .put(addressOffset(), address.bytes().toArray());
  }

  private int addressOffset() {
    return v6 ? 8 : 4;
  }

  private boolean set(int level, int name, int value) {
    return Libc.setOption(descriptor, level, name, value);
  }

  private void require(boolean succeeded, String action) throws IOException {
    if (!succeeded) {
      close();
      throw new IOException("failed to " + action);
    }
  }
}

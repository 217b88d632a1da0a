// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.driver.netlink.Libc;
import io.selvedge.lab.LabException;
import io.selvedge.lab.Netns;
import io.selvedge.model.IpAddress;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Sends the periodic ICMP echo requests of many edges through one raw(7) socket for each host, and
 * ignores the replies. A socket for each series would cost most of a core, which the connector then
 * lacks. Supports only IPv4. Not thread-safe.
 */
final class EmulatedProbes implements AutoCloseable {
  private static final int AF_INET = 2;
  private static final int IPPROTO_RAW = 255;
  private static final int ECHO_REQUEST = 0x0800;

  /** The size of struct sockaddr_in. */
  private static final int ADDRESS_BYTES = 16;

  private static final int PACKET_BYTES = 28;

  private final ScheduledExecutorService timer =
      Executors.newSingleThreadScheduledExecutor(Thread.ofPlatform().daemon().factory());
  private final Map<String, Integer> sockets = new HashMap<>();
  private int series;

  /** Starts a series at a time within its period that differs from that of the other series. */
  void start(
      Netns host, IpAddress source, IpAddress target, int periodMillis, BooleanSupplier isOnline)
      throws IOException {
    if (!sockets.containsKey(host.name())) {
      int type = Libc.SOCK_RAW | Libc.CLOEXEC;
      sockets.put(host.name(), host.inside(() -> Libc.call("socket", AF_INET, type, IPPROTO_RAW)));
    }
    int socket = sockets.getOrDefault(host.name(), -1);
    if (socket < 0) {
      throw new LabException("failed to open a raw socket in " + host.name());
    }
    int identifier = ++series & 0x7fff;
    var memory = Arena.ofAuto().allocate(ADDRESS_BYTES + PACKET_BYTES, Long.BYTES);
    Libc.bytes(memory).putShort((short) AF_INET).put(4, target.bytes().toArray());
    // The kernel adds the length and the checksum of the IP header (RFC 791, RFC 792).
    memory
        .asByteBuffer()
        .position(ADDRESS_BYTES)
        .putLong(0x45L << 56)
        .put(new byte[] {64, 1, 0, 0})
        .put(source.bytes().toArray())
        .put(target.bytes().toArray())
        .putChar((char) ECHO_REQUEST)
        .putChar((char) ~(ECHO_REQUEST + identifier))
        .putChar((char) identifier);
    Runnable send =
        () -> {
          if (isOnline.getAsBoolean()) {
            long to = memory.address();
            long packet = to + ADDRESS_BYTES;
            var _ =
                Libc.call(
                    "sendto", socket, packet, PACKET_BYTES, Libc.MSG_DONTWAIT, to, ADDRESS_BYTES);
          }
        };
    long delay = series * 7_919L % periodMillis;
    var _ = timer.scheduleAtFixedRate(send, delay, periodMillis, TimeUnit.MILLISECONDS);
  }

  @Override
  public void close() {
    timer.close();
    sockets.values().forEach(Libc::close);
    sockets.clear();
  }
}

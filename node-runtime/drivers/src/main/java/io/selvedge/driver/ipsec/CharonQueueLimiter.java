// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ipsec;

import io.selvedge.driver.CommandRunner;
import io.selvedge.driver.netlink.Libc;
import io.selvedge.driver.nft.NftTable;
import io.selvedge.driver.nft.NftTableName;
import io.selvedge.driver.nft.Nftables;
import io.selvedge.failure.FailureReporter;
import io.selvedge.plan.HostNetworkSettings;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Limits the packets that wait in an IKE daemon with libipsec, whose own queues are unbounded.
 * Thread-safe.
 *
 * <p>On a slow link, the daemon waits for room in its socket's send buffer, so the link never drops
 * a packet and TCP never slows down. A large buffer moves the packets to the link's own queue. If
 * the CPU is the limit, the daemon's memory grows. Each UDP sender is then limited to half of the
 * daemon's packet rate, until none has exceeded that for a minute. A restart is the last resort.
 */
public final class CharonQueueLimiter {

  private final FailureReporter overload =
      new FailureReporter("ike-overload", "reduce the traffic, or give the node more CPU");
  private static final FailureReporter SMALL_BUFFERS =
      new FailureReporter("ike-buffers", "use Linux 5.6 or later, and grant CAP_SYS_PTRACE");

  /** More than the default queue of a network device, which is 1,000 packets. */
  private static final int SEND_BUFFER_BYTES = 4 << 20;

  private static final long MAX_QUEUE_BYTES = 64 << 20;

  /** More than the memory of one connection with its SAs. */
  private static final long CONNECTION_BYTES = 128 << 10;

  /** The growth of the daemon's memory between two samples that shows an overload. */
  private static final long OVERLOAD_BYTES = 4 << 20;

  private static final long MIN_PACKETS_PER_SECOND = 1_000;
  private static final int PIDFD_OPEN = 434;
  private static final int PIDFD_GETFD = 438;

  private final CommandRunner commands;
  private @Nullable ProcessHandle daemon;
  private long initialBytes;
  private int connections;
  private long bytes;
  private long sampledBytes;
  private long sampledPackets;
  private long sampledAt;

  CharonQueueLimiter(CommandRunner commands) {
    this.commands = commands;
  }

  /** Records the total packet count of the daemon's SAs, and limits senders if it falls behind. */
  synchronized void recordPacketCount(long packets, long millis) throws IOException {
    if (millis - sampledAt < 500) {
      return;
    }
    long perSecond = 1_000 * (packets - sampledPackets) / (millis - sampledAt);
    boolean overloaded =
        bytes - sampledBytes > OVERLOAD_BYTES && perSecond >= MIN_PACKETS_PER_SECOND;
    sampledBytes = bytes;
    sampledPackets = packets;
    sampledAt = millis;
    if (overloaded) {
      long limit = Math.max(MIN_PACKETS_PER_SECOND, perSecond / 2);
      overload.occurred("the IKE daemon was overloaded, so busy UDP senders were limited", null);
      try (var nftables = new Nftables(commands)) {
        nftables.replace(table(limit));
      }
    }
  }

  /** Also limits the bytes, because one packet with segmentation offload has many datagrams. */
  private static NftTable table(long perSecond) {
    // The IKE messages of end-to-end tunnels are exempt.
    var limits =
        new ArrayList<>(
            List.of(
                "udp dport %d @th,64,32 0 accept".formatted(HostNetworkSettings.END_TO_END_PORT)));
    for (var rate :
        List.of(perSecond + "/second burst 200 packets", perSecond + " kbytes/second")) {
      for (var family : List.of("ip", "ip6")) {
        limits.add(
            "meter m%d { %s saddr timeout 1m limit rate over %s } update @limited { meta l4proto } drop"
                .formatted(limits.size(), family, rate));
      }
    }
    return NftTable.builder(NftTableName.OVERLOAD)
        .set("limited", "type inet_proto; flags dynamic, timeout; timeout 1m")
        .elements("limited", List.of("udp"))
        .chain("senders", limits)
        .baseChain(
            "forward",
            "filter hook forward priority 10",
            "oifname \"ipsec*\" meta l4proto @limited goto senders")
        .build();
  }

  /** Records a number of loaded connections. Their memory stays resident after their removal. */
  synchronized void recordConnections(int count) {
    connections = Math.max(connections, count);
  }

  /**
   * Enlarges the send buffers of a new daemon, and returns the daemon if it uses too much memory.
   *
   * @param running supplies the daemon if it has started and uses libipsec
   */
  synchronized @Nullable ProcessHandle check(Supplier<@Nullable ProcessHandle> running) {
    var known = daemon != null && daemon.isAlive() ? daemon : null;
    var current = known == null ? running.get() : known;
    if (current == null) {
      return null;
    }
    try {
      var process = new ProcessInspector(current.pid());
      bytes = process.residentBytes();
      if (known == null) {
        enlargeSendBuffers(current.pid(), process);
        initialBytes = bytes;
        sampledBytes = bytes;
        daemon = current;
      }
      return bytes - initialBytes > MAX_QUEUE_BYTES + connections * CONNECTION_BYTES
          ? current
          : null;
    } catch (IOException exited) {
      return null;
    }
  }

  private static void enlargeSendBuffers(long pid, ProcessInspector process) throws IOException {
    var sockets = process.udpDescriptors();
    int pidfd = Libc.call("syscall", PIDFD_OPEN, pid, 0);
    boolean enlarged = true;
    for (int number : sockets) {
      int socket = Libc.call("syscall", PIDFD_GETFD, pidfd, number, 0);
      enlarged &= Libc.setOption(socket, Libc.SOL_SOCKET, Libc.SO_SNDBUFFORCE, SEND_BUFFER_BYTES);
      Libc.close(socket);
    }
    Libc.close(pidfd);
    if (enlarged) {
      SMALL_BUFFERS.clear();
    } else {
      SMALL_BUFFERS.persists(
          "failed to enlarge the send buffers of the IKE daemon, so a busy pod can delay all"
              + " traffic",
          null);
    }
  }
}

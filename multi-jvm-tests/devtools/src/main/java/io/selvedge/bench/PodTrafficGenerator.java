// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.lab.LabException;
import io.selvedge.lab.Netns;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Sends traffic from one pod to another and measures its CPU time. The time covers the load
 * generator at both ends, the tunnel daemons and the kernel, which handles a packet in the context
 * of one of these processes or of ksoftirqd. It excludes the node agents, which handle no packets.
 *
 * @param address the address of the receiving pod, which must run an iperf3 server
 * @param hosts the hosts whose daemons forward the traffic
 */
record PodTrafficGenerator(Netns sender, Netns receiver, String address, List<Netns> hosts) {
  private static final Pattern ROUND_TRIP = Pattern.compile("time=([0-9.]+) ms");
  private static final Duration UDP_DURATION = Duration.ofMillis(1_200);
  private static final int UDP_PORT = 9000;
  private static final int UDP_BYTES = 64;
  private static final int BURST = 32;

  /** The largest number of datagrams under way, which every queue on the path can store. */
  private static final int WINDOW = 128;

  /** The result of one TCP transfer, with the median round trip of pings during it. */
  record Bulk(double cpuSecondsPerGiB, double bytesPerSecond, double roundTripMillis) {}

  /** Runs one TCP stream, and writes the output of a concurrent ping to the log file. */
  Bulk bulk(Path log) throws IOException {
    var processes = processes();
    var ping = sender.start(log, "ping", "-n", "-i", "0.05", address);
    try {
      double before = cpuSeconds(processes);
      var transfer = IperfResult.run(sender, address, "--time", "3", "--congestion", "cubic");
      return new Bulk(
          (cpuSeconds(processes) - before) / transfer.bytes() * (1 << 30),
          transfer.bytesPerSecond(),
          medianRoundTrip(Files.readString(log)));
    } finally {
      ping.destroyForcibly().onExit().join();
    }
  }

  static double medianRoundTrip(String pingOutput) {
    var millis =
        ROUND_TRIP
            .matcher(pingOutput)
            .results()
            .map(each -> Double.valueOf(each.group(1)))
            .toList();
    if (millis.isEmpty()) {
      throw new LabException("no ping was answered during the transfer: " + pingOutput);
    }
    return BenchmarkMeasurement.percentile(millis, 50);
  }

  /**
   * Returns the CPU seconds for a million small UDP datagrams. One thread sends and receives them,
   * and sends only as fast as they arrive, so that none is lost.
   *
   * @param flows the number of flows that take turns, with one datagram each
   */
  double cpuSecondsPerMillionPackets(int flows) throws IOException {
    var processes = processes();
    var buffer = ByteBuffer.allocateDirect(UDP_BYTES);
    var senders = new ArrayList<DatagramChannel>();
    try (var in = receiver.inside(DatagramChannel::open);
        var selector = Selector.open()) {
      in.bind(new InetSocketAddress(address, UDP_PORT))
          .configureBlocking(false)
          .register(selector, SelectionKey.OP_READ);
      while (senders.size() < flows) {
        senders.add(sender.inside(DatagramChannel::open));
        // After a reply, connection tracking treats the flow as established.
        senders.getLast().connect(in.getLocalAddress()).write(buffer.clear());
        requireReadable(selector);
        var source = Objects.requireNonNull(in.receive(buffer.clear()));
        in.send(buffer.clear(), source);
      }

      long sent = 0;
      long received = 0;
      double before = cpuSeconds(processes);
      long end = System.nanoTime() + UDP_DURATION.toNanos();
      while (System.nanoTime() < end) {
        if (sent - received + BURST <= WINDOW) {
          for (int i = 0; i < BURST; i++, sent++) {
            senders.get((int) (sent % flows)).write(buffer.clear());
          }
        } else {
          requireReadable(selector);
        }
        while (in.receive(buffer.clear()) != null) {
          received++;
        }
      }
      return (cpuSeconds(processes) - before) / received * 1e6;
    } finally {
      for (var channel : senders) {
        channel.close();
      }
    }
  }

  private void requireReadable(Selector selector) throws IOException {
    if (selector.select(_ -> {}, 5_000) == 0) {
      throw new LabException(
          "UDP datagrams from %s to %s were lost".formatted(sender.name(), receiver.name()));
    }
  }

  /** Returns the processes that work on the traffic. This JVM includes the iperf3 client. */
  private List<ProcessStats> processes() {
    var daemons =
        Stream.concat(hosts.stream(), Stream.of(receiver))
            .flatMap(netns -> netns.pids().stream())
            .map(ProcessStats::of)
            .filter(process -> !process.name().equals("java"));
    var kernel =
        NetnsProcesses.everyProcess().stream()
            .filter(process -> process.name().startsWith("ksoftirqd/"));
    return Stream.of(daemons, kernel, Stream.of(ProcessStats.of(ProcessHandle.current().pid())))
        .flatMap(each -> each)
        .toList();
  }

  private static double cpuSeconds(List<ProcessStats> processes) {
    return processes.stream().mapToLong(process -> process.cpuTime().toMillis()).sum() / 1e3;
  }
}

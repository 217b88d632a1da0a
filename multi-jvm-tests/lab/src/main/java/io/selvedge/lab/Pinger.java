// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import java.io.BufferedReader;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Pings an address every 50 ms from a network namespace until it is stopped. All requests sent
 * before the stop are counted, and their replies may arrive up to one second later. Thread-safe.
 */
public final class Pinger implements AutoCloseable {
  private static final Duration GRACE_PERIOD = Duration.ofSeconds(1);

  /** A shell script that runs a command in a booted host, which signals cannot reach. */
  private static final String INTERRUPT_AT_END_OF_INPUT =
      "exec 3<&0; (read -r _ <&3; kill -INT $$) >/dev/null 2>&1 & exec \"$@\"";

  private final String flow;
  private final Process process;
  private final boolean isInBootedHost;
  private final PingOutput output = new PingOutput();
  private final Thread reader;
  private final Instant startedAt = Instant.now();
  private String lastLine = "no output yet";

  private Pinger(String flow, Process process, boolean isInBootedHost) {
    this.isInBootedHost = isInBootedHost;
    this.flow = flow;
    this.process = process;
    this.reader = Thread.ofVirtual().name("ping " + flow).start(this::read);
  }

  /**
   * Starts pinging from the network namespace of a node or pod.
   *
   * @param flow the name of this source and destination pair in reports
   * @param source the source address, or null to let the routing table choose it
   */
  public static Pinger start(String flow, Netns from, @Nullable String source, String to) {
    var ping = new ArrayList<>(List.of("ping", "-n", "-D", "-O", "-i", "0.05"));
    if (source != null) {
      ping.addAll(List.of("-I", source));
    }
    ping.add(to);
    if (from.isInBootedHost()) {
      ping.addAll(0, List.of("sh", "-c", INTERRUPT_AT_END_OF_INPUT, "sh"));
    }
    var command = from.command(ping);
    try {
      return new Pinger(
          flow,
          new ProcessBuilder(command).redirectErrorStream(true).start(),
          from.isInBootedHost());
    } catch (IOException missing) {
      throw new LabException("failed to run ping; install the package iputils-ping", missing);
    }
  }

  /**
   * Stops all given pingers and returns their reports in the same order. Blocks for one second
   * first, so that replies that are still in flight are not counted as lost.
   */
  public static List<PingReport> stop(Collection<Pinger> pingers) {
    var until = pingers.stream().map(Pinger::highestSequence).toList();
    LockSupport.parkNanos(GRACE_PERIOD.toNanos()); // grace period for late replies
    pingers.forEach(Pinger::interrupt);
    var last = until.iterator();
    return pingers.stream().map(pinger -> pinger.report(last.next())).toList();
  }

  public Instant startedAt() {
    return startedAt;
  }

  /** Returns the highest ICMP sequence number that is known to have been sent. */
  public synchronized int highestSequence() {
    return output.highestSequence();
  }

  /** Returns whether any echo request sent after the given sequence number has received a reply. */
  public synchronized boolean answeredAfter(int sequence) {
    return output.answeredFrom(sequence + 1);
  }

  private void interrupt() {
    if (!isInBootedHost) {
      ProcessRunner.run(List.of("kill", "-INT", Long.toString(process.pid())), "");
      return;
    }
    try {
      process.getOutputStream().close();
    } catch (IOException failed) {
      throw new LabException("failed to stop ping " + flow, failed);
    }
  }

  private PingReport report(int until) {
    try {
      if (!process.waitFor(5, TimeUnit.SECONDS) || !reader.join(Duration.ofSeconds(5))) {
        throw new LabException("ping " + flow + " did not exit, so its result is invalid");
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new LabException("interrupted", interrupted);
    }
    synchronized (this) {
      return output.report(flow, until);
    }
  }

  private void read() {
    try (BufferedReader lines = process.inputReader()) {
      @Nullable String line;
      while ((line = lines.readLine()) != null) {
        synchronized (this) {
          output.line(line);
          lastLine = line;
        }
      }
    } catch (IOException e) {
      // The process has exited. Keep the output read so far; the report detects a missing
      // summary.
    }
  }

  @Override
  public void close() {
    process.destroyForcibly();
  }

  /** Returns the name of the flow and the last line of ping's output. */
  @Override
  public synchronized String toString() {
    return flow + ": " + lastLine;
  }
}

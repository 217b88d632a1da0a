// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import io.selvedge.lab.Lab;
import io.selvedge.lab.ProcessRunner;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;

/** Opens a TCP connection every second between pairs of pods, and records those that fail. */
final class ConnectionMeter implements AutoCloseable {
  private final List<Thread> clients = new ArrayList<>();
  private final List<String> failures = new CopyOnWriteArrayList<>();
  private final AtomicInteger count = new AtomicInteger();
  private volatile boolean stopped;

  /** Starts one client for each entry, which maps a client pod to a server pod. */
  ConnectionMeter(Lab lab, Map<String, String> pairs) {
    pairs.forEach((client, server) -> {
      var target = "TCP:%s:8080,connect-timeout=10".formatted(lab.podAddress(server));
      var command = lab.netns(client).command(List.of("socat", "-T10", "-u", target, "-"));
      clients.add(
          Thread.startVirtualThread(() -> {
            while (!stopped) {
              var result = ProcessRunner.run(command, "");
              count.incrementAndGet();
              if (!result.out().startsWith(server)) {
                failures.add(
                    "%s to %s at %s: %s".formatted(client, server, Instant.now(), result.err()));
              }
              LockSupport.parkNanos(1_000_000_000);
            }
          }));
    });
  }

  int count() {
    return count.get();
  }

  List<String> stop() throws InterruptedException {
    close();
    for (var client : clients) {
      client.join();
    }
    return failures;
  }

  @Override
  public void close() {
    stopped = true;
  }
}

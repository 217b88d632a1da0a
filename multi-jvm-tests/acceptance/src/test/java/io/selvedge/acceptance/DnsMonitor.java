// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.dns.message.DnsQuery;
import io.selvedge.dns.message.DnsQuestion;
import io.selvedge.dns.message.DnsResponse;
import io.selvedge.dns.message.DnsType;
import io.selvedge.dns.message.DomainName;
import io.selvedge.dns.message.ResourceRecord;
import io.selvedge.lab.Lab;
import io.selvedge.lab.LabException;
import io.selvedge.lab.Netns;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Sends ten DNS queries per second to the edges of a lab for as long as the tests run, and records
 * every incorrect response. A missing response is not an error, because tests stop nodes.
 */
final class DnsMonitor {
  private static final InetSocketAddress SERVER = new InetSocketAddress("169.254.25.10", 53);
  private static final int INTERVAL_MILLIS = 100;

  private final List<Netns> edges;
  private final Map<String, String> expected =
      new ConcurrentHashMap<>(
          Map.of(
              "10-244-1-9.default.pod.cluster.local",
              "NOERROR [10.244.1.9]",
              "missing.default.svc.cluster.local",
              "NXDOMAIN []",
              "missing.default.svc.global",
              "NXDOMAIN []"));
  private final List<String> mismatches = new CopyOnWriteArrayList<>();
  private final AtomicLong answers = new AtomicLong();
  private final Random random = new Random(1);
  private final ScheduledExecutorService scheduler =
      Executors.newSingleThreadScheduledExecutor(Thread.ofPlatform().daemon().factory());

  DnsMonitor(Lab lab) {
    edges =
        lab.fabric().members().values().stream()
            .filter(each -> each.roles().contains("edge"))
            .map(each -> lab.netns(each.name()))
            .toList();
    var _ =
        scheduler.scheduleWithFixedDelay(
            this::queryOnce, 0, INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
  }

  /** Adds a name that all edges must resolve to the given address from now on. */
  void expect(String name, String address) {
    expected.put(name, "NOERROR [" + address + "]");
  }

  private void queryOnce() {
    if (edges.isEmpty()) {
      return;
    }
    var edge = edges.get(random.nextInt(edges.size()));
    var names = List.copyOf(expected.keySet());
    var name = names.get(random.nextInt(names.size()));
    var query =
        DnsQuery.write(
            1,
            new DnsQuery.QuestionWithFlags(
                new DnsQuestion(DomainName.parse(name), DnsType.A), false, false),
            true);
    var packet = new DatagramPacket(new byte[DnsQuery.UDP_MAX], DnsQuery.UDP_MAX);
    try (var socket = edge.inside(DatagramSocket::new)) {
      // Send only if the host has the server address itself, so that no query leaves the
      // host.
      socket.connect(SERVER);
      if (!socket.getLocalAddress().equals(SERVER.getAddress())) {
        return;
      }
      socket.setSoTimeout(INTERVAL_MILLIS);
      socket.send(new DatagramPacket(query, query.length));
      socket.receive(packet);
    } catch (IOException | UncheckedIOException | LabException noResponse) {
      return;
    }
    var response = DnsResponse.parse(packet.getData());
    var actual =
        response == null
            ? "malformed"
            : response.sections().rcode()
                + " "
                + response.sections().answers().stream().map(ResourceRecord::value).toList();
    answers.incrementAndGet();
    if (!actual.equals(expected.get(name))) {
      mismatches.add("%s: the response for %s was %s".formatted(edge.name(), name, actual));
    }
  }

  void assertNoMismatches() {
    assertThat(mismatches).as("incorrect DNS responses out of %s", answers).isEmpty();
  }

  /**
   * Stops querying and returns the number of responses. Fails the test if a response was incorrect
   * or if there was no response at all.
   */
  long stop() {
    scheduler.close();
    assertNoMismatches();
    if (!edges.isEmpty()) {
      assertThat(answers).hasPositiveValue();
    }
    return answers.get();
  }
}

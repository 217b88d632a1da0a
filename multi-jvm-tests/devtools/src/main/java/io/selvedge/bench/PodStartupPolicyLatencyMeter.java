// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import static io.selvedge.bench.SyntheticPolicies.CLIENT;
import static io.selvedge.bench.SyntheticPolicies.DENIED_BY_INGRESS;
import static io.selvedge.bench.SyntheticPolicies.EDGE;
import static io.selvedge.bench.SyntheticPolicies.FIRST_IDLE_POD;
import static io.selvedge.bench.SyntheticPolicies.FIRST_RESTARTING_POD;
import static io.selvedge.bench.SyntheticPolicies.OPEN_PORT;
import static io.selvedge.bench.SyntheticPolicies.RESTRICTED_PORT;
import static io.selvedge.bench.SyntheticPolicies.SERVER;

import io.selvedge.bench.BenchmarkMeasurement.Unit;
import io.selvedge.lab.Await;
import io.selvedge.lab.Lab;
import io.selvedge.lab.LabException;
import io.selvedge.lab.UdpTrafficGenerator;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;

/**
 * Restarts the pods of the policy benchmark while they send to the server from their first instant.
 * A start is complete when an allowed packet arrives, so a pod that remains closed fails the
 * benchmark instead of improving its result.
 */
final class PodStartupPolicyLatencyMeter implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(2);

  /** The pause after a restart of the peer, whose node publishes one change per second. */
  private static final Duration MOVE_INTERVAL = Duration.ofSeconds(2);

  private static final String INTRUSION = "intrusion";

  private final Lab lab;
  private final String serverAddress;
  private final UdpTrafficGenerator restricted;
  private final UdpTrafficGenerator open;
  private final UdpTrafficGenerator intruder;
  private final Map<String, InetSocketAddress> intruderTargets = new ConcurrentHashMap<>();
  private final Queue<String> forbiddenMessages = new ConcurrentLinkedQueue<>();
  private final Queue<Double> startSeconds = new ConcurrentLinkedQueue<>();
  private final AtomicInteger started = new AtomicInteger();

  PodStartupPolicyLatencyMeter(Lab lab) {
    this.lab = lab;
    var server = SyntheticPolicies.name(EDGE, SERVER);
    serverAddress = lab.podAddress(server);
    restricted = new UdpTrafficGenerator(lab.netns(server), RESTRICTED_PORT);
    open = new UdpTrafficGenerator(lab.netns(server), OPEN_PORT);
    intruder = new UdpTrafficGenerator(lab.netns(SyntheticPolicies.name(EDGE, CLIENT)), 0);
  }

  /** Measures the time from the start of a peer with a new address until the server allows it. */
  List<BenchmarkMeasurement> movePeer(int times) {
    var seconds = new ArrayList<Double>();
    try (var peer = new UdpTrafficGenerator(lab.netns(SyntheticPolicies.PEER), 0)) {
      for (int i = 0; i < times; i++) {
        var previous = lab.podAddress(SyntheticPolicies.PEER);
        seconds.add(restart(SyntheticPolicies.PEER, true, peer, "move" + i, restricted));
        if (previous.equals(lab.podAddress(SyntheticPolicies.PEER))) {
          throw new LabException("the peer restarted with its address " + previous);
        }
        Await.sleep(MOVE_INTERVAL);
      }
    }
    return List.of(
        new BenchmarkMeasurement(
            "newAddressP99Seconds",
            "peer's new address allowed in a partition, p99",
            Unit.SECONDS,
            BenchmarkMeasurement.percentile(seconds, 99)),
        new BenchmarkMeasurement(
            "newAddressMedianSeconds",
            "  median",
            Unit.SECONDS,
            BenchmarkMeasurement.percentile(seconds, 50)));
  }

  /** Restarts four pods concurrently, and counts the forbidden packets from and to them. */
  List<BenchmarkMeasurement> restartPods(int times) {
    long intrusions;
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      intrusions =
          IntStream.range(FIRST_RESTARTING_POD, FIRST_IDLE_POD)
              .mapToObj(pod ->
                  CompletableFuture.supplyAsync(() -> restartRepeatedly(pod, times), threads))
              .toList()
              .stream()
              .mapToLong(CompletableFuture::join)
              .sum();
    } catch (CompletionException failed) {
      throw failed.getCause() instanceof LabException cause ? cause : failed;
    }
    long leaked = forbiddenMessages.stream().mapToLong(restricted::received).sum();
    return List.of(
        new BenchmarkMeasurement("podStarts", "pod starts", Unit.COUNT, startSeconds.size()),
        new BenchmarkMeasurement(
            "forbiddenPackets",
            "  forbidden packets that arrived",
            Unit.COUNT,
            (double) (leaked + intrusions)),
        new BenchmarkMeasurement(
            "podStartP99Seconds",
            "  time until the first allowed packet, p99",
            Unit.SECONDS,
            BenchmarkMeasurement.percentile(List.copyOf(startSeconds), 99)),
        new BenchmarkMeasurement(
            "podStartMedianSeconds",
            "  time until the first allowed packet, median",
            Unit.SECONDS,
            BenchmarkMeasurement.percentile(List.copyOf(startSeconds), 50)));
  }

  /**
   * Restarts one pod until all pods together have reached the total, and returns the number of
   * forbidden packets that the pod received. The pod gets a new address at every second start.
   */
  private long restartRepeatedly(int number, int total) {
    var pod = SyntheticPolicies.name(EDGE, number);
    boolean allowed = number < DENIED_BY_INGRESS;
    try (var endpoint = new UdpTrafficGenerator(lab.netns(pod), RESTRICTED_PORT)) {
      for (int i = 0; started.getAndIncrement() < total; i++) {
        if (i % 2 == 0) {
          intruderTargets.put(pod, new InetSocketAddress(lab.podAddress(pod), RESTRICTED_PORT));
          intruder.send(INTRUSION, intruderTargets.values().toArray(InetSocketAddress[]::new));
        }
        var message = pod + "/" + i;
        if (!allowed) {
          forbiddenMessages.add(message);
        }
        startSeconds.add(restart(pod, i % 2 == 1, endpoint, message, allowed ? restricted : open));
      }
      return endpoint.received(INTRUSION);
    }
  }

  /** Restarts a pod, and returns the seconds from its CNI call until its message arrived. */
  private double restart(
      String pod,
      boolean newAddress,
      UdpTrafficGenerator sender,
      String message,
      UdpTrafficGenerator receiver) {
    var start = new AtomicLong();
    lab.faultInjector()
        .reattach(
            pod,
            newAddress,
            () -> {
              sender.send(
                  message,
                  new InetSocketAddress(serverAddress, RESTRICTED_PORT),
                  new InetSocketAddress(serverAddress, OPEN_PORT));
              start.set(System.nanoTime());
            });
    while (receiver.received(message) == 0) {
      if (System.nanoTime() - start.get() > TIMEOUT.toNanos()) {
        throw new LabException(
            "pod %s did not reach the server within %d s of its start"
                .formatted(pod, TIMEOUT.toSeconds()));
      }
      LockSupport.parkNanos(POLL_INTERVAL.toNanos());
    }
    return (System.nanoTime() - start.get()) / 1e9;
  }

  @Override
  public void close() {
    List.of(restricted, open, intruder).forEach(UdpTrafficGenerator::close);
  }
}

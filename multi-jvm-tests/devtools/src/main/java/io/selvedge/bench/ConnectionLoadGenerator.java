// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.bench.BenchmarkMeasurement.Unit;
import io.selvedge.lab.Lab;
import io.selvedge.model.IpAddress;
import io.selvedge.model.ServiceSpec;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Opens 1,000 connections per second from a pod to a ClusterIP while the service's endpoints
 * change. The endpoints rotate between a pod on the same node, a pod in the cloud, and both.
 */
record ConnectionLoadGenerator(Lab lab, EdgeUnderTest edge) {
  private static final String CLUSTER_IP = "10.96.0.99";
  private static final int PORT = 9000;
  private static final int CONNECTIONS_PER_SECOND = 1_000;
  private static final int DURATION_SECONDS = 20;
  private static final int THREADS = 20;
  private static final int TIMEOUT_MILLIS = 900;

  List<BenchmarkMeasurement> measure() throws IOException {
    var localPod = pod("edge1-b");
    var cloudPod = pod("cloud1-a");
    var specs =
        Stream.of(List.of(localPod), List.of(localPod, cloudPod), List.of(cloudPod))
            .map(pods -> SyntheticServices.spec("called", CLUSTER_IP, PORT, pods))
            .toList();
    try (var _ = serve("edge1-b");
        var _ = serve("cloud1-a")) {
      edge.sendUpdate(specs.getLast());
      long start = System.nanoTime();
      var failed = new AtomicInteger();
      var clients =
          lab.netns("edge1-a")
              .inside(() ->
                  IntStream.range(0, THREADS)
                      .mapToObj(first ->
                          Thread.ofPlatform().daemon().start(() -> runClient(start, first, failed)))
                      .toList());
      int changes = 0;
      while (clients.stream().anyMatch(Thread::isAlive)) {
        edge.sendUpdate(specs.get(changes++ % specs.size()));
      }
      return List.of(
          new BenchmarkMeasurement(
              "connections",
              "connection rate while endpoints change",
              Unit.RATE,
              CONNECTIONS_PER_SECOND * DURATION_SECONDS * 1e9 / (System.nanoTime() - start)),
          new BenchmarkMeasurement("connectionChanges", "  endpoint changes", Unit.COUNT, changes),
          new BenchmarkMeasurement(
              "connectionsFailed",
              "  connections that failed or needed a second SYN",
              Unit.COUNT,
              failed.get()));
    }
  }

  private ServiceSpec.Pod pod(String name) {
    return new ServiceSpec.Pod(
        null, "", IpAddress.parse(lab.podAddress(name)), ServiceSpec.PodAttributes.DEFAULT);
  }

  private ServerSocket serve(String pod) {
    var server = lab.netns(pod).inside(() -> new ServerSocket(PORT, CONNECTIONS_PER_SECOND));
    Thread.ofPlatform()
        .daemon()
        .start(() -> {
          while (!server.isClosed()) {
            try (var client = server.accept()) {
              client.getOutputStream().write(1);
            } catch (IOException ended) {
              /* No handling is needed here: the client thread counts the failed connection. */
            }
          }
        });
    return server;
  }

  private static void runClient(long start, int first, AtomicInteger failed) {
    for (long number = first;
        number < CONNECTIONS_PER_SECOND * DURATION_SECONDS;
        number += THREADS) {
      LockSupport.parkNanos(
          start + number * 1_000_000_000 / CONNECTIONS_PER_SECOND - System.nanoTime());
      try (var socket = new Socket()) {
        socket.setSoTimeout(TIMEOUT_MILLIS);
        socket.connect(new InetSocketAddress(CLUSTER_IP, 80), TIMEOUT_MILLIS);
        if (socket.getInputStream().readAllBytes().length != 1) {
          failed.incrementAndGet();
        }
      } catch (IOException lost) {
        failed.incrementAndGet();
      }
    }
  }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.bench.Measurement.Unit;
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
 * Opens 1,000 connections per second from a pod to a ClusterIP while the service's endpoints change. The endpoints rotate between a pod on the same node, a pod in the cloud, and both.
 */
record ConnectionLoad(Lab lab, EdgeUnderTest edge) {
    private static final String CLUSTER_IP = "10.96.0.99";
    private static final int PORT = 9000;
    private static final int RATE = 1_000;
    private static final int SECONDS = 20;
    private static final int THREADS = 20;
    private static final int PATIENCE_MILLIS = 900;

    List<Measurement> measure() throws IOException {
        var near = pod("edge1-b");
        var far = pod("cloud1-a");
        var specs =
                Stream.of(List.of(near), List.of(near, far), List.of(far))
                        .map(pods -> SyntheticServices.spec("called", CLUSTER_IP, PORT, pods))
                        .toList();
        try (var _ = serve("edge1-b");
                var _ = serve("cloud1-a")) {
            edge.tell(specs.getLast());
            long start = System.nanoTime();
            var failed = new AtomicInteger();
            var callers =
                    lab.netns("edge1-a")
                            .inside(() ->
                                    IntStream.range(0, THREADS)
                                            .mapToObj(first ->
                                                    Thread.ofPlatform()
                                                            .daemon()
                                                            .start(() ->
                                                                    call(start, first, failed)))
                                            .toList());
            int changes = 0;
            while (callers.stream().anyMatch(Thread::isAlive)) {
                edge.tell(specs.get(changes++ % specs.size()));
            }
            return List.of(
                    new Measurement(
                            "connections",
                            "connection rate while endpoints change",
                            Unit.RATE,
                            RATE * SECONDS * 1e9 / (System.nanoTime() - start)),
                    new Measurement(
                            "connectionChanges", "  endpoint changes", Unit.PIECES, changes),
                    new Measurement(
                            "connectionsFailed",
                            "  connections that failed or needed a second SYN",
                            Unit.PIECES,
                            failed.get()));
        }
    }

    private ServiceSpec.Pod pod(String name) {
        return new ServiceSpec.Pod(null, "", IpAddress.parse(lab.podAddress(name)), null);
    }

    private ServerSocket serve(String pod) {
        var server = lab.netns(pod).inside(() -> new ServerSocket(PORT, RATE));
        Thread.ofPlatform()
                .daemon()
                .start(() -> {
                    while (!server.isClosed()) {
                        try (var client = server.accept()) {
                            client.getOutputStream().write(1);
                        } catch (IOException ended) {
                            /* The client counts the failure. */
                        }
                    }
                });
        return server;
    }

    private static void call(long start, int first, AtomicInteger failed) {
        for (long number = first; number < RATE * SECONDS; number += THREADS) {
            LockSupport.parkNanos(start + number * 1_000_000_000 / RATE - System.nanoTime());
            try (var socket = new Socket()) {
                socket.setSoTimeout(PATIENCE_MILLIS);
                socket.connect(new InetSocketAddress(CLUSTER_IP, 80), PATIENCE_MILLIS);
                if (socket.getInputStream().readAllBytes().length != 1) {
                    failed.incrementAndGet();
                }
            } catch (IOException lost) {
                failed.incrementAndGet();
            }
        }
    }
}

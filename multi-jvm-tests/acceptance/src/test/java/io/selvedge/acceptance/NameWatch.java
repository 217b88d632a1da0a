// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.dns.message.DnsQuery;
import io.selvedge.dns.message.DnsResponse;
import io.selvedge.dns.message.DnsType;
import io.selvedge.dns.message.DomainName;
import io.selvedge.dns.message.Question;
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
 * Sends ten DNS queries per second to the edges of a lab for as long as the tests run, and records every incorrect response. A missing response is not an error, because tests stop nodes.
 */
final class NameWatch {
    private static final InetSocketAddress SERVER = new InetSocketAddress("169.254.25.10", 53);
    private static final int PACE_MILLIS = 100;

    private final List<Netns> edges;
    private final Map<String, String> right =
            new ConcurrentHashMap<>(
                    Map.of(
                            "10-244-1-9.default.pod.cluster.local",
                            "NOERROR [10.244.1.9]",
                            "missing.default.svc.cluster.local",
                            "NXDOMAIN []",
                            "missing.default.svc.global",
                            "NXDOMAIN []"));
    private final List<String> wrong = new CopyOnWriteArrayList<>();
    private final AtomicLong answers = new AtomicLong();
    private final Random random = new Random(1);
    private final ScheduledExecutorService asker =
            Executors.newSingleThreadScheduledExecutor(Thread.ofPlatform().daemon().factory());

    NameWatch(Lab lab) {
        edges =
                lab.fabric().members().values().stream()
                        .filter(each -> each.roles().contains("edge"))
                        .map(each -> lab.netns(each.name()))
                        .toList();
        var _ = asker.scheduleWithFixedDelay(this::ask, 0, PACE_MILLIS, TimeUnit.MILLISECONDS);
    }

    /**
     * Adds a name that all edges must resolve to the given address from now on.
     */
    void expect(String name, String address) {
        right.put(name, "NOERROR [" + address + "]");
    }

    private void ask() {
        var edge = edges.get(random.nextInt(edges.size()));
        var names = List.copyOf(right.keySet());
        var name = names.get(random.nextInt(names.size()));
        var query =
                DnsQuery.write(
                        1,
                        new DnsQuery.Asked(
                                new Question(DomainName.parse(name), DnsType.A), false, false),
                        true);
        var packet = new DatagramPacket(new byte[DnsQuery.UDP_MAX], DnsQuery.UDP_MAX);
        try (var socket = edge.inside(DatagramSocket::new)) {
            // Send only if the host has the server address itself, so that no query leaves the
            // host.
            socket.connect(SERVER);
            if (!socket.getLocalAddress().equals(SERVER.getAddress())) {
                return;
            }
            socket.setSoTimeout(PACE_MILLIS);
            socket.send(new DatagramPacket(query, query.length));
            socket.receive(packet);
        } catch (IOException | UncheckedIOException | LabException silent) {
            return;
        }
        var response = DnsResponse.parse(packet.getData());
        var said =
                response == null
                        ? "malformed"
                        : response.sections().rcode()
                                + " "
                                + response.sections().answers().stream()
                                        .map(ResourceRecord::value)
                                        .toList();
        answers.incrementAndGet();
        if (!said.equals(right.get(name))) {
            wrong.add("%s: the response for %s was %s".formatted(edge.name(), name, said));
        }
    }

    /**
     * Stops querying and returns the number of responses. Fails the test if a response was incorrect or if there was no response at all.
     */
    long end() {
        asker.close();
        assertThat(wrong).as("incorrect DNS responses out of %s", answers).isEmpty();
        assertThat(answers).hasPositiveValue();
        return answers.get();
    }
}

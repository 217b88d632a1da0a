// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.resolve;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.dns.message.DnsQuery;
import io.selvedge.dns.message.DnsType;
import io.selvedge.dns.message.DomainName;
import io.selvedge.dns.zone.Named;
import io.selvedge.model.IpAddress;
import io.selvedge.model.ServiceSpec;
import io.selvedge.plan.service.ServedPlant;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.xbill.DNS.Message;

/**
 * Runs a DNS responder with a fake clock and fake upstream servers that the test controls.
 */
final class PlayedOutside implements ResolverIo {
    static final DnsClient.Client POD = new DnsClient.Client(IpAddress.parse("10.244.1.7"), true);
    static final DnsClient.Client STRANGER =
            new DnsClient.Client(IpAddress.parse("192.0.2.7"), false);
    static final InetSocketAddress FIRST = new InetSocketAddress("192.0.2.1", 53);
    static final InetSocketAddress SECOND = new InetSocketAddress("192.0.2.2", 53);
    static final InetSocketAddress CORP = new InetSocketAddress("192.0.2.3", 53);

    final ServedPlant plant = new ServedPlant();
    final DnsCounts counts = new DnsCounts();
    final Responder responder;

    /**
     * The upstream queries that are still waiting for a response, in the order in which they were sent.
     */
    final List<Sent> open = new ArrayList<>();

    private final DnsQuery query = new DnsQuery();
    private final Random random = new Random(1);
    private final TreeMap<Long, Runnable> timers = new TreeMap<>();
    private long now = 1_000_000;
    private long begun;

    record Sent(
            InetSocketAddress to, boolean tcp, Message query, Consumer<byte @Nullable []> heard) {
        void answer(int rcode, String... records) {
            heard.accept(DnsJava.response(query, rcode, records).toWire());
        }
    }

    /**
     * A DNS client that records the responses to one query.
     */
    record Heard(DnsClient.Client client, boolean isStream, List<byte[]> responses)
            implements DnsClient {
        @Override
        public void send(byte[] response, int size) {
            responses.add(Arrays.copyOf(response, size));
        }

        Message only() {
            assertThat(responses).hasSize(1);
            return DnsJava.read(responses.getFirst());
        }

        String brief() {
            return responses.isEmpty() ? "nothing" : DnsJava.brief(only());
        }
    }

    PlayedOutside(boolean lastKnownGood, int podRate) {
        responder =
                new Responder(
                        new ResolveSettings(
                                Named.ZONES,
                                Map.of(DomainName.parse("corp.example"), List.of(CORP)),
                                Duration.ofHours(1),
                                lastKnownGood,
                                podRate,
                                10),
                        plant.facts(),
                        this,
                        counts);
        responder.upstreams().ofHost(List.of(FIRST, SECOND));
    }

    void has(ServiceSpec service) {
        plant.has(service);
        responder.believe(plant.facts());
    }

    Heard ask(String name) {
        return ask(DnsJava.query(name, DnsType.A));
    }

    Heard ask(Message message) {
        return ask(POD, false, message.toWire());
    }

    Heard ask(DnsClient.Client client, boolean tcp, byte[] bytes) {
        var heard = new Heard(client, tcp, new ArrayList<>());
        System.arraycopy(bytes, 0, query.bytes(), 0, bytes.length);
        responder.respond(query, bytes.length, heard);
        return heard;
    }

    void pass(long millis) {
        long until = now + millis;
        while (!timers.isEmpty() && timers.firstKey() >> 20 <= until) {
            now = timers.firstKey() >> 20;
            timers.pollFirstEntry().getValue().run();
        }
        now = until;
    }

    @Override
    public long millis() {
        return now;
    }

    @Override
    public long random() {
        return random.nextLong();
    }

    @Override
    public Begun after(long millis, Runnable task) {
        long key = (now + millis) << 20 | ++begun;
        timers.put(key, task);
        return () -> timers.remove(key);
    }

    @Override
    public Begun ask(
            InetSocketAddress upstream,
            boolean tcp,
            byte[] bytes,
            Consumer<byte @Nullable []> heard) {
        var sent = new Sent(upstream, tcp, DnsJava.read(bytes), heard);
        open.add(sent);
        return () -> open.remove(sent);
    }
}

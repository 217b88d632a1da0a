// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.resolve;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.dns.message.DnsQuery;
import io.selvedge.dns.message.DnsType;
import io.selvedge.dns.message.DomainName;
import io.selvedge.dns.zone.DnsFixtures;
import io.selvedge.model.IpAddress;
import io.selvedge.model.ServiceSpec;
import io.selvedge.plan.service.ServiceFixture;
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

/** Runs a DNS responder with a fake clock and fake upstream servers that the test controls. */
final class FakeResolverIo implements DnsResolverIo {
  static final DnsReplyChannel.Client POD =
      new DnsReplyChannel.Client(IpAddress.parse("10.244.1.7"), true);
  static final DnsReplyChannel.Client EXTERNAL_CLIENT =
      new DnsReplyChannel.Client(IpAddress.parse("192.0.2.7"), false);
  static final InetSocketAddress FIRST_UPSTREAM = new InetSocketAddress("192.0.2.1", 53);
  static final InetSocketAddress SECOND_UPSTREAM = new InetSocketAddress("192.0.2.2", 53);
  static final InetSocketAddress CORP_UPSTREAM = new InetSocketAddress("192.0.2.3", 53);

  final ServiceFixture plant = new ServiceFixture();
  final DnsCounters counts = new DnsCounters();
  final DnsResponder responder;

  /**
   * The upstream queries that are still waiting for a response, in the order in which they were
   * sent.
   */
  final List<UpstreamQuery> pending = new ArrayList<>();

  private final DnsQuery query = new DnsQuery();
  private final Random random = new Random(1);
  private final TreeMap<Long, Runnable> timers = new TreeMap<>();
  private long now = 1_000_000;
  private long timerSequence;

  record UpstreamQuery(
      InetSocketAddress to, boolean tcp, Message query, Consumer<byte @Nullable []> onResponse) {
    void answer(int rcode, String... records) {
      onResponse.accept(DnsJava.response(query, rcode, records).toWire());
    }
  }

  /** A DNS client that records the responses to one query. */
  record RecordingClient(DnsReplyChannel.Client client, boolean isTcp, List<byte[]> responses)
      implements DnsReplyChannel {
    @Override
    public void send(byte[] response, int size) {
      responses.add(Arrays.copyOf(response, size));
    }

    Message onlyResponse() {
      assertThat(responses).hasSize(1);
      return DnsJava.read(responses.getFirst());
    }

    String summary() {
      return responses.isEmpty() ? "nothing" : DnsJava.summary(onlyResponse());
    }
  }

  FakeResolverIo(boolean lastKnownGood, int podRate) {
    this(lastKnownGood, podRate, "corp.example");
  }

  /** Creates a responder that forwards the given stub domain to {@link #CORP_UPSTREAM}. */
  FakeResolverIo(boolean lastKnownGood, int podRate, String stubDomain) {
    responder =
        new DnsResponder(
            new ResolverSettings(
                DnsFixtures.ZONES,
                Map.of(DomainName.parse(stubDomain), List.of(CORP_UPSTREAM)),
                Duration.ofHours(1),
                lastKnownGood,
                podRate,
                10),
            plant.facts(),
            this,
            counts);
    responder.upstreams().hostServers(List.of(FIRST_UPSTREAM, SECOND_UPSTREAM));
  }

  void addService(ServiceSpec service) {
    plant.putService(service);
    responder.update(plant.facts());
  }

  RecordingClient ask(String name) {
    return ask(DnsJava.query(name, DnsType.A));
  }

  RecordingClient ask(Message message) {
    return ask(POD, false, message.toWire());
  }

  RecordingClient ask(DnsReplyChannel.Client client, boolean tcp, byte[] bytes) {
    var receiver = new RecordingClient(client, tcp, new ArrayList<>());
    System.arraycopy(bytes, 0, query.bytes(), 0, bytes.length);
    responder.respond(query, bytes.length, receiver);
    return receiver;
  }

  void advanceMillis(long millis) {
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
  public Cancellable schedule(long millis, Runnable task) {
    long key = (now + millis) << 20 | ++timerSequence;
    timers.put(key, task);
    return () -> timers.remove(key);
  }

  @Override
  public Cancellable sendQuery(
      InetSocketAddress upstream, boolean tcp, byte[] bytes, Consumer<byte @Nullable []> receiver) {
    var sent = new UpstreamQuery(upstream, tcp, DnsJava.read(bytes), receiver);
    pending.add(sent);
    return () -> pending.remove(sent);
  }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.resolve;

import static io.selvedge.dns.resolve.FakeResolverIo.CORP_UPSTREAM;
import static io.selvedge.dns.resolve.FakeResolverIo.FIRST_UPSTREAM;
import static io.selvedge.dns.resolve.FakeResolverIo.SECOND_UPSTREAM;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.dns.message.DnsType;
import io.selvedge.dns.message.DomainName;
import io.selvedge.dns.resolve.FakeResolverIo.RecordingClient;
import io.selvedge.dns.zone.DnsFixtures;
import io.selvedge.model.FabricDnsSettings;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Rcode;
import org.xbill.DNS.Section;

/** Tests which names are forwarded, and forwarding to servers that implement only part of DNS. */
class UpstreamCompatibilityTest {
  /** A name in a zone with a single upstream server. */
  private static final String DB = "db.corp.example";

  private static final String ONE = DB + ". 100 IN A 192.0.2.80";
  private static final String TWO = DB + ". 100 IN A 192.0.2.81";
  private static final String ANSWER = "NOERROR, 100 192.0.2.80";

  private final FakeResolverIo io = new FakeResolverIo(false, 0);

  @Test
  void passesOnTruncatedAnswerWithoutCachingIfUpstreamRejectsTcp() {
    for (int i = 0; i < 3; i++) {
      var clients = List.of(io.ask(DB), askOverTcp());
      truncate(ONE);
      assertThat(io.pending.getLast().tcp()).isTrue();
      io.pending.getLast().onResponse().accept(null);

      assertThat(clients).extracting(RecordingClient::summary).containsOnly(ANSWER);
      assertThat(clients).allMatch(UpstreamCompatibilityTest::isTruncated);
    }
    assertThat(io.responder.upstreams().states())
        .containsEntry(CORP_UPSTREAM, UpstreamServers.State.UP);
  }

  @Test
  void passesOnTruncatedAnswerToUdpClientWhileTcpIsSlow() {
    var udp = io.ask(DB);
    truncate(ONE);
    var slow = io.pending.getLast();
    io.advanceMillis(UpstreamDnsLookup.RETRY_MILLIS);
    assertThat(isTruncated(udp)).isTrue();

    var retry = askOverTcp();
    slow.answer(0, ONE, TWO);
    assertThat(retry.summary()).isEqualTo(ANSWER + ", 100 192.0.2.81");
    assertThat(isTruncated(retry)).isFalse();
  }

  @Test
  void failsTcpClientIfTruncatedAnswerHasNoRecords() {
    var udp = io.ask(DB);
    var tcp = askOverTcp();
    truncate();
    io.pending.getLast().onResponse().accept(null);

    assertThat(isTruncated(udp)).isTrue();
    assertThat(tcp.summary()).isEqualTo("SERVFAIL");
  }

  @Test
  void prefersCompleteAnswerOfNextUpstream() {
    var client = io.ask("example.org");
    truncate();
    io.pending.getLast().onResponse().accept(null);
    assertThat(io.pending.getLast().to()).isEqualTo(SECOND_UPSTREAM);
    io.pending.getLast().answer(0, "example.org. 100 IN A 192.0.2.80");

    assertThat(client.summary()).isEqualTo(ANSWER);
    assertThat(isTruncated(client)).isFalse();
  }

  @Test
  void keepsTruncationFlagForExternalNameService() {
    io.addService(DnsFixtures.alias("db", DB));
    var client = io.ask("db.shop.svc.cluster.local");
    truncate(ONE);
    io.pending.getLast().onResponse().accept(null);

    assertThat(client.summary()).endsWith("192.0.2.80");
    assertThat(isTruncated(client)).isTrue();
  }

  @Test
  void treatsResponseThatEndsInsideRecordAsTruncated() {
    var client = io.ask(DB);
    var response = DnsJava.response(io.pending.getLast().query(), 0, ONE, TWO);
    response.removeAllRecords(Section.ADDITIONAL);
    var bytes = response.toWire();
    io.pending.getLast().onResponse().accept(Arrays.copyOf(bytes, bytes.length - 3));
    io.pending.getLast().onResponse().accept(null);

    assertThat(client.summary()).isEqualTo(ANSWER);
    assertThat(isTruncated(client)).isTrue();
  }

  @ParameterizedTest
  @ValueSource(ints = {Rcode.FORMERR, Rcode.SERVFAIL, Rcode.NOTIMP, Rcode.REFUSED})
  void retriesWithoutEdnsAfterErrorWithoutOptRecord(int rcode) {
    var client = io.ask(DB);
    var error = DnsJava.response(io.pending.getLast().query(), rcode);
    error.removeAllRecords(Section.ADDITIONAL);
    io.pending.getLast().onResponse().accept(error.toWire());
    assertThat(io.pending.getLast().query().getOPT()).isNull();
    io.pending.getLast().answer(0, ONE);

    assertThat(client.summary()).isEqualTo(ANSWER);
  }

  @Test
  void stopsUsingEdnsTemporarilyIfUpstreamDropsIt() {
    for (int i = 0; i < 3; i++) {
      var client = io.ask(i + DB);
      assertThat(io.pending.getLast().query().getOPT()).isNotNull();
      io.advanceMillis(UpstreamDnsLookup.RETRY_MILLIS);
      assertThat(io.pending.getLast().query().getOPT()).isNull();
      io.pending.getLast().answer(Rcode.NXDOMAIN);
      assertThat(client.summary()).isEqualTo("NXDOMAIN");
    }
    io.ask(DB);
    assertThat(io.pending.getLast().query().getOPT()).isNull();
    io.advanceMillis(600_000);
    io.ask("later." + DB);
    assertThat(io.pending.getLast().query().getOPT()).isNotNull();
  }

  @ParameterizedTest
  @ValueSource(ints = {Rcode.REFUSED, Rcode.NOTIMP})
  void passesOnErrorCode(int rcode) {
    var client = io.ask(DB);
    io.pending.getLast().answer(rcode);

    assertThat(client.summary()).isEqualTo(Rcode.string(rcode));
  }

  @Test
  void passesOnEmptyAnswerWithoutRecursionFlag() {
    var client = io.ask(DB);
    var empty = DnsJava.response(io.pending.getLast().query(), 0);
    empty.getHeader().unsetFlag(Flags.RA);
    io.pending.getLast().onResponse().accept(empty.toWire());

    assertThat(client.summary()).isEqualTo("NOERROR");
  }

  @Test
  void rotatesCachedAddressesAfterCname() {
    io.ask("www." + DB);
    io.pending.getLast().answer(0, "www.%s. 100 IN CNAME %1$s.".formatted(DB), ONE, TWO);

    assertThat(IntStream.range(0, 20).mapToObj(_ -> io.ask("www." + DB).summary()).distinct())
        .containsExactlyInAnyOrder(
            "NOERROR, 100 db.corp.example., 100 192.0.2.80, 100 192.0.2.81",
            "NOERROR, 100 db.corp.example., 100 192.0.2.81, 100 192.0.2.80");
  }

  @Test
  void reportsZoneUntilItsUpstreamRecoversWithoutFurtherClientQueries() {
    var upstreams = io.responder.upstreams();
    upstreams.checkSuspects();
    assertThat(io.pending).as("working servers are not checked").isEmpty();

    io.ask(DB);
    io.pending.getLast().answer(Rcode.SERVFAIL);
    for (int i = 0; i < 10; i++) {
      upstreams.checkSuspects();
      io.advanceMillis(10_000);
      assertThat(upstreams.failingZones())
          .isEqualTo(Map.of(DomainName.parse("corp.example"), List.of(CORP_UPSTREAM)));
    }
    upstreams.checkSuspects();
    io.pending.getLast().answer(0);
    io.advanceMillis(10_000);
    assertThat(upstreams.failingZones()).isEmpty();
  }

  @Test
  void reportsMissingUpstreamOnlyAfterQueryNeedsIt() {
    io.responder.upstreams().hostServers(List.of());
    assertThat(io.responder.upstreams().failingZones()).isEmpty();
    assertThat(io.ask("example.org").summary()).isEqualTo("SERVFAIL");
    assertThat(io.responder.upstreams().failingZones()).containsOnlyKeys(DomainName.ROOT);
  }

  @Test
  void appliesStubDomainsOfFabricUnlessNodeOverridesThem() {
    io.ask("a.lab.example");
    io.pending.getLast().answer(0, "a.lab.example. 100 IN A 192.0.2.80");
    var servers = List.of("10.0.0.53:5353");
    io.plant.dns(
        new FabricDnsSettings(
            new TreeMap<>(Map.of("lab.example", servers, "corp.example", servers)), false));
    io.responder.update(io.plant.facts());

    List.of("a.lab.example", DB, "example.org").forEach(io::ask);
    assertThat(io.pending)
        .extracting(FakeResolverIo.UpstreamQuery::to)
        .containsExactly(
            new InetSocketAddress(InetAddress.ofLiteral("10.0.0.53"), 5353),
            CORP_UPSTREAM,
            FIRST_UPSTREAM);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "global",
        "pay.example.global",
        "ns.dns.global",
        "www.svc.global",
        "beijing.global",
        "www.shop.beijing.global"
      })
  void forwardsPublicGlobalNamesOnlyForPods(String name) {
    io.addService(DnsFixtures.service("till", List.of("10.96.0.5")));
    var query = DnsJava.query(name, DnsType.A).toWire();
    assertThat(io.ask(FakeResolverIo.EXTERNAL_CLIENT, true, query).responses()).hasSize(1);
    assertThat(io.pending).isEmpty();

    var pod = io.ask(name);
    io.pending.getLast().answer(0, name + ". 100 IN A 192.0.2.80");
    assertThat(pod.summary()).isEqualTo(ANSWER);
  }

  @Test
  void resolvesKubeDnsNameWithoutService() {
    assertThat(io.ask("kube-dns.kube-system.svc.cluster.local").summary())
        .isEqualTo("NOERROR, 30 127.0.0.1");
    assertThat(io.ask("kube-system.svc.cluster.local").summary()).isEqualTo("NOERROR");
  }

  @Test
  void answersProbeWithoutLoggingIt() {
    var _ = io.responder.log().from(0); // starts the log
    var probe = io.ask(FakeResolverIo.POD, false, DnsProbeMessage.query());

    assertThat(DnsProbeMessage.isAnswer(probe.responses().getFirst())).isTrue();
    assertThat(io.responder.log().from(0)).isEmpty();
  }

  private RecordingClient askOverTcp() {
    return io.ask(FakeResolverIo.POD, true, DnsJava.query(DB, DnsType.A).toWire());
  }

  private void truncate(String... records) {
    var response = DnsJava.response(io.pending.getLast().query(), 0, records);
    response.getHeader().setFlag(Flags.TC);
    io.pending.getLast().onResponse().accept(response.toWire());
  }

  private static boolean isTruncated(RecordingClient client) {
    return client.onlyResponse().getHeader().getFlag(Flags.TC);
  }
}

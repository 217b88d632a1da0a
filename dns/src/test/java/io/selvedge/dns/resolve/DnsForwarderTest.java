// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.resolve;

import static io.selvedge.dns.resolve.FakeResolverIo.FIRST_UPSTREAM;
import static io.selvedge.dns.resolve.FakeResolverIo.SECOND_UPSTREAM;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.dns.message.DnsType;
import io.selvedge.dns.resolve.FakeResolverIo.RecordingClient;
import io.selvedge.dns.resolve.FakeResolverIo.UpstreamQuery;
import io.selvedge.dns.resolve.UpstreamServers.State;
import io.selvedge.dns.zone.DnsFixtures;
import io.selvedge.model.IpAddress;
import io.selvedge.ratelimit.FloodLimits;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Section;

/**
 * Tests the forwarding of external DNS names to upstream servers that are slow, unresponsive,
 * faulty, or that loop back to this server.
 */
class DnsForwarderTest {
  private static final String WWW = "www.example.org";
  private static final String OLD = WWW + ". 100 IN A 192.0.2.80";
  private static final String NEW = WWW + ". 100 IN A 192.0.2.81";
  private static final String SOA =
      "example.org. 900 IN SOA ns.example.org. root.example.org. 1 1 1 1 20";
  private static final int SERVFAIL = 2;
  private static final int NXDOMAIN = 3;

  private FakeResolverIo io = new FakeResolverIo(false, 0);

  @Test
  void coalescesEqualQueriesAndDecrementsCachedTtl() {
    var both = List.of(io.ask(WWW), io.ask("WWW.example.org"));
    assertThat(io.pending).singleElement().extracting(UpstreamQuery::to).isEqualTo(FIRST_UPSTREAM);
    io.pending.getFirst().answer(0, OLD);
    assertThat(both).extracting(RecordingClient::summary).containsOnly("NOERROR, 100 192.0.2.80");

    io.advanceMillis(40_000);
    assertThat(io.ask(WWW).summary()).isEqualTo("NOERROR, 60 192.0.2.80");
    assertThat(io.ask(WWW).onlyResponse().getHeader().getFlag(Flags.AA)).isFalse();
    assertThat(io.pending).isEmpty();
  }

  @Test
  void prefetchesAnswerNearExpiry() {
    primeCache();
    io.advanceMillis(95_000);
    assertThat(io.ask(WWW).summary()).isEqualTo("NOERROR, 5 192.0.2.80");
    io.pending.getFirst().answer(0, NEW);
    io.advanceMillis(10_000);
    assertThat(io.ask(WWW).summary()).isEqualTo("NOERROR, 90 192.0.2.81");
  }

  @Test
  void servesStaleAnswerUpToMaxAgeWhileUpstreamsTimeOut() {
    primeCache();
    io.advanceMillis(200_000);
    var waited = io.ask(WWW);
    io.advanceMillis(DnsForwarder.STALE_AFTER_MILLIS - 1);
    assertThat(waited.summary()).isEqualTo("nothing");
    io.advanceMillis(UpstreamDnsLookup.TIMEOUT_MILLIS);
    assertThat(waited.summary()).isEqualTo("NOERROR, 30 192.0.2.80");
    assertThat(
            io.ask(DnsJava.edns(DnsJava.query(WWW, DnsType.A), 512))
                .onlyResponse()
                .getOPT()
                .getOptions())
        .singleElement()
        .asString()
        .contains("STALE_ANSWER");

    io.advanceMillis(3_600_000);
    var late = io.ask(WWW);
    io.advanceMillis(UpstreamDnsLookup.TIMEOUT_MILLIS);
    assertThat(late.summary()).isEqualTo("SERVFAIL");
    assertThat(io.ask(WWW).summary()).as("a failure is cached briefly").isEqualTo("SERVFAIL");
  }

  @Test
  void servesStaleAnswerImmediatelyUntilUpstreamRecovers() {
    primeCache();
    io.advanceMillis(200_000);
    List.of("a.org", "b.org").forEach(io::ask);
    io.advanceMillis(2 * UpstreamDnsLookup.TIMEOUT_MILLIS);

    assertThat(io.ask(WWW).summary()).isEqualTo("NOERROR, 30 192.0.2.80");
    io.pending.getFirst().answer(0, NEW);
    assertThat(io.ask(WWW).summary()).isEqualTo("NOERROR, 100 192.0.2.81");
  }

  @Test
  void deprioritizesUnresponsiveUpstreamTemporarily() {
    for (var name : List.of("a.org", "b.org")) {
      var client = io.ask(name);
      io.advanceMillis(UpstreamDnsLookup.RETRY_MILLIS);
      io.pending.getLast().answer(NXDOMAIN);
      assertThat(client.summary()).isEqualTo("NXDOMAIN");
    }
    assertThat(io.responder.upstreams().states())
        .containsEntry(FIRST_UPSTREAM, State.DOWN)
        .containsEntry(SECOND_UPSTREAM, State.UP);
    assertThat(firstUpstreamFor("c.org")).isEqualTo(SECOND_UPSTREAM);
    io.advanceMillis(30_000);
    assertThat(firstUpstreamFor("d.org")).isEqualTo(FIRST_UPSTREAM);
  }

  @Test
  void triesNextUpstreamImmediatelyOnFailure() {
    var client = io.ask(WWW);
    io.pending.getFirst().onResponse().accept(null);
    assertThat(io.pending.getLast().to()).isEqualTo(SECOND_UPSTREAM);
    io.pending.getLast().answer(SERVFAIL);

    assertThat(client.summary()).isEqualTo("SERVFAIL");
    assertThat(io.pending).isEmpty();
  }

  @Test
  void retriesWithoutEdnsOnFormerrAndOverTcpOnTruncation() {
    var client = io.ask(WWW);
    io.pending.getLast().answer(1);
    assertThat(io.pending.getLast().query().getOPT()).isNull();
    var truncated = DnsJava.response(io.pending.getLast().query(), 0);
    truncated.getHeader().setFlag(Flags.TC);
    io.pending.getLast().onResponse().accept(truncated.toWire());
    assertThat(io.pending.getLast().tcp()).isTrue();
    io.pending.getLast().answer(0, OLD, NEW);

    assertThat(client.summary()).isEqualTo("NOERROR, 100 192.0.2.80, 100 192.0.2.81");
  }

  @Test
  void ignoresResponseThatDoesNotMatchQuery() {
    var client = io.ask(WWW);
    var sent = io.pending.getFirst();
    var otherId = DnsJava.response(sent.query(), 0, NEW);
    otherId.getHeader().setID(sent.query().getHeader().getID() ^ 1);
    var otherName = DnsJava.response(DnsJava.query("example.org", DnsType.A), 0, NEW);
    otherName.getHeader().setID(sent.query().getHeader().getID());
    Stream.of(otherId.toWire(), otherName.toWire(), new byte[3]).forEach(sent.onResponse());
    sent.answer(0, OLD);

    assertThat(client.summary()).isEqualTo("NOERROR, 100 192.0.2.80");
  }

  @Test
  void cachesNxdomainForSoaTtlWithoutEvictingAnswers() {
    primeCache();
    for (int i = 0; i < 10_000; i++) {
      io.ask(i + ".example.org");
      io.pending.getFirst().answer(NXDOMAIN, SOA);
    }
    io.advanceMillis(19_000);

    assertThat(io.ask(WWW).summary()).isEqualTo("NOERROR, 81 192.0.2.80");
    assertThat(
            io.ask("9999.example.org")
                .onlyResponse()
                .getSection(Section.AUTHORITY)
                .getFirst()
                .getTTL())
        .isOne();
    assertThat(io.ask("0.example.org").summary())
        .as("the negative cache is bounded")
        .isEqualTo("nothing");
    io.advanceMillis(1_000);
    assertThat(io.ask("9999.example.org").summary()).isEqualTo("nothing");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      value = {"false; NXDOMAIN", "true; NOERROR, 30 192.0.2.80"})
  void servesLastKnownGoodOnNxdomainOnlyIfEnabled(boolean lastKnownGood, String answer) {
    io = new FakeResolverIo(lastKnownGood, 0);
    primeCache();
    io.advanceMillis(200_000);
    var client = io.ask(WWW);
    io.pending.getFirst().answer(NXDOMAIN, SOA);

    assertThat(List.of(client, io.ask(WWW)))
        .extracting(RecordingClient::summary)
        .containsOnly(answer);
  }

  @Test
  void servesStaleNegativeAnswersWithOrWithoutSoa() {
    var aaaaQuery = DnsJava.query(WWW, DnsType.AAAA);
    io.ask(aaaaQuery);
    io.pending.getFirst().answer(0, SOA);
    firstUpstreamFor(WWW + ".lan");
    io.advanceMillis(200_000);
    var both = List.of(io.ask(aaaaQuery), io.ask(WWW + ".lan"));
    io.advanceMillis(UpstreamDnsLookup.TIMEOUT_MILLIS);

    assertThat(both).extracting(RecordingClient::summary).containsExactly("NOERROR", "NXDOMAIN");
  }

  @Test
  void keepsStaleAnswerAfterReferralAndZeroTtlAnswer() {
    primeCache();
    io.advanceMillis(200_000);
    var client = io.ask(WWW);
    var referral = DnsJava.response(io.pending.getFirst().query(), 0);
    referral.getHeader().unsetFlag(Flags.RA);
    io.pending.getFirst().onResponse().accept(referral.toWire());
    io.pending.getLast().answer(0, NEW.replace("100", "0"));
    assertThat(client.summary()).isEqualTo("NOERROR, 0 192.0.2.81");

    var duringOutage = io.ask(WWW);
    io.advanceMillis(UpstreamDnsLookup.TIMEOUT_MILLIS);
    assertThat(duringOutage.summary()).isEqualTo("NOERROR, 30 192.0.2.80");
  }

  @Test
  void answersClusterNameWithHostSearchSuffixLocally() {
    for (var name : List.of("till.shop.svc.cluster.local.lan", "till.shop.svc.global.fritz.box")) {
      assertThat(io.ask(name).summary()).isEqualTo("NXDOMAIN");
    }
    assertThat(firstUpstreamFor("till.shop.svc.cluster.local.corp.example"))
        .isEqualTo(FakeResolverIo.CORP_UPSTREAM);
    assertThat(firstUpstreamFor("svc.global.example.org")).isEqualTo(FIRST_UPSTREAM);
  }

  @Test
  void forwardsZoneToItsConfiguredUpstreams() {
    assertThat(firstUpstreamFor("db.CORP.example")).isEqualTo(FakeResolverIo.CORP_UPSTREAM);
    assertThat(firstUpstreamFor("db.notcorp.example")).isEqualTo(FIRST_UPSTREAM);
  }

  @Test
  void detectsForwardingLoopAndSkipsUpstream() {
    var client = io.ask("db.corp.example");
    var looped = io.ask(io.pending.getFirst().query());
    assertThat(io.pending).as("the looped query is not forwarded again").hasSize(1);
    io.advanceMillis(UpstreamDnsLookup.TIMEOUT_MILLIS);
    assertThat(List.of(client, looped))
        .extracting(RecordingClient::summary)
        .containsOnly("SERVFAIL");

    assertThat(io.ask(io.pending.getFirst().query()).summary()).isEqualTo("SERVFAIL");
    assertThat(io.responder.upstreams().states())
        .containsEntry(FakeResolverIo.CORP_UPSTREAM, State.LOOPS);
    assertThat(io.ask("mail.corp.example").summary()).isEqualTo("SERVFAIL");
    io.advanceMillis(60_000);
    assertThat(firstUpstreamFor("mail.corp.example")).isEqualTo(FakeResolverIo.CORP_UPSTREAM);
  }

  @Test
  void limitsPendingQueriesPerPod() {
    var all = IntStream.range(0, 1_000).mapToObj(i -> io.ask(i + ".org")).toList();
    assertThat(io.pending).hasSize(FloodLimits.MAX_DNS_CLIENT_PENDING);
    var other =
        io.ask(
            new DnsReplyChannel.Client(IpAddress.parse("10.244.1.8"), true),
            false,
            DnsJava.query(WWW, DnsType.A).toWire());
    io.pending.getLast().answer(0, OLD);
    assertThat(other.summary()).contains("192.0.2.80");

    io.advanceMillis(2 * UpstreamDnsLookup.TIMEOUT_MILLIS);
    assertThat(all).extracting(RecordingClient::summary).containsOnly("SERVFAIL");
    assertThat(io.pending).isEmpty();
    assertThat(io.ask("again.org").summary()).isEqualTo("nothing");
  }

  @Test
  void answersExternalNameEvenIfTargetLookupFails() {
    io.addService(DnsFixtures.alias("www", WWW));
    io.addService(DnsFixtures.alias("db", "db.example.org"));
    primeCache();
    var unanswered = io.ask("db.shop.svc.cluster.local");
    io.advanceMillis(UpstreamDnsLookup.TIMEOUT_MILLIS);

    assertThat(io.ask("www.shop.svc.cluster.local").summary())
        .isEqualTo("NOERROR, 30 www.example.org., 96 192.0.2.80");
    assertThat(unanswered.summary()).isEqualTo("NOERROR, 30 db.example.org.");
  }

  @Test
  void forwardsRecordsOfAnyTypeUnchanged() {
    var client = io.ask(DnsJava.query(WWW, DnsType.ANY));
    var response =
        DnsJava.response(
            io.pending.getFirst().query(),
            0,
            WWW + ". 9 IN MX 10 mail.example.org.",
            WWW + ". 9 IN SRV 1 2 3 mail.example.org.",
            WWW + ". 9 IN TXT \"a b\" c",
            WWW + ". 9 IN TYPE4711 \\# 2 c00c",
            SOA);
    io.pending.getFirst().onResponse().accept(response.toWire());

    for (int section : List.of(Section.ANSWER, Section.AUTHORITY)) {
      assertThat(client.onlyResponse().getSection(section))
          .isEqualTo(response.getSection(section))
          .isNotEmpty();
    }
  }

  private void primeCache() {
    io.ask(WWW);
    io.pending.getFirst().answer(0, OLD);
  }

  private InetSocketAddress firstUpstreamFor(String name) {
    io.ask(name);
    var sent = io.pending.getLast();
    sent.answer(NXDOMAIN);
    return sent.to();
  }
}

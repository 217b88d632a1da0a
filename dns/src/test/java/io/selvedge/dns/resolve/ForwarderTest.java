// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.resolve;

import static io.selvedge.dns.resolve.PlayedOutside.FIRST;
import static io.selvedge.dns.resolve.PlayedOutside.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.dns.message.DnsType;
import io.selvedge.dns.resolve.PlayedOutside.Heard;
import io.selvedge.dns.resolve.PlayedOutside.Sent;
import io.selvedge.dns.resolve.Upstreams.State;
import io.selvedge.dns.zone.Named;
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
 * Tests the forwarding of external DNS names to upstream servers that are slow, unresponsive, faulty, or that loop back to this server.
 */
class ForwarderTest {
    private static final String WWW = "www.example.org";
    private static final String OLD = WWW + ". 100 IN A 192.0.2.80";
    private static final String NEW = WWW + ". 100 IN A 192.0.2.81";
    private static final String SOA =
            "example.org. 900 IN SOA ns.example.org. root.example.org. 1 1 1 1 20";
    private static final int SERVFAIL = 2;
    private static final int NXDOMAIN = 3;

    private PlayedOutside world = new PlayedOutside(false, 0);

    @Test
    void equalQuestionsShareOneQueryAndTheAnswerAgesInTheCache() {
        var both = List.of(world.ask(WWW), world.ask("WWW.example.org"));
        assertThat(world.open).singleElement().extracting(Sent::to).isEqualTo(FIRST);
        world.open.getFirst().answer(0, OLD);
        assertThat(both).extracting(Heard::brief).containsOnly("NOERROR, 100 192.0.2.80");

        world.pass(40_000);
        assertThat(world.ask(WWW).brief()).isEqualTo("NOERROR, 60 192.0.2.80");
        assertThat(world.ask(WWW).only().getHeader().getFlag(Flags.AA)).isFalse();
        assertThat(world.open).isEmpty();
    }

    @Test
    void whatIsAskedForNearItsEndIsFetchedBefore() {
        learn();
        world.pass(95_000);
        assertThat(world.ask(WWW).brief()).isEqualTo("NOERROR, 5 192.0.2.80");
        world.open.getFirst().answer(0, NEW);
        world.pass(10_000);
        assertThat(world.ask(WWW).brief()).isEqualTo("NOERROR, 90 192.0.2.81");
    }

    @Test
    void whileUpstreamsAreSilentWhatTheySaidLastIsGivenUntilItIsTooOld() {
        learn();
        world.pass(200_000);
        var waited = world.ask(WWW);
        world.pass(Forwarder.STALE_AFTER_MILLIS - 1);
        assertThat(waited.brief()).isEqualTo("nothing");
        world.pass(Exchange.END_MILLIS);
        assertThat(waited.brief()).isEqualTo("NOERROR, 30 192.0.2.80");
        assertThat(
                        world.ask(DnsJava.edns(DnsJava.query(WWW, DnsType.A), 512))
                                .only()
                                .getOPT()
                                .getOptions())
                .singleElement()
                .asString()
                .contains("STALE_ANSWER");

        world.pass(3_600_000);
        var late = world.ask(WWW);
        world.pass(Exchange.END_MILLIS);
        assertThat(late.brief()).isEqualTo("SERVFAIL");
        assertThat(world.ask(WWW).brief())
                .as("a failure is cached briefly")
                .isEqualTo("SERVFAIL");
    }

    @Test
    void onceAllAreDownNobodyWaitsForAStaleAnswerAndTheirReturnIsNoticed() {
        learn();
        world.pass(200_000);
        List.of("a.org", "b.org").forEach(world::ask);
        world.pass(2 * Exchange.END_MILLIS);

        assertThat(world.ask(WWW).brief()).isEqualTo("NOERROR, 30 192.0.2.80");
        world.open.getFirst().answer(0, NEW);
        assertThat(world.ask(WWW).brief()).isEqualTo("NOERROR, 100 192.0.2.81");
    }

    @Test
    void aSilentUpstreamIsAskedLastUntilItHasHadTimeToMend() {
        for (var name : List.of("a.org", "b.org")) {
            var heard = world.ask(name);
            world.pass(Exchange.NEXT_MILLIS);
            world.open.getLast().answer(NXDOMAIN);
            assertThat(heard.brief()).isEqualTo("NXDOMAIN");
        }
        assertThat(world.responder.upstreams().states())
                .containsEntry(FIRST, State.DOWN)
                .containsEntry(SECOND, State.UP);
        assertThat(firstAsked("c.org")).isEqualTo(SECOND);
        world.pass(30_000);
        assertThat(firstAsked("d.org")).isEqualTo(FIRST);
    }

    @Test
    void theNextIsAskedAtOnceWhenOneFails() {
        var heard = world.ask(WWW);
        world.open.getFirst().heard().accept(null);
        assertThat(world.open.getLast().to()).isEqualTo(SECOND);
        world.open.getLast().answer(SERVFAIL);

        assertThat(heard.brief()).isEqualTo("SERVFAIL");
        assertThat(world.open).isEmpty();
    }

    @Test
    void whatIsTruncatedIsAskedByTcpAndWhoKnowsNoEdnsWithout() {
        var heard = world.ask(WWW);
        world.open.getLast().answer(1);
        assertThat(world.open.getLast().query().getOPT()).isNull();
        var cut = DnsJava.response(world.open.getLast().query(), 0);
        cut.getHeader().setFlag(Flags.TC);
        world.open.getLast().heard().accept(cut.toWire());
        assertThat(world.open.getLast().tcp()).isTrue();
        world.open.getLast().answer(0, OLD, NEW);

        assertThat(heard.brief()).isEqualTo("NOERROR, 100 192.0.2.80, 100 192.0.2.81");
    }

    @Test
    void whatAnswersAnotherQueryIsPassedOver() {
        var heard = world.ask(WWW);
        var sent = world.open.getFirst();
        var otherId = DnsJava.response(sent.query(), 0, NEW);
        otherId.getHeader().setID(sent.query().getHeader().getID() ^ 1);
        var otherName = DnsJava.response(DnsJava.query("example.org", DnsType.A), 0, NEW);
        otherName.getHeader().setID(sent.query().getHeader().getID());
        Stream.of(otherId.toWire(), otherName.toWire(), new byte[3]).forEach(sent.heard());
        sent.answer(0, OLD);

        assertThat(heard.brief()).isEqualTo("NOERROR, 100 192.0.2.80");
    }

    @Test
    void anAbsenceIsKeptAsItsSoaSaysAndAStormOfThemDrivesNothingOut() {
        learn();
        for (int i = 0; i < 10_000; i++) {
            world.ask(i + ".example.org");
            world.open.getFirst().answer(NXDOMAIN, SOA);
        }
        world.pass(19_000);

        assertThat(world.ask(WWW).brief()).isEqualTo("NOERROR, 81 192.0.2.80");
        assertThat(
                        world.ask("9999.example.org")
                                .only()
                                .getSection(Section.AUTHORITY)
                                .getFirst()
                                .getTTL())
                .isOne();
        assertThat(world.ask("0.example.org").brief())
                .as("the negative cache is bounded")
                .isEqualTo("nothing");
        world.pass(1_000);
        assertThat(world.ask("9999.example.org").brief()).isEqualTo("nothing");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            value = {"false; NXDOMAIN", "true; NOERROR, 30 192.0.2.80"})
    void aNameThatIsDeniedStaysWhereThatIsSet(boolean lastKnownGood, String answer) {
        world = new PlayedOutside(lastKnownGood, 0);
        learn();
        world.pass(200_000);
        var heard = world.ask(WWW);
        world.open.getFirst().answer(NXDOMAIN, SOA);

        assertThat(List.of(heard, world.ask(WWW))).extracting(Heard::brief).containsOnly(answer);
    }

    @Test
    void absencesAreGivenStaleTooWithOrWithoutAnSoa() {
        var six = DnsJava.query(WWW, DnsType.AAAA);
        world.ask(six);
        world.open.getFirst().answer(0, SOA);
        firstAsked(WWW + ".lan");
        world.pass(200_000);
        var both = List.of(world.ask(six), world.ask(WWW + ".lan"));
        world.pass(Exchange.END_MILLIS);

        assertThat(both).extracting(Heard::brief).containsExactly("NOERROR", "NXDOMAIN");
    }

    @Test
    void aReferralIsNoAnswerAndOneForThisOnceTakesNoneAway() {
        learn();
        world.pass(200_000);
        var heard = world.ask(WWW);
        var referral = DnsJava.response(world.open.getFirst().query(), 0);
        referral.getHeader().unsetFlag(Flags.RA);
        world.open.getFirst().heard().accept(referral.toWire());
        world.open.getLast().answer(0, NEW.replace("100", "0"));
        assertThat(heard.brief()).isEqualTo("NOERROR, 0 192.0.2.81");

        var cut = world.ask(WWW);
        world.pass(Exchange.END_MILLIS);
        assertThat(cut.brief()).isEqualTo("NOERROR, 30 192.0.2.80");
    }

    @Test
    void whatTheHostsSearchPathMakesOfOurNamesWaitsForNobody() {
        for (var name :
                List.of("till.shop.svc.cluster.local.lan", "till.shop.svc.global.fritz.box")) {
            assertThat(world.ask(name).brief()).isEqualTo("NXDOMAIN");
        }
        assertThat(firstAsked("till.shop.svc.cluster.local.corp.example"))
                .isEqualTo(PlayedOutside.CORP);
        assertThat(firstAsked("svc.global.example.org")).isEqualTo(FIRST);
    }

    @Test
    void aZoneHasUpstreamsOfItsOwn() {
        assertThat(firstAsked("db.CORP.example")).isEqualTo(PlayedOutside.CORP);
        assertThat(firstAsked("db.notcorp.example")).isEqualTo(FIRST);
    }

    @Test
    void anUpstreamThatAsksUsIsFoundOutAndSpared() {
        var heard = world.ask("db.corp.example");
        var round = world.ask(world.open.getFirst().query());
        assertThat(world.open).as("the looped query is not forwarded again").hasSize(1);
        world.pass(Exchange.END_MILLIS);
        assertThat(List.of(heard, round)).extracting(Heard::brief).containsOnly("SERVFAIL");

        assertThat(world.ask(world.open.getFirst().query()).brief()).isEqualTo("SERVFAIL");
        assertThat(world.responder.upstreams().states())
                .containsEntry(PlayedOutside.CORP, State.LOOPS);
        assertThat(world.ask("mail.corp.example").brief()).isEqualTo("SERVFAIL");
        world.pass(60_000);
        assertThat(firstAsked("mail.corp.example")).isEqualTo(PlayedOutside.CORP);
    }

    @Test
    void onePodCannotTakeAllRoomForWaiting() {
        var all = IntStream.range(0, 1_000).mapToObj(i -> world.ask(i + ".org")).toList();
        assertThat(world.open).hasSize(FloodLimits.MAX_DNS_CLIENT_PENDING);
        var other =
                world.ask(
                        new DnsClient.Client(IpAddress.parse("10.244.1.8"), true),
                        false,
                        DnsJava.query(WWW, DnsType.A).toWire());
        world.open.getLast().answer(0, OLD);
        assertThat(other.brief()).contains("192.0.2.80");

        world.pass(2 * Exchange.END_MILLIS);
        assertThat(all).extracting(Heard::brief).containsOnly("SERVFAIL");
        assertThat(world.open).isEmpty();
        assertThat(world.ask("again.org").brief()).isEqualTo("nothing");
    }

    @Test
    void anExternalNameIsAnsweredWithItsTargetOrWithoutButNeverFails() {
        world.has(Named.alias("www", WWW));
        world.has(Named.alias("db", "db.example.org"));
        learn();
        var silent = world.ask("db.shop.svc.cluster.local");
        world.pass(Exchange.END_MILLIS);

        assertThat(world.ask("www.shop.svc.cluster.local").brief())
                .isEqualTo("NOERROR, 30 www.example.org., 97 192.0.2.80");
        assertThat(silent.brief()).isEqualTo("NOERROR, 30 db.example.org.");
    }

    @Test
    void recordsOfAnyTypePassAsTheyAre() {
        var heard = world.ask(DnsJava.query(WWW, DnsType.ANY));
        var said =
                DnsJava.response(
                        world.open.getFirst().query(),
                        0,
                        WWW + ". 9 IN MX 10 mail.example.org.",
                        WWW + ". 9 IN SRV 1 2 3 mail.example.org.",
                        WWW + ". 9 IN TXT \"a b\" c",
                        WWW + ". 9 IN TYPE4711 \\# 2 c00c",
                        SOA);
        world.open.getFirst().heard().accept(said.toWire());

        for (int section : List.of(Section.ANSWER, Section.AUTHORITY)) {
            assertThat(heard.only().getSection(section))
                    .isEqualTo(said.getSection(section))
                    .isNotEmpty();
        }
    }

    private void learn() {
        world.ask(WWW);
        world.open.getFirst().answer(0, OLD);
    }

    private InetSocketAddress firstAsked(String name) {
        world.ask(name);
        var sent = world.open.getLast();
        sent.answer(NXDOMAIN);
        return sent.to();
    }
}

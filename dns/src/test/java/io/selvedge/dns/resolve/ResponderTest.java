// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.resolve;

import static io.selvedge.plan.service.ServedPlant.pod;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.dns.message.DnsType;
import io.selvedge.dns.zone.Named;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.service.PeerLink;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.xbill.DNS.CookieOption;
import org.xbill.DNS.DClass;
import org.xbill.DNS.EDNSOption;
import org.xbill.DNS.Flags;
import org.xbill.DNS.GenericEDNSOption;
import org.xbill.DNS.Message;
import org.xbill.DNS.OPTRecord;
import org.xbill.DNS.Opcode;
import org.xbill.DNS.Section;
import org.xbill.DNS.Type;

/**
 * Tests the wire format of DNS responses by parsing them with dnsjava.
 */
class ResponderTest {
    private static final String TILL = "till.shop.svc.cluster.local";
    private static final String GLOBAL = "till.shop.svc.global";
    private static final byte[] CLIENT = {1, 2, 3, 4, 5, 6, 7, 8};

    private final PlayedOutside world = new PlayedOutside(false, 0);

    @Test
    void eachGetsHisOwnCaseAndNamesAreCompressed() {
        world.has(Named.service("till", List.of("10.96.0.5")));
        for (var name :
                List.of(
                        "TiLL.shop.SVC.cluster.local.",
                        TILL + ".",
                        "till.SHOP.svc.cluster.locaL.")) {
            var query = DnsJava.query(name, DnsType.A);
            var response = world.ask(query).only();
            assertThat(response.getSection(Section.ANSWER))
                    .singleElement()
                    .extracting(each -> each.getName().toString())
                    .isEqualTo(name);
            assertThat(response.getHeader().printFlags().strip()).isEqualTo("qr aa rd ra");
            assertThat(response.getHeader().getID()).isEqualTo(query.getHeader().getID());
            assertThat(response.numBytes()).isEqualTo(query.toWire().length + 16);
        }
    }

    @Test
    void aChangeCountsAtOnceAndSearchPathsAskNobody() {
        assertThat(world.ask(TILL).brief()).isEqualTo("NXDOMAIN");
        world.has(Named.service("till", List.of("10.96.0.5")));
        assertThat(world.ask(TILL).brief()).isEqualTo("NOERROR, 30 10.96.0.5");
        for (var path : List.of("shop.svc.", "svc.", "")) {
            assertThat(world.ask("www.example.org.%scluster.local".formatted(path)).brief())
                    .isEqualTo("NXDOMAIN");
        }
        assertThat(world.open).isEmpty();
    }

    @Test
    void moreNamesThanAreKeptAreAllAnsweredRight() {
        for (int i = 0; i < 80_000; i++) {
            var address = "10.%d.%d.1".formatted(i % 40_000 / 250, i % 250);
            assertThat(world.ask(address.replace('.', '-') + ".shop.pod.cluster.local").brief())
                    .isEqualTo("NOERROR, 30 " + address);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "0, false, 200, 29, true",
        "512, false, 200, 28, true",
        "100, false, 200, 28, true",
        "4096, false, 200, 73, true",
        "1232, false, 73, 73, false",
        "0, true, 200, 200, false",
        "0, true, 5000, 4089, true"
    })
    void whatDoesNotFitIsTruncatedBehindAWholeRecord(
            int edns, boolean tcp, int endpoints, int answers, boolean truncated) {
        world.has(Named.crowd("till", endpoints));
        var query = DnsJava.query(TILL, DnsType.A);
        var response =
                world.ask(
                                PlayedOutside.POD,
                                tcp,
                                (edns == 0 ? query : DnsJava.edns(query, edns)).toWire())
                        .only();

        assertThat(response.getSection(Section.ANSWER)).hasSize(answers).doesNotHaveDuplicates();
        assertThat(response.getHeader().getFlag(Flags.TC)).isEqualTo(truncated);
        assertThat(response.getOPT() != null).isEqualTo(edns != 0);
    }

    @Test
    void additionalRecordsGoWithoutAWord() {
        world.has(Named.crowd("till", 7));
        var query = DnsJava.query("_web._tcp." + TILL, DnsType.SRV).toWire();
        var small = world.ask(PlayedOutside.POD, false, query).only();

        assertThat(small.getHeader().getFlag(Flags.TC)).isFalse();
        assertThat(small.getSection(Section.ANSWER)).hasSize(7);
        assertThat(small.getSection(Section.ADDITIONAL)).isEmpty();
        assertThat(world.ask(PlayedOutside.POD, true, query).only().getSection(Section.ADDITIONAL))
                .hasSize(7);
    }

    @Test
    void theBestTakeTurnsAndTheDeadStayLast() {
        world.plant.link(2, PeerLink.State.DEAD, 0);
        world.has(Named.service("till", List.of(), pod(1), pod(2), pod(16)));

        assertThat(Stream.generate(() -> world.ask(TILL).brief()).limit(50).distinct())
                .containsExactlyInAnyOrder(
                        "NOERROR, 30 10.244.1.7, 30 10.244.16.7, 30 10.244.2.7",
                        "NOERROR, 30 10.244.16.7, 30 10.244.1.7, 30 10.244.2.7");
    }

    @Test
    void whatIsNoPlainQueryIsToldSoAndAResponseGetsNone() {
        var update = DnsJava.query(TILL, DnsType.SOA);
        update.getHeader().setOpcode(Opcode.UPDATE);
        var later = DnsJava.query(TILL, DnsType.A);
        later.addRecord(new OPTRecord(1232, 0, 1), Section.ADDITIONAL);
        var chaos = DnsJava.query("version.bind", DnsType.TXT).toWire();
        chaos[chaos.length - 1] = DClass.CH;

        assertThat(world.ask(update).brief()).isEqualTo("NOTIMP");
        assertThat(world.ask(later).only().getRcode()).isEqualTo(16);
        assertThat(world.ask(DnsJava.query("cluster.local", Type.AXFR)).brief())
                .isEqualTo("REFUSED");
        assertThat(world.ask(PlayedOutside.POD, false, chaos).brief()).isEqualTo("REFUSED");
        assertThat(world.ask(new Message(1)).brief()).isEqualTo("FORMERR");
        assertThat(
                        world.ask(
                                        DnsJava.edns(
                                                DnsJava.edns(DnsJava.query(TILL, DnsType.A), 512),
                                                512))
                                .brief())
                .isEqualTo("FORMERR");
        assertThat(
                        world.ask(
                                        DnsJava.edns(
                                                DnsJava.query(TILL, DnsType.A),
                                                512,
                                                new GenericEDNSOption(10, new byte[9])))
                                .brief())
                .isEqualTo("FORMERR");
        assertThat(world.ask(DnsJava.response(DnsJava.query(TILL, DnsType.A), 0)).brief())
                .isEqualTo("nothing");
    }

    @Test
    void aStrangerGetsGlobalNamesAloneAndByUdpOnlyWithACookieOfHisOwn() {
        world.has(Named.service("till", List.of("10.96.0.5")));
        assertThat(world.ask(TILL).brief()).contains("10.96.0.5");
        for (var name : List.of(TILL, "example.org")) {
            assertThat(
                            world.ask(
                                            PlayedOutside.STRANGER,
                                            true,
                                            DnsJava.query(name, DnsType.A).toWire())
                                    .brief())
                    .isEqualTo("REFUSED");
        }
        var first = withCookie(new CookieOption(CLIENT));
        assertThat(world.ask(PlayedOutside.STRANGER, false, first).only().getHeader().printFlags())
                .contains("tc")
                .doesNotContain("ra");

        var proven =
                withCookie(
                        world.ask(PlayedOutside.STRANGER, true, first)
                                .only()
                                .getOPT()
                                .getOptions()
                                .getFirst());
        for (int i = 0; i < 30; i++) {
            assertThat(world.ask(PlayedOutside.STRANGER, false, proven).brief())
                    .isEqualTo("NOERROR, 30 10.96.0.5");
        }
        assertThat(
                        world.ask(
                                        new DnsClient.Client(IpAddress.parse("192.0.2.8"), false),
                                        false,
                                        proven)
                                .brief())
                .isEqualTo("NOERROR");
        world.pass(3_601_000);
        assertThat(world.ask(PlayedOutside.STRANGER, false, proven).brief()).isEqualTo("NOERROR");
    }

    @Test
    void aFloodIsLimitedByItsNetworkAndCostsOthersNothing() {
        var query = DnsJava.query(GLOBAL, DnsType.A).toWire();
        IntFunction<DnsClient.Client> neighbour =
                i -> new DnsClient.Client(IpAddress.parse("192.0.2." + i), false);

        assertThat(
                        IntStream.range(0, 110)
                                .map(i ->
                                        world.ask(neighbour.apply(i), false, query)
                                                .responses()
                                                .size())
                                .sum())
                .isEqualTo(10 + 50);
        assertThat(world.counts.of(DnsCounts.Shed.RATE)).isEqualTo(100);
        assertThat(
                        world.ask(
                                        new DnsClient.Client(IpAddress.parse("192.0.3.1"), false),
                                        false,
                                        query)
                                .brief())
                .isEqualTo("NXDOMAIN");
        world.pass(1_000);
        assertThat(world.ask(PlayedOutside.STRANGER, false, query).brief()).isEqualTo("NXDOMAIN");
    }

    @Test
    void aPodIsLimitedWhereThatIsSet() {
        var limited = new PlayedOutside(false, 2);

        assertThat(Stream.generate(() -> limited.ask(TILL).brief()).limit(4))
                .containsExactly("NXDOMAIN", "NXDOMAIN", "nothing", "nothing");
        assertThat(
                        limited.ask(
                                        new DnsClient.Client(IpAddress.parse("10.244.1.8"), true),
                                        false,
                                        DnsJava.query(TILL, DnsType.A).toWire())
                                .brief())
                .isEqualTo("NXDOMAIN");
    }

    @Test
    void theLogIsKeptWhileSomebodyLooks() {
        world.ask("before." + TILL);
        assertThat(world.responder.log().from(0)).isEmpty();
        world.ask("a\\027b." + TILL);
        assertThat(world.responder.log().from(0))
                .singleElement()
                .extracting(each -> String.valueOf(each.question()))
                .isEqualTo("a\\027b." + TILL + ". A");
        world.pass(5_000);
        world.ask("after." + TILL);
        assertThat(world.responder.log().from(0)).isEmpty();
    }

    private static byte[] withCookie(EDNSOption cookie) {
        return DnsJava.edns(DnsJava.query(GLOBAL, DnsType.A), 1232, cookie).toWire();
    }
}

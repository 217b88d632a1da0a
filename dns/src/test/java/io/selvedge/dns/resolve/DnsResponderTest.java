// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.resolve;

import static io.selvedge.plan.service.ServiceFixture.pod;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.dns.message.DnsType;
import io.selvedge.dns.zone.DnsFixtures;
import io.selvedge.model.DerivedServiceNames;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.service.ClusterSetFixture;
import io.selvedge.plan.service.FlapDampedLinkState;
import io.selvedge.replication.gossip.TestRecords;
import io.selvedge.testkit.TestRunSettings;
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

/** Tests the wire format of DNS responses by parsing them with dnsjava. */
class DnsResponderTest {
  private static final String TILL = "till.shop.svc.cluster.local";
  private static final String GLOBAL = "till.shop.svc.global";
  private static final String CLUSTER_SET = "till.shop.svc.clusterset.local";
  private static final byte[] CLIENT_COOKIE = {1, 2, 3, 4, 5, 6, 7, 8};

  private final FakeResolverIo io = new FakeResolverIo(false, 0);

  @Test
  void preservesQueryCaseAndCompressesNames() {
    io.addService(DnsFixtures.service("till", List.of("10.96.0.5")));
    for (var name :
        List.of("TiLL.shop.SVC.cluster.local.", TILL + ".", "till.SHOP.svc.cluster.locaL.")) {
      var query = DnsJava.query(name, DnsType.A);
      var response = io.ask(query).onlyResponse();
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
  void appliesChangesImmediatelyAndAnswersSearchPathsLocally() {
    assertThat(io.ask(TILL).summary()).isEqualTo("NXDOMAIN");
    io.addService(DnsFixtures.service("till", List.of("10.96.0.5")));
    assertThat(io.ask(TILL).summary()).isEqualTo("NOERROR, 30 10.96.0.5");
    for (var path : List.of("shop.svc.", "svc.", "")) {
      assertThat(io.ask("www.example.org.%scluster.local".formatted(path)).summary())
          .isEqualTo("NXDOMAIN");
    }
    assertThat(io.pending).isEmpty();
  }

  @Test
  void answersEachFallbackClientWithTheDevicesOfItsSite() {
    io.addService(
        DnsFixtures.service(
            "till",
            List.of(),
            DnsFixtures.device(2, "192.168.1.50"),
            DnsFixtures.device(16, "192.168.1.60")));
    IntFunction<String> askFrom =
        node ->
            io.ask(
                    new DnsReplyChannel.Client(TestRecords.address(node), true),
                    false,
                    DnsJava.query(TILL, DnsType.A).toWire())
                .summary();

    assertThat(IntStream.of(17, 3, 0, 17).mapToObj(askFrom))
        .containsExactly(
            "NOERROR, 30 192.168.1.60",
            "NOERROR, 30 192.168.1.50",
            "NXDOMAIN",
            "NOERROR, 30 192.168.1.60");
  }

  @Test
  void answersCorrectlyWhenNamesExceedCacheSize() {
    // By default, the second pass repeats a sample of the names. Some are still cached.
    for (int i = 0; i < 80_000; i += i < 40_000 || TestRunSettings.isFull() ? 1 : 16) {
      var address = "10.%d.%d.1".formatted(i % 40_000 / 250, i % 250);
      assertThat(io.ask(address.replace('.', '-') + ".shop.pod.cluster.local").summary())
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
  void truncatesOversizedResponseAtRecordBoundary(
      int edns, boolean tcp, int endpoints, int answers, boolean truncated) {
    io.addService(DnsFixtures.largeService("till", endpoints));
    var query = DnsJava.query(TILL, DnsType.A);
    var response =
        io.ask(FakeResolverIo.POD, tcp, (edns == 0 ? query : DnsJava.edns(query, edns)).toWire())
            .onlyResponse();

    assertThat(response.getSection(Section.ANSWER)).hasSize(answers).doesNotHaveDuplicates();
    assertThat(response.getHeader().getFlag(Flags.TC)).isEqualTo(truncated);
    assertThat(response.getOPT() != null).isEqualTo(edns != 0);
  }

  @Test
  void dropsAdditionalRecordsWithoutSettingTcFlag() {
    io.addService(DnsFixtures.largeService("till", 7));
    var query = DnsJava.query("_web._tcp." + TILL, DnsType.SRV).toWire();
    var small = io.ask(FakeResolverIo.POD, false, query).onlyResponse();

    assertThat(small.getHeader().getFlag(Flags.TC)).isFalse();
    assertThat(small.getSection(Section.ANSWER)).hasSize(7);
    assertThat(small.getSection(Section.ADDITIONAL)).isEmpty();
    assertThat(
            io.ask(FakeResolverIo.POD, true, query).onlyResponse().getSection(Section.ADDITIONAL))
        .hasSize(7);
  }

  @Test
  void rotatesBestEndpointsAndListsUnreachableLast() {
    io.plant.link(2, FlapDampedLinkState.State.DOWN, 0);
    io.addService(DnsFixtures.service("till", List.of(), pod(1), pod(2), pod(16)));

    assertThat(Stream.generate(() -> io.ask(TILL).summary()).limit(50).distinct())
        .containsExactlyInAnyOrder(
            "NOERROR, 30 10.244.1.7, 30 10.244.16.7, 30 10.244.2.7",
            "NOERROR, 30 10.244.16.7, 30 10.244.1.7, 30 10.244.2.7");
  }

  @Test
  void rejectsUnsupportedQueriesAndIgnoresResponses() {
    var update = DnsJava.query(TILL, DnsType.SOA);
    update.getHeader().setOpcode(Opcode.UPDATE);
    var later = DnsJava.query(TILL, DnsType.A);
    later.addRecord(new OPTRecord(1232, 0, 1), Section.ADDITIONAL);
    var chaos = DnsJava.query("version.bind", DnsType.TXT).toWire();
    chaos[chaos.length - 1] = DClass.CH;

    assertThat(io.ask(update).summary()).isEqualTo("NOTIMP");
    assertThat(io.ask(later).onlyResponse().getRcode()).isEqualTo(16);
    assertThat(io.ask(DnsJava.query("cluster.local", Type.AXFR)).summary()).isEqualTo("REFUSED");
    assertThat(io.ask(FakeResolverIo.POD, false, chaos).summary()).isEqualTo("REFUSED");
    assertThat(io.ask(new Message(1)).summary()).isEqualTo("FORMERR");
    assertThat(
            io.ask(DnsJava.edns(DnsJava.edns(DnsJava.query(TILL, DnsType.A), 512), 512)).summary())
        .isEqualTo("FORMERR");
    assertThat(
            io.ask(
                    DnsJava.edns(
                        DnsJava.query(TILL, DnsType.A),
                        512,
                        new GenericEDNSOption(10, new byte[9])))
                .summary())
        .isEqualTo("FORMERR");
    assertThat(io.ask(DnsJava.response(DnsJava.query(TILL, DnsType.A), 0)).summary())
        .isEqualTo("nothing");
  }

  @Test
  void limitsExternalClientToGlobalNamesAndRequiresUdpCookie() {
    io.addService(DnsFixtures.service("till", List.of("10.96.0.5")));
    assertThat(io.ask(TILL).summary()).contains("10.96.0.5");
    for (var name : List.of(TILL, "example.org")) {
      assertThat(
              io.ask(FakeResolverIo.EXTERNAL_CLIENT, true, DnsJava.query(name, DnsType.A).toWire())
                  .summary())
          .isEqualTo("REFUSED");
    }
    var first = withCookie(new CookieOption(CLIENT_COOKIE));
    assertThat(
            io.ask(FakeResolverIo.EXTERNAL_CLIENT, false, first)
                .onlyResponse()
                .getHeader()
                .printFlags())
        .contains("tc")
        .doesNotContain("ra");

    var withServerCookie =
        withCookie(
            io.ask(FakeResolverIo.EXTERNAL_CLIENT, true, first)
                .onlyResponse()
                .getOPT()
                .getOptions()
                .getFirst());
    for (int i = 0; i < 30; i++) {
      assertThat(io.ask(FakeResolverIo.EXTERNAL_CLIENT, false, withServerCookie).summary())
          .isEqualTo("NOERROR, 30 10.96.0.5");
    }
    assertThat(
            io.ask(
                    new DnsReplyChannel.Client(IpAddress.parse("192.0.2.8"), false),
                    false,
                    withServerCookie)
                .summary())
        .isEqualTo("NOERROR");
    io.advanceMillis(3_601_000);
    assertThat(io.ask(FakeResolverIo.EXTERNAL_CLIENT, false, withServerCookie).summary())
        .isEqualTo("NOERROR");
  }

  @Test
  void answersOwnExportsAndForwardsOtherClusterSetNamesOnlyForPods() {
    io.addService(DnsFixtures.service("till", List.of("10.96.0.5")));
    var query = DnsJava.query(CLUSTER_SET, DnsType.A).toWire();
    assertThat(io.ask(FakeResolverIo.EXTERNAL_CLIENT, true, query).summary()).isEqualTo("NXDOMAIN");
    assertThat(io.ask(CLUSTER_SET).summary()).isEqualTo("nothing");
    assertThat(io.pending).hasSize(1);

    addExport(io);
    for (var client : List.of(FakeResolverIo.POD, FakeResolverIo.EXTERNAL_CLIENT)) {
      assertThat(io.ask(client, true, query).summary()).isEqualTo("NOERROR, 30 10.96.0.9");
    }
    assertThat(io.ask("a." + CLUSTER_SET).summary()).isEqualTo("NXDOMAIN");
  }

  @Test
  void forwardsOnlyUnknownClusterSetNamesToStubDomain() {
    var stub = new FakeResolverIo(false, 0, "clusterset.local");
    addExport(stub);

    assertThat(stub.ask(CLUSTER_SET).summary()).isEqualTo("NOERROR, 30 10.96.0.9");
    assertThat(stub.ask("a." + CLUSTER_SET).summary()).isEqualTo("nothing");
    assertThat(stub.pending.getFirst().to()).isEqualTo(FakeResolverIo.CORP_UPSTREAM);
  }

  private static void addExport(FakeResolverIo to) {
    to.addService(ClusterSetFixture.exported(DnsFixtures.service("till", List.of("10.96.0.5")), 1));
    to.addService(
        DnsFixtures.service(DerivedServiceNames.clusterSet("till"), List.of("10.96.0.9")));
  }

  @Test
  void rateLimitsExternalClientsPerSubnet() {
    var query = DnsJava.query(GLOBAL, DnsType.A).toWire();
    IntFunction<DnsReplyChannel.Client> neighbour =
        i -> new DnsReplyChannel.Client(IpAddress.parse("192.0.2." + i), false);

    assertThat(
            IntStream.range(0, 110)
                .map(i -> io.ask(neighbour.apply(i), false, query).responses().size())
                .sum())
        .isEqualTo(10 + 50);
    assertThat(io.counts.of(DnsCounters.DropReason.RATE)).isEqualTo(100);
    assertThat(
            io.ask(new DnsReplyChannel.Client(IpAddress.parse("192.0.3.1"), false), false, query)
                .summary())
        .isEqualTo("NXDOMAIN");
    io.advanceMillis(1_000);
    assertThat(io.ask(FakeResolverIo.EXTERNAL_CLIENT, false, query).summary())
        .isEqualTo("NXDOMAIN");
  }

  @Test
  void rateLimitsEachPodIfConfigured() {
    var limited = new FakeResolverIo(false, 2);

    assertThat(Stream.generate(() -> limited.ask(TILL).summary()).limit(4))
        .containsExactly("NXDOMAIN", "NXDOMAIN", "nothing", "nothing");
    assertThat(
            limited
                .ask(
                    new DnsReplyChannel.Client(IpAddress.parse("10.244.1.8"), true),
                    false,
                    DnsJava.query(TILL, DnsType.A).toWire())
                .summary())
        .isEqualTo("NXDOMAIN");
  }

  @Test
  void logsQueriesOnlyWhileLogIsBeingRead() {
    io.ask("before." + TILL);
    assertThat(io.responder.log().from(0)).isEmpty();
    io.ask("a\\027b." + TILL);
    assertThat(io.responder.log().from(0))
        .singleElement()
        .extracting(each -> String.valueOf(each.question()))
        .isEqualTo("a\\027b." + TILL + ". A");
    io.advanceMillis(5_000);
    io.ask("after." + TILL);
    assertThat(io.responder.log().from(0)).isEmpty();
  }

  private static byte[] withCookie(EDNSOption cookie) {
    return DnsJava.edns(DnsJava.query(GLOBAL, DnsType.A), 1232, cookie).toWire();
  }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.zone;

import static io.selvedge.dns.zone.DnsFixtures.hostname;
import static io.selvedge.plan.service.ServiceFixture.pod;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.dns.message.DnsQuestion;
import io.selvedge.dns.message.DnsType;
import io.selvedge.dns.message.DomainName;
import io.selvedge.dns.message.Rcode;
import io.selvedge.dns.message.ResourceRecord;
import io.selvedge.model.IpAddress;
import io.selvedge.model.LocalServicePods.ReportedState;
import io.selvedge.model.ServiceSpec;
import io.selvedge.plan.service.FlapDampedLinkState;
import io.selvedge.plan.service.ServiceFixture;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests how the client's location, the health of paths and the pod states that nodes report affect
 * DNS answers. {@code ClusterDnsIT} checks the rules of the Kubernetes DNS specification against a
 * real CoreDNS.
 */
class LocalDnsZonesTest {
  private static final String TILL = "till.shop.svc.cluster.local";
  private static final String GLOBAL = "till.shop.svc.global";

  private final ServiceFixture plant = new ServiceFixture();

  @Test
  void ordersGlobalEndpointsByProximityAndHealth() {
    plant.putService(
        DnsFixtures.service("till", List.of(), pod(18), pod(17), pod(16), pod(3), pod(2), pod(1)));
    assertThat(nodes(GLOBAL)).containsExactly(1, 2, 16, 17, 18, 3);

    plant.link(2, FlapDampedLinkState.State.DOWN, 0);
    plant.link(16, FlapDampedLinkState.State.FLAPPING, 0);
    assertThat(nodes(GLOBAL)).containsExactly(1, 17, 18, 16, 2, 3);
    assertThat(nodes("beijing." + GLOBAL))
        .isEqualTo(nodes("till.shop.beijing.global"))
        .isEqualTo(nodes(GLOBAL));
    assertThat(ask("shanghai." + GLOBAL, DnsType.A).sections().rcode()).isEqualTo(Rcode.NXDOMAIN);
  }

  @Test
  void ranksHealthyEndpointsEquallyInClusterDomain() {
    plant.putService(DnsFixtures.service("till", List.of(), pod(1), pod(2), pod(18)));
    plant.link(2, FlapDampedLinkState.State.DOWN, 0);

    assertThat(nodes(TILL)).containsExactly(1, 18, 2);
    assertThat(ask(TILL, DnsType.A).rotatable()).isEqualTo(2);
    assertThat(values("_web._tcp." + TILL, DnsType.SRV))
        .containsExactly(
            "0 33 8080 10-244-1-7.%s.".formatted(TILL),
            "0 33 8080 10-244-18-7.%s.".formatted(TILL),
            "1 33 8080 10-244-2-7.%s.".formatted(TILL));
  }

  @Test
  void updatesHostnameAndPtrRecordsWhenPodMoves() {
    plant.putService(DnsFixtures.service("till", List.of(), pod(2, hostname("till-2"))));
    plant.claims(2, ServiceFixture.entry("till-2", "10.244.2.7", ReportedState.GONE));
    plant.claims(1, ServiceFixture.entry("till-2", "10.244.1.9", ReportedState.READY));

    for (var name : List.of(TILL, "till-2." + TILL, "till-2.beijing." + GLOBAL)) {
      assertThat(values(name, DnsType.A)).containsExactly("10.244.1.9");
    }
    assertThat(values("9.1.244.10.in-addr.arpa", DnsType.PTR))
        .containsExactly("till-2." + TILL + ".");
    assertThat(ask("7.2.244.10.in-addr.arpa", DnsType.PTR).sections().rcode())
        .isEqualTo(Rcode.NXDOMAIN);
  }

  @Test
  void omitsDeletedPodEvenIfUnreadyPodsArePublished() {
    var unready =
        ServiceSpec.PodAttributes.DEFAULT.withCondition(ServiceSpec.EndpointCondition.UNREADY);
    plant.putService(
        DnsFixtures.service(
            "till", List.of(), "", true, List.of(pod(1, unready), pod(2, unready))));
    plant.claims(2, ServiceFixture.entry("till-2", "10.244.2.7", ReportedState.GONE));

    assertThat(nodes(TILL)).containsExactly(1);
  }

  @Test
  void requiresLabelForGlobalName() {
    plant.putService(ServiceFixture.till(pod(1)));

    assertThat(values(TILL, DnsType.A)).containsExactly("10.96.0.5");
    assertThat(ask(GLOBAL, DnsType.A).rule()).contains("fabedge.io/global-service");
  }

  @Test
  void resolvesPtrRecordOfEveryClusterIp() {
    for (int i = 1; i < 250; i++) {
      plant.putService(DnsFixtures.service("s" + i, List.of("10.96.0." + i)));
    }
    plant.putService(DnsFixtures.largeService("crowd", 500));
    var facts = plant.facts();
    for (int i = 1; i < 250; i++) {
      assertThat(values(i + ".0.96.10.in-addr.arpa", DnsType.PTR))
          .containsExactly("s%d.shop.svc.cluster.local.".formatted(i));
      assertThat(facts.services().candidatesAt(IpAddress.parse("10.96.0." + i)))
          .containsExactly("shop/s" + i);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "example.org",
        "local",
        "8.8.8.8.in-addr.arpa",
        "96.10.in-addr.arpa",
        "05.0.96.10.in-addr.arpa",
        "notcluster.local",
        "global.example"
      })
  void doesNotAnswerExternalNames(String name) {
    assertThat(
            new LocalDnsZones(DnsFixtures.ZONES, plant.facts())
                .answer(new DnsQuestion(DomainName.parse(name), DnsType.A)))
        .isNull();
  }

  @Test
  void toleratesCnameLoopsAndInvalidNames() {
    plant.putService(DnsFixtures.alias("one", "other.shop.svc.cluster.local"));
    plant.putService(DnsFixtures.alias("other", "one.shop.svc.cluster.local."));
    plant.putService(DnsFixtures.alias("bad", "a..b"));
    plant.putService(
        DnsFixtures.service("till", List.of(), pod(1, hostname("x".repeat(64))), pod(2)));

    assertThat(values("one.shop.svc.cluster.local", DnsType.A)).hasSize(2);
    assertThat(ask("one.shop.svc.cluster.local", DnsType.A).alias()).isNull();
    assertThat(ask("bad.shop.svc.cluster.local", DnsType.A).sections().rcode())
        .isEqualTo(Rcode.NXDOMAIN);
    assertThat(values(TILL, DnsType.SRV)).hasSize(1);
  }

  @ParameterizedTest
  @CsvSource({
    "fd00::7, fd00--7",
    "fd00:0:0:1::, fd00-0-0-1--0",
    "fd00:0:1:2:3:4:5:6, fd00-0-1-2-3-4-5-6",
    "fd00:10::1:0:0:7, fd00-10--1-0-0-7"
  })
  void namesIpv6EndpointByCompressedAddress(String address, String label) {
    plant.putService(
        DnsFixtures.service(
            "till",
            List.of(),
            new ServiceSpec.Pod(
                null, "", IpAddress.parse(address), ServiceSpec.PodAttributes.DEFAULT)));

    assertThat(values(label + "." + TILL, DnsType.AAAA))
        .containsExactly(IpAddress.parse(address).toString());
  }

  @ParameterizedTest
  @CsvSource({"192.168.1.50, A", "fd00:1::50, AAAA"})
  void publishesDeviceOnlyInItsSite(String address, String family) {
    int type = family.equals("A") ? DnsType.A : DnsType.AAAA;
    var names =
        List.of(
            TILL,
            "plc." + TILL,
            "alias.shop.svc.cluster.local",
            GLOBAL,
            "plc.beijing." + GLOBAL,
            "till.shop.beijing.global");
    plant.putService(DnsFixtures.alias("alias", TILL));
    plant.putService(DnsFixtures.service("till", List.of(), DnsFixtures.device(2, address)));
    for (var name : names) {
      assertThat(values(name, type)).as(name).endsWith(IpAddress.parse(address).toString());
    }
    assertThat(values("_web._tcp." + TILL, DnsType.SRV)).hasSize(1);

    plant.putService(DnsFixtures.service("till", List.of(), DnsFixtures.device(16, address)));
    for (var name : names) {
      assertThat(ask(name, type).sections().rcode()).as(name).isEqualTo(Rcode.NXDOMAIN);
    }
    assertThat(values("_web._tcp." + TILL, DnsType.SRV)).isEmpty();
  }

  @Test
  void namesAnAddressOnlyAfterTheDeviceOfItsOwnSite() {
    plant.putService(DnsFixtures.service("till", List.of(), DnsFixtures.device(2, "192.168.1.50")));
    plant.putService(DnsFixtures.service("far", List.of(), DnsFixtures.device(16, "192.168.1.50")));

    assertThat(values("50.1.168.192.in-addr.arpa", DnsType.PTR))
        .containsExactly("plc." + TILL + ".");
  }

  @Test
  void publishesHostOfAnotherSiteAtItsGatewayAddress() {
    var address = IpAddress.parse("192.168.1.10");
    var host = new ServiceSpec.Pod(pod(2).node(), "a", address, ServiceSpec.PodAttributes.DEFAULT);
    plant.putService(DnsFixtures.service("till", List.of(), host));
    assertThat(values("192-168-1-10." + TILL, DnsType.A)).containsExactly("192.168.1.10");

    plant.putService(DnsFixtures.service("till", List.of(), host.withNode(pod(16).node())));
    for (var name : List.of(TILL, GLOBAL, "10-244-16-1." + TILL)) {
      assertThat(values(name, DnsType.A)).containsExactly("10.244.16.1");
    }
    assertThat(values("192-168-1-10." + TILL, DnsType.A)).isEmpty();
    assertThat(ask(TILL, DnsType.SRV).sections().additional())
        .map(ResourceRecord::value)
        .containsExactly("10.244.16.1");
  }

  private DnsZoneAnswer ask(String name, int type) {
    return Objects.requireNonNull(
        new LocalDnsZones(DnsFixtures.ZONES, plant.facts())
            .answer(new DnsQuestion(DomainName.parse(name), type)));
  }

  private List<String> values(String name, int type) {
    return ask(name, type).sections().answers().stream().map(ResourceRecord::value).toList();
  }

  private List<Integer> nodes(String name) {
    return values(name, DnsType.A).stream()
        .map(address -> Integer.valueOf(address.split("\\.", -1)[2]))
        .toList();
  }
}

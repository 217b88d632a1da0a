// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.zone;

import static io.selvedge.model.IpFamily.IPV4;
import static io.selvedge.model.IpFamily.IPV6;
import static io.selvedge.plan.service.ClusterSetFixture.asHeadless;
import static io.selvedge.plan.service.ClusterSetFixture.exported;
import static io.selvedge.plan.service.ClusterSetFixture.withBothAddresses;
import static io.selvedge.plan.service.GlobalServiceFixture.BERLIN;
import static io.selvedge.plan.service.GlobalServiceFixture.EDGE;
import static io.selvedge.plan.service.GlobalServiceFixture.REMOTES;
import static io.selvedge.plan.service.GlobalServiceFixture.headless;
import static io.selvedge.plan.service.GlobalServiceFixture.pod;
import static io.selvedge.plan.service.GlobalServiceFixture.service;
import static io.selvedge.plan.service.GlobalServiceFixture.till;
import static io.selvedge.plan.service.GlobalServiceFixture.withPorts;
import static io.selvedge.testing.TestCluster.BEIJING;
import static io.selvedge.testing.TestCluster.SHANGHAI;
import static io.selvedge.testing.TestCluster.SUZHOU;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.dns.message.DnsQuestion;
import io.selvedge.dns.message.DnsResponseSections;
import io.selvedge.dns.message.DnsType;
import io.selvedge.dns.message.DomainName;
import io.selvedge.dns.message.Rcode;
import io.selvedge.model.DerivedServiceNames;
import io.selvedge.model.IpAddress;
import io.selvedge.model.ServiceExportSettings;
import io.selvedge.model.ServiceSpec;
import io.selvedge.model.ServiceSpec.Pod;
import io.selvedge.model.ServiceSpec.Port;
import io.selvedge.plan.service.ClusterSetFixture;
import io.selvedge.plan.service.GlobalServiceFixture;
import io.selvedge.testing.TranslatedCluster;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class ClusterSetDnsZoneTest {
  private static final String NAME = "till.shop.svc.clusterset.local";
  private static final Port TCP = new Port("tcp", "TCP", 42, 42, 0);
  private static final Port UDP = new Port("udp", "UDP", 42, 42, 0);

  private final GlobalServiceFixture set = new GlobalServiceFixture();

  @Test
  void resolvesToClusterSetIpsOfExportedFamilies() {
    set.put(exported(withPorts(till(pod(BEIJING, EDGE)), TCP, UDP), 1));
    var derived = service("shop", DerivedServiceNames.clusterSet("till"), "10.96.0.9");
    set.put(
        derived.withFrontend(
            List.of(IpAddress.parse("10.96.0.9"), IpAddress.parse("fd00::9")), derived.ports()));

    assertThat(records(NAME, DnsType.A)).containsExactly("30 10.96.0.9");
    assertThat(records(NAME, DnsType.AAAA)).isEmpty();
    assertThat(ask(NAME, DnsType.AAAA).rcode()).isEqualTo(Rcode.NOERROR);
    var none = new TreeMap<String, String>();
    set.export(
        SUZHOU,
        exported(
            withPorts(till(), TCP, UDP),
            new ServiceExportSettings(2, none, none, none, List.of(IPV6), false, "")));
    assertThat(records(NAME, DnsType.AAAA)).containsExactly("30 " + IpAddress.parse("fd00::9"));
    assertThat(records(NAME, DnsType.SRV))
        .containsExactly("1 0 100 42 " + NAME + ".")
        .isEqualTo(records("_udp._udp." + NAME, DnsType.SRV));
    assertThat(records("till.shop.svc.cluster.local", DnsType.A)).containsExactly("30 10.96.0.5");
    assertMissing("beijing." + NAME, "till-1.beijing." + NAME, "_tcp._udp." + NAME);
  }

  @Test
  void resolvesOnlyToEquivalentAddressesUntilClusterSetIpExists() {
    set.export(SUZHOU, exported(till(pod(SUZHOU, EDGE)), 1));
    assertMissing(NAME);

    set.export(
        BERLIN, exported(withPorts(till(pod(BERLIN, EDGE)), new Port("web", "TCP", 80, 80, 0)), 2));
    assertThat(records(NAME, DnsType.A)).containsExactly("1 10.103.1.7");
    set.put(exported(till(pod(BEIJING, EDGE)), 3));
    assertThat(records(NAME, DnsType.A)).containsExactly("1 10.96.0.5");
  }

  @Test
  void listsPodsOfAllReachableClustersAndKeepsPodNamesInPartition() {
    REMOTES.forEach(each -> set.export(each, exported(headless(pod(each, EDGE)), 1)));
    assertThat(records(NAME, DnsType.A))
        .containsExactlyInAnyOrder("1 10.101.1.7", "1 10.102.1.7", "1 10.103.1.7");

    set.down(SHANGHAI, BERLIN);
    assertThat(records(NAME, DnsType.A)).containsExactly("1 10.102.1.7");
    assertThat(records("TILL-1.Berlin." + NAME, DnsType.A)).containsExactly("1 10.103.1.7");
    set.down(SHANGHAI, SUZHOU, BERLIN);
    assertThat(records(NAME, DnsType.A)).hasSize(3);
  }

  @Test
  void hasOneResolvableSrvRecordForEachPod() {
    var unnamed =
        new Pod(null, "till-x", SUZHOU.pods(EDGE).address(8), ServiceSpec.PodAttributes.DEFAULT);
    set.export(SUZHOU, exported(withPorts(headless(unnamed), TCP, UDP), 1));
    set.put(exported(withPorts(headless(pod(BEIJING, EDGE)), TCP, UDP), 2));

    assertThat(records(NAME, DnsType.SRV))
        .containsExactlyInAnyOrder(
            "1 0 50 42 10-102-1-8.suzhou." + NAME + ".", "1 0 50 42 till-1.beijing." + NAME + ".");
    assertThat(records("10-102-1-8.suzhou." + NAME, DnsType.A)).containsExactly("1 10.102.1.8");
    assertThat(records("till-1.beijing." + NAME, DnsType.A)).containsExactly("1 10.100.1.7");
    assertThat(ask("suzhou." + NAME, DnsType.A).rcode()).isEqualTo(Rcode.NOERROR);
    assertThat(records("suzhou." + NAME, DnsType.A)).isEmpty();
    assertMissing("berlin." + NAME, "till-1.suzhou." + NAME, "a.till-1.beijing." + NAME);
  }

  /** The export contains the address of the local pod, which is the exposed form of suzhou's. */
  @Test
  void answersWithTheAliasOfAClusterThatHasTheSamePodCidr() {
    var own =
        TranslatedCluster.of(BEIJING, "10.192.0.0/16", Map.of("10.193.0.0/16", BEIJING.podCidr()));
    var equal = TranslatedCluster.of(SUZHOU, BEIJING.podCidr().toString(), Map.of());
    List.of(own, equal).forEach(each -> each.records(2).forEach(set::replace));
    var service = headless(pod(BEIJING, EDGE)).withExport(ClusterSetFixture.export(1));
    set.put(service);
    set.exports = GlobalServiceFixture.read(set.view, SUZHOU, service);

    assertThat(records(NAME, DnsType.A)).containsExactlyInAnyOrder("1 10.100.1.7", "1 10.193.1.7");
    assertThat(records("till-1.beijing." + NAME, DnsType.A)).containsExactly("1 10.100.1.7");
    assertThat(records("till-1.suzhou." + NAME, DnsType.A)).containsExactly("1 10.193.1.7");
    assertThat(records("7.1.193.10.in-addr.arpa", DnsType.PTR))
        .singleElement()
        .asString()
        .endsWith(" till-1.suzhou." + NAME + ".");
    assertThat(records("7.1.100.10.in-addr.arpa", DnsType.PTR))
        .singleElement()
        .asString()
        .endsWith(" till-1.till.shop.svc.cluster.local.");
    assertThat(records("suzhou.till.shop.svc.global", DnsType.A)).containsExactly("1 10.193.1.7");
  }

  @Test
  void answersReverseQueryOnlyForRemoteEndpointsOfHeadlessServices() {
    set.export(SUZHOU, exported(headless(pod(SUZHOU, EDGE)), 1));
    assertThat(ask("7.1.102.10.in-addr.arpa", DnsType.PTR).answers())
        .map(each -> each.value())
        .containsExactly("till-1.suzhou." + NAME + ".");
    assertThat(ask("8.1.102.10.in-addr.arpa", DnsType.PTR).rcode()).isEqualTo(Rcode.NXDOMAIN);

    set.export(SUZHOU, exported(till(pod(SUZHOU, EDGE)), 1));
    assertThat(ask("7.1.102.10.in-addr.arpa", DnsType.PTR).rcode()).isEqualTo(Rcode.NXDOMAIN);
  }

  @Test
  void missingIpFamilyHasTheShortTtl() {
    set.export(SUZHOU, exported(till(pod(SUZHOU, EDGE)), 1));
    set.put(service("shop", DerivedServiceNames.clusterSet("till"), "10.96.0.9"));

    assertThat(records(NAME, DnsType.A)).containsExactly("30 10.96.0.9");
    assertThat(ask(NAME, DnsType.AAAA).authority()).map(each -> each.ttl()).containsExactly(1);
  }

  @Test
  void listsOnlyAddressesOfFamiliesThatAreExportedAndReachable() {
    List.of(BEIJING, SHANGHAI, SUZHOU).forEach(each -> set.setFamilies(each, IPV4, IPV6));
    set.export(SHANGHAI, asHeadless(withBothAddresses(SHANGHAI, IPV4)));
    set.export(SUZHOU, asHeadless(withBothAddresses(SUZHOU, IPV4, IPV6)));
    var v6 = "1 " + SUZHOU.podsV6(EDGE).address(7);

    assertThat(records(NAME, DnsType.A)).containsExactly("1 10.101.1.7", "1 10.102.1.7");
    assertThat(records(NAME, DnsType.AAAA)).containsExactly(v6);
    assertThat(records("till-1.suzhou." + NAME, DnsType.AAAA)).containsExactly(v6);
    assertThat(records("till-1.shanghai." + NAME, DnsType.AAAA)).isEmpty();
    assertThat(records(NAME, DnsType.SRV)).hasSize(2);

    set.setFamilies(BEIJING, IPV6);
    assertThat(records(NAME, DnsType.A)).isEmpty();
    assertThat(records(NAME, DnsType.AAAA)).containsExactly(v6);
  }

  @Test
  void hidesPodsFromNodeOutsideCommunity() {
    set.export(SUZHOU, exported(headless(pod(SUZHOU, EDGE)), 1));
    set.share(BEIJING, "connector");

    assertMissing(NAME, "till-1.suzhou." + NAME);
  }

  @Test
  void publishesEachServiceOnlyInItsOwnZone() {
    set.export(SUZHOU, exported(headless(pod(SUZHOU, EDGE)), 1));
    set.put(exported(headless(pod(BEIJING, EDGE)), 1));
    assertMissing("till.shop.svc.global", "suzhou.till.shop.svc.global");

    set.export(SUZHOU, headless(pod(SUZHOU, EDGE)));
    set.put(headless(pod(BEIJING, EDGE)));
    assertMissing(NAME);
  }

  @Test
  void answersSchemaVersionAndSearchPathNames() {
    assertThat(records("dns-version.clusterset.local", DnsType.TXT))
        .singleElement()
        .asString()
        .contains("1.0.0");
    assertMissing("pod.clusterset.local");
    assertThat(zones().answerSearchPathName(DomainName.parse(NAME + ".lan"))).isNotNull();
  }

  private void assertMissing(String... names) {
    for (var name : names) {
      assertThat(ask(name, DnsType.A).rcode()).as(name).isEqualTo(Rcode.NXDOMAIN);
    }
  }

  private LocalDnsZones zones() {
    return new LocalDnsZones(DnsFixtures.ZONES, set.snapshot(EDGE));
  }

  private DnsResponseSections ask(String name, int type) {
    return Objects.requireNonNull(zones().answer(new DnsQuestion(DomainName.parse(name), type)))
        .sections();
  }

  private List<String> records(String name, int type) {
    return ask(name, type).answers().stream().map(each -> each.ttl() + " " + each.value()).toList();
  }
}

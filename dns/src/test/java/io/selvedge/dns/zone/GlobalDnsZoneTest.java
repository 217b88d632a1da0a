// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.zone;

import static io.selvedge.plan.service.GlobalServiceFixture.BERLIN;
import static io.selvedge.plan.service.GlobalServiceFixture.CONNECTOR;
import static io.selvedge.plan.service.GlobalServiceFixture.EDGE;
import static io.selvedge.plan.service.GlobalServiceFixture.REMOTES;
import static io.selvedge.plan.service.GlobalServiceFixture.headless;
import static io.selvedge.plan.service.GlobalServiceFixture.pod;
import static io.selvedge.plan.service.GlobalServiceFixture.service;
import static io.selvedge.plan.service.GlobalServiceFixture.till;
import static io.selvedge.testing.TestCluster.BEIJING;
import static io.selvedge.testing.TestCluster.SHANGHAI;
import static io.selvedge.testing.TestCluster.SUZHOU;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.dns.message.DnsQuestion;
import io.selvedge.dns.message.DnsResponseSections;
import io.selvedge.dns.message.DnsType;
import io.selvedge.dns.message.DomainName;
import io.selvedge.dns.message.Rcode;
import io.selvedge.dns.message.ResourceRecord;
import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.DerivedServiceNames;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.service.GlobalServiceFixture;
import io.selvedge.plan.service.ServiceDnsSnapshot;
import io.selvedge.replication.service.TrustedServiceExports;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class GlobalDnsZoneTest {
  private static final String NAME = "till.shop.svc.global";

  private final GlobalServiceFixture set = new GlobalServiceFixture();

  @Test
  void listsOnlyWorkingPodsOfNearestClusters() {
    set.put(headless(pod(BEIJING, CONNECTOR)));
    REMOTES.forEach(each -> set.export(each, headless(pod(each, EDGE))));
    assertThat(records(NAME)).containsExactly("1 10.100.0.7");

    set.put(headless());
    assertThat(records(NAME)).containsExactly("1 10.101.1.7");
    set.down(SHANGHAI);
    assertThat(records(NAME)).containsExactly("1 10.102.1.7");
    set.down(SHANGHAI, SUZHOU);
    assertThat(records(NAME)).containsExactly("1 10.103.1.7");
    set.down(SHANGHAI, SUZHOU, BERLIN);
    assertThat(records(NAME)).containsExactly("1 10.101.1.7");
  }

  @Test
  void resolvesAllNameFormsOfRemoteHeadlessService() {
    set.export(SHANGHAI, headless(pod(SHANGHAI, EDGE)));
    set.export(BERLIN, headless(pod(BERLIN, CONNECTOR), pod(BERLIN, EDGE)));

    assertThat(records("berlin." + NAME))
        .containsExactly("1 10.103.0.7", "1 10.103.1.7")
        .isEqualTo(records("till.shop.BERLIN.global"));
    assertThat(records("till-1.berlin." + NAME)).containsExactly("1 10.103.1.7");
  }

  @Test
  void distinguishesMissingNamesFromMissingRecords() {
    set.export(BERLIN, headless(pod(BERLIN, EDGE)));

    for (var name : List.of(NAME, "berlin." + NAME, "till-1.berlin." + NAME, "shop.svc.global")) {
      assertThat(ask(name, DnsType.AAAA).rcode()).as(name).isEqualTo(Rcode.NOERROR);
      assertThat(ask(name, DnsType.AAAA).answers()).isEmpty();
    }
    for (var name :
        List.of("suzhou.", "beijing.", "paris.", "till-9.berlin.", "a.till-1.berlin.")) {
      assertThat(ask(name + NAME, DnsType.A).rcode()).as(name).isEqualTo(Rcode.NXDOMAIN);
    }
    assertThat(
            zones().answer(new DnsQuestion(DomainName.parse("www.shop.berlin.global"), DnsType.A)))
        .isNull();
  }

  @Test
  void resolvesClusterIpServiceToDerivedServiceOnceItHasAddress() {
    set.export(SUZHOU, till(pod(SUZHOU, EDGE)));
    assertThat(records(NAME)).containsExactly("1 10.102.1.7");
    set.put(till(pod(BEIJING, EDGE)));
    assertThat(records(NAME)).containsExactly("1 10.96.0.5");

    set.put(service("shop", DerivedServiceNames.nearest("till"), "10.96.0.9"));
    set.put(service("shop", DerivedServiceNames.inCluster("till", "suzhou"), "10.96.0.10"));
    assertThat(records(NAME)).containsExactly("30 10.96.0.9");
    assertThat(records("suzhou." + NAME))
        .containsExactly("30 10.96.0.10")
        .isEqualTo(records("till.shop.suzhou.global"));
    assertThat(records("beijing." + NAME)).containsExactly("1 10.96.0.5");
    assertThat(ask("till-1.suzhou." + NAME, DnsType.A).rcode()).isEqualTo(Rcode.NXDOMAIN);

    set.exports = TrustedServiceExports.NONE;
    assertThat(records(NAME)).containsExactly("1 10.96.0.5");
  }

  @Test
  void hidesPodsFromNodeOutsideCommunity() {
    set.export(SUZHOU, headless(pod(SUZHOU, EDGE)));
    set.share(BEIJING, ClusterSetAdmission.CLOUD_MEMBER);

    for (var name : List.of(NAME, "suzhou." + NAME, "till-1.suzhou." + NAME)) {
      assertThat(ask(name, DnsType.A).rcode()).as(name).isEqualTo(Rcode.NXDOMAIN);
    }
  }

  @Test
  void answersOnConnectorWithAnotherCni() {
    set.export(SUZHOU, headless(pod(SUZHOU, EDGE)));
    var plan = set.snapshot(CONNECTOR).plan();
    var withoutCni =
        new NodeNetworkPlan(
            plan.self(),
            plan.ownAddress(),
            plan.ip(),
            plan.filter(),
            new TreeMap<>(),
            plan.relay(),
            plan.direct(),
            plan.peers(),
            plan.cloud());
    var zones =
        new LocalDnsZones(
            DnsFixtures.ZONES,
            new ServiceDnsSnapshot(set.services, set.view, withoutCni, Map.of(), set.exports));

    assertThat(
            zones
                .answerGlobal(new DnsQuestion(DomainName.parse(NAME), DnsType.A))
                .sections()
                .answers())
        .extracting(ResourceRecord::value)
        .containsExactly("10.102.1.7");
  }

  @Test
  void changedExportReplacesSnapshot() {
    var before = set.snapshot(EDGE);
    set.export(SUZHOU, headless());

    assertThat(
            before.isSameAs(
                new ServiceDnsSnapshot(
                    before.services(), before.view(), before.plan(), before.links(), set.exports)))
        .isFalse();
  }

  private LocalDnsZones zones() {
    return new LocalDnsZones(DnsFixtures.ZONES, set.snapshot(EDGE));
  }

  private DnsResponseSections ask(String name, int type) {
    return Objects.requireNonNull(zones().answer(new DnsQuestion(DomainName.parse(name), type)))
        .sections();
  }

  private List<String> records(String name) {
    return ask(name, DnsType.A).answers().stream()
        .map(each -> each.ttl() + " " + each.value())
        .toList();
  }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.imports;

import static io.selvedge.model.IpFamily.IPV4;
import static io.selvedge.model.IpFamily.IPV6;
import static io.selvedge.plan.service.ClusterSetFixture.asHeadless;
import static io.selvedge.plan.service.ClusterSetFixture.withBothAddresses;
import static io.selvedge.testing.TestCluster.BEIJING;
import static io.selvedge.testing.TestCluster.SHANGHAI;
import static io.selvedge.testing.TestCluster.SUZHOU;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Cidr;
import io.selvedge.model.ClusterCidrTranslation;
import io.selvedge.model.IpFamily;
import io.selvedge.model.ServiceExportConditionReason;
import io.selvedge.testing.TestCluster;
import io.selvedge.testing.TranslatedCluster;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class DualStackImportTest {
  private final ImportFixture fixture = new ImportFixture();

  DualStackImportTest() {
    List.of(BEIJING, SHANGHAI, SUZHOU).forEach(each -> setFamilies(each, IPV4, IPV6));
  }

  @Test
  void listsEachFamilyOnlyForClustersThatExportIt() {
    fixture.export(BEIJING, withBothAddresses(BEIJING, IPV4));
    fixture.export(SUZHOU, withBothAddresses(SUZHOU, IPV6, IPV4));

    assertThat(readyAddresses()).containsExactly("10.100.1.7", "10.102.1.7", "fd00:102:0:1::7");
    assertThat(fixture.tillImport().conflicts())
        .extracting(ServiceExportConditionReason::reason)
        .containsExactly("IPFamilyConflict");
  }

  @Test
  void ipv6ClusterImportsOnlyTheIpv6PartOfADualStackService() {
    setFamilies(SHANGHAI, IPV6);
    fixture.export(BEIJING, withBothAddresses(BEIJING, IPV4, IPV6));
    fixture.export(SUZHOU, withBothAddresses(SUZHOU, IPV6, IPV4));

    assertThat(readyAddresses()).containsExactly("fd00:100:0:1::7", "fd00:102:0:1::7");
    assertThat(fixture.planner().derivedServices())
        .flatMap(DerivedClusterIpService::families)
        .containsExactly(IPV6);
    assertThat(fixture.tillImport().conflicts()).isEmpty();
  }

  @Test
  void headlessImportNeedsPodsButNoServiceCidrOfItsFamily() {
    fixture.setCidrs(List.of(SHANGHAI.podCidr()), "10.96.0.0/16");
    fixture.export(SUZHOU, asHeadless(withBothAddresses(SUZHOU, IPV6)));
    assertThat(fixture.tillImport().notReady()).isNotNull();

    fixture.setCidrs(List.of(SHANGHAI.podCidr(), SHANGHAI.podCidrV6()), "10.96.0.0/16");

    assertThat(readyAddresses()).containsExactly("fd00:102:0:1::7");
    assertThat(fixture.tillImport().families()).containsExactly(IPV6);
    assertThat(fixture.tillImport().notReady()).isNull();
    assertThat(fixture.planner().problems()).isEmpty();
  }

  /** Suzhou exposes the pod CIDRs that Shanghai uses locally. */
  @Test
  void listsTheAliasesOfBothFamilies() {
    var v4 = SHANGHAI.podCidr();
    var v6 = SHANGHAI.podCidrV6();
    translate(
        SHANGHAI,
        Map.of(v4, Cidr.parse("10.192.0.0/16"), v6, Cidr.parse("fd5e:1fed::/48")),
        Map.of(Cidr.parse("10.193.0.0/16"), v4, Cidr.parse("fd5e:1fed:1::/48"), v6));
    translate(SUZHOU, Map.of(SUZHOU.podCidr(), v4, SUZHOU.podCidrV6(), v6), Map.of());
    fixture.declare(withBothAddresses(SHANGHAI, IPV4, IPV6));
    fixture.receive(SUZHOU, withBothAddresses(SHANGHAI, IPV4, IPV6));

    assertThat(readyAddresses())
        .containsExactly("10.101.1.7", "10.193.1.7", "fd00:101:0:1::7", "fd5e:1fed:1:1::7");
  }

  private void setFamilies(TestCluster cluster, IpFamily... families) {
    var changed = cluster.withFamilies(families);
    if (cluster.equals(SHANGHAI)) {
      changed.localRecords(BEIJING).forEach(fixture::store);
    }
    fixture.store(BEIJING.admit(changed.admission("all"), 1));
    fixture.store(changed.sign(changed.authority(), changed.profile(), 1));
  }

  private void translate(TestCluster cluster, Map<Cidr, Cidr> own, Map<Cidr, Cidr> aliases) {
    var translation = new ClusterCidrTranslation(new TreeMap<>(own), new TreeMap<>(aliases));
    new TranslatedCluster(cluster.withFamilies(IPV4, IPV6), translation)
        .records(2)
        .forEach(fixture::store);
  }

  private List<String> readyAddresses() {
    return fixture.tillImport().endpoints().stream()
        .filter(ImportedEndpoint::ready)
        .map(each -> each.address().toCanonicalString())
        .toList();
  }
}

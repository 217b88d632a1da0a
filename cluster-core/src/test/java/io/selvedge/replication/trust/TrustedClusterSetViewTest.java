// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.trust;

import static io.selvedge.testing.TestCluster.BEIJING;
import static io.selvedge.testing.TestCluster.SHANGHAI;
import static io.selvedge.testing.TestCluster.SUZHOU;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.selvedge.model.Cidr;
import io.selvedge.model.CloudPodNetworkSettings;
import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.ClusterSetMembership;
import io.selvedge.model.ConnectorPorts;
import io.selvedge.model.FabricDnsSettings;
import io.selvedge.model.MemberClusterProfile;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordSlotKey;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordType;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.record.RecordVerifier;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.testing.TestCluster;
import io.selvedge.testing.TestKeys;
import io.selvedge.testing.TestPayloads;
import io.selvedge.testing.TranslatedCluster;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** Tests the chain of trust between clusters, as seen by the member Shanghai. */
class TrustedClusterSetViewTest {
  private final Map<RecordSlotKey, SignedRecord> records = new HashMap<>();

  TrustedClusterSetViewTest() {
    SHANGHAI.localRecords(BEIJING).forEach(this::store);
    TestCluster.sharedRecords("all", BEIJING, SHANGHAI, SUZHOU).forEach(this::store);
  }

  private void store(SignedRecord record) {
    records.put(record.slot(), record);
  }

  /** Returns the cluster set, and checks that adding the records one by one gives the same. */
  private TrustedClusterSetView view() {
    var decoded = records.values().stream().map(each -> each.decode().orElseThrow()).toList();
    var view = TrustedFabricView.of(decoded, SHANGHAI.root().key());
    var incremental = TrustedFabricView.of(List.of(), SHANGHAI.root().key());
    for (var record : records.values()) {
      incremental = incremental.with(record);
    }
    assertThat(incremental).isEqualTo(view);
    return view.clusterSet();
  }

  private TrustedMemberCluster cluster(String name) {
    return Objects.requireNonNull(view().clusters().get(name));
  }

  private static ClusterSetAdmission changed(ClusterSetAdmission old, Cidr pods, boolean removed) {
    return TestPayloads.admission(
        old.name(),
        old.root(),
        new TreeSet<>(List.of(pods)),
        old.reservedCidrs(),
        old.controlCidr(),
        old.exportNamespaces(),
        old.communities(),
        removed);
  }

  @Test
  void trustsTheClustersThatTheHostAdmits() {
    assertThat(view().partners())
        .map(TrustedMemberCluster::name)
        .containsExactly("beijing", "suzhou");
    assertThat(view().remoteCidrs()).containsExactly(BEIJING.podCidr(), SUZHOU.podCidr());
    assertThat(cluster("suzhou").podCidrs("all")).containsExactly(Cidr.parse("10.102.0.0/23"));
    assertThat(cluster("suzhou").podCidrs("other")).isEmpty();
    assertThat(view().problems()).isEmpty();
  }

  @Test
  void showsTheLocalFormOfTranslatedPrefixes() {
    translate("10.193.0.0/16");

    assertThat(view().problems()).isEmpty();
    assertThat(cluster("shanghai").podCidrs("all")).hasToString("[10.101.0.0/23]");
    assertThat(cluster("shanghai").published().podCidrs()).hasToString("[10.192.0.0/16]");
    assertThat(cluster("suzhou").podCidrs("all")).hasToString("[10.193.0.0/23]");
    assertThat(view().remoteCidrs()).hasToString("[10.100.0.0/16, 10.193.0.0/16]");
    assertThat(view().differsIn("beijing", SHANGHAI.pods(1))).isTrue();
    assertThat(view().differsIn("beijing", BEIJING.pods(1))).isFalse();
  }

  @Test
  void hostCannotCaptureAddressesWithAnAlias() {
    for (var alias : List.of("10.96.0.0/16", "8.8.0.0/16")) {
      translate(alias);

      assertThat(view().problems().get("suzhou")).asString().contains(alias, "as the alias of");
      assertThat(view().translation().aliases()).isEmpty();
      assertThat(view().remoteCidrs()).noneMatch(Cidr.parse(alias)::overlaps);
    }
  }

  @Test
  void rejectsClusterWhoseAddressesWouldHaveTwoMeanings() {
    translate("10.193.0.0/16");
    for (var pods : List.of("10.193.0.0/24", "10.192.0.0/24", "10.101.0.0/24", "10.102.0.0/15")) {
      store(BEIJING.admit(changed(SUZHOU.admission("all"), Cidr.parse(pods), false), 3));

      assertThat(view().clusters()).containsOnlyKeys("beijing", "shanghai");
      assertThat(view().problems().get("suzhou"))
          .asString()
          .contains("conflicts with the translation");
    }
  }

  private void translate(String aliasOfSuzhou) {
    TranslatedCluster.of(SHANGHAI, "10.192.0.0/16", Map.of(aliasOfSuzhou, SUZHOU.podCidr()))
        .records(2)
        .forEach(this::store);
  }

  @Test
  void trustsNothingWithoutMembership() {
    records.keySet().removeIf(slot -> slot.type().equals(RecordType.CLUSTER_MEMBERSHIP));
    assertThat(view()).isEqualTo(TrustedClusterSetView.NONE);
  }

  @Test
  void ignoresPrefixOfAnotherCluster() {
    store(
        SUZHOU.sign(
            SUZHOU.authority(),
            SUZHOU.profile(List.of(SUZHOU.bundle(1, SUZHOU.authority())), BEIJING.pods(1)),
            2));
    assertThat(cluster("suzhou").podCidrs("all")).containsExactly(SUZHOU.pods(0));
  }

  @Test
  void ignoresAdmissionAndProfileThatAnotherMemberSigned() {
    var before = view();
    store(
        SUZHOU
            .authority()
            .sign(
                ClusterSetAdmission.subject("beijing", "beijing"),
                new ReplicationScope.ClusterSet(),
                new RecordVersion(9, 9),
                changed(BEIJING.admission(), BEIJING.podCidr(), true)));
    store(BEIJING.sign(SUZHOU.authority(), SUZHOU.profile(), 9));
    assertThat(view()).isEqualTo(before);
  }

  @Test
  void revocationAffectsOnlyTheClusterThatSignedIt() {
    var trust =
        List.of(SUZHOU.bundle(1, SUZHOU.authority()), SUZHOU.revoke(BEIJING.authority().key()));
    store(SUZHOU.sign(SUZHOU.authority(), SUZHOU.profile(trust, SUZHOU.pods(1)), 2));
    store(BEIJING.sign(SUZHOU.authority(), SUZHOU.profile(trust, SUZHOU.pods(1)), 2));
    assertThat(cluster("beijing").authorities()).contains(BEIJING.authority().key());
    assertThat(view().clusters()).hasSize(3);
  }

  @Test
  void revokedAuthorityCannotHideItsRevocation() {
    var next = TestKeys.signer(99);
    var trust =
        List.of(
            SUZHOU.bundle(2, SUZHOU.authority(), next), SUZHOU.revoke(SUZHOU.authority().key()));
    store(SUZHOU.sign(next, SUZHOU.profile(trust, SUZHOU.pods(7)), 1));
    store(SUZHOU.sign(SUZHOU.authority(), SUZHOU.profile(), 9));
    assertThat(cluster("suzhou").podCidrs("all")).containsExactly(SUZHOU.pods(0), SUZHOU.pods(7));
  }

  @Test
  void removedClusterStaysUnreachable() {
    store(BEIJING.admit(changed(SUZHOU.admission("all"), SUZHOU.podCidr(), true), 2));
    assertThat(view().clusters()).containsOnlyKeys("beijing", "shanghai");
    assertThat(view().remoteCidrs()).contains(SUZHOU.podCidr());

    store(BEIJING.admit(changed(SHANGHAI.admission("all"), SHANGHAI.podCidr(), true), 2));
    assertThat(view().clusters()).isEmpty();
    assertThat(view().remoteCidrs()).contains(BEIJING.podCidr());
    assertThat(view().problems()).containsEntry("shanghai", TrustedClusterSetView.REMOVED);
  }

  @Test
  void hostCannotGiveLocalAddressesToAnotherCluster() {
    store(BEIJING.admit(changed(SUZHOU.admission("all"), Cidr.parse("10.96.4.0/24"), false), 2));
    assertThat(view().clusters()).containsOnlyKeys("beijing", "shanghai");
    assertThat(view().remoteCidrs()).containsExactly(BEIJING.podCidr());
    assertThat(view().problems().get("suzhou")).asString().contains("shanghai", "10.96.4.0/24");
  }

  @Test
  void hostCannotCutOffConnectorsOrSpecialAddresses() {
    var old = SUZHOU.admission("all");
    long version = 2;
    for (var cidr :
        List.of(
            Cidr.of(SHANGHAI.publicAddress(), 24),
            Cidr.parse("169.254.169.0/24"),
            Cidr.parse("fe80::/64"))) {
      var pods = new TreeSet<>(List.of(SUZHOU.podCidr(), cidr));
      store(
          BEIJING.admit(
              TestPayloads.admission(
                  old.name(),
                  old.root(),
                  pods,
                  old.reservedCidrs(),
                  old.controlCidr(),
                  old.exportNamespaces(),
                  old.communities(),
                  false),
              version++));

      assertThat(view().clusters()).containsOnlyKeys("beijing", "shanghai");
      assertThat(view().remoteCidrs()).containsExactly(BEIJING.podCidr(), SUZHOU.podCidr());
    }
  }

  @Test
  void neitherRoutesNorBlocksPublicPrefixesWithoutConsent() {
    long version = 2;
    for (var cidr : List.of("8.8.8.0/24", "172.0.0.0/8", "2001:db8:0:0:0:0:0:0/32")) {
      store(BEIJING.admit(changed(SUZHOU.admission("all"), Cidr.parse(cidr), false), version++));
      assertOnlySuzhouIsIgnored();
      assertThat(view().problems().get("suzhou")).asString().contains(cidr, "spec.remoteCIDRs");

      store(BEIJING.admit(changed(SUZHOU.admission("all"), Cidr.parse(cidr), true), version++));
      assertOnlySuzhouIsIgnored();
    }
  }

  @Test
  void remoteCidrsReplaceThePrivateRangesButNeverIncludeNodeCidrs() {
    storeMembership(2, List.of(BEIJING.podCidr()), List.of());
    assertOnlySuzhouIsIgnored();

    storeMembership(3, List.of(Cidr.parse("0.0.0.0/0")), List.of(SUZHOU.pods(9)));
    assertOnlySuzhouIsIgnored();
    assertThat(view().problems().get("suzhou")).asString().contains("10.102.9.0/24", "uses itself");

    store(BEIJING.admit(changed(SUZHOU.admission("all"), Cidr.parse("11.0.0.0/8"), false), 2));
    assertThat(view().problems()).isEmpty();
    assertThat(view().remoteCidrs()).contains(Cidr.parse("11.0.0.0/8"));
  }

  @Test
  void hostCannotCaptureApiServersCloudHostsOrDnsServers() {
    var address = SUZHOU.pods(9).address(1);
    var cni = CloudPodNetworkSettings.Cni.FLANNEL;
    var withHost =
        new CloudPodNetworkSettings(
            cni, new TreeSet<>(), new TreeMap<>(Map.of(address, address)), new TreeMap<>());
    var withApiServer =
        new CloudPodNetworkSettings(
            cni, new TreeSet<>(), new TreeMap<>(), new TreeMap<>(Map.of(address, 443)));
    var dns = new FabricDnsSettings(new TreeMap<>(Map.of(".", List.of(address + ":54"))), false);

    storeSettings(2, withHost, FabricDnsSettings.DEFAULT);
    assertOnlySuzhouIsIgnored();
    storeSettings(3, withApiServer, FabricDnsSettings.DEFAULT);
    assertOnlySuzhouIsIgnored();
    storeSettings(4, CloudPodNetworkSettings.NONE, dns);
    assertOnlySuzhouIsIgnored();
  }

  @Test
  void processesALimitedNumberOfAdmissionsIncludingItsOwnAndTheHosts() {
    var all = new ArrayList<>(records.values().stream().flatMap(r -> r.decode().stream()).toList());
    var old = SUZHOU.admission();
    for (int i = 0; i < 1_030; i++) {
      var admission =
          TestPayloads.admission(
              "a%04d".formatted(i),
              old.root(),
              new TreeSet<>(List.of(Cidr.parse("172.16.0.0/12").block(24, 2L * i))),
              old.reservedCidrs(),
              old.controlCidr(),
              old.exportNamespaces(),
              old.communities(),
              false);
      all.add(BEIJING.admit(admission, 1).decode().orElseThrow());
    }
    var view = TrustedFabricView.of(all, SHANGHAI.root().key()).clusterSet();

    assertThat(view.clusters()).containsOnlyKeys("a0000", "beijing", "shanghai");
    assertThat(view.remoteCidrs()).hasSize(1_023);
    assertThat(view.problems().get("a1022"))
        .asString()
        .contains("1033 admissions, but nodes process only 1024");
  }

  @Test
  void admissionRejectsInvalidNames() {
    var old = SUZHOU.admission();
    for (var names :
        List.of(
            List.of("a\nb", "edge1", "shop"),
            List.of("a".repeat(181), "edge1", "shop"),
            List.of("all", "edge 1", "shop"),
            List.of("all", "edge1", "Shop"))) {
      assertThatThrownBy(() ->
              TestPayloads.admission(
                  old.name(),
                  old.root(),
                  old.podCidrs(),
                  old.reservedCidrs(),
                  old.controlCidr(),
                  new TreeSet<>(List.of(names.get(2))),
                  new TreeMap<>(Map.of(names.get(0), new TreeSet<>(List.of(names.get(1))))),
                  false))
          .hasMessageContaining("lower-case letters");
    }
  }

  private void assertOnlySuzhouIsIgnored() {
    assertThat(view().clusters()).containsOnlyKeys("beijing", "shanghai");
    assertThat(view().remoteCidrs()).containsExactly(BEIJING.podCidr());
  }

  private void storeMembership(long version, List<Cidr> allowed, List<Cidr> nodeCidrs) {
    storeLocal(
        "membership",
        version,
        new ClusterSetMembership(
            "beijing",
            BEIJING.root().key(),
            true,
            new TreeSet<>(),
            new TreeSet<>(allowed),
            new TreeSet<>(nodeCidrs),
            0));
  }

  private void storeSettings(long version, CloudPodNetworkSettings cloud, FabricDnsSettings dns) {
    storeLocal(
        "fabric",
        version,
        new Payload.FabricSettings(
            "shanghai",
            new TreeSet<>(List.of(SHANGHAI.podCidr())),
            new TreeSet<>(),
            Cidr.parse("100.71.0.0/16"),
            new TreeMap<>(),
            1400,
            cloud,
            ConnectorPorts.DEFAULT,
            dns,
            false));
  }

  private void storeLocal(String subject, long version, Payload payload) {
    store(
        SHANGHAI
            .authority()
            .sign(
                new RecordSubjectId("shanghai", subject),
                new ReplicationScope.Fabric(),
                new RecordVersion(1, version),
                payload));
  }

  @Test
  void blocksClusterWithTooManyPodCidrs() {
    var old = SUZHOU.admission("all");
    var pods = new TreeSet<Cidr>();
    for (int count = 1; count <= 17; count++) {
      pods.add(Cidr.parse("172.20.%d.0/24".formatted(2 * count)));
      store(
          BEIJING.admit(
              TestPayloads.admission(
                  old.name(),
                  old.root(),
                  pods,
                  old.reservedCidrs(),
                  old.controlCidr(),
                  old.exportNamespaces(),
                  old.communities(),
                  false),
              1 + count));

      assertThat(view().clusters().containsKey("suzhou")).isEqualTo(count <= 16);
    }
    assertThat(view().remoteCidrs()).containsAll(pods);
    assertThat(view().problems().get("suzhou")).asString().contains("17 pod CIDRs");
  }

  @Test
  void ignoresZoneWithControlCharacters() {
    var old = SUZHOU.profile();
    store(
        SUZHOU.sign(
            SUZHOU.authority(),
            new MemberClusterProfile(
                "a\nb", "china", old.trust(), old.connectors(), old.members(), false),
            2));

    assertThat(cluster("suzhou").profile())
        .extracting(MemberClusterProfile::zone, MemberClusterProfile::region)
        .containsExactly("", "china");
  }

  @Test
  void rejectsProfileWithForgedTrustBundle() {
    var bundle = SUZHOU.bundle(1, SUZHOU.authority());
    var forged =
        new SignedRecord(bundle.header(), bundle.body(), BEIJING.root().sign(bundle.body()));
    var verifier = new RecordVerifier();
    assertThat(verifier.verify(SUZHOU.sign(SUZHOU.authority(), SUZHOU.profile(), 2))).isTrue();
    assertThat(
            verifier.verify(
                SUZHOU.sign(
                    SUZHOU.authority(), SUZHOU.profile(List.of(forged), SUZHOU.pods(1)), 2)))
        .isFalse();
  }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.selvedge.driver.CommandRunner;
import io.selvedge.driver.HostConfigDriver;
import io.selvedge.driver.testing.NetworkNamespace;
import io.selvedge.plan.HostResourceDiff;
import io.selvedge.plan.PacketFilterResource;
import io.selvedge.plan.PacketFilterResource.CommunityCidr;
import io.selvedge.plan.PacketFilterResource.CommunityCidr.Side;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("kernel")
class NftDriverNetnsIT extends NftContract {
  private final NetworkNamespace node = NetworkNamespace.create("machine-nft");

  @AfterEach
  void delete() {
    node.close();
  }

  @Override
  protected HostConfigDriver<PacketFilterResource> openDriver() {
    return new NftDriver(node.commands());
  }

  @Override
  protected void drift(PacketFilterResource resource) throws IOException {
    if (resource instanceof PacketFilterResource.FixedRules) {
      node.exec("nft flush chain inet selvedge authorize");
      return;
    }
    if (resource instanceof CommunityCidr(var community, var side, var cidr)) {
      nft(
          "delete element inet selvedge community_%s%d_%s { %s }"
              .formatted(
                  side.name().toLowerCase(Locale.ROOT), cidr.isV6() ? 6 : 4, community, cidr));
      return;
    }
    var lost = NftFilterElement.of(resource).findFirst().orElseThrow();
    // A covered element is not in the set itself, so delete the installed elements that overlap
    // it.
    try (var nftables = new Nftables(node.commands())) {
      for (var each : nftables.elements(NftTableName.FILTER, lost.setName())) {
        var tuple =
            Objects.requireNonNull(NftFilterElement.decode(lost.set(), lost.tuple().isV6(), each))
                .tuple();
        if (tuple.overlaps(lost.tuple())) {
          nft("delete element inet selvedge %s { %s }".formatted(lost.setName(), tuple));
        }
      }
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "delete table inet selvedge",
        "add chain inet selvedge foreign",
        "insert rule inet selvedge forward accept",
        "add set inet selvedge foreign { type mark; }",
        "add table inet selvedge { flags dormant; }",
        "flush table inet selvedge",
        "flush table inet selvedge; delete set inet selvedge lan4",
        "add chain inet selvedge forward { policy drop; }",
        "add element inet selvedge allowed_pairs4 { 1.1.1.1 . 2.2.2.2-2.2.2.9 }",
        "add element inet selvedge allowed_pairs4 { 1.1.1.1 . 2.2.2.2 comment \"x\" }",
        "add element inet selvedge own_pods4 { 1.1.1.1-1.1.1.9 }",
        "flush set inet selvedge cluster6",
        "flush chain inet selvedge communities",
        "flush map inet selvedge community_sources4_0",
        "insert rule inet selvedge community_edges4_line-1 accept",
        "add element inet selvedge community_edges4_line-1 { 1.1.1.0/24 }",
        "add element inet selvedge community_edges4_line-1 { 1.1.1.1-1.1.1.9 }",
        "add element inet selvedge community_sources4_0 { 1.1.1.0/24 : accept }",
        "add element inet selvedge community_sources4_0 { 10.251.0.0/16 : jump"
            + " community_edges4_line-1 }",
        "flush set inet selvedge allowed_pairs4"
      })
  void detectsAndRevertsTampering(String command) throws IOException {
    reconcile(firstPlan());
    nft(command);
    assertThat(diffTo(firstPlan()).isEmpty()).isFalse();
    reconcile(firstPlan());
    assertApplied(firstPlan());
  }

  @Test
  void revertsEditedRulesThatKeepTheirComments() throws IOException {
    reconcile(firstPlan());
    var saved = node.exec("nft list ruleset");
    node.exec("nft -f -", "flush ruleset\n" + saved.replace(" drop comment", " accept comment"));

    assertThat(diffTo(firstPlan()).isEmpty()).isFalse();
    reconcile(firstPlan());

    assertApplied(firstPlan());
    assertThat(node.exec("nft list ruleset")).contains(" drop comment");
  }

  @Test
  void keepsCountersAndElementsWhenRewritingRules() throws IOException {
    reconcile(firstPlan());
    nft("add chain inet selvedge count { type filter hook output priority 0; }");
    nft("add rule inet selvedge count icmp type echo-request counter name pair_dropped");
    node.exec("ping -c1 127.0.0.1");

    var diff = diffTo(firstPlan());
    assertThat(diff.add()).extracting(each -> each.resource()).containsExactly(SKELETON);
    assertThat(diff.remove()).containsExactly(NftDriver.UNKNOWN_RULES);
    openDriver().apply(diff);

    assertApplied(firstPlan());
    assertThat(new NftDriver(node.commands()).read())
        .containsEntry("pair_dropped", new NftCounter(1, 84));
  }

  @Test
  void leavesElementAddedAfterObserveToNextReconcile() throws IOException {
    reconcile(firstPlan());
    var driver = openDriver();
    var onlyRules = desired(List.<PacketFilterResource>of(SKELETON));
    var diff = HostResourceDiff.between(driver.observe(onlyRules), onlyRules);
    nft("add element inet selvedge allowed_pairs4 { 1.1.1.1 . 2.2.2.2 }");
    driver.apply(diff);
    assertThat(driver.observe(onlyRules)).hasSize(2).anyMatch(SKELETON::equals);
    reconcile(firstPlan());
    assertApplied(firstPlan());
  }

  @Test
  void changesElementsWithoutStartingAProgram() throws IOException {
    reconcile(firstPlan());
    var driver = new NftDriver(new CommandRunner(List.of("false")).inNamespace(node.path()));
    var changed = new ArrayList<>(secondPlan());
    changed.set(0, SKELETON);
    changed.removeIf(CommunityCidr.class::isInstance);
    firstPlan().stream().filter(CommunityCidr.class::isInstance).forEach(changed::add);
    changed.remove(member("line-1", Side.EDGES, "10.244.20.0/24"));
    for (var plan : List.of(changed, firstPlan(), changed)) {
      driver.apply(HostResourceDiff.between(driver.observe(desired(plan)), desired(plan)));
      assertApplied(plan);
    }
  }

  @Test
  void emptyPlanRemovesAlteredTable() throws IOException {
    reconcile(firstPlan());
    nft("add chain inet selvedge foreign");
    reconcile(List.of());
    assertThat(node.exec("nft list ruleset")).isEmpty();
  }

  @Test
  void keepsForeignTables() throws IOException {
    nft("add table inet foreign { chain c { type filter hook input priority 0; } ; }");
    var foreign = node.exec("nft list ruleset");
    reconcile(firstPlan());
    reconcile(secondPlan());
    reconcile(List.of());
    assertThat(node.exec("nft list ruleset")).isEqualTo(foreign);
  }

  @Test
  void addsElementWithoutRecreatingChains() throws IOException {
    reconcile(firstPlan());
    var handle = chainHandle();
    var changed = new ArrayList<>(firstPlan());
    changed.add(pair("10.244.1.0/24", "10.244.77.0/24"));
    reconcile(changed);
    assertApplied(changed);
    assertThat(chainHandle()).isEqualTo(handle);
  }

  @Test
  void appliesThousandPairsAtOnce() throws IOException {
    var many = new ArrayList<PacketFilterResource>(firstPlan());
    for (int i = 0; i < 1000; i++) {
      many.add(pair("10.250.%d.0/24".formatted(i % 250), "10.25%d.0.0/24".formatted(i / 250)));
    }
    reconcile(many);
    assertApplied(many);
    reconcile(firstPlan());
    assertApplied(firstPlan());
  }

  @Test
  void joinsAdjacentPairsAndSplitsThemForARemoval() throws IOException {
    var many = new ArrayList<PacketFilterResource>(List.of(SKELETON));
    for (int i = 0; i < 2_048; i++) {
      var edge = "10.%d.%d.0/24".formatted(128 + i / 256, i % 256);
      many.addAll(List.of(pair(edge, "10.1.0.0/24"), pair("10.1.0.0/24", edge)));
    }
    var driver = openDriver();
    driver.apply(driver.diff(desired(many)));
    var removed = pair("10.134.7.0/24", "10.1.0.0/24");
    many.remove(removed);
    driver.apply(driver.diff(desired(many)));

    assertApplied(many);
    try (var nftables = new Nftables(node.commands())) {
      assertThat(nftables.elements(NftTableName.FILTER, "allowed_pairs4")).hasSizeLessThan(200);
    }
    var get = "get element inet selvedge allowed_pairs4 { 10.134.%d.1 . 10.1.0.1 }";
    nft(get.formatted(6));
    assertThatThrownBy(() -> nft(get.formatted(7))).hasMessageContaining("No such file");
  }

  @Test
  void followsRandomChangesWithoutRewritingTheTable() throws IOException {
    reconcile(List.of(SKELETON));
    var handle = ruleHandles();
    var driver = openDriver();
    var random = new Random(1);
    var plan = new HashSet<PacketFilterResource>(Set.of(SKELETON));
    for (int round = 0; round < 20; round++) {
      for (int i = random.nextInt(12); i >= 0; i--) {
        var cidr =
            (random.nextInt(4) == 0 ? "fd44:0:0:%d::/64" : "10.244.%d.0/24")
                .formatted(random.nextInt(3));
        var member =
            member("c" + random.nextInt(2), List.of(Side.values()).get(random.nextInt(3)), cidr);
        if (!plan.remove(member)) {
          plan.add(member);
        }
      }
      var pair = pair("10.244.0.0/" + (16 + random.nextInt(3)), "10.245.0.0/24");
      if (round % 2 == 0 && !plan.remove(pair)) {
        plan.add(pair);
      }
      if (round % 7 == 6) {
        nft("flush set inet selvedge allowed_pairs4");
      }
      var desired = desired(List.copyOf(plan));
      driver.apply(driver.diff(desired));
      assertApplied(List.copyOf(plan));
    }
    assertThat(ruleHandles()).isEqualTo(handle);
    reconcile(List.of(SKELETON));
    assertThat(node.exec("nft list ruleset")).doesNotContain("set community_");
  }

  private String ruleHandles() {
    return node.exec("nft -a list chain inet selvedge authorize");
  }

  private String chainHandle() {
    return node.exec("nft -a list chain inet selvedge authorize").lines().toList().get(1);
  }

  private void nft(String command) {
    node.exec("nft -f -", command + "\n");
  }
}

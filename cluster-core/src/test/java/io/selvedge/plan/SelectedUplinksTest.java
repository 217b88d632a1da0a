// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import static io.selvedge.plan.Fabrics.subject;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.Fabrics.Attachment;
import io.selvedge.plan.Fabrics.NodeShape;
import io.selvedge.plan.IpsecResource.Connection;
import io.selvedge.plan.KernelIpResource.Route;
import io.selvedge.replication.trust.TrustedFabricView;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SelectedUplinksTest {
  private static final Nat64Prefix WELL_KNOWN = new Nat64Prefix(Cidr.parse("64:ff9b::/96"));
  private static final Uplink V4 = new Uplink("wwan0", IpAddress.parse("100.64.0.2"), null);
  private static final Uplink V6 =
      new Uplink("wwan0", IpAddress.parse("2001:db8::2"), IpAddress.parse("fe80::1"));

  private final TrustedFabricView view =
      Fabrics.view(
          Fabrics.of(
              List.of(
                  new NodeShape(1, "plant", Attachment.NATED),
                  new NodeShape(2, "plant", Attachment.NATED)),
              Map.of("line", List.of(1, 2))));
  private final NodeNetworkPlan plan = Fabrics.plan(1, view);

  private NodeNetworkPlan plan(SelectedUplinks uplinks, UnderlayPrefixesAndRoutes underlay) {
    return new IncrementalPlanner(subject(1), Fabrics.DEFAULTS)
        .next(view, new LocalConditions(Map.of(), uplinks, underlay, Set.of(), Set.of(), null));
  }

  private static Connection to(int node, NodeNetworkPlan plan) {
    return Objects.requireNonNull(
        Objects.requireNonNull(plan.peers().get(subject(node))).connection());
  }

  @Test
  void keepsPlanOnHostWithSingleUplink() {
    assertThat(
            plan(
                new SelectedUplinks(List.of(V4, V6), List.of(), null, false, List.of()),
                UnderlayPrefixesAndRoutes.UNKNOWN))
        .isEqualTo(plan);
  }

  @Test
  void bindsOffSiteConnectionsToUplinkAddress() {
    var moved =
        plan(
            new SelectedUplinks(List.of(V4), List.of(V4), null, false, List.of()),
            UnderlayPrefixesAndRoutes.UNKNOWN);

    assertThat(to(0, moved).localAddress()).isEqualTo(V4.address());
    assertThat(moved.relay()).containsKey(to(0, moved).key()).doesNotContainKey(to(0, plan).key());
    assertThat(moved.direct()).isEqualTo(plan.direct());
    assertThat(moved.ip())
        .containsKey(
            Route.uplink(Fabrics.underlay(0).asCidr(), HostNetworkSettings.UPLINK_TABLE, V4).key());
  }

  @Test
  void keepsOnlySitePeersWhenAllUplinksAreExhausted() {
    var exhausted =
        plan(
            new SelectedUplinks(List.of(), List.of(V4), null, true, List.of()),
            UnderlayPrefixesAndRoutes.UNKNOWN);

    assertThat(exhausted.peers()).containsOnlyKeys(subject(2));
    assertThat(exhausted.relay()).doesNotContainKey(to(0, plan).key());
    assertThat(exhausted.filter()).isEqualTo(plan.filter());
  }

  @Test
  void omitsPeerReachableOnlyByExhaustedUplink() {
    var choice =
        new SelectedUplinks(List.of(V6), List.of(V4, V6), null, false, List.of(V4.address()));
    assertThat(plan(choice, UnderlayPrefixesAndRoutes.UNKNOWN).peers())
        .containsOnlyKeys(subject(2));
  }

  @Test
  void usesNat64OnlyForAddressesWithoutRoute() {
    var choice = new SelectedUplinks(List.of(V6), List.of(), WELL_KNOWN, false, List.of());
    var localNetwork =
        new UnderlayPrefixesAndRoutes(
            new TreeSet<>(List.of(Cidr.of(Fabrics.underlay(0), 24))), new TreeMap<>());

    assertThat(to(0, plan(choice, UnderlayPrefixesAndRoutes.UNKNOWN)).remoteAddresses())
        .startsWith(WELL_KNOWN.embed(Fabrics.underlay(0)));
    assertThat(to(0, plan(choice, localNetwork))).isEqualTo(to(0, plan));
  }

  /** Uses the examples from RFC 6052, section 2.4. */
  @ParameterizedTest
  @CsvSource({
    "2001:db8::/32, 2001:db8:c000:221::",
    "2001:db8:100::/40, 2001:db8:1c0:2:21::",
    "2001:db8:122::/48, 2001:db8:122:c000:2:2100::",
    "2001:db8:122:300::/56, 2001:db8:122:3c0:0:221::",
    "2001:db8:122:344::/64, 2001:db8:122:344:c0:2:2100:0",
    "2001:db8:122:344::/96, 2001:db8:122:344::c000:221"
  })
  void embedsAndDiscoversNat64PrefixOfEachLength(String prefix, String embedded) {
    var nat64 = new Nat64Prefix(Cidr.parse(prefix));

    assertThat(nat64.embed(IpAddress.parse("192.0.2.33"))).isEqualTo(IpAddress.parse(embedded));
    assertThat(
            Nat64Prefix.of(
                List.of(
                    IpAddress.parse("192.0.0.170"), nat64.embed(IpAddress.parse("192.0.0.171")))))
        .contains(nat64);
  }
}

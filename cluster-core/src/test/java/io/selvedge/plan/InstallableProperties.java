// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import static io.selvedge.plan.HostSettingsBuilder.hostSettings;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload;
import io.selvedge.plan.Fabrics.Attachment;
import io.selvedge.plan.Fabrics.NodeShape;
import io.selvedge.plan.IpsecResource.Connection;
import io.selvedge.plan.KernelIpResource.Route;
import io.selvedge.plan.KernelIpResource.Rule;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.testing.TestPayloads;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;

/**
 * Tests that every plan can be installed, for prefixes of one or both address families and for one
 * or several cluster CIDRs.
 */
class InstallableProperties {
  private static final int NODES = 4;
  private static final List<Cidr> CLUSTERS =
      List.of(
          Cidr.parse("10.244.0.0/16"),
          Cidr.parse("10.246.0.0/16"),
          Cidr.parse("fd00:244::/48"),
          Cidr.parse("fd00:246::/48"));

  private static final List<Cidr> FABRICS =
      List.of(Cidr.parse("100.71.0.0/16"), Cidr.parse("fd71::/64"));

  private static final HostNetworkSettings WITHOUT_IPV6 = hostSettings().withoutIpv6().build();

  /**
   * Generates, for each node, the indexes of the cluster CIDRs in which the node has a pod CIDR.
   */
  @Provide
  Arbitrary<List<Set<Integer>>> pods() {
    Arbitrary<Set<Integer>> some = Arbitraries.integers().between(0, 3).set().ofMaxSize(4);
    return Combinators.combine(List.of(some, some, some, some)).as(List::copyOf);
  }

  @Provide
  Arbitrary<Cidr> fabrics() {
    return Arbitraries.of(FABRICS);
  }

  @Property(tries = 300)
  void everyPlanIsInstallable(
      @ForAll("pods") List<Set<Integer>> pods, @ForAll("fabrics") Cidr addresses) {
    var view = Fabrics.view(fabric(pods, addresses));
    for (int node = 0; node < NODES; node++) {
      var plan = Fabrics.plan(node, view);
      var own = addresses(plan);
      assertThat(own).contains(addresses.address(10 + node));
      assertThat(plan.peers()).isNotEmpty();
      for (var peer : plan.peers().values()) {
        var connection = peer.connection();
        if (connection != null) {
          assertValidSelectors(connection, own);
          assertThat(peer.routes()).extracting(Route::to).containsAll(connection.remoteSelectors());
        }
        assertThat(peer.routes())
            .allSatisfy(route -> {
              assertThat(Objects.requireNonNull(route.source()).isV6())
                  .isEqualTo(route.to().isV6());
              assertThat(own).contains(route.source());
              assertThat(plan.ip()).containsKey(pathRuleKey(route.to().isV6()));
            });
      }
    }
  }

  /** Hardened hosts may have IPv6 disabled. IPv4 must keep working on them. */
  @Property(tries = 100)
  void plansNoIpv6OnHostWithoutIpv6(@ForAll("pods") List<Set<Integer>> pods) {
    var view = Fabrics.view(fabric(pods, FABRICS.getFirst()));
    for (int node = 0; node < NODES; node++) {
      var plan = NodeNetworkPlanner.plan(Fabrics.subject(node), view, WITHOUT_IPV6);
      assertThat(plan.ip().keySet()).noneMatch(key -> key.contains("fd00:"));
      assertThat(plan.ip()).doesNotContainKey(pathRuleKey(true));
      assertThat(plan.cni().keySet()).noneMatch(key -> key.contains("fd00:"));
      var own = addresses(plan);
      for (var peer : plan.peers().values()) {
        var connection = peer.connection();
        if (connection != null) {
          assertValidSelectors(connection, own);
        }
      }
    }
  }

  /** The node would have no fabric address, so it fails closed and reports the fault. */
  @Property(tries = 20)
  void hostWithoutIpv6FailsClosedInIpv6Fabric(@ForAll("pods") List<Set<Integer>> pods) {
    var view = Fabrics.view(fabric(pods, FABRICS.getLast()));
    var plan = NodeNetworkPlanner.plan(Fabrics.subject(1), view, WITHOUT_IPV6);
    assertThat(plan.ownAddress()).isNull();
    assertThat(plan.peers()).isEmpty();
    assertThat(plan.ip().keySet())
        .noneMatch(key -> key.contains("fd"))
        .contains("route unreachable 10.244.0.0/16 metric 4278198272");
  }

  /**
   * Asserts that the IKE daemon would accept the connection. Each local selector must contain an
   * address of the node, and each selector needs a counterpart of the same family.
   */
  private static void assertValidSelectors(Connection connection, Set<IpAddress> own) {
    assertThat(connection.localSelectors())
        .isNotEmpty()
        .allSatisfy(cidr -> assertThat(own).anyMatch(cidr::contains))
        .allSatisfy(cidr ->
            assertThat(connection.remoteSelectors())
                .anyMatch(remote -> remote.isV6() == cidr.isV6()));
    assertThat(connection.remoteSelectors())
        .allSatisfy(cidr ->
            assertThat(connection.localSelectors()).anyMatch(local -> local.isV6() == cidr.isV6()));
  }

  /**
   * Returns the key of the routing rule without which the path table of an address family is never
   * consulted.
   */
  private static String pathRuleKey(boolean v6) {
    return Rule.toTable(v6, HostNetworkSettings.PATH_TABLE, HostNetworkSettings.PATH_PRIORITY)
        .key();
  }

  private static Set<IpAddress> addresses(NodeNetworkPlan plan) {
    var addresses = new TreeSet<IpAddress>();
    for (var planned : plan.ip().values()) {
      if (planned.resource() instanceof KernelIpResource.Address(var address, _)) {
        addresses.add(address);
      }
    }
    return addresses;
  }

  private static List<DecodedRecord> fabric(List<Set<Integer>> pods, Cidr addresses) {
    var edges =
        List.of(
            new NodeShape(1, "plant-a", Attachment.NATED),
            new NodeShape(2, "plant-a", Attachment.NATED),
            new NodeShape(3, "plant-b", Attachment.PUBLIC));
    var records = new ArrayList<DecodedRecord>();
    for (var record : Fabrics.of(edges, Map.of("line", Set.of(1, 2, 3)))) {
      records.add(
          new DecodedRecord(
              record.header(),
              switch (record.payload()) {
                case Payload.FabricSettings settings -> settings(settings, addresses);
                case Payload.NodeGrant grant -> grant(grant, pods, addresses);
                default -> record.payload();
              }));
    }
    return records;
  }

  private static Payload settings(Payload.FabricSettings settings, Cidr addresses) {
    return TestPayloads.settings(
        settings.cluster(),
        new TreeSet<>(CLUSTERS),
        settings.serviceCidrs(),
        addresses,
        settings.connectors(),
        settings.mtu());
  }

  private static Payload grant(Payload.NodeGrant grant, List<Set<Integer>> pods, Cidr addresses) {
    int number = Integer.parseInt(grant.name().substring("node".length()));
    var cidrs = new TreeSet<Cidr>();
    for (int cluster : pods.get(number)) {
      var whole = CLUSTERS.get(cluster);
      cidrs.add(whole.block(whole.isV6() ? 64 : 24, 1 + number));
    }
    return TestPayloads.grant(
        grant.name(),
        grant.roles(),
        grant.site(),
        grant.zone(),
        grant.region(),
        addresses.address(10 + number),
        cidrs,
        grant.publicAddresses(),
        grant.communities(),
        grant.backbone(),
        grant.recordKey(),
        grant.ikeKey());
  }
}

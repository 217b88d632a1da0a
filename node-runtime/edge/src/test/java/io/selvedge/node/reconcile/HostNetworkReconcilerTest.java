// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.reconcile;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.selvedge.driver.memory.MemoryDriver;
import io.selvedge.model.Cidr;
import io.selvedge.node.status.ActiveProblems;
import io.selvedge.node.status.ComponentHeartbeats;
import io.selvedge.node.status.DriverOperationCounter;
import io.selvedge.node.testing.SmallFabric;
import io.selvedge.plan.CniConflist;
import io.selvedge.plan.HostNetworkResource;
import io.selvedge.plan.KernelIpResource;
import io.selvedge.plan.KernelIpResource.Route;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.PacketFilterResource;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests that the reconciler applies only the difference to the plan, in an order that fails closed.
 */
class HostNetworkReconcilerTest {
  private final MemoryDriver<KernelIpResource> ip = new MemoryDriver<>("ip");
  private final MemoryDriver<PacketFilterResource> nft = new MemoryDriver<>("nft");
  private final MemoryDriver<CniConflist> cni = new MemoryDriver<>("cni");
  private final DriverOperationCounter ledger = new DriverOperationCounter();
  private final ActiveProblems problems = new ActiveProblems();
  private final AtomicLong nanos = new AtomicLong();
  private final ComponentHeartbeats heartbeats = new ComponentHeartbeats(nanos::get);
  private final NodeNetworkPlan plan = new SmallFabric("127.0.81.0/24", 2).plan(1);
  private final HostNetworkReconciler reconciler =
      new HostNetworkReconciler(
          List.of(
              HostReconcileStage.protective("routes", ip, NodeNetworkPlan::ip),
              HostReconcileStage.protective("filter", nft, NodeNetworkPlan::filter),
              HostReconcileStage.dependent("cni", cni, NodeNetworkPlan::cni)),
          ledger,
          problems,
          heartbeats,
          () -> Instant.EPOCH.plusNanos(nanos.get()));

  @Test
  void appliesPlanAndThenDoesNothing() throws IOException {
    reconciler.reconcile(plan, false);
    assertThat(HostNetworkResource.keys(ip.observe())).isEqualTo(plan.ip().keySet());
    assertThat(HostNetworkResource.keys(nft.observe())).isEqualTo(plan.filter().keySet());
    assertThat(HostNetworkResource.keys(cni.observe())).isEqualTo(plan.cni().keySet());
    int operations = ip.operations() + nft.operations() + cni.operations();
    var counted = ledger.entries();
    reconciler.reconcile(plan, true);
    assertThat(ip.operations() + nft.operations() + cni.operations()).isEqualTo(operations);
    assertThat(ledger.entries()).isEqualTo(counted);
  }

  @Test
  void writesConflistOnlyAfterRoutesAndFilter() throws IOException {
    nft.failNext(1);
    assertThatThrownBy(() -> reconciler.reconcile(plan, false)).isInstanceOf(IOException.class);
    assertThat(ip.observe()).isNotEmpty();
    assertThat(cni.observe()).isEmpty();
    reconciler.reconcile(plan, false);
    assertThat(HostNetworkResource.keys(nft.observe())).isEqualTo(plan.filter().keySet());
    assertThat(cni.observe()).isNotEmpty();
  }

  @Test
  void appliesFilterEvenWhenRoutesFail() {
    ip.failNext(1);
    assertThatThrownBy(() -> reconciler.reconcile(plan, false)).isInstanceOf(IOException.class);
    assertThat(HostNetworkResource.keys(nft.observe())).isEqualTo(plan.filter().keySet());
    assertThat(cni.observe()).isEmpty();
    assertThat(problems.faults()).containsOnlyKeys("routes");
  }

  @Test
  void failureOfOpeningStageDoesNotBlockOtherStages() throws IOException {
    var broken = new MemoryDriver<CniConflist>("cni");
    broken.failNext(1);
    var both =
        new HostNetworkReconciler(
            List.of(
                HostReconcileStage.dependent("broken", broken, NodeNetworkPlan::cni),
                HostReconcileStage.dependent(
                    "bug",
                    cni,
                    _ -> {
                      throw new IllegalStateException("planted");
                    }),
                HostReconcileStage.dependent("cni", cni, NodeNetworkPlan::cni)),
            ledger,
            problems,
            heartbeats,
            InstantSource.fixed(Instant.EPOCH));
    assertThat(both.reconcile(plan, false)).isFalse();
    assertThat(cni.observe()).isNotEmpty();
    assertThat(problems.faults()).containsOnlyKeys("broken", "bug");
  }

  @Test
  void hungStageMissesHeartbeat() throws IOException {
    var minute = Duration.ofMinutes(1);
    var hanging =
        new HostNetworkReconciler(
            List.of(
                HostReconcileStage.dependent(
                    "hanging",
                    cni,
                    desired -> {
                      nanos.addAndGet(2 * minute.toNanos());
                      assertThat(heartbeats.overdue(minute)).containsOnlyKeys("machine");
                      return desired.cni();
                    })),
            ledger,
            problems,
            heartbeats,
            InstantSource.fixed(Instant.EPOCH));
    assertThat(hanging.reconcile(plan, false)).isTrue();
    nanos.addAndGet(2 * minute.toNanos());
    assertThat(heartbeats.overdue(minute)).isEmpty();
  }

  @Test
  void restoresRemovedResourceAndRecordsDrift() throws IOException {
    reconciler.reconcile(plan, false);
    ip.drift(Route.unreachable(Cidr.parse("10.244.0.0/16")));
    reconciler.reconcile(plan, true);
    assertThat(HostNetworkResource.keys(ip.observe()))
        .contains("route unreachable 10.244.0.0/16 metric 4278198272");
    assertThat(Objects.requireNonNull(ledger.entries().get("ip")).lastCause())
        .startsWith("drift: fail closed");
  }

  @ParameterizedTest
  @CsvSource({"2, true", "120, false"})
  void warnsWhileOneResourceIsRepairedFrequently(int seconds, boolean warns) throws IOException {
    reconciler.reconcile(plan, false);
    for (int repairs = 0; repairs < 5; repairs++) {
      assertThat(problems.all()).isEmpty();
      nanos.addAndGet(Duration.ofSeconds(seconds).toNanos());
      ip.drift(Route.unreachable(Cidr.parse("10.244.0.0/16")));
      reconciler.reconcile(plan, true);
    }
    assertThat(
            problems.all().toString().contains("keeps changing 'route unreachable 10.244.0.0/16 "))
        .isEqualTo(warns);
    nanos.addAndGet(Duration.ofMinutes(6).toNanos());
    reconciler.reconcile(plan, true);
    assertThat(problems.all()).isEmpty();
  }

  @Test
  void causeOfRelayedPairCitesItsCommunityRecord() throws IOException {
    var fabric = new SmallFabric("127.0.81.0/24", 2);
    fabric.setCommunityMembers(1);
    reconciler.reconcile(fabric.plan(0), false);
    fabric.setCommunityMembers(1, 2);
    reconciler.reconcile(fabric.plan(0), false);

    var community = Objects.requireNonNull(fabric.view().communities().get("line"));
    assertThat(Objects.requireNonNull(ledger.entries().get("nft")).lastCause())
        .isEqualTo("community line (%s)".formatted(community.record()));
  }
}

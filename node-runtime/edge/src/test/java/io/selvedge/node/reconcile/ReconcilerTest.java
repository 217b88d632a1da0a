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
import io.selvedge.plan.Conflist;
import io.selvedge.plan.FilterResource;
import io.selvedge.plan.HostResource;
import io.selvedge.plan.IpResource;
import io.selvedge.plan.IpResource.Route;
import io.selvedge.plan.Plan;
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
class ReconcilerTest {
  private final MemoryDriver<IpResource> ip = new MemoryDriver<>("ip");
  private final MemoryDriver<FilterResource> nft = new MemoryDriver<>("nft");
  private final MemoryDriver<Conflist> cni = new MemoryDriver<>("cni");
  private final DriverOperationCounter ledger = new DriverOperationCounter();
  private final ActiveProblems problems = new ActiveProblems();
  private final AtomicLong nanos = new AtomicLong();
  private final ComponentHeartbeats heartbeats = new ComponentHeartbeats(nanos::get);
  private final Plan plan = new SmallFabric("127.0.81.0/24", 2).plan(1);
  private final Reconciler reconciler =
      new Reconciler(
          List.of(
              ReconcileStage.protective("routes", ip, Plan::ip),
              ReconcileStage.protective("filter", nft, Plan::filter),
              ReconcileStage.dependent("cni", cni, Plan::cni)),
          ledger,
          problems,
          heartbeats,
          () -> Instant.EPOCH.plusNanos(nanos.get()));

  @Test
  void appliesPlanAndThenDoesNothing() throws IOException {
    reconciler.reconcile(plan, false);
    assertThat(HostResource.keys(ip.observe())).isEqualTo(plan.ip().keySet());
    assertThat(HostResource.keys(nft.observe())).isEqualTo(plan.filter().keySet());
    assertThat(HostResource.keys(cni.observe())).isEqualTo(plan.cni().keySet());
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
    assertThat(HostResource.keys(nft.observe())).isEqualTo(plan.filter().keySet());
    assertThat(cni.observe()).isNotEmpty();
  }

  @Test
  void appliesFilterEvenWhenRoutesFail() {
    ip.failNext(1);
    assertThatThrownBy(() -> reconciler.reconcile(plan, false)).isInstanceOf(IOException.class);
    assertThat(HostResource.keys(nft.observe())).isEqualTo(plan.filter().keySet());
    assertThat(cni.observe()).isEmpty();
    assertThat(problems.faults()).containsOnlyKeys("routes");
  }

  @Test
  void failureOfOpeningStageDoesNotBlockOtherStages() throws IOException {
    var broken = new MemoryDriver<Conflist>("cni");
    broken.failNext(1);
    var both =
        new Reconciler(
            List.of(
                ReconcileStage.dependent("broken", broken, Plan::cni),
                ReconcileStage.dependent(
                    "bug",
                    cni,
                    _ -> {
                      throw new IllegalStateException("planted");
                    }),
                ReconcileStage.dependent("cni", cni, Plan::cni)),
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
        new Reconciler(
            List.of(
                ReconcileStage.dependent(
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
    assertThat(HostResource.keys(ip.observe()))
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

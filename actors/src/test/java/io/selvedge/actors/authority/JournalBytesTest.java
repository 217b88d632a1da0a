// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.authority;

import static org.assertj.core.api.Assertions.assertThat;

import akka.actor.ActorSystem;
import io.selvedge.actors.authority.InMemoryAuthority.Faults;
import io.selvedge.actors.backup.BackupRow;
import io.selvedge.actors.serialization.EventRowCodec;
import java.time.Instant;
import java.util.Random;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;

/** Checks that the bytes that one change adds to the journal do not depend on the fabric's size. */
class JournalBytesTest {
  private static final ActorSystem SYSTEM = ActorSystem.create("bytes", EventRowCodec.settings());

  @AfterAll
  static void stop() {
    SYSTEM.terminate();
  }

  @Test
  void writesNothingForAnUnchangedFabric() {
    assertThat(bytes(20, fabric -> fabric)).isZero();
  }

  @Test
  void writesTheSameForOneChangeInASmallAndALargeFabric() {
    assertConstant(fabric -> fabric.key(3, 1));
    assertConstant(fabric -> fabric.community("line", 1, 2));
  }

  private static void assertConstant(UnaryOperator<FabricFixture> change) {
    long small = bytes(20, change);
    assertThat(bytes(200, change)).isPositive().isLessThan(small * 11 / 10);
  }

  private static long bytes(int nodes, UnaryOperator<FabricFixture> change) {
    var fabric = FabricFixture.of(IntStream.range(0, nodes).boxed().toArray(Integer[]::new));
    var harness = new AuthorityHarness(new Random(1));
    harness.reconcile(fabric.desiredState(), Faults.NONE);
    int before = harness.authority.eventCount();
    harness.reconcile(change.apply(fabric).desiredState(), Faults.NONE);
    return new EventRowCodec(SYSTEM)
        .rows(harness.authority.since(before), Instant.EPOCH, "test").stream()
            .mapToLong(row -> ((BackupRow.Event) row).content().bytes().toArray().length)
            .sum();
  }
}

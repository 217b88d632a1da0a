// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.authority;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.actors.authority.InMemoryAuthority.Faults;
import io.selvedge.actors.authority.InMemoryAuthority.JournaledEvent;
import io.selvedge.actors.authority.ReferenceAuthority.DesiredState;
import io.selvedge.actors.fabric.FabricInventorySnapshot;
import io.selvedge.replication.record.SignedRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/**
 * A test scenario in which an authority makes further changes after its last backup and is then
 * restored from that backup.
 */
public final class RestoreScenario {
  private final AuthorityHarness harness;
  private final List<JournaledEvent> backup;
  private final List<SignedRecord> published;
  private final DesiredState last;

  public RestoreScenario(long seed) {
    var random = new Random(seed);
    harness = new AuthorityHarness(random);
    harness.reconcile(FabricFixture.generate(random).desiredState(), Faults.NONE);
    backup = harness.authority.history();
    harness.reconcile(FabricFixture.generate(random).desiredState(), Faults.NONE);
    last = FabricFixture.generate(random).desiredState();
    harness.reconcile(last, Faults.NONE);
    published = AuthorityHarness.records(harness.authority.history());
  }

  public List<JournaledEvent> backup() {
    return backup;
  }

  /**
   * Restores the authority from the given events. Asserts that the epoch increases, that no record
   * version decreases and that all allocations are unique.
   */
  public void restoreAndVerify(List<JournaledEvent> restored) {
    long before = epoch();
    harness.restore(restored);
    harness.recoverRecords(harness.slotOwners(), RecordAssertions.newest(published), Faults.NONE);
    harness.reconcile(last, Faults.NONE);
    assertThat(epoch()).isGreaterThan(before);
    var after = harness.authority.history();
    var more = AuthorityHarness.records(after.subList(restored.size(), after.size()));
    RecordAssertions.assertNoVersionRegression(published, more);
    var all = new ArrayList<>(published);
    all.addAll(more);
    RecordAssertions.assertUniqueAllocations(RecordAssertions.liveGrants(all));
  }

  private long epoch() {
    return harness
        .authority
        .directory()
        .map(FabricInventorySnapshot::intentVersion)
        .orElseThrow()
        .epoch();
  }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.behavior;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.selvedge.actors.authority.FabricFixture;
import io.selvedge.actors.authority.InMemoryAuthority;
import io.selvedge.actors.authority.InMemoryAuthority.JournaledEvent;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.replication.record.SignedRecord;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Runs the entity contract with the in-memory entities that the simulations use. */
class InMemoryEntityClientTest extends EntityClientContract {
  private final Map<String, List<JournaledEvent>> journals = new HashMap<>();

  @Override
  RunResult run(String journal, FabricFixture fabric, List<SignedRecord> stored) throws Exception {
    var authority = new InMemoryAuthority("beijing", SIGNER, new Random(2));
    authority.restore(journals.getOrDefault(journal, List.of()));
    var reconciler =
        new IntentReconciler(new InMemoryEntityClient(authority), "beijing", new Random(1));
    reconciler.recoverRecords(stored);
    var problems = reconciler.reconcile(ReconcilerFixtures.desiredState(fabric));
    journals.put(journal, authority.history());
    return new RunResult(reconciler.published(), authority.eventCount(), problems);
  }

  @Test
  void completesInterruptedReconcileOnRetry() throws Exception {
    var authority = new InMemoryAuthority("beijing", SIGNER, new Random(2));
    var entities = new InMemoryEntityClient(authority);
    var reconciler = new IntentReconciler(entities, "beijing", new Random(1));
    var desired = ReconcilerFixtures.desiredState(FabricFixture.of(0, 1));
    for (int failures = 0; failures < 3; failures++) {
      entities.failNext(1);
      assertThatThrownBy(() -> reconciler.reconcile(desired))
          .isInstanceOf(IntentReconciler.NoReplyException.class);
    }
    reconciler.reconcile(desired);
    assertThat(ReconcilerFixtures.payloads(reconciler.published(), NodeGrant.class)).hasSize(2);
  }
}

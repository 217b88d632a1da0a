// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dryrun;

import io.selvedge.actors.allocation.NodeKeys;
import io.selvedge.actors.authority.InMemoryAuthority;
import io.selvedge.actors.authority.RebuiltJournal;
import io.selvedge.actors.behavior.InMemoryEntityClient;
import io.selvedge.actors.behavior.IntentReconciler;
import io.selvedge.authority.clusterset.ClusterSetIntentAssembler;
import io.selvedge.model.Bytes;
import io.selvedge.model.Intent;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.TextFormatting;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.record.SignedRecordFilters;
import io.selvedge.replication.record.Signer;
import io.selvedge.replication.trust.TrustedFabricView;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.TreeSet;

/** An in-memory authority for dry runs, to which several intents can be applied in sequence. */
final class DryRunAuthority {
  private final FabricSnapshot snapshot;
  private final List<DecodedRecord> nonAuthorityRecords;
  private final IntentReconciler reconciler;

  DryRunAuthority(FabricSnapshot snapshot) {
    this.snapshot = snapshot;
    this.nonAuthorityRecords = snapshot.nonAuthorityRecords();
    var random = new SplittableRandom(0);
    var authority =
        new InMemoryAuthority(snapshot.cluster(), new FakeSigner(snapshot.authority()), random);
    if (snapshot.isInitialized()) {
      var journal =
          RebuiltJournal.of(
              snapshot.cluster(), snapshot.root(), snapshot.authority(), snapshot.records());
      authority.restore(journal.history());
    }
    // No message is lost in a dry run, so no entity has to repeat its commands.
    var entities = new InMemoryEntityClient(authority, InMemoryAuthority::deliver);
    this.reconciler = new IntentReconciler(entities, snapshot.cluster(), random);
  }

  /**
   * A signer that produces all-zero signatures, so that dry-run records can never pass as real
   * ones.
   */
  private record FakeSigner(RecordPublicKey key) implements Signer {
    private static final Bytes ZERO_SIGNATURE = Bytes.of(new byte[64]);

    @Override
    public Bytes sign(Bytes bytes) {
      return ZERO_SIGNATURE;
    }
  }

  /**
   * The result of applying an intent.
   *
   * @param view the view of a node that receives all records
   * @param problems the reasons why parts of the intent cannot be fulfilled
   */
  record Result(TrustedFabricView view, SortedSet<String> problems) {}

  /** Returns the state of the fabric before any intent is applied. */
  Result before() {
    var view =
        TrustedFabricView.of(SignedRecordFilters.decoded(snapshot.records()), snapshot.root());
    return new Result(view, new TreeSet<>());
  }

  Result apply(Intent intent, SortedMap<String, NodeKeys> keys) {
    try {
      var problems =
          reconciler.reconcile(
              new IntentReconciler.DesiredState(
                  ClusterSetIntentAssembler.withSharedCommunities(intent, before().view()),
                  keys,
                  new TreeSet<>()));
      var decoded = new ArrayList<>(nonAuthorityRecords);
      reconciler.published().forEach(record -> record.decode().ifPresent(decoded::add));
      return new Result(
          TrustedFabricView.of(decoded, snapshot.root()),
          new TreeSet<>(TextFormatting.of(problems)));
    } catch (IntentReconciler.NoReplyException | InterruptedException never) {
      throw new IllegalStateException(
          "internal error: the simulated authority of the dry run did not respond to a"
              + " command immediately",
          never);
    }
  }
}

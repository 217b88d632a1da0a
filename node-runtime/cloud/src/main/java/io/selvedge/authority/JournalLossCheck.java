// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority;

import io.selvedge.actors.behavior.IntentReconciler;
import io.selvedge.model.Bytes;
import io.selvedge.model.Cidr;
import io.selvedge.model.Payload.FabricSettings;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordType;
import io.selvedge.node.RecordLookup;
import io.selvedge.replication.record.SignedRecord;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Detects whether the authority's journal has lost data. Sends the authority's entities the copies
 * of their published records that the local node agent stores, so that the entities can recover
 * records that the journal lacks.
 *
 * <p>A check runs before every change during the first minute, and then every minute. It reads only
 * new records, and a few of the others in rotation. Not thread-safe, except for {@link
 * #onPublished}.
 */
final class JournalLossCheck {
  private static final Duration INTERVAL = Duration.ofMinutes(1);

  /** The number of checks in a rotation, unless each would then repeat more records than this. */
  private static final int ROTATION = 60;

  private static final Duration LOOKUP_TIMEOUT = Duration.ofSeconds(10);

  private final IntentReconciler reconciler;
  private final RecordLookup storedRecords;
  private final RecordPublicKey authority;

  /** The hash of the last checked version of each record, by the hash of its slot. */
  private final Map<Bytes, Bytes> checked = new ConcurrentHashMap<>();

  private final long started = System.nanoTime();
  private @Nullable Long lastRunNanos;
  private int rounds;
  private volatile @Nullable Cidr fabricCidr;

  JournalLossCheck(
      IntentReconciler reconciler, RecordLookup storedRecords, RecordPublicKey authority) {
    this.reconciler = reconciler;
    this.storedRecords = storedRecords;
    this.authority = authority;
  }

  /**
   * Marks newly published records as checked, because the entities that just published them cannot
   * have lost them.
   */
  void onPublished(List<SignedRecord> records) {
    records.forEach(record -> checked.put(record.slotHash(), record.hash()));
    noteSettings(records);
  }

  /**
   * Reads the fabric CIDR from the stored records unless it is already known. Does not contact any
   * entity.
   */
  void loadSettings() throws InterruptedException, ExecutionException, TimeoutException {
    if (fabricCidr == null) {
      noteSettings(storedRecords(RecordType.FABRIC_SETTINGS));
    }
  }

  private void noteSettings(List<SignedRecord> records) {
    for (var record : records) {
      if (record.type().equals(RecordType.FABRIC_SETTINGS)
          && record.decodePayload() instanceof FabricSettings settings) {
        fabricCidr = settings.fabricCidr();
      }
    }
  }

  /**
   * Returns the fabric CIDR from the most recently seen fabric settings, or null if none have been
   * seen.
   */
  @Nullable Cidr fabricCidr() {
    return fabricCidr;
  }

  /**
   * Makes the next run check all records again, because a database may have lost data during an
   * outage.
   */
  void invalidate() {
    checked.clear();
    lastRunNanos = null;
  }

  /** Returns whether {@link #run} has been called since the last {@link #invalidate}. */
  boolean isValid() {
    return lastRunNanos != null;
  }

  /**
   * Checks the journal for lost records if the check interval has elapsed. A large check continues
   * in the reconciler's backlog.
   */
  void run()
      throws IntentReconciler.NoReplyException,
          InterruptedException,
          ExecutionException,
          TimeoutException {
    long now = System.nanoTime() - started;
    if (lastRunNanos != null && now > INTERVAL.toNanos()) {
      if (now - lastRunNanos < INTERVAL.toNanos()) {
        return;
      }
      int slices = Math.max(ROTATION, checked.size() / ROTATION);
      int slice = rounds++ % slices;
      checked.keySet().removeIf(slot -> Math.floorMod(slot.longAt(0), slices) == slice);
    }
    var slots = new HashSet<Bytes>();
    // The reconciler needs all grants, including those that the entities have just published.
    boolean allGrants = lastRunNanos == null;
    var unchecked =
        await(
            storedRecords.of(
                authority,
                entry -> {
                  slots.add(entry.slotHash());
                  return (allGrants && entry.type() == RecordType.NODE_GRANT.number())
                      || !Objects.equals(entry.hash(), checked.get(entry.slotHash()));
                }));
    reconciler.startRecovery(unchecked);
    if (lastRunNanos == null) {
      reconciler.adoptKey();
    }
    checked.keySet().retainAll(slots);
    onPublished(unchecked);
    lastRunNanos = now;
  }

  /** Returns the authority's records of one type, as the local node agent stores them. */
  List<SignedRecord> storedRecords(RecordType type)
      throws InterruptedException, ExecutionException, TimeoutException {
    return await(storedRecords.of(authority, entry -> entry.type() == type.number()));
  }

  private static List<SignedRecord> await(CompletionStage<List<SignedRecord>> lookup)
      throws InterruptedException, ExecutionException, TimeoutException {
    return lookup.toCompletableFuture().get(LOOKUP_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
  }
}

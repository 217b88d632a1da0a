// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority;

import io.selvedge.actors.behavior.IntentReconciler;
import io.selvedge.disk.AtomicFile;
import io.selvedge.file.BoundedFileReader;
import io.selvedge.file.SecretFile;
import io.selvedge.model.Intent;
import io.selvedge.model.NodeRole;
import io.selvedge.model.Problem;
import io.selvedge.replication.record.SignedRecord;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Delays the first decision of an authority that was restored on Kubernetes. Its node may have no
 * records, so the gate publishes those of the backup, with which the tunnels come up. It then gives
 * the other nodes time to return the grants and revocations that are newer than the backup, which
 * the {@link JournalLossCheck} must see before any address is allocated. Not thread-safe.
 */
final class RestoreGate {
  private static final Duration COLLECTION_TIME = Duration.ofMinutes(1);

  private final Path marker;
  private final IntentReconciler reconciler;
  private final Consumer<List<SignedRecord>> publish;
  private @Nullable Long opensAt;
  private long due = Long.MAX_VALUE;

  RestoreGate(Path marker, IntentReconciler reconciler, Consumer<List<SignedRecord>> publish) {
    this.marker = marker;
    this.reconciler = reconciler;
    this.publish = publish;
  }

  /** Returns why the intent must not be applied yet, or null if it may be applied. */
  @Nullable Problem check(Intent desired, long nowMillis)
      throws IOException, IntentReconciler.NoReplyException, InterruptedException {
    if (Files.notExists(marker)) {
      return null;
    }
    if (opensAt == null) {
      publish.accept(reconciler.published());
      opensAt = nowMillis + COLLECTION_TIME.toMillis();
    }
    var names = BoundedFileReader.text(marker, SecretFile.MAX_KEY_BYTES).lines().toList();
    var from = names.getFirst();
    var to = names.getLast();
    // Any other intent, such as the last good one in the backup, would revoke this node's keys.
    var own = desired.nodes().get(to);
    if (own == null
        || !own.roles().contains(NodeRole.CLOUD)
        || (!from.equals(to) && desired.nodes().containsKey(from))) {
      return Problem.error(
          "the restored authority waits until the Node %s has replaced %s".formatted(to, from),
          "check the Node's role label and the Fabric; see docs/how-to/back-up-and-restore.md");
    }
    if (nowMillis < opensAt) {
      due = opensAt;
      return Problem.error(
          "the restored authority is collecting newer records from the nodes", "wait a minute");
    }
    AtomicFile.delete(marker);
    return null;
  }

  /** Returns the time at which the last check must be repeated, and forgets it. */
  long takeDue() {
    long next = due;
    due = Long.MAX_VALUE;
    return next;
  }
}

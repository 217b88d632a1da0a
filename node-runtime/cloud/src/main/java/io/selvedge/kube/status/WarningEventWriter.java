// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.status;

import io.selvedge.kube.client.KubeApiConnectionConfig;
import io.selvedge.kube.control.ControlLoop;
import io.selvedge.kube.control.ControlLoopClock;
import io.selvedge.kube.control.ServerSideApplier;
import io.selvedge.model.Backoff;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Records the Events that {@link WarningEventSchedule} selects, one small batch at a time. It runs
 * on its own thread, so that a backlog of Events does not delay status conditions.
 */
final class WarningEventWriter implements ControlLoop.Task {
  private static final Duration BATCH_INTERVAL = Duration.ofSeconds(2);

  private final KubeApiConnectionConfig access;
  private final Map<String, ObservedKubeObject> objects;
  private final Supplier<@Nullable IntentWithErrors> intent;
  private final ControlLoopClock clock;
  private final WarningEventSchedule schedule = new WarningEventSchedule();

  private volatile @Nullable String lastError;

  /**
   * Creates the writer.
   *
   * @param objects a thread-safe, live map of the objects that have no status, by location
   * @param intent supplies the current intent, or null while this node must not write
   */
  WarningEventWriter(
      KubeApiConnectionConfig access,
      Map<String, ObservedKubeObject> objects,
      Supplier<@Nullable IntentWithErrors> intent,
      ControlLoopClock clock) {
    this.access = access;
    this.objects = objects;
    this.intent = intent;
    this.clock = clock;
  }

  Optional<String> lastError() {
    return Optional.ofNullable(lastError);
  }

  ControlLoop loop() {
    // The pauses are long, because Events also fail briefly while a namespace is being deleted.
    return ControlLoop.periodic(
        this, clock, Backoff.between(Duration.ofSeconds(8), Duration.ofMinutes(1)));
  }

  @Override
  public boolean isLeader() {
    return intent.get() != null;
  }

  @Override
  public Duration reconcile(boolean notified) throws IOException {
    var current = intent.get();
    if (current == null) {
      return BATCH_INTERVAL;
    }
    var conditions = new AcceptedConditionBuilder(current).ofObjectsWithoutStatus();
    try (var api = new ServerSideApplier(access)) {
      for (var event : schedule.nextBatch(objects, conditions, clock.instant())) {
        var now = clock.instant();
        try {
          KubeConditionWriter.recordEvent(api, event.object(), event.condition());
        } catch (RuntimeException failed) {
          schedule.onFailed(event, now);
          throw failed;
        }
        schedule.onRecorded(event, now);
      }
    }
    return BATCH_INTERVAL;
  }

  @Override
  public void reportFailure(@Nullable Throwable failure) {
    lastError =
        failure == null
            ? null
            : "failed to record Events on the API server of %s: %s"
                .formatted(
                    access,
                    KubeApiConnectionConfig.describe(failure, KubeApiConnectionConfig.RBAC_FIX));
  }
}

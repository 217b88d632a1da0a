// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.status;

import io.selvedge.kube.client.KubeApiConnectionConfig;
import io.selvedge.kube.status.WarningEventSchedule.DueEvent;
import io.selvedge.model.Backoff;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Records the Events that {@link WarningEventSchedule} selects, one small batch at a time. It runs
 * on its own thread, so that a backlog of Events does not delay status conditions.
 */
final class WarningEventWriter implements Runnable {
    private static final Duration BATCH_INTERVAL = Duration.ofSeconds(2);

    /**
     * Failures are reported only once the backoff has reached this duration, because Events also
     * fail briefly while a namespace is being deleted.
     */
    private static final Duration REPORT_ERRORS_AFTER = Duration.ofSeconds(16);

    private final KubeApiConnectionConfig access;
    private final Map<String, ObservedKubeObject> objects;
    private final Supplier<@Nullable ClusterIntent> intent;
    private final StatusClock clock;
    private final WarningEventSchedule schedule = new WarningEventSchedule();
    private Backoff backoff = Backoff.between(BATCH_INTERVAL, Duration.ofMinutes(1));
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
            Supplier<@Nullable ClusterIntent> intent,
            StatusClock clock) {
        this.access = access;
        this.objects = objects;
        this.intent = intent;
        this.clock = clock;
    }

    Optional<String> lastError() {
        return Optional.ofNullable(lastError);
    }

    @Override
    public void run() {
        try {
            while (true) {
                clock.sleep(backoff.pause());
                try {
                    record(nextBatch());
                    backoff = backoff.reset();
                    lastError = null;
                } catch (IOException | RuntimeException failed) {
                    backoff = backoff.doubled();
                    if (backoff.pause().compareTo(REPORT_ERRORS_AFTER) >= 0) {
                        lastError =
                                "failed to record Events on the API server of %s: %s"
                                        .formatted(
                                                access,
                                                KubeApiConnectionConfig.describe(
                                                        failed, KubeApiConnectionConfig.RBAC_FIX));
                    }
                }
            }
        } catch (InterruptedException _) {
            // The status writer was closed.
        }
    }

    private List<DueEvent> nextBatch() {
        var current = intent.get();
        return current == null
                ? List.of()
                : schedule.nextBatch(
                        objects,
                        new AcceptedConditions(current).ofObjectsWithoutStatus(),
                        clock.instant());
    }

    private void record(List<DueEvent> batch) throws IOException {
        if (batch.isEmpty()) {
            return;
        }
        try (var api = new KubeStatusClient(access)) {
            for (var event : batch) {
                var now = clock.instant();
                try {
                    api.recordEvent(
                            event.object(),
                            event.condition(),
                            Instant.now().truncatedTo(ChronoUnit.SECONDS));
                } catch (RuntimeException failed) {
                    schedule.onFailed(event, now);
                    throw failed;
                }
                schedule.onRecorded(event, now);
            }
        }
    }
}

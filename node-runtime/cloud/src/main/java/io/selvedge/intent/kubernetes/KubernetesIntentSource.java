// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.kubernetes;

import io.fabric8.kubernetes.client.KubernetesClientException;
import io.selvedge.intent.Declaration;
import io.selvedge.intent.Declared;
import io.selvedge.intent.IntentKind;
import io.selvedge.intent.IntentSource;
import io.selvedge.intent.kubernetes.ApiSession.Heard;
import io.selvedge.kube.client.ApiAccess;
import io.selvedge.model.Backoff;
import io.selvedge.node.status.SteadyClock;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collection;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * An {@link IntentSource} that lists and then watches objects on a Kubernetes API server. The listener is called on a dedicated thread.
 * <p>A broken watch gives no notification, so a heartbeat request is sent every few seconds over the same connection. If the server stops responding or a watch ends, a new session lists all objects again and compares them with the cache.
 */
public final class KubernetesIntentSource implements IntentSource {
    private static final Duration BEAT = Duration.ofSeconds(3);

    /**
     * The time that the API server may take to respond to a heartbeat. It is generous, because listing everything again would only add load to a slow server.
     */
    private static final Duration ANSWER = Duration.ofSeconds(15);

    private static final Duration SILENT = BEAT.plus(ANSWER);

    /**
     * Outages shorter than this are not reported, because dropped connections and server restarts are normal.
     */
    private static final Duration BLIP = Duration.ofSeconds(6);

    private final ApiAccess access;
    private final Set<IntentKind> kinds;
    private final ObjectListener objects;
    private final ClusterVersionFile versionFile;
    private final IntentCache known;
    private @Nullable Thread thread;
    private volatile boolean closing;
    private Backoff backoff = Backoff.between(Duration.ofMillis(250), Duration.ofSeconds(5));
    private Instant alive = now(); // on the monotonic clock
    private @Nullable Instant heardAt;
    private long newest;
    private @Nullable Declared told;

    /**
     * Creates the source without connecting to the API server.
     * @param kinds the kinds to list and watch
     * @param before the currently accepted objects, which are used to detect suspicious deletions
     * @param versionFile the last known resource version, which is used to detect a restore from backup; the file need not exist
     * @param part the fraction of objects, from 0 to 1, that may be deleted at once without confirmation
     */
    public KubernetesIntentSource(
            ApiAccess access,
            Set<IntentKind> kinds,
            Collection<Declaration> before,
            ClusterVersionFile versionFile,
            double part,
            ObjectListener objects) {
        this.access = access;
        this.kinds = kinds;
        this.objects = objects;
        this.versionFile = versionFile;
        this.known =
                new IntentCache(
                        kinds,
                        before,
                        versionFile.read(),
                        () -> new RemovalLimit(part, Duration.ofMinutes(1)));
    }

    @Override
    public void start(Consumer<Declared> listener) {
        if (thread != null) {
            throw new IllegalStateException("the intent source has already been started");
        }
        thread = Thread.ofPlatform().daemon().name("kubernetes-intent").start(() -> run(listener));
    }

    /**
     * Stops the source and waits for a running listener call to finish, unless the listener itself is the caller.
     */
    @Override
    public void close() {
        closing = true;
        if (thread != null && Thread.currentThread() != thread) {
            thread.interrupt();
            try {
                thread.join();
            } catch (InterruptedException asked) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private void run(Consumer<Declared> listener) {
        do {
            try (var session = new ApiSession(access, objects)) {
                follow(session, listener);
            } catch (InterruptedException asked) {
                return;
            } catch (IOException
                    | RuntimeException
                    | StackOverflowError
                    | OutOfMemoryError failed) {
                if (heardAt == null || now().isAfter(alive.plus(BLIP))) {
                    tell(trouble(failed), listener);
                }
            }
        } while (!closing && pause());
    }

    /**
     * Lists and watches all kinds until the session fails or the source is closed.
     */
    private void follow(ApiSession session, Consumer<Declared> listener)
            throws InterruptedException {
        for (var kind : kinds) {
            var news = session.list(kind);
            known.take(kind, news, now());
            if (news instanceof WatchUpdate.Complete all) {
                newest = all.version();
            }
        }
        isAlive();
        tell(known.declared(), listener);
        if (known.isCertain()) {
            versionFile.write(newest);
        }
        session.listen(kinds, known::version, BEAT);
        while (!closing) {
            var silent = alive.plus(SILENT);
            var next = known.due().isBefore(silent) ? known.due() : silent;
            var left = Duration.between(now(), next);
            var heard = session.heard().poll(left.toNanos(), TimeUnit.NANOSECONDS);
            if (heard == null && !now().isBefore(silent)) {
                throw session.silence();
            }
            while (heard != null) {
                take(heard);
                heard = session.heard().poll();
            }
            known.settle(now());
            tell(known.declared(), listener);
        }
    }

    private void take(Heard heard) {
        switch (heard) {
            case Heard.News(var kind, var news) -> known.take(kind, news, now());
            case Heard.Ended(var cause) ->
                    throw new KubernetesClientException("a watch ended", cause);
            case Heard.Alive(var version) -> {
                isAlive();
                backoff = backoff.reset();
                if (version < newest) {
                    // The server was probably restored from a backup, and no watch would report the
                    // lost changes.
                    throw new KubernetesClientException("the resourceVersion went back to " + version);
                }
                newest = version;
            }
        }
    }

    private void tell(Declared now, Consumer<Declared> listener) {
        if (!closing && !now.equals(told)) {
            listener.accept(now);
            told = now;
        }
    }

    private Declared trouble(Throwable failed) {
        var said = ApiAccess.why(failed);
        return new Declared.Unreadable(
                heardAt == null
                        ? "failed to read from the API server of %s: %s".formatted(access, said)
                        : "lost contact with the API server of %s (last response at %s): %s"
                                .formatted(access, heardAt, said));
    }

    private static Instant now() {
        return SteadyClock.CLOCK.instant();
    }

    private void isAlive() {
        alive = now();
        heardAt = Instant.now().truncatedTo(ChronoUnit.SECONDS);
    }

    /**
     * Sleeps for the backoff delay with jitter, to limit the load on the API server. Returns false if interrupted.
     */
    private boolean pause() {
        long longest = backoff.pause().toMillis();
        backoff = backoff.doubled();
        try {
            Thread.sleep(ThreadLocalRandom.current().nextLong(longest / 2, longest + 1));
            return true;
        } catch (InterruptedException asked) {
            return false;
        }
    }
}

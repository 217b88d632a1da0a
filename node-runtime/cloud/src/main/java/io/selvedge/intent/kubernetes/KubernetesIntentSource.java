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
 * An {@link IntentSource} over the API server of a Kubernetes cluster; tells in a thread of its
 * own. Each kind is listed and then watched. A watch never says that it is dead, so the server is
 * asked every few seconds, over the same connection, whether it is there. When it is silent, or a
 * watch ends, all begins anew, and what is listed then is held against what was known.
 */
public final class KubernetesIntentSource implements IntentSource {
    private static final Duration BEAT = Duration.ofSeconds(3);

    /** One that is slow is not silent: to begin anew would only give it more to do. */
    private static final Duration ANSWER = Duration.ofSeconds(15);

    private static final Duration SILENT = BEAT.plus(ANSWER);

    /** Shorter trouble is not worth a word: connections end, and servers start anew. */
    private static final Duration BLIP = Duration.ofSeconds(6);

    private final ApiAccess access;
    private final Set<IntentKind> kinds;
    private final ObjectListener objects;
    private final ClusterVersionFile versionFile;
    private final IntentCache known;
    private @Nullable Thread thread;
    private volatile boolean closing;
    private Backoff backoff = Backoff.between(Duration.ofMillis(250), Duration.ofSeconds(5));
    private Instant alive = now(); // by the clock that never jumps
    private @Nullable Instant heardAt;
    private long newest;
    private @Nullable Declared told;

    /**
     * @param kinds what is asked for
     * @param before the objects that count by now: what is missing of them may be a mistake
     * @param versionFile tells whether the server has forgotten since; need not be there
     * @param part how many of all objects may be gone at once, from 0 to 1, until somebody confirms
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
            throw new IllegalStateException("an intent source starts once");
        }
        thread = Thread.ofPlatform().daemon().name("kubernetes-intent").start(() -> run(listener));
    }

    /** Ends it, and waits for a call that is under way unless this is that call. */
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

    /** Goes on until the session is no good any more. */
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
                    // No watch would ever tell what it has forgotten since a backup.
                    throw new KubernetesClientException("its versions went back to " + version);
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
                        ? "the API server of %s has told nothing yet: %s".formatted(access, said)
                        : "the API server of %s was last heard at %s: %s"
                                .formatted(access, heardAt, said));
    }

    private static Instant now() {
        return SteadyClock.CLOCK.instant();
    }

    private void isAlive() {
        alive = now();
        heardAt = Instant.now().truncatedTo(ChronoUnit.SECONDS);
    }

    /** Waits for as long as it takes not to be a burden; false when asked to end. */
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

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.resource;

import io.fabric8.kubernetes.client.KubernetesClientException;
import io.selvedge.kube.client.ApiAccess;
import io.selvedge.kube.model.ApiWrite;
import io.selvedge.kube.model.ClusterFacts;
import io.selvedge.kube.model.LiveObjects;
import io.selvedge.kube.model.OperatorPlan;
import io.selvedge.model.Backoff;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lists, writes what a model makes of it, and waits for a change; until it is interrupted. It keeps
 * nothing from round to round, so one that is killed anywhere is one that begins a round.
 */
public final class ResourceLoop implements Runnable {

    private static final Logger LOG = LoggerFactory.getLogger(ResourceLoop.class);

    /** Between two looks at the facts, which costs the API server nothing. */
    private static final Duration GLANCE = Duration.ofSeconds(2);

    /** Between two rounds at most: a watch may be dead without a word. */
    private static final Duration RESYNC = Duration.ofMinutes(5);

    private static final Duration REST = Duration.ofMillis(500);

    /** Failures in a row that are worth no word. */
    private static final int BLIPS = 2;

    /** What is wanted. Called by the loop's thread. */
    public interface Model {
        /** Null while nothing may be done. Cheap. */
        @Nullable ClusterFacts facts();

        boolean isOnDuty();

        OperatorPlan round(ClusterFacts facts, LiveObjects live) throws IOException;

        /** Hears why objects are not as wanted, or null. */
        void trouble(@Nullable String why);
    }

    private final ApiAccess access;
    private final Model model;
    private final Semaphore news;
    private Backoff pause = Backoff.between(Duration.ofSeconds(1), Duration.ofMinutes(1));
    private int failures;

    /**
     * @param news released by whoever else knows of a change
     */
    public ResourceLoop(ApiAccess access, Model model, Semaphore news) {
        this.access = access;
        this.model = model;
        this.news = news;
    }

    @Override
    public void run() {
        try {
            while (true) {
                news.drainPermits();
                var facts = model.facts();
                if (facts == null) {
                    model.trouble(null);
                    await(null, RESYNC);
                } else {
                    attempt(facts);
                }
                Thread.sleep(REST);
            }
        } catch (InterruptedException closed) {
            Thread.currentThread().interrupt();
        }
    }

    private void attempt(ClusterFacts facts) throws InterruptedException {
        try (var api = new ResourceApi(access)) {
            long began = System.nanoTime();
            var live = api.list(facts.kinds());
            var listing = Duration.ofNanos(System.nanoTime() - began);
            var round = model.round(facts, live);
            write(api, round.writes());
            failures = 0;
            model.trouble(null);
            // In a large cluster some pod changes all the time.
            Thread.sleep(listing.multipliedBy(4));
            api.onChange(news::release);
            pause =
                    await(facts, round.waits() ? pause.pause() : RESYNC) || !round.waits()
                            ? pause.reset()
                            : pause.doubled();
        } catch (IOException | RuntimeException failed) {
            if (++failures > BLIPS) {
                model.trouble(why(failed));
            }
            await(facts, pause.pause());
            pause = pause.doubled();
        }
    }

    /** One that is refused holds no other up. */
    private void write(ResourceApi api, List<ApiWrite> writes) {
        KubernetesClientException refused = null;
        for (var write : writes) {
            if (!model.isOnDuty()) {
                return;
            }
            try {
                api.write(write);
                if (write instanceof ApiWrite.Delete(var kind, var name, _)) {
                    LOG.info("deleted {} {}", kind.title(), name);
                }
            } catch (KubernetesClientException failed) {
                if (!ApiAccess.isAboutTheObject(failed)) {
                    throw failed;
                }
                refused = failed;
            }
        }
        if (refused != null) {
            throw refused;
        }
    }

    /** Whether anything happened. */
    private boolean await(@Nullable ClusterFacts known, Duration longest)
            throws InterruptedException {
        for (long left = longest.toMillis(); left > 0; left -= GLANCE.toMillis()) {
            if (news.tryAcquire(Math.min(left, GLANCE.toMillis()), TimeUnit.MILLISECONDS)
                    || !Objects.equals(known, model.facts())) {
                return true;
            }
        }
        return false;
    }

    private static String why(Exception failed) {
        return ApiAccess.why(failed, "apply the rights in deploy/chart/operator");
    }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.status;

import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.selvedge.intent.Declared;
import io.selvedge.intent.IntentKind;
import io.selvedge.intent.IntentResult;
import io.selvedge.intent.kubernetes.ObjectListener;
import io.selvedge.kube.client.ApiAccess;
import io.selvedge.model.Backoff;
import io.selvedge.node.diagnostics.DiagnosticsRequest;
import io.selvedge.node.status.SteadyClock;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes status conditions and Events that show how well the fabric implements each Kubernetes object.
 * <p>The objects come from the watch that reads the intent. Nodes are polled after a change, and otherwise at growing intervals. Nothing is written while the status is unchanged. All work runs on a dedicated thread, so callers never block.
 */
public final class KubernetesStatus implements ObjectListener, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(KubernetesStatus.class);

    /**
     * The kinds on which Selvedge writes a status.
     */
    private static final Set<IntentKind> KINDS =
            Set.of(IntentKind.FABRIC, IntentKind.COMMUNITY, IntentKind.CLUSTER, IntentKind.NODE);

    /**
     * The delay that batches changes which arrive close together.
     */
    private static final Duration GATHER = Duration.ofMillis(500);

    /**
     * The interval for checking which nodes are responding. The check uses local data and causes no traffic.
     */
    private static final Duration GLANCE = Duration.ofSeconds(15);

    /**
     * The time without a response after which a node is considered unresponsive: three probe intervals.
     */
    private static final Duration SILENCE = Duration.ofSeconds(45);

    /**
     * The pause between two writes, which leaves capacity for other clients of the API server.
     */
    private static final Duration BETWEEN_WRITES = Duration.ofMillis(20);

    /**
     * Write failures are reported only once the retry backoff has reached this duration.
     */
    private static final Duration BLIP = Duration.ofSeconds(4);

    private final ApiAccess access;
    private final Nodes nodes;
    private final Map<String, ObservedObject> objects = new ConcurrentHashMap<>();
    private final StatusDebouncer due = new StatusDebouncer();
    private final Semaphore news = new Semaphore(0);
    private final Thread thread;
    private volatile @Nullable ClusterIntent wanted;
    private volatile @Nullable String trouble;
    private volatile List<String> refused = List.of();
    private volatile boolean writes;
    private Backoff calm = Backoff.between(Duration.ofSeconds(1), Duration.ofMinutes(5));
    private Backoff retry = Backoff.between(Duration.ofSeconds(1), Duration.ofMinutes(2));

    /**
     * Provides access to the health of the fabric's nodes.
     * @param inquiry runs the {@code checks} query and returns the same response as the authority API; may block
     * @param seen supplies the time at which each node last responded to a probe, by node name
     */
    public record Nodes(
            Function<DiagnosticsRequest, String> inquiry, Supplier<Map<String, Instant>> seen) {}

    private KubernetesStatus(ApiAccess access, Nodes nodes) {
        this.access = access;
        this.nodes = nodes;
        this.thread = Thread.ofVirtual().name("kubernetes-status").unstarted(this::run);
    }

/**
     * Starts the status writer on its own thread. It writes nothing until this node becomes the leader and an intent is known.
     */
    public static KubernetesStatus start(ApiAccess access, Nodes nodes) {
        var status = new KubernetesStatus(access, nodes);
        status.thread.start();
        return status;
    }

    @Override
    public void close() {
        thread.interrupt();
    }

    @Override
    public void saw(IntentKind kind, GenericKubernetesResource object, Declared.Whole declared) {
        if (KINDS.contains(kind)) {
            var now = ObservedObject.of(kind, object, declared);
            var before = objects.put(now.place(), now);
            if (!now.equals(before)) {
                news.release();
            }
        }
    }

    @Override
    public void gone(IntentKind kind, String name) {
        objects.remove(kind.plural() + "/" + name);
    }

    /**
     * Updates the parsed objects of the cluster and the intent that was assembled from them.
     */
    public void wants(Declared.Whole declared, IntentResult reading) {
        var now = ClusterIntent.of(declared, reading);
        if (!now.equals(wanted)) {
            wanted = now;
            news.release();
        }
    }

    /**
     * Updates the messages that describe which parts of the intent the authority's entities have rejected.
     */
    public void refuses(Collection<String> sentences) {
        var now = List.copyOf(sentences);
        if (!now.equals(refused)) {
            refused = now;
            news.release();
        }
    }

    /**
     * Sets whether this cloud node is responsible for writing the status. A node that is not responsible only tracks the objects.
     */
    public void writes(boolean now) {
        writes = now;
        news.release();
    }

    public boolean isOnDuty() {
        return writes;
    }

    /**
     * Returns the error that prevents status updates, or empty if there is none.
     */
    public Optional<String> trouble() {
        return Optional.ofNullable(trouble);
    }

    private void run() {
        try {
            var next = now();
            while (true) {
                awaitNews(next);
                try {
                    next = look();
                } catch (RuntimeException | StackOverflowError | OutOfMemoryError failed) {
                    LOG.warn("failed to update the status of Kubernetes objects", failed);
                    next = now().plus(calm.max());
                }
            }
        } catch (InterruptedException closed) {
            // The next cloud node that reads the intent continues from the status stored in the
            // objects.
        }
    }

    private void awaitNews(Instant until) throws InterruptedException {
        var answering = answering();
        while (now().isBefore(until)) {
            var left = Duration.between(now(), until);
            var glance = left.compareTo(GLANCE) < 0 ? left : GLANCE;
            if (news.tryAcquire(glance.toMillis() + 1, TimeUnit.MILLISECONDS)
                    || !answering.equals(answering())) {
                calm = calm.reset();
                break;
            }
        }
        Thread.sleep(GATHER);
        news.drainPermits();
    }

    private Set<String> answering() {
        var since = Instant.now().minus(SILENCE);
        return nodes.seen().get().entrySet().stream()
                .filter(node -> node.getValue().isAfter(since))
                .map(Map.Entry::getKey)
                .collect(Collectors.toSet());
    }

    /**
     * Polls the nodes, writes the status changes that are due, and returns the time of the next run.
     */
    private Instant look() throws InterruptedException {
        var intent = wanted;
        if (intent == null || !writes) {
            trouble = null;
            return now().plus(calm.max());
        }
        var answer = nodes.inquiry().apply(new DiagnosticsRequest.Checks(null));
        var asked = NodePollResult.parse(answer).orElse(null);
        var shown = Map.copyOf(objects);
        var assessment = new StatusCalculator(intent.refused(refused), shown.keySet(), asked);
        var found = due.of(shown.values(), assessment::of, now(), date());
        if (!found.changes().isEmpty()) {
            write(found.changes());
        }
        var next = now().plus(calm.pause());
        calm = calm.doubled();
        return found.again().isBefore(next) ? found.again() : next;
    }

    private void write(List<StatusChange> changes) throws InterruptedException {
        Exception refused = null;
        // Use a new client each time: a retained client would be idle for hours, and tokens are
        // rotated.
        try (var api = new StatusApi(access)) {
            for (var change : changes) {
                if (!writes) {
                    return;
                }
                try {
                    write(api, change);
                } catch (KubernetesClientException failed) {
                    if (!ApiAccess.isAboutTheObject(failed)) {
                        throw failed;
                    }
                    refused = failed;
                }
                Thread.sleep(BETWEEN_WRITES);
            }
        } catch (IOException | KubernetesClientException failed) {
            refused = failed;
        }
        if (refused == null) {
            retry = retry.reset();
            trouble = null;
            return;
        }
        long longest = retry.pause().toMillis();
        if (retry.pause().compareTo(BLIP) >= 0) {
            trouble =
                    ("failed to write object status to the API server of %s, so it" + " may be out of date: %s")
                            .formatted(
                                    access,
                                    ApiAccess.why(refused, "run 'kubectl apply -f deploy/chart/rbac'"));
        }
        retry = retry.doubled();
        calm = calm.reset();
        Thread.sleep(ThreadLocalRandom.current().nextLong(longest / 2, longest + 1));
    }

    private void write(StatusApi api, StatusChange change) {
        var next = change.next();
        try {
            api.write(next);
        } catch (KubernetesClientException failed) {
            if (failed.getCode() != HttpURLConnection.HTTP_NOT_FOUND) {
                throw failed;
            }
            objects.remove(next.place(), change.before());
            return;
        }
        objects.computeIfPresent(
                next.place(),
                (_, known) -> known.uid().equals(next.uid()) ? known.saying(next.said()) : known);
        due.wrote(change, now());
        change.news().forEach(stated -> api.tell(next, stated.finding(), date()));
    }

    private static Instant now() {
        return SteadyClock.CLOCK.instant();
    }

    private static Instant date() {
        return Instant.now().truncatedTo(ChronoUnit.SECONDS);
    }
}

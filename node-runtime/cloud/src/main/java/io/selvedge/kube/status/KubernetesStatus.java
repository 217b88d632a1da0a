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
 * Has the objects of a cluster say how the fabric does what they want. It knows them from whoever
 * reads the intent, and asks nodes only after a change, or now and then; while all stays as it is,
 * nothing is written. Nobody waits for it. A thread of its own does it all.
 */
public final class KubernetesStatus implements ObjectListener, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(KubernetesStatus.class);

    /** Others have no status that is ours to write. */
    private static final Set<IntentKind> KINDS =
            Set.of(IntentKind.FABRIC, IntentKind.COMMUNITY, IntentKind.CLUSTER, IntentKind.NODE);

    /** Changes come together. */
    private static final Duration GATHER = Duration.ofMillis(500);

    /** How often it is seen who answers, which costs nobody anything. */
    private static final Duration GLANCE = Duration.ofSeconds(15);

    /** Three probes long. */
    private static final Duration SILENCE = Duration.ofSeconds(45);

    /** Others ask the API server too. */
    private static final Duration BETWEEN_WRITES = Duration.ofMillis(20);

    /** Shorter trouble is not worth a word. */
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
     * The way to the fabric's nodes.
     *
     * @param inquiry answers the question {@code checks} as the API does; may wait
     * @param seen when nodes last answered a probe, by name
     */
    public record Nodes(
            Function<DiagnosticsRequest, String> inquiry, Supplier<Map<String, Instant>> seen) {}

    private KubernetesStatus(ApiAccess access, Nodes nodes) {
        this.access = access;
        this.nodes = nodes;
        this.thread = Thread.ofVirtual().name("kubernetes-status").unstarted(this::run);
    }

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

    /** Hears what was read of the cluster's objects, and what came of it. */
    public void wants(Declared.Whole declared, IntentResult reading) {
        var now = ClusterIntent.of(declared, reading);
        if (!now.equals(wanted)) {
            wanted = now;
            news.release();
        }
    }

    /** Hears sentences on what the authority's entities do not do of it. */
    public void refuses(Collection<String> sentences) {
        var now = List.copyOf(sentences);
        if (!now.equals(refused)) {
            refused = now;
            news.release();
        }
    }

    /** Says whether it is this cloud node's turn; before, it only listens. */
    public void writes(boolean now) {
        writes = now;
        news.release();
    }

    public boolean isOnDuty() {
        return writes;
    }

    /** Why objects may say what is no longer true; empty while nothing is wrong. */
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
                    LOG.warn("objects in Kubernetes may say what is old", failed);
                    next = now().plus(calm.max());
                }
            }
        } catch (InterruptedException closed) {
            // Whoever reads the intent next goes on with what the objects say.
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

    /** Writes what is due, and gives when to look again. */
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
        // Made anew each time, as what it holds would be idle for hours, and tokens are replaced.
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
                    "what objects say in the API server of %s may be old: %s"
                            .formatted(
                                    access,
                                    ApiAccess.why(refused, "kubectl apply -f deploy/chart/rbac"));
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

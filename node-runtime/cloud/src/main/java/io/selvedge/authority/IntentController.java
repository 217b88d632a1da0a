// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority;

import io.selvedge.actors.authority.EntityCores;
import io.selvedge.actors.behavior.Entities;
import io.selvedge.actors.behavior.IntentReconciler;
import io.selvedge.authority.files.AuthorityFolders;
import io.selvedge.authority.files.RegistrationsFolder;
import io.selvedge.intent.Declaration;
import io.selvedge.intent.Declared;
import io.selvedge.intent.ImmutableFields;
import io.selvedge.intent.IntentResult;
import io.selvedge.intent.IntentSource;
import io.selvedge.intent.LastGood;
import io.selvedge.intent.LastGood.KeptObject;
import io.selvedge.intent.ManifestError;
import io.selvedge.intent.ReservedCidrs;
import io.selvedge.intent.directory.FolderIntentSource;
import io.selvedge.intent.directory.FolderWatch;
import io.selvedge.intent.kubernetes.ClusterVersionFile;
import io.selvedge.intent.kubernetes.KubernetesIntentSource;
import io.selvedge.intent.kubernetes.ObjectListener;
import io.selvedge.intent.manifest.EffectiveIntent;
import io.selvedge.intent.manifest.HostResolver;
import io.selvedge.kube.status.KubernetesStatus;
import io.selvedge.model.Intent;
import io.selvedge.node.RecordLookup;
import io.selvedge.replication.record.SignedRecord;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reconciles the authority's entities with the desired state, which comes from the manifests or a Kubernetes cluster and from the node registrations.
 * <p>Runs whenever an input changes, and every minute in order to resend lost commands and resolve host names again. Runs a {@link JournalLossCheck} first. The work is done on a dedicated thread, which may block.
 */
final class IntentController implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(IntentController.class);
    private static final Duration BEAT = Duration.ofMinutes(1);

    /**
     * The longest time that other work is deferred while the first grants are issued. An overloaded host can take minutes.
     */
    private static final Duration BEGINNING = Duration.ofMinutes(3);

    /**
     * The delay before a retry. It is short, because a failed attempt has already waited for a timeout and other work depends on this controller.
     */
    private static final Duration PAUSE = Duration.ofSeconds(1);

    /**
     * The maximum number of manifest errors to report, because a large file may have errors on every line.
     */
    private static final int ERRORS_MAX = 100;

    private final EntityCores cores;
    private final IntentReconciler feed;
    private final JournalLossCheck readBack;
    private final IntentSource source;
    private final RegistrationsFolder registrations;
    private final Semaphore news = new Semaphore(0);

    private final ChangeIds changes = new ChangeIds();
    private final String folder;
    private final EffectiveIntent standing;
    private final Consumer<Told> listener;
    private final @Nullable KubernetesStatus status;
    private volatile @Nullable Declared declared;
    private volatile RegistrationsFolder.@Nullable Reading keys;
    private @Nullable FolderWatch watch;
    private @Nullable Thread thread;
    private final long started = System.nanoTime();
    private ReservedCidrs others = new ReservedCidrs(LastGood.NOTHING);

    /**
     * Passes the latest manifests to the Kubernetes status writer. Runs after the entities have processed them.
     */
    private Runnable show = () -> {};

    private volatile @Nullable Intent intent;
    private SortedSet<String> unfulfilled = new TreeSet<>();
    private volatile Told said = Told.NOTHING;
    private Map<String, KeptObject> counting = Map.of();
    private @Nullable String taken;
    private volatile boolean begun;
    private volatile @Nullable String coming;
    private volatile @Nullable String done;
    private volatile @Nullable String fulfilled;

    /**
     * The progress of reconciling the desired state.
     * @param coming the ID, from {@link ChangeIds}, of the change that is being sent to the entities; null before the first change
     * @param done the ID of the last change that was sent completely; null before the first change
     * @param wanted the {@link EffectiveIntent#id} of the manifests of that completed change
     * @param problems the messages for all current problems
     */
    record Told(
            @Nullable String coming,
            @Nullable String done,
            @Nullable String wanted,
            List<String> problems) {
        static final Told NOTHING = new Told(null, null, null, List.of());

        Told {
            problems = List.copyOf(problems);
        }
    }

    private IntentController(
            AuthorityFolders folders,
            EntityCores cores,
            Entities entities,
            RecordLookup held,
            @Nullable KubernetesStatus status,
            ObjectListener objects,
            Consumer<Told> listener) {
        this.status = status;
        this.cores = cores;
        this.feed = new IntentReconciler(entities, cores.cluster(), new SecureRandom());
        this.readBack = new JournalLossCheck(feed, held, cores.signer().key());
        this.standing = new EffectiveIntent(folders.lastGood(), HostResolver.ofThisMachine());
        var cluster = folders.cluster();
        this.source =
                cluster == null
                        ? new FolderIntentSource(folders.intent())
                        : new KubernetesIntentSource(
                                cluster.access(),
                                cluster.kinds(),
                                standing.counting(),
                                new ClusterVersionFile(folders.clusterVersion()),
                                cluster.removalLimit(),
                                status == null ? objects : status.and(objects));
        this.folder =
                cluster == null ? String.valueOf(folders.intent().getFileName()) : "kubernetes";
        this.listener = listener;
        this.registrations = new RegistrationsFolder(folders.registrations());
    }

    /**
     * Starts a controller.
     * @param status the Kubernetes status writer, which is closed with the controller; null if the desired state does not come from Kubernetes
     * @param listener is notified whenever the progress changes; must not block
     */
    static IntentController start(
            AuthorityFolders folders,
            EntityCores cores,
            Entities entities,
            RecordLookup held,
            @Nullable KubernetesStatus status,
            ObjectListener objects,
            Consumer<Told> listener) {
        var feed = new IntentController(folders, cores, entities, held, status, objects, listener);
        feed.watch =
                feed.registrations.watch(reading -> {
                    feed.keys = reading;
                    feed.news.release();
                });
        feed.source.start(now -> {
            feed.declared = now;
            feed.news.release();
        });
        feed.thread = Thread.ofVirtual().name("folder-feed").start(feed::run);
        return feed;
    }

    @Override
    public void close() {
        source.close();
        if (status != null) {
            status.close();
        }
        if (watch != null) {
            watch.close();
        }
        if (thread != null) {
            thread.interrupt();
        }
    }

    /**
     * Returns whether the first reconciliation is still running and the startup grace period has not expired.
     */
    boolean isBeginning() {
        return !begun && running() < BEGINNING.toNanos();
    }

    boolean isOnDuty() {
        return status != null && status.isOnDuty();
    }

    @Nullable Intent intent() {
        return intent;
    }

    /**
     * Receives the records that the entities on this node publish.
     */
    void published(List<SignedRecord> records) {
        readBack.published(records);
    }

    /**
     * Explains why a declared or revoked node is not a member of the fabric. Returns empty for all other names.
     */
    Optional<String> absent(String node) {
        var registered = keys;
        if (registered == null || registered.byNode().containsKey(node)) {
            return Optional.empty();
        }
        if (registered.revoked().contains(node)) {
            return Optional.of(
                    ("the keys of %s were revoked; run 'selvedge invite %1$s' to let" + " a replacement host join")
                            .formatted(node));
        }
        return declared instanceof Declared.Whole whole
                        && whole.declarations().stream()
                                .anyMatch(each -> each.key().equals(Declaration.key("Node", node)))
                ? Optional.of(
                        ("%s is declared in the manifests, but no host has joined" + " under that name yet; run 'selvedge invite %1$s'")
                                .formatted(node))
                : Optional.empty();
    }

    private void run() {
        var wait = Duration.ZERO;
        var unanswered = "";
        long late = Long.MAX_VALUE;
        try {
            while (true) {
                var _ = news.tryAcquire(wait.toMillis(), TimeUnit.MILLISECONDS);
                news.drainPermits();
                if (running() > late) {
                    late = Long.MAX_VALUE;
                    feed.repeat();
                }
                try {
                    boolean read = declared != null && keys != null;
                    reconcile();
                    if (read) {
                        begun = true;
                    }
                    show.run();
                    wait = BEAT;
                    unanswered = "";
                } catch (IntentReconciler.Unanswered
                        | TimeoutException
                        | ExecutionException
                        | IOException
                        | RuntimeException
                        | StackOverflowError
                        | OutOfMemoryError e) {
                    if (!unanswered.equals(e.toString())) {
                        unanswered = e.toString();
                        LOG.info("failed to reconcile the desired state, retrying: {}", unanswered);
                    }
                    readBack.doubt();
                    wait = PAUSE;
                    late = running() + BEAT.toNanos();
                }
            }
        } catch (InterruptedException closed) {
            LOG.debug("closed");
        }
    }

    private void reconcile()
            throws IntentReconciler.Unanswered,
                    InterruptedException,
                    ExecutionException,
                    TimeoutException,
                    IOException {
        readBack.lookForSettings();
        var refused = readIntent();
        if (status != null) {
            refused.addAll(status.trouble().stream().toList());
        }
        var wanted = intent;
        var registered = keys;
        if (wanted == null || registered == null) {
            tell(refused);
            return;
        }
        if (!wanted.fabric().cluster().equals(cores.cluster())) {
            refused.add(
                    ("the Fabric is named %s, but this authority belongs to fabric" + " %s; restore the original name, or enroll a new fabric")
                            .formatted(wanted.fabric().cluster(), cores.cluster()));
            tell(refused);
            return;
        }
        refused.addAll(registered.problems());
        coming = changes.of(taken, registered.byNode());
        // Report before contacting the entities, because they may be slow to respond.
        tell(refused, unfulfilled);
        readBack.run();
        unfulfilled =
                feed.fulfil(
                        new IntentReconciler.Wish(
                                registered.without(wanted),
                                registered.byNode(),
                                registered.revoked(),
                                others.and(LocalRoutes.read())));
        fulfilled = taken;
        done = coming;
        if (status != null) {
            status.refuses(unfulfilled);
        }
        tell(refused, unfulfilled);
    }

    /**
     * Loads the latest declared objects into the intent, and returns messages for the parts that were rejected.
     */
    private SortedSet<String> readIntent() throws IOException {
        return switch (declared) {
            case null -> new TreeSet<>();
            case Declared.Unreadable(var reason) -> unread(reason);
            case Declared.Whole whole ->
                    switch (read(whole)) {
                        case IntentResult.Loaded loaded -> {
                            want(loaded);
                            yield sentences(loaded.errors());
                        }
                        case IntentResult.Refused(var errors) -> sentences(errors);
                        case IntentResult.Unreadable(var reason) -> unread(reason);
                    };
        };
    }

    private IntentResult read(Declared.Whole whole) throws IOException {
        var founding = new ImmutableFields(cores.cluster(), readBack.fabricCidr());
        var reading = founding.check(standing.take(folder, founding.check(whole)));
        if (status != null) {
            show = () -> status.wants(whole, reading);
        }
        return reading;
    }

    private void want(IntentResult.Loaded loaded) {
        intent = loaded.intent();
        others = new ReservedCidrs(loaded.good());
        if (!loaded.good().objects().equals(counting)) {
            counting = loaded.good().objects();
            taken = standing.id(loaded.good());
        }
    }

    /**
     * Handles an unreadable source by keeping the last valid intent, also after a restart, so that nodes can still join and be revoked.
     */
    private SortedSet<String> unread(String reason) {
        if (intent == null && standing.kept(folder) instanceof IntentResult.Loaded loaded) {
            want(loaded);
        }
        return new TreeSet<>(List.of(reason + "; the previous desired state stays in effect"));
    }

    private static SortedSet<String> sentences(List<ManifestError> errors) {
        var sentences = new TreeSet<String>();
        errors.stream().limit(ERRORS_MAX).forEach(error -> sentences.add(error.toString()));
        if (errors.size() > ERRORS_MAX) {
            sentences.add(
                    ("%d more manifest errors are not shown; fix the listed errors" + " to see them")
                            .formatted(errors.size() - ERRORS_MAX));
        }
        return sentences;
    }

    List<String> problems() {
        return said.problems();
    }

    private long running() {
        return System.nanoTime() - started;
    }

    @SafeVarargs
    private void tell(SortedSet<String>... wrong) {
        var now = new TreeSet<String>();
        for (var some : wrong) {
            now.addAll(some);
        }
        var told = new Told(coming, done, fulfilled, List.copyOf(now));
        if (!told.equals(said)) {
            now.stream().filter(problem -> !said.problems().contains(problem)).forEach(LOG::warn);
            said = told;
            listener.accept(told);
        }
    }
}

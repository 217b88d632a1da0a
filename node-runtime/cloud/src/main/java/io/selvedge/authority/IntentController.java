// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority;

import io.selvedge.actors.authority.EntityFactory;
import io.selvedge.actors.behavior.EntityClient;
import io.selvedge.actors.behavior.IntentReconciler;
import io.selvedge.authority.clusterset.ClusterSetAssembler;
import io.selvedge.authority.clusterset.RemoteRangeCheck;
import io.selvedge.authority.files.AuthorityDirectories;
import io.selvedge.authority.files.RegistrationStore;
import io.selvedge.imports.DerivedServiceAllocator;
import io.selvedge.intent.DeclaredObject;
import io.selvedge.intent.DeclaredObjects;
import io.selvedge.intent.ImmutableFields;
import io.selvedge.intent.IntentResult;
import io.selvedge.intent.IntentSource;
import io.selvedge.intent.LastGoodObjects;
import io.selvedge.intent.ManifestError;
import io.selvedge.intent.ManifestErrorSummary;
import io.selvedge.intent.ReservedCidrs;
import io.selvedge.intent.directory.DirectoryIntentSource;
import io.selvedge.intent.directory.DirectoryWatcher;
import io.selvedge.intent.kubernetes.ClusterVersionFile;
import io.selvedge.intent.kubernetes.KubernetesIntentSource;
import io.selvedge.intent.kubernetes.ObjectListener;
import io.selvedge.intent.manifest.EffectiveIntentBuilder;
import io.selvedge.intent.manifest.HostResolver;
import io.selvedge.kube.status.ClusterSetStatus;
import io.selvedge.kube.status.KubeStatusWriter;
import io.selvedge.model.Backoff;
import io.selvedge.model.ClusterSetIntent;
import io.selvedge.model.Intent;
import io.selvedge.model.RecordType;
import io.selvedge.model.ServiceSpec;
import io.selvedge.node.status.IntentSourceState;
import io.selvedge.plan.service.EndpointOutageTracker;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.record.SignedRecord;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reconciles the authority's entities with the desired state, which comes from the manifests or a
 * Kubernetes cluster and from the node registrations.
 *
 * <p>Runs whenever an input changes, and every minute in order to resend lost commands and resolve
 * host names again. Runs a {@link JournalLossCheck} first. The work is done on a dedicated thread,
 * which may block.
 */
final class IntentController implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(IntentController.class);
    private static final Duration RESYNC_INTERVAL = Duration.ofMinutes(1);

    /**
     * The longest time after startup for which node reports and audit projections are deferred, so
     * that the first grants are issued sooner. Issuing the grants can take minutes on an overloaded
     * host.
     */
    private static final Duration STARTUP_GRACE_PERIOD = Duration.ofMinutes(3);

    /**
     * The delay before a failed reconciliation is retried. It is short, because the failed attempt
     * has already waited for a timeout, and other work is waiting for the reconciliation.
     */
    private static final Duration RETRY_DELAY = Duration.ofSeconds(1);

    private final EntityFactory cores;
    private final IntentReconciler reconciler;
    private final JournalLossCheck lossCheck;
    private final IntentSource source;
    private final RegistrationStore registrations;
    private final ClusterSetController clusterSet;
    private final Semaphore wakeUps = new Semaphore(0);

    private final ChangeIdGenerator changeIds = new ChangeIdGenerator();
    private final EndpointOutageTracker outages = new EndpointOutageTracker();
    private boolean outagesResumed;
    private final DerivedServiceAllocator derivedServices = new DerivedServiceAllocator();
    private volatile DerivedServiceAllocator.Request derivedRequest =
            DerivedServiceAllocator.Request.UNKNOWN;
    private long outagesDue = Long.MAX_VALUE;
    private long policiesDue = Long.MAX_VALUE;
    private long policiesSuspendedUntil;
    private Backoff policyBackoff = Backoff.between(RETRY_DELAY, Duration.ofSeconds(30));
    private Set<String> policyProblems = Set.of();

    /** Whether the source has delivered objects whose policy records are not all published. */
    private boolean policiesUnpublished;

    private Set<String> unknownNodes = Set.of();
    private final String sourceName;
    private final EffectiveIntentBuilder effectiveIntent;
    private final Consumer<Progress> listener;
    private final @Nullable KubeStatusWriter status;
    private final ObjectListener objects;
    private volatile Map<String, String> nodeProblems = Map.of();
    private volatile @Nullable DeclaredObjects declared;

    /** The last snapshot of the source, until it has been assembled into an intent. */
    private final AtomicReference<DeclaredObjects.@Nullable Snapshot> unprocessed =
            new AtomicReference<>();

    private volatile RegistrationStore.@Nullable Snapshot keys;
    private final List<DirectoryWatcher> watchers = new ArrayList<>();
    private @Nullable Thread thread;
    private final long started = System.nanoTime();
    private ReservedCidrs reservedCidrs = new ReservedCidrs(LastGoodObjects.EMPTY);

    /**
     * Passes the latest manifests to the Kubernetes status writer. Runs after the entities have
     * processed them.
     */
    private Runnable updateStatus = () -> {};

    private volatile @Nullable Intent intent;
    private SortedSet<String> unfulfilled = new TreeSet<>();
    private volatile Progress lastProgress = Progress.NONE;
    private LastGoodObjects accepted = LastGoodObjects.EMPTY;

    /** The snapshot from which the intent was assembled; null if it was loaded from disk. */
    private DeclaredObjects.@Nullable Snapshot acceptedSnapshot;

    private List<ManifestError> clusterSetErrors = List.of();
    private SortedSet<String> clusterSetProblems = new TreeSet<>();
    private @Nullable String acceptedHash;
    private volatile boolean initialized;
    private volatile @Nullable String pendingId;
    private volatile @Nullable String deliveredId;
    private volatile @Nullable String deliveredHash;

    /**
     * The progress of reconciling the desired state.
     *
     * @param pendingId the ID, from {@link ChangeIdGenerator}, of the change that is being sent to
     *     the entities; null before the first change
     * @param deliveredId the ID of the last change that was sent completely; null before the first
     *     change
     * @param manifestHash the {@link EffectiveIntentBuilder#id} of the manifests of that completed
     *     change
     * @param problems the messages for all current problems
     */
    record Progress(
            @Nullable String pendingId,
            @Nullable String deliveredId,
            @Nullable String manifestHash,
            List<String> problems) {
        static final Progress NONE = new Progress(null, null, null, List.of());

        Progress {
            problems = List.copyOf(problems);
        }
    }

    private IntentController(
            AuthorityDirectories directories,
            EntityFactory cores,
            EntityClient entities,
            ClusterSetRecords records,
            Consumer<List<SignedRecord>> publish,
            @Nullable KubeStatusWriter status,
            ObjectListener objects,
            Consumer<Progress> listener) {
        this.status = status;
        this.objects = objects;
        this.cores = cores;
        this.reconciler = new IntentReconciler(entities, cores.cluster(), new SecureRandom());
        this.lossCheck = new JournalLossCheck(reconciler, records.lookup(), cores.signer().key());
        this.clusterSet =
                new ClusterSetController(directories.clusterSet(), reconciler, records, publish);
        this.effectiveIntent =
                new EffectiveIntentBuilder(directories.lastGood(), HostResolver.system());
        var cluster = directories.cluster();
        this.source =
                cluster == null
                        ? new DirectoryIntentSource(directories.intent())
                        : new KubernetesIntentSource(
                                cluster.access(),
                                cluster.kinds(),
                                effectiveIntent::accepted,
                                new ClusterVersionFile(directories.clusterVersion()),
                                cluster.removalLimit(),
                                status == null ? objects : status.andThen(objects));
        this.sourceName =
                cluster == null ? String.valueOf(directories.intent().getFileName()) : "kubernetes";
        this.listener = listener;
        this.registrations = new RegistrationStore(directories.registrations());
    }

    /**
     * Starts a controller.
     *
     * @param records reads the view and the records of the local node agent
     * @param publish passes the stored records of other clusters to the node agent; must not block
     * @param status the Kubernetes status writer, which is closed with the controller; null if the
     *     desired state does not come from Kubernetes
     * @param listener is notified whenever the progress changes; must not block
     */
    static IntentController start(
            AuthorityDirectories directories,
            EntityFactory cores,
            EntityClient entities,
            ClusterSetRecords records,
            Consumer<List<SignedRecord>> publish,
            @Nullable KubeStatusWriter status,
            ObjectListener objects,
            Consumer<Progress> listener) {
        var controller =
                new IntentController(
                        directories, cores, entities, records, publish, status, objects, listener);
        controller.watchers.add(
                controller.registrations.watch(reading -> {
                    controller.keys = reading;
                    controller.wakeUps.release();
                }));
        controller.watchers.add(directories.clusterSet().watch(controller.wakeUps::release));
        objects.onNodeProblemsChange(controller.wakeUps::release);
        controller.source.start(now -> {
            if (now instanceof DeclaredObjects.Snapshot whole) {
                controller.unprocessed.set(whole);
            }
            controller.declared = now;
            controller.wakeUps.release();
        });
        controller.thread = Thread.ofVirtual().name("intent-controller").start(controller::run);
        return controller;
    }

    @Override
    public void close() {
        source.close();
        if (status != null) {
            status.close();
        }
        watchers.forEach(DirectoryWatcher::close);
        if (thread != null) {
            thread.interrupt();
        }
    }

    /**
     * Returns whether the first reconciliation is still running and the startup grace period has
     * not expired.
     */
    boolean isStarting() {
        return !initialized && uptimeNanos() < STARTUP_GRACE_PERIOD.toNanos();
    }

    void updateClusterSet(ClusterSetStatus now) {
        if (status != null) {
            status.updateClusterSet(now);
        }
    }

    boolean isStatusWriter() {
        return status != null && status.isLeader();
    }

    @Nullable Intent intent() {
        return intent;
    }

    void updateDerivedServices(DerivedServiceAllocator.Request request) {
        derivedRequest = request;
        wakeUps.release();
    }

    /** Receives the records that the entities on this node publish. */
    void onPublished(List<SignedRecord> records) {
        lossCheck.onPublished(records);
    }

    /**
     * Explains why a declared or revoked node is not a member of the fabric. Returns empty for all
     * other names.
     */
    Optional<String> absenceReason(String node) {
        var registered = keys;
        if (registered == null || registered.byNode().containsKey(node)) {
            return Optional.empty();
        }
        if (registered.revoked().contains(node)) {
            return Optional.of(
                    ("the keys of %s were revoked; run 'selvedge invite %1$s' to let"
                                    + " a replacement host join")
                            .formatted(node));
        }
        var problem = nodeProblems.get(node);
        if (problem != null) {
            return Optional.of(problem);
        }
        return declared instanceof DeclaredObjects.Snapshot whole
                        && whole.declarations().stream()
                                .anyMatch(
                                        each -> each.key().equals(DeclaredObject.key("Node", node)))
                ? Optional.of(
                        ("%s is declared in the manifests, but no host has joined"
                                        + " under that name yet; run 'selvedge invite %1$s'")
                                .formatted(node))
                : Optional.empty();
    }

    private void run() {
        var wait = Duration.ZERO;
        var lastError = "";
        long resendAt = Long.MAX_VALUE;
        try {
            while (true) {
                awaitChange(wait, lastError.isEmpty());
                wakeUps.drainPermits();
                if (uptimeNanos() > resendAt) {
                    resendAt = Long.MAX_VALUE;
                    reconciler.forceResend();
                }
                try {
                    boolean read = declared != null && keys != null;
                    reconcile();
                    if (read) {
                        initialized = true;
                    }
                    updateStatus.run();
                    wait = nextRunDelay();
                    lastError = "";
                } catch (IntentReconciler.NoReplyException
                        | TimeoutException
                        | ExecutionException
                        | IOException
                        | RuntimeException
                        | StackOverflowError
                        | OutOfMemoryError e) {
                    if (!lastError.equals(e.toString())) {
                        lastError = e.toString();
                        LOG.info("failed to reconcile the desired state, retrying: {}", lastError);
                    }
                    lossCheck.invalidate();
                    wait = RETRY_DELAY;
                    resendAt = uptimeNanos() + RESYNC_INTERVAL.toNanos();
                }
            }
        } catch (InterruptedException closed) {
            LOG.debug("closed");
        }
    }

    /** Waits for a change of an input, which in a cluster set includes the node's view. */
    private void awaitChange(Duration timeout, boolean mayPoll) throws InterruptedException {
        long deadline = uptimeMillis() + timeout.toMillis();
        long step =
                (mayPoll && clusterSet.followsView() ? ClusterSetController.POLL_INTERVAL : timeout)
                        .toMillis();
        boolean changed;
        do {
            changed =
                    wakeUps.tryAcquire(
                                    Math.min(step, deadline - uptimeMillis()),
                                    TimeUnit.MILLISECONDS)
                            || clusterSet.isOutdated();
        } while (!changed && uptimeMillis() < deadline);
    }

    private void reconcile()
            throws IntentReconciler.NoReplyException,
                    InterruptedException,
                    ExecutionException,
                    TimeoutException,
                    IOException {
        lossCheck.loadSettings();
        var problems = readIntent();
        if (status != null) {
            problems.addAll(status.lastError().stream().toList());
        }
        var desired = intent;
        var registered = keys;
        if (desired == null || registered == null) {
            reportProgress(problems);
            return;
        }
        if (!desired.fabric().cluster().equals(cores.cluster())) {
            problems.add(
                    ("the Fabric is named %s, but this authority belongs to fabric"
                                    + " %s; restore the original name, or enroll a new fabric")
                            .formatted(desired.fabric().cluster(), cores.cluster()));
            reportProgress(problems);
            return;
        }
        problems.addAll(registered.problems());
        pendingId = changeIds.idFor(acceptedHash, registered.byNode());
        // Report the progress before contacting the entities, because they may be slow to respond.
        reportProgress(problems, unfulfilled, clusterSetProblems);
        lossCheck.run();
        var planned = withClusterSet(registered.withoutRevoked(withOutages(desired)));
        var state =
                new IntentReconciler.DesiredState(
                        planned,
                        registered.byNode(),
                        registered.revoked(),
                        reservedCidrs.withRoutes(UsedHostPrefixes.read()));
        unfulfilled = reconciler.reconcile(state);
        boolean policiesDelivered = reconcilePolicies(state);
        unfulfilled.addAll(policyProblems);
        nodeProblems = objects.nodeProblems(desired, registered.byNode().keySet());
        if (policiesDelivered) {
            deliveredHash = acceptedHash;
            deliveredId = pendingId;
        }
        if (status != null) {
            status.updateRejections(unfulfilled);
            status.updateNodeWarnings(nodeProblems);
        }
        addNodeProblems();
        problems.addAll(derivedServices.problems());
        reportProgress(problems, unfulfilled, clusterSetProblems);
    }

    /**
     * Publishes the records of network policies, and returns whether the policies are published. A
     * failure does not fail the reconciliation, because the entities for policies do not respond
     * while the oldest cloud node runs a release without them.
     */
    private boolean reconcilePolicies(IntentReconciler.DesiredState state)
            throws InterruptedException {
        if (uptimeMillis() < policiesSuspendedUntil) {
            policiesDue = policiesSuspendedUntil;
            return false;
        }
        try {
            boolean outdated =
                    !policiesUnpublished && declared instanceof DeclaredObjects.Unreadable;
            var result =
                    reconciler.reconcilePolicies(state, outdated, unconfirmedKeys(), Instant.now());
            var retryAfter = result.retryAfter();
            if (retryAfter == null) {
                policiesUnpublished = false;
            } else {
                policiesDue = uptimeMillis() + retryAfter.toMillis();
            }
            policyBackoff = policyBackoff.reset();
            policyProblems = result.problems();
            return result.delivered();
        } catch (IntentReconciler.NoReplyException failure) {
            LOG.info("failed to publish the network policies, retrying: {}", failure.getMessage());
            policyProblems =
                    Set.of(
                            "network policies are not published because the authority does not"
                                    + " respond; check its journal, and that all cloud nodes run"
                                    + " this release");
            lossCheck.invalidate();
            policiesSuspendedUntil = uptimeMillis() + policyBackoff.pause().toMillis();
            policiesDue = policiesSuspendedUntil;
            policyBackoff = policyBackoff.doubled();
            return false;
        }
    }

    /** Returns the keys of the objects that retain their last state because a list may be wrong. */
    private Set<String> unconfirmedKeys() {
        return acceptedSnapshot == null
                ? Set.of()
                : acceptedSnapshot.unconfirmed().stream()
                        .filter(rejection -> rejection.restriction() == null)
                        .map(DeclaredObjects.Rejection::key)
                        .collect(Collectors.toSet());
    }

    /**
     * Returns the intent with the records of the cluster set. If the files of the cluster set
     * cannot be read or written, the published records stay as they are, so that other changes
     * still apply.
     */
    private Intent withClusterSet(Intent desired)
            throws IntentReconciler.NoReplyException,
                    InterruptedException,
                    ExecutionException,
                    TimeoutException {
        var snapshot = acceptedSnapshot;
        clusterSetProblems = new TreeSet<>();
        try {
            var plan =
                    clusterSet.plan(
                            desired,
                            name -> snapshot != null && snapshot.lacks("Cluster", name),
                            problem -> clusterSetProblems.add(problem));
            clusterSetErrors =
                    plan.problems().stream().map(problem -> problem.at(accepted)).toList();
            clusterSetProblems.addAll(ManifestErrorSummary.of(clusterSetErrors));
            return plan.intent();
        } catch (IOException failure) {
            clusterSetProblems.add(
                    "failed to update the cluster set: %s; check the authority's directory and its disk"
                            .formatted(failure.getMessage()));
            return ClusterSetAssembler.withSharedCommunities(desired, clusterSet.view());
        }
    }

    /**
     * Returns the intent with the derived Services, and with flags on the pods that are not ready
     * only because of their Node. The first call continues from the published records, so that a
     * restart changes no address or flag.
     */
    private Intent withOutages(Intent desired)
            throws InterruptedException, ExecutionException, TimeoutException {
        if (!outagesResumed) {
            for (var record : lossCheck.storedRecords()) {
                if (record.slot().type().equals(RecordType.SERVICE_SPEC)
                        && record.decode().map(DecodedRecord::payload).orElse(null)
                                instanceof ServiceSpec part) {
                    outages.resume(part);
                    if (source instanceof DirectoryIntentSource) {
                        derivedServices.resume(part);
                    }
                }
            }
            outagesResumed = true;
        }
        var services =
                derivedServices.addTo(
                        outages.next(desired.services(), unknownNodes, uptimeMillis()),
                        desired.fabric().serviceCidrs(),
                        derivedRequest);
        outagesDue = outages.due();
        return new Intent(
                desired.fabric(),
                desired.nodes(),
                desired.communities(),
                services,
                desired.clusterSet(),
                desired.policies());
    }

    private Duration nextRunDelay() {
        long millis = Math.min(outagesDue, policiesDue) - uptimeMillis();
        policiesDue = Long.MAX_VALUE;
        outagesDue = Long.MAX_VALUE;
        return Duration.ofMillis(Math.clamp(millis, 0, RESYNC_INTERVAL.toMillis()));
    }

    private long uptimeMillis() {
        return TimeUnit.NANOSECONDS.toMillis(uptimeNanos());
    }

    /**
     * Adds the problems with the nodes' agent pods to the unfulfilled parts of the intent. They
     * replace the advice to invite such a node, because an invitation would not help.
     */
    private void addNodeProblems() {
        nodeProblems.forEach((node, problem) -> {
            var notJoined = "node %s has no registered keys".formatted(node);
            unfulfilled.subSet(notJoined, notJoined + Character.MAX_VALUE).clear();
            unfulfilled.add(problem);
        });
    }

    /**
     * Loads the latest declared objects into the intent, and returns messages for the parts that
     * were rejected.
     */
    private SortedSet<String> readIntent() throws IOException {
        return switch (declared) {
            case null -> new TreeSet<>();
            case DeclaredObjects.Unreadable(var reason) -> {
                // A deletion must apply even if the source failed immediately after reporting it.
                var skipped = unprocessed.get();
                if (skipped != null && read(skipped) instanceof IntentResult.Loaded loaded) {
                    accept(loaded);
                }
                yield onUnreadable(reason);
            }
            case DeclaredObjects.Snapshot whole ->
                    switch (read(whole)) {
                        case IntentResult.Loaded loaded -> {
                            accept(loaded);
                            yield ManifestErrorSummary.of(loaded.errors());
                        }
                        case IntentResult.Rejected(var errors) -> ManifestErrorSummary.of(errors);
                        case IntentResult.Unreadable(var reason) -> onUnreadable(reason);
                    };
        };
    }

    private IntentResult read(DeclaredObjects.Snapshot whole) throws IOException {
        var immutableFields = new ImmutableFields(cores.cluster(), lossCheck.fabricCidr());
        var current = intent;
        var checked =
                RemoteRangeCheck.check(
                        immutableFields.check(whole),
                        clusterSet.view(),
                        current == null ? ClusterSetIntent.NONE : current.clusterSet());
        var reading = immutableFields.check(effectiveIntent.update(sourceName, checked));
        if (reading instanceof IntentResult.Loaded) {
            acceptedSnapshot = whole;
            policiesUnpublished = true;
        }
        unprocessed.compareAndSet(whole, null);
        if (status != null) {
            updateStatus = () -> status.updateIntent(whole, reading.with(clusterSetErrors));
        }
        return reading;
    }

    private void accept(IntentResult.Loaded loaded) {
        intent = loaded.intent();
        unknownNodes = loaded.good().unknownNodes();
        reservedCidrs = new ReservedCidrs(loaded.good());
        if (!loaded.good().objects().equals(accepted.objects())) {
            accepted = loaded.good();
            acceptedHash = effectiveIntent.id(loaded.good());
        }
    }

    /**
     * Handles manifests that cannot be read, and returns the problem to report. The last valid
     * desired state stays in effect, and is loaded from disk after a restart, so that nodes can
     * still join and be revoked.
     */
    private SortedSet<String> onUnreadable(String reason) {
        if (intent == null
                && effectiveIntent.stored(sourceName) instanceof IntentResult.Loaded loaded) {
            accept(loaded);
        }
        return new TreeSet<>(List.of(reason + "; the previous desired state stays in effect"));
    }

    /** Returns the state of the source of the desired state, for the node's metrics. */
    IntentSourceState sourceState() {
        return switch (declared) {
            case null -> new IntentSourceState(0, false);
            case DeclaredObjects.Unreadable _ -> new IntentSourceState(0, true);
            case DeclaredObjects.Snapshot whole ->
                    new IntentSourceState(whole.unconfirmed().size(), false);
        };
    }

    List<String> problems() {
        return lastProgress.problems();
    }

    private long uptimeNanos() {
        return System.nanoTime() - started;
    }

    @SafeVarargs
    private void reportProgress(SortedSet<String>... problemSets) {
        var now = new TreeSet<String>();
        for (var some : problemSets) {
            now.addAll(some);
        }
        var progress = new Progress(pendingId, deliveredId, deliveredHash, List.copyOf(now));
        if (!progress.equals(lastProgress)) {
            now.stream()
                    .filter(problem -> !lastProgress.problems().contains(problem))
                    .forEach(LOG::warn);
            lastProgress = progress;
            listener.accept(progress);
        }
    }
}

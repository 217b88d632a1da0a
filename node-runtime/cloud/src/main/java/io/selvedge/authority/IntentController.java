// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority;

import io.selvedge.actors.allocation.NodeKeys;
import io.selvedge.actors.authority.EntityFactory;
import io.selvedge.actors.behavior.EntityClient;
import io.selvedge.actors.behavior.IntentReconciler;
import io.selvedge.actors.node.NodeEntity;
import io.selvedge.authority.clusterset.ClusterSetIntentAssembler;
import io.selvedge.authority.files.AuthorityDirectories;
import io.selvedge.authority.files.NodeKeyRegistrationStore;
import io.selvedge.failure.FailureReporter;
import io.selvedge.imports.DerivedServiceIpAllocator;
import io.selvedge.intent.ManifestError;
import io.selvedge.intent.ManifestErrorSummary;
import io.selvedge.intent.directory.DirectoryWatcher;
import io.selvedge.intent.kubernetes.KubernetesObjectListener;
import io.selvedge.kube.model.AgentPodKind;
import io.selvedge.kube.status.KubeStatusWriter;
import io.selvedge.kube.status.MemberClusterConditions;
import io.selvedge.model.Intent;
import io.selvedge.model.Problem;
import io.selvedge.node.status.CloudNodeLoad;
import io.selvedge.node.status.RolloutReport;
import io.selvedge.node.status.StaleDesiredStateReasons;
import io.selvedge.replication.record.SignedRecord;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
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
 * host names again. Each run takes the intent from the {@link IntentLoader}, runs a {@link
 * JournalLossCheck}, completes the intent with the {@link DesiredServicesAugmenter} and the {@link
 * ClusterSetStatePersister}, sends it to the entities, and then runs the {@link PolicyPublisher}.
 * After a restart, every entity must be checked and sent its desired state. That backlog is worked
 * off in slices, between which changes are applied. The work is done on a dedicated thread, which
 * may block.
 */
final class IntentController implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(IntentController.class);
  private final FailureReporter failure = FailureReporter.ofAuthority();
  private static final Duration RESYNC_INTERVAL = Duration.ofMinutes(1);

  /**
   * The longest time after startup for which node reports and audit projections are deferred, so
   * that the first grants are issued sooner. Issuing the grants can take minutes on an overloaded
   * host.
   */
  private static final Duration STARTUP_GRACE_PERIOD = Duration.ofMinutes(3);

  /** The durations of a reconciliation between which it defers node reports. */
  private static final Duration SLOW_RUN = Duration.ofSeconds(2);

  private static final Duration STUCK_RUN = Duration.ofMinutes(10);

  /**
   * The delay before a failed reconciliation is retried. It is short, because the failed attempt
   * has already waited for a timeout, and other work is waiting for the reconciliation.
   */
  private static final Duration RETRY_DELAY = Duration.ofSeconds(1);

  final AuthorityDirectories directories;
  private final EntityFactory cores;
  private final IntentReconciler reconciler;
  private final JournalLossCheck lossCheck;
  private final RestoreGate restoreGate;
  private final NodeKeyRegistrationStore registrations;
  private final ClusterSetStatePersister clusterSet;
  private final IntentLoader loader;
  private final DesiredServicesAugmenter services;
  private final PolicyPublisher policies;
  private final Consumer<Progress> listener;
  private final @Nullable KubeStatusWriter status;
  private final KubernetesObjectListener objects;
  private final Semaphore wakeUps = new Semaphore(0);
  private final List<DirectoryWatcher> watchers = new ArrayList<>();
  private final long started = System.nanoTime();
  private @Nullable Thread thread;

  private volatile NodeKeyRegistrationStore.@Nullable Snapshot keys;
  private volatile Map<String, Problem> nodeProblems = Map.of();
  private SortedSet<Problem> addressWarnings = new TreeSet<>();
  private SortedSet<Problem> unfulfilled = new TreeSet<>();
  private List<ManifestError> clusterSetErrors = List.of();
  private NavigableSet<Problem> clusterSetProblems = new TreeSet<>();

  private volatile Progress lastProgress = Progress.NONE;
  private volatile boolean initialized;

  /** Whether the last run has left a backlog, so that its results are incomplete. */
  private boolean unfinished;

  /** The uptime at which the unfinished reconciliation started, or null if there is none. */
  private volatile @Nullable Duration runningSince;

  private volatile Map<String, NodeKeys> deliveredKeys = Map.of();
  private volatile @Nullable String deliveredHash;

  /**
   * The progress of reconciling the desired state.
   *
   * @param manifestHash the {@link IntentLoader#acceptedHash} of the last desired state that was
   *     sent to the entities completely; null before the first
   * @param keys the registered keys of that desired state, by node name
   * @param problems all current problems
   */
  record Progress(
      @Nullable String manifestHash, Map<String, NodeKeys> keys, List<Problem> problems) {
    static final Progress NONE = new Progress(null, Map.of(), List.of());

    Progress {
      problems = List.copyOf(problems);
    }
  }

  private IntentController(
      AuthorityDirectories directories,
      EntityFactory cores,
      EntityClient entities,
      ClusterSetRecordLookup records,
      Consumer<List<SignedRecord>> publish,
      @Nullable KubeStatusWriter status,
      KubernetesObjectListener objects,
      Consumer<Progress> listener) {
    this.directories = directories;
    this.status = status;
    this.objects = objects;
    this.cores = cores;
    this.reconciler = new IntentReconciler(entities, cores.cluster(), new SecureRandom());
    this.lossCheck = new JournalLossCheck(reconciler, records.lookup(), cores.signer().key());
    this.restoreGate = new RestoreGate(directories.restored(), reconciler, publish);
    this.clusterSet =
        new ClusterSetStatePersister(directories.clusterSet(), reconciler, records, publish);
    this.policies = new PolicyPublisher(reconciler, lossCheck, this::uptimeMillis);
    this.services =
        new DesiredServicesAugmenter(lossCheck, directories.cluster() == null, this::uptimeMillis);
    this.loader =
        new IntentLoader(
            directories,
            cores.cluster(),
            lossCheck,
            clusterSet,
            status == null ? objects : status.andThen(objects),
            policies::onLoaded);
    this.listener = listener;
    this.registrations = new NodeKeyRegistrationStore(directories.registrations());
  }

  /**
   * Starts a controller.
   *
   * @param records reads the view and the records of the local node agent
   * @param publish passes the stored records of other clusters to the node agent; must not block
   * @param status the Kubernetes status writer; null if the desired state does not come from
   *     Kubernetes
   * @param listener is notified whenever the progress changes; must not block
   */
  static IntentController start(
      AuthorityDirectories directories,
      EntityFactory cores,
      EntityClient entities,
      ClusterSetRecordLookup records,
      Consumer<List<SignedRecord>> publish,
      @Nullable KubeStatusWriter status,
      KubernetesObjectListener objects,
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
    controller.loader.start(controller.wakeUps::release);
    controller.thread = Thread.ofVirtual().name("intent-controller").start(controller::run);
    return controller;
  }

  @Override
  public void close() {
    loader.close();
    watchers.forEach(DirectoryWatcher::close);
    if (thread != null) {
      thread.interrupt();
    }
  }

  /**
   * Returns whether the first reconciliation is still running and the startup grace period has not
   * expired.
   */
  boolean isStarting() {
    return !initialized && uptimeNanos() < STARTUP_GRACE_PERIOD.toNanos();
  }

  /** Returns whether the journal should be left to the desired state, for which users wait. */
  boolean defersReports() {
    var since = runningSince;
    var running = since == null ? Duration.ZERO : Duration.ofNanos(uptimeNanos()).minus(since);
    return isStarting() || (running.compareTo(SLOW_RUN) > 0 && running.compareTo(STUCK_RUN) < 0);
  }

  void updateClusterSet(MemberClusterConditions now) {
    if (status != null) {
      status.updateClusterSet(now);
    }
  }

  void updateRollout(RolloutReport report) {
    if (status != null) {
      status.updateRollout(report);
    }
  }

  @Nullable Intent intent() {
    return loader.intent();
  }

  /** Returns the state of the source of the desired state, for the node's metrics. */
  StaleDesiredStateReasons sourceState() {
    return loader.sourceState();
  }

  void updateDerivedServices(DerivedServiceIpAllocator.DesiredServices request) {
    services.updateDerivedServices(request);
    wakeUps.release();
  }

  /** Ends the delay after a failed reconciliation. */
  void wakeUp() {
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
    if (problem == null && getsAgentPod(node) && loader.declaresNode(node)) {
      problem = awaitingAgent(node);
    }
    if (problem != null) {
      return Optional.of(problem.toString());
    }
    return loader.declaresNode(node)
        ? Optional.of(
            ("%s is declared in the manifests, but no host has joined"
                    + " under that name yet; run 'selvedge invite %1$s'")
                .formatted(node))
        : Optional.empty();
  }

  private void run() {
    var wait = Duration.ZERO;
    boolean succeeded = true;
    long resendAt = Long.MAX_VALUE;
    try {
      while (true) {
        awaitChange(wait, succeeded);
        wakeUps.drainPermits();
        if (uptimeNanos() > resendAt) {
          resendAt = Long.MAX_VALUE;
          reconciler.forceResend();
        }
        try {
          boolean read = loader.hasReadSource() && keys != null;
          if (!unfinished) {
            runningSince = Duration.ofNanos(uptimeNanos());
          }
          unfinished = false;
          reconcile();
          if (!unfinished) {
            if (read) {
              initialized = true;
            }
            updateStatus();
          }
          wait = nextRunDelay();
          succeeded = true;
          failure.clear();
        } catch (IntentReconciler.NoReplyException
            | TimeoutException
            | ExecutionException
            | IOException
            | RuntimeException
            | StackOverflowError
            | OutOfMemoryError e) {
          succeeded = false;
          failure.retrying("failed to apply the desired state", e);
          wait = RETRY_DELAY;
          // A busy node agent is no reason to examine every entity again.
          if (!(e instanceof TimeoutException)) {
            lossCheck.invalidate();
            resendAt = uptimeNanos() + RESYNC_INTERVAL.toNanos();
          }
        }
        if (!unfinished) {
          runningSince = null;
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
        (mayPoll && clusterSet.followsView() ? ClusterSetStatePersister.POLL_INTERVAL : timeout)
            .toMillis();
    boolean changed;
    do {
      changed =
          wakeUps.tryAcquire(Math.min(step, deadline - uptimeMillis()), TimeUnit.MILLISECONDS)
              || clusterSet.isOutdated();
    } while (!changed && uptimeMillis() < deadline);
  }

  private void reconcile()
      throws IntentReconciler.NoReplyException,
          InterruptedException,
          ExecutionException,
          TimeoutException,
          IOException {
    var registered = keys;
    if (registered == null) {
      return;
    }
    lossCheck.loadSettings();
    var problems = loader.load(registered.approvals());
    if (status != null) {
      problems.addAll(status.lastError().stream().map(Problem::error).toList());
    }
    var desired = loader.intent();
    if (desired == null) {
      reportProgress(problems);
      return;
    }
    if (!desired.fabric().cluster().equals(cores.cluster())) {
      problems.add(
          Problem.error(
              "the Fabric is named %s, but this authority belongs to fabric %s"
                  .formatted(desired.fabric().cluster(), cores.cluster()),
              "restore the original name, or enroll a new fabric"));
      if (status != null) {
        status.updateRejections(problems);
      }
      reportProgress(problems);
      return;
    }
    var restoring = restoreGate.check(desired, uptimeMillis());
    if (restoring != null) {
      problems.add(restoring);
      reportProgress(problems);
      return;
    }
    problems.addAll(registered.problems());
    // Report the progress before contacting the entities, because they may be slow to respond.
    reportProgress(problems, unfulfilled, clusterSetProblems, addressWarnings);
    lossCheck.run();
    var adjusted = services.adjust(desired, loader.unknownNodes());
    var allowed = registered.withoutRevoked(adjusted);
    int maxNodes = CloudNodeLoad.maxNodes(Runtime.getRuntime().maxMemory());
    var waiting = reconciler.edgesBeyond(maxNodes, allowed);
    var planned = withClusterSet(allowed.withoutNodes(waiting));
    var state =
        new IntentReconciler.DesiredState(
            planned,
            registered.approvedKeys(desired),
            registered.revoked(),
            // The routes matter only until the fabric CIDR has been chosen.
            lossCheck.fabricCidr() == null
                ? loader.reservedCidrs().withRoutes(HostCidrsInUse.read())
                : new TreeSet<>());
    boolean policiesDelivered;
    while (true) {
      var remaining = reconciler.reconcileSlice(state);
      policiesDelivered =
          policies.publish(state, loader.isSourceUnreadable(), loader.unconfirmedKeys());
      if (!reconciler.hasBacklog()) {
        unfulfilled = remaining;
        break;
      }
      reconciler.recoverSlice();
      if (wakeUps.availablePermits() > 0 || !lossCheck.isValid()) {
        unfinished = true;
        wakeUps.release();
        return;
      }
    }
    for (var node : waiting) {
      unfulfilled.add(
          Problem.error(
                  "node %s is waiting, because the authority has memory for only %d nodes"
                      .formatted(node, maxNodes),
                  "give the cloud nodes and connectors more memory, or remove unused nodes")
              .withCode("capacity")
              .aboutNode(node));
    }
    policies
        .problems()
        .forEach(each ->
            unfulfilled.add(each.subject().isEmpty() ? each.withSubject("networkpolicies") : each));
    nodeProblems = objects.nodeProblems(desired, registered.byNode().keySet());
    if (policiesDelivered) {
      deliveredHash = loader.acceptedHash();
      deliveredKeys = registered.byNode();
    }
    if (status != null) {
      status.updateRejections(unfulfilled);
      status.updateNodeWarnings(nodeProblems.values());
    }
    addNodeProblems();
    problems.addAll(services.problems());
    addressWarnings = new TreeSet<>(objects.warnings(desired));
    reportProgress(problems, unfulfilled, clusterSetProblems, addressWarnings);
  }

  /**
   * Returns the intent with the records of the cluster set. If the files of the cluster set cannot
   * be read or written, the published records stay as they are, so that other changes still apply.
   */
  private Intent withClusterSet(Intent desired)
      throws IntentReconciler.NoReplyException,
          InterruptedException,
          ExecutionException,
          TimeoutException {
    clusterSetProblems = new TreeSet<>();
    try {
      var plan = clusterSet.plan(desired, loader::lacksCluster, clusterSetProblems::add);
      clusterSetErrors =
          plan.problems().stream().map(problem -> problem.at(loader.accepted())).toList();
      clusterSetProblems.addAll(ManifestErrorSummary.of(clusterSetErrors));
      return plan.intent();
    } catch (IOException failure) {
      clusterSetProblems.add(
          Problem.error(
              "failed to update the cluster set: %s".formatted(failure.getMessage()),
              "check the authority's directory and its disk"));
      return ClusterSetIntentAssembler.withSharedCommunities(desired, clusterSet.view());
    }
  }

  /**
   * Passes the latest manifests to the Kubernetes status writer. Runs after the entities have
   * processed them.
   */
  private void updateStatus() {
    var reading = loader.lastReading();
    if (status != null && reading != null) {
      status.updateIntent(reading.declared(), reading.result().with(clusterSetErrors));
    }
  }

  private Duration nextRunDelay() {
    long due = Math.min(services.takeDue(), policies.takeDue());
    long millis = Math.min(due, restoreGate.takeDue()) - uptimeMillis();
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
    var subjects = nodeProblems.values().stream().map(Problem::subject).collect(Collectors.toSet());
    unfulfilled.removeIf(
        each -> each.code().equals(NodeEntity.NOT_JOINED) && subjects.contains(each.subject()));
    for (var each : List.copyOf(unfulfilled)) {
      var node = each.subject().replace("nodes/", "");
      if (each.code().equals(NodeEntity.NOT_JOINED) && getsAgentPod(node)) {
        unfulfilled.remove(each);
        unfulfilled.add(awaitingAgent(node));
      }
    }
    unfulfilled.addAll(nodeProblems.values());
  }

  private boolean getsAgentPod(String node) {
    var desired = intent();
    return objects.deploysAgents()
        && (desired == null || !AgentPodKind.usesSystemd(desired.labels(node)));
  }

  /** Returns whether Kubernetes reaches each node, by name, or nothing without Kubernetes. */
  Map<String, Boolean> kubelets() {
    var desired = intent();
    var unknown = loader.unknownNodes();
    return status == null || desired == null
        ? Map.of()
        : desired.nodes().keySet().stream()
            .collect(Collectors.toMap(name -> name, name -> !unknown.contains(name)));
  }

  /** Describes a node that has not joined, and whose agent pod needs no invitation from a user. */
  private Problem awaitingAgent(String node) {
    var unapproved = unapprovedRole(node);
    var problem =
        unapproved != null
            ? unapproved
            : loader.unknownNodes().contains(node)
                ? Problem.warning("node %s is offline".formatted(node), "it joins when it returns")
                : Problem.error(
                    "node %s has not joined yet".formatted(node),
                    "if this persists, see its pod: kubectl -n selvedge get pods --field-selector"
                        + " spec.nodeName="
                        + node);
    return problem.withCode(NodeEntity.NOT_JOINED).aboutNode(node);
  }

  private @Nullable Problem unapprovedRole(String node) {
    var desired = intent();
    var registered = keys;
    return desired == null || registered == null
        ? null
        : registered.approvals().joinProblem(node, desired);
  }

  List<Problem> problems() {
    var problems = lastProgress.problems();
    return initialized || !problems.isEmpty()
        ? problems
        : List.of(
            Problem.error(
                "the authority is still applying the desired state", "try again shortly"));
  }

  private long uptimeNanos() {
    return System.nanoTime() - started;
  }

  @SafeVarargs
  private void reportProgress(SortedSet<Problem>... problemSets) {
    var now = new TreeSet<Problem>();
    for (var some : problemSets) {
      now.addAll(some);
    }
    var progress = new Progress(deliveredHash, deliveredKeys, List.copyOf(now));
    if (!progress.equals(lastProgress)) {
      lastProgress.problems().forEach(now::remove);
      // Every new node passes through this state.
      now.removeIf(each -> each.code().equals(NodeEntity.NOT_JOINED));
      now.removeAll(addressWarnings); // They would be repeated for every new edge.
      now.forEach(each -> LOG.warn("{}", each));
      lastProgress = progress;
      listener.accept(progress);
    }
  }
}

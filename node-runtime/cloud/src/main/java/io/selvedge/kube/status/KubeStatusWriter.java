// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.status;

import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.selvedge.intent.IntentLoadResult;
import io.selvedge.intent.IntentObjectKind;
import io.selvedge.intent.IntentSourceReadResult;
import io.selvedge.intent.kubernetes.KubernetesObjectListener;
import io.selvedge.kube.client.KubeApiConnectionConfig;
import io.selvedge.kube.control.ControlLoop;
import io.selvedge.kube.control.ControlLoopClock;
import io.selvedge.kube.control.ServerSideApplier;
import io.selvedge.model.Backoff;
import io.selvedge.model.Problem;
import io.selvedge.node.diagnostics.ApiResponse;
import io.selvedge.node.diagnostics.DiagnosticsRequest;
import io.selvedge.node.diagnostics.FabricHealth;
import io.selvedge.node.status.RolloutReport;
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
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes status conditions and Events that show how well the fabric implements each Kubernetes
 * object.
 *
 * <p>The objects come from the watch that reads the intent. Nodes are polled after a change, and
 * otherwise at growing intervals. Nothing is written while the status is unchanged. All work runs
 * on a dedicated thread, so callers never block.
 */
public final class KubeStatusWriter
    implements KubernetesObjectListener, ControlLoop.Task, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(KubeStatusWriter.class);

  /** The delay that batches changes which arrive close together. */
  private static final Duration BATCH_DELAY = Duration.ofMillis(500);

  /**
   * The interval for checking which nodes are responding or have reported a change of health. The
   * check causes no traffic to the nodes.
   */
  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(15);

  /**
   * The time without a response after which a node is considered unresponsive. It equals three
   * health probe intervals.
   */
  private static final Duration UNRESPONSIVE_AFTER = Duration.ofSeconds(45);

  /** The pause between two writes, which leaves capacity for other clients of the API server. */
  private static final Duration WRITE_INTERVAL = Duration.ofMillis(20);

  private final KubeApiConnectionConfig access;
  private final NodeHealthSource nodes;
  private final ControlLoopClock clock;
  private final Map<String, ObservedKubeObject> objects = new ConcurrentHashMap<>();
  private final Map<String, ObservedKubeObject> objectsWithoutStatus = new ConcurrentHashMap<>();
  private final WarningEventWriter events;
  private final Thread eventThread;
  private final StatusDebouncer debouncer = new StatusDebouncer();
  private final Semaphore updates = new Semaphore(0);
  private final Thread thread;
  private volatile @Nullable IntentWithErrors currentIntent;
  private volatile @Nullable String lastError;
  private volatile List<Problem> rejections = List.of();
  private volatile List<Problem> nodeWarnings = List.of();
  private volatile @Nullable MemberClusterConditions clusterSet;
  private volatile RolloutReport rollout = RolloutReport.NONE;
  private volatile boolean leader;
  private long polledHealthVersion;
  private Backoff pollBackoff = Backoff.between(Duration.ofSeconds(1), Duration.ofMinutes(5));
  private Set<String> polledResponding = Set.of();

  /**
   * Provides access to the health of the fabric's nodes.
   *
   * @param diagnostics runs the {@code checks} query and returns the same response as the authority
   *     API; may block
   * @param lastSeen supplies the time at which each node last responded to a probe, by node name
   * @param healthVersion supplies a number that changes when a node reports a change of health
   */
  public record NodeHealthSource(
      Function<DiagnosticsRequest, ApiResponse> diagnostics,
      Supplier<Map<String, Instant>> lastSeen,
      LongSupplier healthVersion) {}

  private KubeStatusWriter(
      KubeApiConnectionConfig access, NodeHealthSource nodes, ControlLoopClock clock) {
    this.access = access;
    this.nodes = nodes;
    this.clock = clock;
    var retries = Backoff.between(Duration.ofSeconds(1), Duration.ofMinutes(2));
    this.thread =
        Thread.ofVirtual()
            .name("kubernetes-status")
            .unstarted(new ControlLoop(this, clock, updates, CHECK_INTERVAL, BATCH_DELAY, retries));
    this.events = new WarningEventWriter(access, objectsWithoutStatus, this::intentIfLeader, clock);
    this.eventThread = Thread.ofVirtual().name("kubernetes-events").unstarted(events.loop());
  }

  private @Nullable IntentWithErrors intentIfLeader() {
    var intent = currentIntent;
    return intent == null || !leader ? null : intent.withRejections(rejections);
  }

  /**
   * Starts the status writer on its own thread. It writes nothing until this node becomes the
   * leader and an intent is known.
   */
  public static KubeStatusWriter start(
      KubeApiConnectionConfig access, NodeHealthSource nodes, ControlLoopClock clock) {
    var status = new KubeStatusWriter(access, nodes, clock);
    status.thread.start();
    status.eventThread.start();
    return status;
  }

  @Override
  public void close() {
    thread.interrupt();
    eventThread.interrupt();
  }

  @Override
  public void onUpdate(
      IntentObjectKind kind,
      GenericKubernetesResource object,
      IntentSourceReadResult.Snapshot declared) {
    if (kind == IntentObjectKind.POD) {
      return; // Pods get no Events, so that thousands of them need not be tracked here.
    }
    var now = ObservedKubeObject.of(kind, object, declared);
    if (now.equals(objectsOf(kind).get(now.location()))) {
      return; // The stored version shares its declarations with the intent.
    }
    var before = objectsOf(kind).put(now.location(), now);
    // Each round polls the nodes, which a label does not justify.
    boolean isRelabelled =
        before != null
            && before.conditions().equals(now.conditions())
            && before.declared().declarations().stream()
                .anyMatch(old ->
                    declared.declarations().stream()
                        .anyMatch(each -> IntentWithErrors.isRelabelled(old, each)));
    if (AcceptedConditionBuilder.KINDS_WITH_STATUS.contains(kind) && !isRelabelled) {
      updates.release();
    }
  }

  @Override
  public void onDelete(IntentObjectKind kind, String name) {
    objectsOf(kind).remove(kind.plural() + "/" + name);
  }

  @Override
  public void onList(IntentObjectKind kind, Set<String> names) {
    objectsOf(kind).values().removeIf(each -> each.kind() == kind && !names.contains(each.name()));
  }

  private Map<String, ObservedKubeObject> objectsOf(IntentObjectKind kind) {
    return AcceptedConditionBuilder.KINDS_WITH_STATUS.contains(kind)
        ? objects
        : objectsWithoutStatus;
  }

  /** Updates the parsed objects of the cluster and the intent that was assembled from them. */
  public void updateIntent(IntentSourceReadResult.Snapshot declared, IntentLoadResult result) {
    var now = IntentWithErrors.of(declared, result);
    var before = currentIntent;
    currentIntent = now;
    if (!now.isEquivalentTo(before)) {
      updates.release();
    }
  }

  /**
   * Updates the messages that describe which parts of the intent the authority's entities have
   * rejected.
   */
  public void updateRejections(Collection<Problem> problems) {
    var now = List.copyOf(problems);
    if (!now.equals(rejections)) {
      rejections = now;
      updates.release();
    }
  }

  /** Updates the conditions that describe the cluster set. */
  public void updateClusterSet(MemberClusterConditions now) {
    if (!now.equals(clusterSet)) {
      clusterSet = now;
      updates.release();
    }
  }

  /** Updates the operator's report. Mere progress starts no round, which would poll the nodes. */
  public void updateRollout(RolloutReport now) {
    var before = rollout;
    rollout = now;
    if (now.isStopped()
        ? !now.equals(before)
        : !now.withoutProgress().equals(before.withoutProgress())) {
      updates.release();
    }
  }

  /** Updates the problems of Nodes that are in effect nevertheless. */
  public void updateNodeWarnings(Collection<Problem> problems) {
    var now = List.copyOf(problems);
    if (!now.equals(nodeWarnings)) {
      nodeWarnings = now;
      updates.release();
    }
  }

  /**
   * Sets whether this cloud node is responsible for writing the status. A node that is not
   * responsible only tracks the objects.
   */
  public void leader(boolean now) {
    leader = now;
    updates.release();
  }

  @Override
  public boolean isLeader() {
    return leader;
  }

  /** Returns the error that prevents status updates, or empty if there is none. */
  public Optional<String> lastError() {
    return Optional.ofNullable(lastError).or(events::lastError);
  }

  @Override
  public boolean hasNewInput() {
    return !polledResponding.equals(responding()) || healthVersion() != polledHealthVersion;
  }

  private long healthVersion() {
    try {
      return currentIntent != null ? nodes.healthVersion().getAsLong() : polledHealthVersion;
    } catch (RuntimeException unavailable) {
      LOG.debug("failed to read the health of the nodes from the audit log", unavailable);
      return polledHealthVersion;
    }
  }

  private Set<String> responding() {
    var since = Instant.now().minus(UNRESPONSIVE_AFTER);
    return nodes.lastSeen().get().entrySet().stream()
        .filter(node -> node.getValue().isAfter(since))
        .map(Map.Entry::getKey)
        .collect(Collectors.toSet());
  }

  /**
   * Polls the nodes, writes the status changes that are due, and returns the time until the next
   * round.
   */
  @Override
  public Duration reconcile(boolean notified) throws IOException, InterruptedException {
    var responding = responding();
    if (notified || !responding.equals(polledResponding)) {
      pollBackoff = pollBackoff.reset();
    }
    polledResponding = responding;
    var intent = currentIntent;
    if (intent == null) {
      return pollBackoff.max();
    }
    polledHealthVersion = healthVersion();
    // A report that arrives during the poll would stall a Fabric that the poll still finds healthy.
    var report = rollout;
    var answer = nodes.diagnostics().apply(new DiagnosticsRequest.Checks(null));
    var poll = answer.replyIfOk(FabricHealth.class).orElse(null);
    var snapshot = Map.copyOf(objects);
    var calculator =
        new KubeStatusConditionCalculator(
            intent.withRejections(rejections).withNodeWarnings(nodeWarnings),
            snapshot.keySet(),
            poll,
            report);
    var found =
        debouncer.dueChanges(
            snapshot.values(),
            object -> MemberClusterConditions.addTo(calculator.of(object), object, clusterSet),
            now(),
            wallClock());
    // Batches can be hours apart, so each has its own connection.
    try (var api = new ServerSideApplier(access)) {
      ServerSideApplier.writeAll(found.changes(), this::isLeader, change -> write(api, change));
    }
    var next = now().plus(pollBackoff.pause());
    pollBackoff = pollBackoff.doubled();
    return Duration.between(now(), found.nextCheck().isBefore(next) ? found.nextCheck() : next);
  }

  @Override
  public void reportFailure(@Nullable Throwable failure) {
    lastError =
        failure == null
            ? null
            : "failed to write object status to the API server of %s, so it may be out of date: %s"
                .formatted(
                    access,
                    KubeApiConnectionConfig.describe(failure, KubeApiConnectionConfig.RBAC_FIX));
  }

  private void write(ServerSideApplier api, PendingKubeStatusUpdate change)
      throws IOException, InterruptedException {
    clock.sleep(WRITE_INTERVAL);
    var next = change.next();
    try {
      KubeConditionWriter.writeStatus(api, next);
    } catch (KubernetesClientException failed) {
      if (failed.getCode() != HttpURLConnection.HTTP_NOT_FOUND) {
        throw failed;
      }
      objects.remove(next.location(), change.before());
      return;
    }
    objects.computeIfPresent(
        next.location(),
        (_, known) ->
            known.uid().equals(next.uid()) ? known.withConditions(next.conditions()) : known);
    debouncer.recordWritten(change, now());
    for (var event : change.events()) {
      KubeConditionWriter.recordEvent(api, next, event.value());
    }
  }

  private Instant now() {
    return clock.instant();
  }

  private static Instant wallClock() {
    return Instant.now().truncatedTo(ChronoUnit.SECONDS);
  }
}

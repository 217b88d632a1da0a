// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.policy;

import io.selvedge.driver.BridgePortPodResolver;
import io.selvedge.driver.NetworkPolicyRuleTable;
import io.selvedge.driver.RunningPodLister;
import io.selvedge.model.Backoff;
import io.selvedge.model.EnumNames;
import io.selvedge.model.NodePods;
import io.selvedge.model.PodAddresses;
import io.selvedge.model.PodIdentity;
import io.selvedge.model.Problem;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.TextFormatting;
import io.selvedge.node.core.NodeAgentEffect;
import io.selvedge.node.core.NodeAgentInputEvent;
import io.selvedge.node.status.DriverOperationCounter;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.node.status.PolicyEnforcementState;
import io.selvedge.node.status.PolicyEnforcementState.Mode;
import io.selvedge.plan.CniConflist;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.policy.CompiledPolicyDelta;
import io.selvedge.plan.policy.PodBridgeAttachment;
import io.selvedge.plan.policy.PodByAddressResolver;
import io.selvedge.plan.policy.PolicyCompiler;
import io.selvedge.plan.policy.PolicyCompilerInputs;
import io.selvedge.plan.policy.PolicyNatAddressMapBuilder;
import io.selvedge.plan.service.RunningPod;
import io.selvedge.replication.policy.TrustedPolicies;
import io.selvedge.replication.trust.TrustedFabricView;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reconciles a host's network policy rules with the records and the local pods. It decides when the
 * node starts to enforce policies and when the port of a new pod opens, and it publishes the
 * addresses of the local pods.
 *
 * <p>The policy actor or the simulator passes in events and calls {@link #reconcile} when work is
 * due. Calls block. Only {@link #droppedPackets} may be called from another thread.
 */
public final class PolicyController {
  /** The component name under which faults and operations are reported. */
  public static final String COMPONENT = "policy";

  /** The longest time for which a new pod stays closed because its records may still arrive. */
  public static final long GRACE_MILLIS = 1_500;

  /** The time that the peers get to publish their addresses before running pods are filtered. */
  static final long MIN_ENABLE_MILLIS = 2_000;

  /** The longest time for which enabling waits for the peers' pods and for unidentified ports. */
  static final long MAX_ENABLE_MILLIS = 10_000;

  /** The longest time for which the first rules wait for the labels from the container runtime. */
  static final long RUNTIME_MILLIS = 3_000;

  /** The longest time for which a later change waits for those labels. */
  private static final long RUNTIME_CHANGE_MILLIS = 500;

  /** The time for which the container runtime is polled after its labels were last needed. */
  static final long RUNTIME_IDLE_MILLIS = 300_000;

  /** The time after which an unidentified port is reported. */
  private static final long UNIDENTIFIED_MILLIS = 10_000;

  /** The interval for verifying settings whose change causes no event, such as br_netfilter. */
  private static final long CHECK_MILLIS = 300_000;

  /** The interval for checking whether the host has become able to filter. */
  private static final long PROBLEM_CHECK_MILLIS = 10_000;

  private static final long NEVER = Long.MAX_VALUE;
  private static final String PORTS_WARNING = "policy-ports";
  private static final Logger LOG = LoggerFactory.getLogger(PolicyController.class);

  private final Dependencies deps;
  private final BridgePortTracker tracker;
  private final PolicyNatAddressMapBuilder substitutions = new PolicyNatAddressMapBuilder();

  /** The ports that are open, or that open with the next transaction. */
  private final Set<String> open = new HashSet<>();

  /** The time at which each port was identified. */
  private final Map<String, Long> firstSeen = new HashMap<>();

  /** The ports that this process opened for new pods. */
  private final Set<String> started = new HashSet<>();

  private final Set<String> unacknowledged = new TreeSet<>();
  private PolicyCompiler compiler = new PolicyCompiler();
  private Backoff backoff = Backoff.between(Duration.ofMillis(500), Duration.ofSeconds(10));
  private NodeAgentEffect.@Nullable UpdatePolicies desired;
  private Map<RecordSubjectId, PolicyCompilerInputs.NodeCidrs> nodes = Map.of();
  private @Nullable TrustedFabricView nodesView;
  private List<PodBridgeAttachment> attachments = List.of();
  private List<RunningPod> runningPods = List.of();
  private @Nullable PodAddresses published;
  private Mode mode = Mode.WAITING;
  private @Nullable Problem problem;
  private @Nullable String error;
  private @Nullable CniConflist conflist;

  /** Whether this process has decided to enforce, so that {@link #open} is complete. */
  private boolean active;

  private boolean marked;
  private boolean removed;
  private boolean podsRead;
  private boolean runningPodLacksLabels;
  private boolean synced;
  private long errors;
  private long needsPodsSince = NEVER;
  private long needsPodsUntil;
  private long enablingSince = NEVER;
  private long changedAtNanos = NEVER;
  private long checkAt = Long.MIN_VALUE;
  private long retryAt = Long.MIN_VALUE;
  private long due;

  /**
   * The dependencies of the {@link PolicyController}.
   *
   * @param core receives the addresses that the node publishes
   * @param nanos a monotonic clock in nanoseconds
   */
  public record Dependencies(
      NetworkPolicyRuleTable table,
      BridgePortPodResolver attachments,
      DriverOperationCounter ledger,
      NodeStatusRegistry statusRegistry,
      Consumer<NodeAgentInputEvent> core,
      InstantSource wallClock,
      LongSupplier nanos) {}

  public PolicyController(Dependencies deps) {
    this.deps = deps;
    this.tracker = new BridgePortTracker(deps.attachments());
    deps.ledger().register(COMPONENT);
  }

  /**
   * Updates the records and the plan.
   *
   * @param arrivedAtNanos the time at which the records arrived, on the controller's clock
   */
  @SuppressWarnings("ReferenceEquality") // unchanged policies are the same instance
  public void update(NodeAgentEffect.UpdatePolicies now, long arrivedAtNanos) {
    if (active && desired != null && desired.policies() != now.policies()) {
      changedAtNanos = Math.min(changedAtNanos, arrivedAtNanos);
    }
    desired = now;
  }

  /** Updates the pods of the container runtime. If they are null, the last labels stay valid. */
  public void updatePods(RunningPodLister.@Nullable Snapshot now) {
    runningPods = now == null ? runningPods : now.pods();
    podsRead = true;
  }

  /** Returns whether the caller must watch the running pods and call {@link #updatePods}. */
  public boolean needsPods() {
    return needsPodsSince != NEVER;
  }

  /** Makes the next reconcile pass read the ports of the bridge. */
  public void portsChanged() {
    tracker.markChanged();
  }

  /** Makes the next reconcile pass check whether another program has changed the rules. */
  public void checkDrift() {
    checkAt = Long.MIN_VALUE;
  }

  /** Returns the number of dropped packets by reason, or an empty map if it is unavailable. */
  public synchronized Map<String, Long> droppedPackets() {
    var packets = new TreeMap<String, Long>();
    try {
      if (active) {
        deps.table()
            .droppedPackets()
            .forEach((reason, count) -> packets.put(EnumNames.kebab(reason), count));
      }
    } catch (IOException unreadable) {
      LOG.debug("failed to read the drop counters of the network policies", unreadable);
    }
    return packets;
  }

  /**
   * Performs all work that is due. Returns the number of milliseconds until the next call is due if
   * no event occurs.
   */
  public synchronized long reconcile() {
    var update = desired;
    long now = TimeUnit.NANOSECONDS.toMillis(deps.nanos().getAsLong());
    if (update == null) {
      return CHECK_MILLIS;
    }
    var plan = update.plan();
    if (now < retryAt && mode == Mode.FAILED) {
      return retryAt - now;
    }
    due = now + CHECK_MILLIS;
    error = null;
    var previous = mode;
    try {
      mode = reconcile(update, plan, now);
    } catch (IOException failed) {
      error = "failed to apply the network policies: " + failed.getMessage();
      mode = Mode.FAILED;
      synced = false;
    }
    if (mode != previous && mode != Mode.FAILED) {
      LOG.info("network policy state changed: {}", mode.description());
    }
    if (error == null) {
      backoff = backoff.reset();
    } else {
      errors++;
      retryAt = now + backoff.pause().toMillis();
      backoff = backoff.doubled();
      wakeAt(retryAt);
    }
    report(update.policies(), plan.self(), now);
    return Math.max(1, due - now);
  }

  private Mode reconcile(NodeAgentEffect.UpdatePolicies update, NodeNetworkPlan plan, long now)
      throws IOException {
    var policies = update.policies();
    var snapshot = policies.snapshot();
    if (plan.cni().isEmpty()) {
      // A node that has lost its grant continues to isolate the pods that still run.
      if (plan.ownAddress() != null && deps.table().isEnforcing()) {
        remove();
      }
      return Mode.NO_PODS;
    }
    if (snapshot != null && !snapshot.enabled()) {
      // The addresses become outdated from now on.
      if (published != null || policies.podAddresses().containsKey(plan.self())) {
        publish(PodAddresses.WITHDRAWN);
      }
      remove();
      return Mode.DISABLED;
    }
    boolean enforced = active || deps.table().isEnforcing();
    if (snapshot == null && !policies.updating() && !enforced) {
      return Mode.WAITING;
    }
    removed = false;
    var network = Objects.requireNonNull(plan.cni().firstEntry()).getValue().resource();
    readPorts(network, policies, plan.self(), enforced, now);
    boolean hasPods = !attachments.isEmpty() || !tracker.ports().unidentified().isEmpty();
    if (snapshot == null || (!active && enforced && lacksPoliciesOfOpenPod(snapshot))) {
      if (snapshot != null) {
        publishAddresses(); // The node may subscribe to the pod's namespace only then.
      }
      if (hasPods && !enforced) {
        return Mode.WAITING;
      }
      // Existing rules are the last known policies, and remain in effect.
      deps.table().closePorts(network.bridge(), network.podCidrs());
      synced = false;
      return Mode.CLOSED;
    }
    boolean awaitsLabels = awaitsLabels(now);
    if (!awaitsLabels || (published != null && !published.withdrawn())) {
      publishAddresses();
    }
    if (!enforced && hasPods && (!isReadyToEnable(update, plan, now) || awaitsLabels)) {
      return Mode.WAITING;
    }
    if (awaitsLabels) {
      return active ? mode : Mode.ENFORCING;
    }
    if (!active) {
      enterRunningPods(enforced);
    }
    openNewPods(policies, snapshot, plan.self(), now);
    apply(update, network, plan.self(), now);
    acknowledge();
    return Mode.ENFORCING;
  }

  private boolean lacksPoliciesOfOpenPod(TrustedPolicies.Snapshot snapshot) {
    return attachments.stream()
        .filter(pod -> tracker.ports().acknowledged().contains(pod.hostInterface()))
        .anyMatch(pod -> snapshot.missing().contains(pod.namespace()));
  }

  private void remove() throws IOException {
    if (!removed) {
      deps.attachments().setEnforcing(false);
      recordOperations(deps.table().remove(), false, "network policies are not enforced");
      removed = true;
    }
    active = false;
    marked = false;
    problem = null;
    compiler = new PolicyCompiler();
    attachments = List.of();
    open.clear();
    firstSeen.clear();
    started.clear();
    unacknowledged.clear();
    stopWatchingPods();
    enablingSince = NEVER;
    changedAtNanos = NEVER;
    synced = false;
  }

  private void stopWatchingPods() {
    needsPodsSince = NEVER;
    podsRead = false;
    runningPods = List.of();
  }

  private void readPorts(
      CniConflist network,
      TrustedPolicies policies,
      RecordSubjectId self,
      boolean enforced,
      long now)
      throws IOException {
    if (!network.equals(conflist)) {
      conflist = network;
      tracker.markChanged();
      synced = false;
    }
    try {
      tracker.refresh(network, now);
    } catch (IOException failed) {
      if (!active) {
        throw failed;
      }
      error = "failed to list the pods, so new pods stay closed: " + failed.getMessage();
    }
    wakeAt(tracker.due());
    var own = policies.nodePods().get(self);
    var snapshot = policies.snapshot();
    boolean hasPolicies = snapshot != null && !snapshot.policies().isEmpty();
    var ports = new HashSet<String>();
    var named = new ArrayList<PodBridgeAttachment>();
    runningPodLacksLabels = false;
    for (var pod : tracker.ports().attachments()) {
      ports.add(pod.hostInterface());
      firstSeen.putIfAbsent(pod.hostInterface(), now);
      named.add(pod.name().isEmpty() ? withName(pod, own, enforced) : pod);
      if (pod.name().isEmpty() || (hasPolicies && PodByAddressResolver.listed(own, pod) == null)) {
        needsPodsSince = Math.min(needsPodsSince, now);
        needsPodsUntil = now + RUNTIME_IDLE_MILLIS;
        runningPodLacksLabels |= !active || open.contains(pod.hostInterface());
      }
    }
    if (needsPods() && now >= needsPodsUntil) {
      stopWatchingPods();
    }
    attachments = named;
    open.retainAll(ports);
    started.retainAll(ports);
    unacknowledged.retainAll(ports);
    firstSeen.keySet().retainAll(ports);
  }

  /**
   * Names an anonymous attachment by its address. The addresses in the authority's list may be
   * outdated, so they identify only pods that were running before.
   */
  private PodBridgeAttachment withName(
      PodBridgeAttachment pod, @Nullable NodePods own, boolean enforced) {
    var port = pod.hostInterface();
    for (var running : runningPods) {
      if (!Collections.disjoint(running.addresses(), pod.addresses())) {
        return pod.withName(running.namespace(), running.name());
      }
    }
    var opened = active ? open : tracker.ports().acknowledged();
    boolean isNew = started.contains(port) || (enforced && !opened.contains(port));
    List<PodIdentity> listed =
        own == null || isNew
            ? List.of()
            : own.pods().values().stream()
                .filter(each -> !Collections.disjoint(each.addresses(), pod.addresses()))
                .toList();
    return listed.size() == 1
        ? pod.withName(listed.getFirst().namespace(), listed.getFirst().name())
        : pod;
  }

  /**
   * Returns whether the rules must wait for the first response of the container runtime. A running
   * pod whose labels are unknown would be isolated by policies that do not select it.
   */
  private boolean awaitsLabels(long now) {
    if (podsRead || !runningPodLacksLabels) {
      return false;
    }
    return isBefore(now, needsPodsSince + (active ? RUNTIME_CHANGE_MILLIS : RUNTIME_MILLIS));
  }

  /** Returns whether the node knows enough to filter running pods without losing packets. */
  private boolean isReadyToEnable(
      NodeAgentEffect.UpdatePolicies update, NodeNetworkPlan plan, long now) {
    var known = update.policies().nodePods();
    if (!known.containsKey(plan.self())) {
      return false;
    }
    enablingSince = Math.min(enablingSince, now);
    var grants = nodes(update.view(), plan.self());
    // With a manifest directory, only the peers provide the addresses of their pods.
    boolean hasAddresses = Objects.requireNonNull(update.policies().snapshot()).listsAllPods();
    var reported = update.policies().podAddresses();
    boolean complete =
        !update.policies().updating()
            && tracker.ports().unidentified().isEmpty()
            && plan.peers().keySet().stream()
                .allMatch(peer -> {
                  var grant = grants.get(peer);
                  return grant == null
                      || !grant.edge()
                      || (known.containsKey(peer) && (hasAddresses || reported.containsKey(peer)));
                });
    return !isBefore(now, enablingSince + (complete ? MIN_ENABLE_MILLIS : MAX_ENABLE_MILLIS));
  }

  /** Marks the ports as open that pass packets now, so that their connections are untouched. */
  private void enterRunningPods(boolean enforced) {
    for (var pod : attachments) {
      var port = pod.hostInterface();
      if (tracker.ports().acknowledged().contains(port)) {
        open.add(port);
      } else if (!enforced) {
        open.add(port);
        unacknowledged.add(port);
      }
    }
    active = true;
    // If the agent stops after the ports are closed, the next process must find these open.
    acknowledge();
  }

  private void openNewPods(
      TrustedPolicies policies, TrustedPolicies.Snapshot snapshot, RecordSubjectId self, long now) {
    var own = policies.nodePods().get(self);
    var ready = new ArrayList<PodBridgeAttachment>();
    for (var pod : attachments) {
      if (!open.contains(pod.hostInterface()) && !snapshot.lacks(pod.namespace())) {
        long since = firstSeen.getOrDefault(pod.hostInterface(), now);
        boolean known =
            PodByAddressResolver.listed(own, pod) != null
                || (!snapshot.listsAllPods() && own != null);
        if ((known && !policies.updating()) || !isBefore(now, since + GRACE_MILLIS)) {
          ready.add(pod);
        }
      }
    }
    if (ready.isEmpty()) {
      return;
    }
    try {
      deps.table()
          .forgetConnections(ready.stream().flatMap(pod -> pod.addresses().stream()).toList());
    } catch (IOException failed) {
      error =
          "failed to delete the old connections of new pods, so these pods stay closed: "
              + failed.getMessage();
      return;
    }
    for (var pod : ready) {
      open.add(pod.hostInterface());
      started.add(pod.hostInterface());
      unacknowledged.add(pod.hostInterface());
    }
  }

  private void apply(
      NodeAgentEffect.UpdatePolicies update, CniConflist network, RecordSubjectId self, long now)
      throws IOException {
    var inputs =
        new PolicyCompilerInputs(
            self,
            nodes(update.view(), self),
            update.policies(),
            attachments.stream().filter(pod -> open.contains(pod.hostInterface())).toList(),
            runningPods,
            substitutions.find(update.view(), update.plan(), update.services()));
    var change = compiler.update(inputs);
    boolean drifted = synced && now >= checkAt && !deps.table().isUntouched();
    if (!synced || drifted || !tryApply(change)) {
      recordOperations(
          deps.table().sync(network.bridge(), network.podCidrs(), compiler.resources()),
          drifted,
          "all network policies");
      synced = true;
      problem = deps.table().problem();
    }
    if (now >= checkAt) {
      checkAt = now + (problem == null ? CHECK_MILLIS : PROBLEM_CHECK_MILLIS);
    }
    wakeAt(checkAt);
    if (changedAtNanos != NEVER && !change.isEmpty()) {
      deps.statusRegistry().policyLatencies().add(deps.nanos().getAsLong() - changedAtNanos);
    }
    changedAtNanos = NEVER;
  }

  private boolean tryApply(CompiledPolicyDelta change) {
    try {
      if (!change.isEmpty()) {
        recordOperations(deps.table().change(change), false, "policies or pods changed");
      }
      return true;
    } catch (IOException failed) {
      LOG.debug("failed to change the policy rules; resyncing all of them", failed);
      return false;
    }
  }

  /** Persists the open ports for the next process, and lets the CNI plugin return. */
  private void acknowledge() {
    try {
      for (var port : List.copyOf(unacknowledged)) {
        if (started.contains(port)) {
          deps.attachments().announce(port);
        }
        deps.attachments().acknowledge(port);
        unacknowledged.remove(port);
      }
      if (!marked) {
        deps.attachments().setEnforcing(true);
        marked = true;
      }
    } catch (IOException failed) {
      error = "failed to write the attachment files of the pods: " + failed.getMessage();
    }
  }

  private void publishAddresses() {
    var entries =
        attachments.stream()
            .filter(pod -> !pod.name().isEmpty() && !pod.addresses().isEmpty())
            .map(pod -> new PodAddresses.Entry(pod.id(), pod.uid(), pod.addresses()))
            .sorted(Comparator.comparing(PodAddresses.Entry::pod))
            .toList();
    publish(new PodAddresses(entries));
  }

  /**
   * Passes the addresses to the record replica, which signs only a difference. The replica needs
   * them even if the stored records match, because it must correct an outdated record that a peer
   * returns after this node has lost its disk.
   */
  private void publish(PodAddresses addresses) {
    if (!addresses.equals(published)) {
      published = addresses;
      deps.core().accept(new NodeAgentInputEvent.LocalRecordChanged(addresses));
    }
  }

  private void report(TrustedPolicies policies, RecordSubjectId self, long now) {
    var closed = new HashSet<String>();
    var labels = new HashMap<String, Map<String, String>>();
    int isolated = 0;
    boolean filtering = mode != Mode.WAITING && mode != Mode.DISABLED && mode != Mode.NO_PODS;
    if (filtering) {
      closed.addAll(tracker.ports().unidentified());
      var own = policies.nodePods().get(self);
      for (var pod : attachments) {
        var port = pod.hostInterface();
        boolean selected = pod.addresses().stream().anyMatch(compiler::isFiltered);
        isolated += selected ? 1 : 0;
        if (!(active ? open : tracker.ports().acknowledged()).contains(port)) {
          closed.add(port);
        }
        if (PodByAddressResolver.listed(own, pod) == null) {
          runningPods.stream()
              .filter(each -> !each.labels().isEmpty() && each.id().equals(pod.id()))
              .forEach(each -> labels.put(pod.id(), each.labels()));
        }
      }
    }
    var status = deps.statusRegistry();
    status.publish(
        new PolicyEnforcementState(mode, policies, attachments, closed, labels, isolated, errors));
    var snapshot = policies.snapshot();
    var waiting =
        attachments.stream()
            .filter(pod -> snapshot != null && snapshot.missing().contains(pod.namespace()))
            .filter(pod ->
                !isBefore(
                    now, firstSeen.getOrDefault(pod.hostInterface(), now) + UNIDENTIFIED_MILLIS))
            .map(PodBridgeAttachment::id)
            .toList();
    // A host that lacks a kernel feature is faulty only if a policy selects one of its pods.
    var reported =
        isolated > 0 || problem == null ? problem : problem.withSeverity(Problem.Severity.WARNING);
    if (error != null) {
      reported = Problem.error(error);
    } else if (mode == Mode.CLOSED && !closed.isEmpty()) {
      reported = Problem.error(mode.description());
    } else if (filtering && !waiting.isEmpty()) {
      reported =
          Problem.error(
              "the policies for the pods %s have not arrived, so new pods among them are blocked"
                  .formatted(TextFormatting.abbreviate(waiting, 3)),
              "restore the site's connection to the cloud");
    }
    status.problems().set(COMPONENT, reported);
    var unidentified = new TreeSet<>(tracker.unidentifiedFor(UNIDENTIFIED_MILLIS, now));
    if (!filtering || unidentified.isEmpty()) {
      status.problems().clear(PORTS_WARNING);
    } else {
      status
          .problems()
          .set(
              PORTS_WARNING,
              Problem.warning(
                      "the bridge ports %s are closed because their pods are unknown"
                          .formatted(TextFormatting.abbreviate(unidentified, 3)),
                      "set cni.bin-dir to the runtime's plugin directory, and restart those pods")
                  .withDetails("this is normal while a pod starts"));
    }
  }

  @SuppressWarnings("ReferenceEquality") // an unchanged view is the same instance
  private Map<RecordSubjectId, PolicyCompilerInputs.NodeCidrs> nodes(
      TrustedFabricView view, RecordSubjectId self) {
    if (view != nodesView) {
      nodes = PolicyCompilerInputs.nodes(self, view, nodesView, nodes);
      nodesView = view;
    }
    return nodes;
  }

  /** Returns whether a deadline is in the future, and if so schedules a pass for it. */
  private boolean isBefore(long now, long deadline) {
    if (now < deadline) {
      wakeAt(deadline);
    }
    return now < deadline;
  }

  private void wakeAt(long millis) {
    due = Math.min(due, millis);
  }

  private void recordOperations(int operations, boolean drift, String cause) {
    if (operations > 0) {
      deps.ledger().add(COMPONENT, operations, drift, cause, deps.wallClock().instant());
    }
  }
}

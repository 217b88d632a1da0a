// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.services;

import io.selvedge.driver.RunningPodLister;
import io.selvedge.driver.ServiceLoadBalancerTable;
import io.selvedge.model.Backoff;
import io.selvedge.model.LocalServicePods;
import io.selvedge.model.Payload;
import io.selvedge.model.PeerLatencies;
import io.selvedge.model.Problem;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordType;
import io.selvedge.node.core.NodeAgentEffect;
import io.selvedge.node.core.NodeAgentInputEvent;
import io.selvedge.node.status.DriverOperationCounter;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.paths.PathHealth;
import io.selvedge.plan.PeerTunnelPlan;
import io.selvedge.plan.service.EndpointReachabilitySnapshot;
import io.selvedge.plan.service.LocalPodReporter;
import io.selvedge.plan.service.PeerHealthFlapDamper;
import io.selvedge.plan.service.ServiceDnsSnapshot;
import io.selvedge.plan.service.ServiceExporter;
import io.selvedge.plan.service.ServiceFrontendPlanner;
import io.selvedge.plan.service.ServiceLoadBalancingPlanner.HealthCheckResponse;
import io.selvedge.replication.service.TrustedServices;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reconciles a host's service rules with the records and the probe results. Also publishes which
 * pods run on the node, the latency to its peers and, on a connector, the exported Services.
 *
 * <p>The services actor or the simulator passes in events and calls {@link #reconcile} when work is
 * due. Calls block. Not thread-safe.
 */
public final class ServiceController {
  /** The component name under which service faults and operations are reported. */
  public static final String COMPONENT = "services";

  public static final String PROXY_WARNING = "kube-proxy";

  /** The component name of the warning about Services that do not fully work on this node. */
  private static final String UNSERVED = "service-addresses";

  /** The component name of the warning about global Services that cannot be exported. */
  private static final String UNEXPORTED = "service-exports";

  private static final Logger LOG = LoggerFactory.getLogger(ServiceController.class);
  private static final long CONFLICT_CHECK_MILLIS = 30_000;

  /**
   * The time after startup, in milliseconds, during which peer latencies are measured before they
   * are first published.
   */
  private static final long WARM_UP_MILLIS = 10_000;

  /** The maximum number of peer latencies, which is the number that fits in one record. */
  private static final int LINKS_MAX = 200;

  private final Dependencies deps;
  private final PeerHealthFlapDamper links = new PeerHealthFlapDamper();
  private final Map<RecordType, Payload> published = new HashMap<>();
  private final long started;
  private final ServiceExporter exporter;
  private Backoff backoff = Backoff.between(Duration.ofMillis(500), Duration.ofSeconds(10));
  private NodeAgentEffect.@Nullable UpdateServices desired;
  private RunningPodLister.@Nullable Snapshot pods;
  private boolean podsRead;
  private @Nullable ServiceFrontendPlanner frontends;
  private @Nullable LocalPodReporter podReporter;

  private RulesState rulesState = RulesState.UNKNOWN;
  private long retryAt;
  private long conflictCheckAt;

  /** The known state of the service rules on the host. */
  private enum RulesState {
    UNKNOWN,
    DRIFT_SUSPECTED,
    APPLIED,
    REMOVED
  }

  /**
   * The dependencies of the {@link ServiceController}.
   *
   * @param rulesEnabled whether the node programs service rules; it publishes its pods in either
   *     case
   * @param core receives the payloads that the node publishes in its own records
   * @param dns receives the data for DNS responses, before the slower rule update
   * @param millis a monotonic clock in milliseconds
   */
  public record Dependencies(
      boolean rulesEnabled,
      ServiceLoadBalancerTable table,
      DriverOperationCounter ledger,
      NodeStatusRegistry statusRegistry,
      Consumer<NodeAgentInputEvent> core,
      Consumer<ServiceDnsSnapshot> dns,
      InstantSource wallClock,
      LongSupplier millis) {}

  public ServiceController(Dependencies deps) {
    this.deps = deps;
    this.started = deps.millis().getAsLong();
    this.retryAt = started;
    this.exporter = new ServiceExporter(started);
    this.conflictCheckAt = started;
    deps.ledger().register(COMPONENT);
  }

  public void update(NodeAgentEffect.UpdateServices now) {
    desired = now;
    links.probed(now.peers(), deps.millis().getAsLong());
  }

  /** Updates the list of running pods. Null means that the list is unavailable. */
  public void updatePods(RunningPodLister.@Nullable Snapshot now) {
    pods = now;
    podsRead = true;
  }

  /**
   * Checks whether another program may have changed the rules, and if so makes the next reconcile
   * pass verify all of them.
   */
  public void checkDrift() {
    try {
      if (rulesState == RulesState.APPLIED && !deps.table().isUntouched()) {
        rulesState = RulesState.DRIFT_SUSPECTED;
      }
    } catch (IOException failed) {
      rulesState = RulesState.DRIFT_SUSPECTED;
    }
  }

  /**
   * Returns whether there are services and this node manages its pods' network, so that the running
   * pods need to be watched.
   */
  public boolean isServing() {
    return desired != null && !desired.services().isEmpty() && !desired.plan().cni().isEmpty();
  }

  /** Returns whether this node has lost its connection to the cloud, that is, to all connectors. */
  public boolean isOffline() {
    var now = desired;
    var own = now == null ? null : now.view().nodeGrant(now.plan().self());
    if (now == null || own == null || own.isConnector()) {
      return false;
    }
    var known =
        now.plan().peers().values().stream()
            .filter(peer -> peer.kind() == PeerTunnelPlan.PeeringReason.CONNECTOR)
            .flatMap(peer -> Stream.ofNullable(now.peers().get(peer.peer())))
            .map(PeerHealthFlapDamper.ProbeResult::health)
            .filter(health -> health != PathHealth.UNKNOWN)
            .toList();
    return known.isEmpty()
        ? now.view().pods(now.plan().self()).disconnected()
        : known.stream().allMatch(PathHealth.DOWN::equals);
  }

  /**
   * Performs all work that is due. Returns the number of milliseconds until the next call is due if
   * no event occurs.
   */
  public long reconcile() {
    var now = desired;
    long millis = deps.millis().getAsLong();
    if (now == null) {
      return CONFLICT_CHECK_MILLIS;
    }
    var peerLinks = links.at(millis);
    var inputs =
        new ServiceDnsSnapshot(now.services(), now.view(), now.plan(), peerLinks, now.exports());
    deps.dns().accept(inputs);
    publishExports(inputs, now, millis);
    var previous = frontends == null ? null : frontends.locality();
    var locality =
        now.services().isEmpty()
            ? null
            : EndpointReachabilitySnapshot.of(now.view(), now.plan(), peerLinks, previous);
    locality = locality == null ? null : locality.withExports(now.exports());
    long due = Math.min(links.due(millis), reconcileRules(now.services(), locality, millis));
    due = Math.min(due, exporter.due());
    deps.statusRegistry().problems().set(UNSERVED, frontends == null ? null : frontends.warning());
    if (locality != null) {
      due =
          Math.min(
              due, Math.min(publishPods(now, locality, millis), publishLatencies(now, millis)));
    }
    deps.statusRegistry()
        .publish(
            new NodeStatusRegistry.ServiceRuleInputs(
                now.services(), locality, pods == null ? "" : pods.source(), inputs));
    return Math.clamp(due - millis, 1, CONFLICT_CHECK_MILLIS);
  }

  /**
   * Returns the responses to the health checks of load balancers. While the rules cannot be
   * applied, the node reports no endpoints, so that it receives no traffic.
   */
  List<HealthCheckResponse> healthChecks() {
    var planned = frontends == null ? List.<HealthCheckResponse>of() : frontends.healthChecks();
    return rulesState == RulesState.UNKNOWN
        ? planned.stream()
            .map(each -> new HealthCheckResponse(each.service(), each.port(), 0))
            .toList()
        : planned;
  }

  private long reconcileRules(
      TrustedServices services, @Nullable EndpointReachabilitySnapshot locality, long millis) {
    try {
      if (rulesState == RulesState.UNKNOWN && millis < retryAt) {
        return retryAt;
      }
      if (locality == null || !deps.rulesEnabled()) {
        remove();
      } else {
        applyRules(services, locality);
        checkForConflict(millis);
      }
      backoff = backoff.reset();
      deps.statusRegistry().problems().clear(COMPONENT);
      return conflictCheckAt > millis ? conflictCheckAt : millis + CONFLICT_CHECK_MILLIS;
    } catch (IOException failed) {
      deps.statusRegistry()
          .problems()
          .set(
              COMPONENT,
              Problem.error("failed to apply the service rules: " + failed.getMessage()));
      rulesState = RulesState.UNKNOWN;
      retryAt = millis + backoff.pause().toMillis();
      backoff = backoff.doubled();
      return retryAt;
    }
  }

  private void remove() throws IOException {
    frontends = null;
    if (rulesState != RulesState.REMOVED) {
      recordOperations(deps.table().remove(), false, "no service rules are needed");
      deps.statusRegistry().problems().clear(PROXY_WARNING);
      rulesState = RulesState.REMOVED;
    }
  }

  private void applyRules(TrustedServices services, EndpointReachabilitySnapshot locality)
      throws IOException {
    var change =
        frontends == null || rulesState != RulesState.APPLIED
            ? null
            : frontends.next(services, locality);
    if (change == null || !tryApply(change)) {
      var all = new ServiceFrontendPlanner(services, locality);
      frontends = all;
      recordOperations(
          deps.table().sync(locality.baseConfig(), all::forEach),
          rulesState == RulesState.DRIFT_SUSPECTED,
          "all services");
      rulesState = RulesState.APPLIED;
    }
  }

  private boolean tryApply(ServiceFrontendPlanner.Change change) {
    try {
      if (!change.isEmpty()) {
        var first = (change.after().isEmpty() ? change.before() : change.after()).getFirst();
        recordOperations(
            deps.table().change(change.before(), change.after()), false, first.service());
      }
      return true;
    } catch (IOException failed) {
      LOG.debug(
          "failed to apply an incremental change to the service table; resyncing the whole table",
          failed);
      return false;
    }
  }

  private void recordOperations(int operations, boolean drift, String cause) {
    if (operations > 0) {
      LOG.atDebug()
          .addKeyValue("cause", cause)
          .addKeyValue("operations", operations)
          .log(COMPONENT);
      deps.ledger().add(COMPONENT, operations, drift, cause, deps.wallClock().instant());
    }
  }

  private void checkForConflict(long millis) throws IOException {
    if (millis >= conflictCheckAt) {
      conflictCheckAt = millis + CONFLICT_CHECK_MILLIS;
      deps.statusRegistry().problems().set(PROXY_WARNING, deps.table().conflictingProxy());
    }
  }

  private void publishExports(
      ServiceDnsSnapshot inputs, NodeAgentEffect.UpdateServices now, long millis) {
    var parts = exporter.next(inputs, now.peers(), millis);
    if (parts != null) {
      deps.core().accept(new NodeAgentInputEvent.LocalExportsChanged(parts));
    }
    deps.statusRegistry().problems().set(UNEXPORTED, exporter.warning());
  }

  private long publishPods(
      NodeAgentEffect.UpdateServices now, EndpointReachabilitySnapshot locality, long millis) {
    if (!podsRead) {
      return Long.MAX_VALUE;
    }
    var self = now.plan().self();
    var inView = now.view().pods(self);
    if (podReporter == null) {
      podReporter = new LocalPodReporter(self, inView, millis);
    }
    if (pods == null) {
      podReporter.pause();
    }
    var own =
        pods == null
            ? LocalServicePods.NONE
            : podReporter.next(
                now.services(),
                pods.pods(),
                locality.baseConfig().pods(),
                isOffline(),
                millis,
                deps.wallClock().instant().getEpochSecond());
    publish(own, inView);
    return podReporter.due();
  }

  /**
   * Publishes the latencies to Community peers. Paths to and from connectors are omitted, because a
   * connector has too many peers and each peer measures its own path to the connector.
   */
  private long publishLatencies(NodeAgentEffect.UpdateServices now, long millis) {
    if (millis < started + WARM_UP_MILLIS) {
      return started + WARM_UP_MILLIS;
    }
    var distances = new TreeMap<RecordSubjectId, Integer>();
    var own = now.view().nodeGrant(now.plan().self());
    boolean inCommunity = own == null || !own.communities().isEmpty();
    for (var peer : inCommunity ? now.plan().peers().values() : List.<PeerTunnelPlan>of()) {
      var probed = now.peers().get(peer.peer());
      if (peer.kind() == PeerTunnelPlan.PeeringReason.COMMUNITY
          && probed != null
          && probed.distance() > 0
          && distances.size() < LINKS_MAX) {
        distances.put(peer.peer(), probed.distance());
      }
    }
    publish(new PeerLatencies(distances), now.view().latencies(now.plan().self()));
    return Long.MAX_VALUE;
  }

  /**
   * Publishes a payload in one of this node's own records, unless the payload equals the last
   * published value. A node whose payload has always been empty therefore writes no record.
   */
  private void publish(Payload now, Payload inView) {
    if (!now.equals(published.getOrDefault(now.type(), inView))) {
      published.put(now.type(), now);
      deps.core().accept(new NodeAgentInputEvent.LocalRecordChanged(now));
    }
  }
}

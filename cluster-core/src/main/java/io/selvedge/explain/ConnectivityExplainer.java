// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.explain;

import io.selvedge.explain.ConnectivityExplanation.CheckOutcome;
import io.selvedge.explain.ConnectivityExplanation.CheckResult;
import io.selvedge.explain.ConnectivityExplanation.Requirement;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.TextFormatting;
import io.selvedge.paths.HealthProbeHistory;
import io.selvedge.paths.IkeSa;
import io.selvedge.paths.PathHealth;
import io.selvedge.paths.PeerHealth;
import io.selvedge.paths.PeerHealth.FailureStage;
import io.selvedge.paths.PeerHealth.Fault;
import io.selvedge.paths.PeerPath;
import io.selvedge.paths.PeerPath.PathType;
import io.selvedge.plan.ConnectorRanker;
import io.selvedge.plan.PacketFilterResource.AllowedCidrPair;
import io.selvedge.plan.PeerTunnelPlan;
import io.selvedge.plan.PeerTunnelPlan.IkeDaemon;
import io.selvedge.plan.PlanEntryExplanation;
import io.selvedge.replication.trust.TrustedFabricView;
import io.selvedge.replication.trust.TrustedFabricView.TrustedPayload;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Diagnoses connectivity from the local node to another node, using only the local node's state.
 */
public final class ConnectivityExplainer {
  private final ConnectivityExplainerInputs context;
  private final TrustedPayload<NodeGrant> here;
  private final TrustedPayload<NodeGrant> there;
  private final @Nullable PeerTunnelPlan peer;
  private final @Nullable PeerTunnelPlan connector;
  private final List<CheckResult> links = new ArrayList<>();

  private ConnectivityExplainer(
      ConnectivityExplainerInputs context,
      TrustedPayload<NodeGrant> here,
      RecordSubjectId target,
      TrustedPayload<NodeGrant> there) {
    this.context = context;
    this.here = here;
    this.there = there;
    this.connector =
        context.plan().peers().values().stream()
            .filter(each -> isConnector(context, each.peer()))
            .filter(each ->
                !context.plan().isForwarding()
                    || !there.payload().isEdge()
                    || ConnectorRanker.forReaching(target, context.view()).indexOf(each.peer())
                        == 0)
            .min(Comparator.comparing(each -> isStandby(context, each)))
            .orElse(null);
    // Nodes that are not peers are reached through the connector.
    this.peer = context.plan().peers().getOrDefault(target, connector);
  }

  /**
   * Checks each requirement for traffic from the local node to the target node.
   *
   * @param target the node's name, subject or fabric address, or the address of a pod on the node
   * @throws IllegalArgumentException if the target is the local node
   */
  public static ConnectivityExplanation explain(
      ConnectivityExplainerInputs context, String target) {
    var self = context.plan().self();
    var here = context.view().grant(self);
    if (here == null) {
      return missingGrant(
          self.toString(),
          target,
          "this node has no admission record (grant): the grant has not arrived yet,"
              + " or the node's key was revoked",
          "enroll the node with 'selvedge enroll node' on a cloud node, or wait until it"
              + " has synchronized with a cloud node");
    }
    var name = here.payload().name();
    var found = find(context.view(), target);
    var there = found == null ? null : context.view().grant(found);
    if (found == null || there == null) {
      return missingGrant(
          name,
          target,
          ("%s has no grant for %s (a grant is a node's admission record): the two"
                  + " nodes share no Community, or the grant has not arrived yet")
              .formatted(name, target),
          "run this command on a cloud node, which stores the admission records"
              + " (grants) of all nodes");
    }
    if (found.equals(self)) {
      throw new IllegalArgumentException(
          ("%s refers to the local node %s: traffic between pods on the"
                  + " same node does not use a tunnel")
              .formatted(target, name));
    }
    return new ConnectivityExplainer(context, here, found, there).runChecks();
  }

  /**
   * Returns the grant and Community checks for two nodes, which can be evaluated from records
   * without querying either node. The view must contain the grants of both nodes.
   */
  public static List<CheckResult> checkRecords(
      TrustedFabricView view, RecordSubjectId from, RecordSubjectId to) {
    var here = Objects.requireNonNull(view.grant(from));
    var there = Objects.requireNonNull(view.grant(to));
    var grantCheck = grantCheck(here, there);
    if (here.payload().podCidrs().isEmpty() || there.payload().podCidrs().isEmpty()) {
      return List.of(grantCheck);
    }
    var allowed =
        new CheckResult(
            Requirement.COMMUNITY,
            CheckOutcome.OK,
            "the admission records (grants) of both nodes allow traffic between their pods",
            grantCheck.records(),
            "");
    return List.of(grantCheck, DeniedTrafficExplainer.of(view, from, to).orElse(allowed));
  }

  private static CheckResult grantCheck(
      TrustedPayload<NodeGrant> here, TrustedPayload<NodeGrant> there) {
    return new CheckResult(
        Requirement.GRANT,
        CheckOutcome.OK,
        "%s has %s, %s has %s".formatted(name(here), pods(here), name(there), pods(there)),
        List.of(here.record(), there.record()),
        "");
  }

  private static ConnectivityExplanation missingGrant(
      String from, String to, String message, String fix) {
    return new ConnectivityExplanation(
        from,
        to,
        List.of(new CheckResult(Requirement.GRANT, CheckOutcome.FAILED, message, List.of(), fix)));
  }

  private static boolean isStandby(ConnectivityExplainerInputs context, PeerTunnelPlan connector) {
    var path = context.paths().get(connector.name());
    return path != null && path.details().standby();
  }

  private static boolean isConnector(ConnectivityExplainerInputs context, RecordSubjectId node) {
    var grant = context.view().nodeGrant(node);
    return grant != null && grant.isConnector();
  }

  /**
   * Resolves user input to a node, or returns null if no grant in the view matches.
   *
   * @param target a node's name, subject or fabric address, or the address of a pod on the node
   */
  public static @Nullable RecordSubjectId find(TrustedFabricView view, String target) {
    var address = address(target);
    for (var grant : view.grants().entrySet()) {
      var payload = grant.getValue().payload();
      boolean matches =
          address == null
              ? payload.name().equals(target) || grant.getKey().toString().equals(target)
              : payload.fabricAddress().equals(address) || address.isWithin(payload.podCidrs());
      if (matches) {
        return grant.getKey();
      }
    }
    return null;
  }

  /**
   * Parses the text as an IP address, or returns null if it is not one, for example because it is a
   * node name.
   */
  public static @Nullable IpAddress address(String text) {
    try {
      return IpAddress.parse(text);
    } catch (IllegalArgumentException name) {
      return null;
    }
  }

  private ConnectivityExplanation runChecks() {
    links.add(grantCheck(here, there));
    if (checkCommunity() && path()) {
      checkIke();
      var allowed = allowReason();
      step(
          Requirement.FILTER,
          FailureStage.FIREWALL,
          "filter",
          new PlanEntryExplanation(
              "no local firewall drops the probes",
              allowed == null ? List.of() : allowed.records()));
      step(
          Requirement.ROUTE,
          FailureStage.ROUTE,
          "routes",
          new PlanEntryExplanation(routes(), nextHop().reason().records()));
      checkProbes();
    }
    return new ConnectivityExplanation(name(here), name(there), links);
  }

  private boolean checkCommunity() {
    var why = allowReason();
    if (why != null) {
      addPassed(Requirement.COMMUNITY, why.rule(), why.records());
      return true;
    }
    if (here.payload().podCidrs().isEmpty() || there.payload().podCidrs().isEmpty()) {
      addPassed(
          Requirement.COMMUNITY,
          "one of the nodes has no pods, so only node-to-node traffic applies",
          List.of());
      return true;
    }
    links.add(DeniedTrafficExplainer.failedCheck(context.view(), context.plan().self(), subject()));
    return false;
  }

  /**
   * Returns the reason why traffic between the pods of the two nodes is allowed, or null if it is
   * not allowed.
   */
  private @Nullable PlanEntryExplanation allowReason() {
    for (var from : here.payload().podCidrs()) {
      for (var to : there.payload().podCidrs()) {
        if (from.hasFamilyOf(to)) {
          var planned = context.plan().filter().get(new AllowedCidrPair(from, to).key());
          if (planned != null) {
            return planned.reason();
          }
        }
      }
    }
    var settings = context.view().settings();
    return settings != null
            && settings.payload().cloud().usesForeignCni(here.payload())
            && !here.payload().isIsolatedFrom(there.payload())
        ? new PlanEntryExplanation("cloud access is allowed by default", List.of(settings.record()))
        : null;
  }

  private boolean path() {
    if (peer == null) {
      addBroken(
          Requirement.PATH,
          "no connector is known and there is no direct path",
          List.of(),
          "add a connector to the Fabric resource and check that its node is enrolled");
      return false;
    }
    var path = context.paths().get(peer.name());
    var planned = peer.reason();
    if (path == null) {
      addUnknown(
          Requirement.PATH, "planned but not attempted yet: " + planned.rule(), planned.records());
    } else if (path.state() == PeerPath.State.UP) {
      var relayFallback = path.type() == PathType.RELAY ? relayFallback() : null;
      add(
          Requirement.PATH,
          relayFallback == null ? CheckOutcome.OK : CheckOutcome.DEGRADED,
          "%s for %s; %s"
              .formatted(
                  describePath(path),
                  age(path.sinceMillis()),
                  relayFallback == null ? planned.rule() : relayFallback),
          planned.records(),
          "");
    } else {
      var own = fault();
      var cause = own != null && own.step() == FailureStage.NODE ? own.text() : null;
      addBroken(
          Requirement.PATH,
          "no path for %s; %s"
              .formatted(age(path.sinceMillis()), cause == null ? planned.rule() : cause),
          planned.records(),
          cause == null ? missingTunnelCause() : "");
    }
    return true;
  }

  /**
   * Returns the reason why traffic uses the relay although a direct path is planned, or null if
   * there is no such fallback.
   */
  private @Nullable String relayFallback() {
    var fault = fault();
    return fault != null && fault.step() == FailureStage.RELAYED ? fault.text() : null;
  }

  private String describePath(PeerPath path) {
    return switch (path.type()) {
      case DIRECT -> "direct";
      case LAN -> "direct over the LAN";
      case RELAY -> "relayed through " + (nextHop().equals(peer) ? "the fabric" : nextHop().name());
      case NONE -> "no path";
    };
  }

  /**
   * Returns the diagnosed cause of the missing tunnel, or a hint to retry while the diagnosis is
   * still running. The method does not guess a cause, because a wrong guess such as "the peer is
   * down" would make the operator investigate the wrong host.
   */
  private String missingTunnelCause() {
    var health = health();
    var fault = health == null || health.health() != PathHealth.DOWN ? null : health.fault();
    return fault == null || fault.equals(Fault.DIAGNOSING)
        ? ConnectivityExplanation.DIAGNOSIS_PENDING
        : fault.text();
  }

  private void checkIke() {
    var nextHop = nextHop();
    var path = context.paths().get(nextHop.name());
    var records = nextHop.reason().records();
    var fault =
        context
            .faults()
            .getOrDefault(
                endToEnd() == null ? "" : "ipsec-end-to-end",
                context
                    .faults()
                    .get(nextHop.daemon() == IkeDaemon.RELAY ? "ipsec" : "ipsec-direct"));
    if (path != null && path.state() == PeerPath.State.UP) {
      var description =
          "IKE SA %s with %s".formatted(TextFormatting.join(", ", path.ikeIds()), nextHop.name());
      if (fault == null) {
        addPassed(Requirement.IKE, description, records);
      } else {
        add(Requirement.IKE, CheckOutcome.DEGRADED, description + "; " + fault, records, "");
      }
    } else if (path == null) {
      addUnknown(Requirement.IKE, "no IKE SA with %s yet".formatted(nextHop.name()), records);
    } else {
      addBroken(
          Requirement.IKE,
          fault == null ? "no IKE SA with " + nextHop.name() : fault,
          records,
          fault == null ? missingTunnelCause() : "");
    }
  }

  /** Returns the peer whose tunnel the traffic uses: the target itself or a relay. */
  private PeerTunnelPlan nextHop() {
    var planned = Objects.requireNonNull(peer);
    var path = context.paths().get(planned.name());
    boolean relayed = path == null ? planned.connection() == null : path.type() == PathType.RELAY;
    var relayName = path == null ? null : path.details().relay();
    return context.plan().peers().values().stream()
        .filter(each -> each.name().equals(relayName))
        .findFirst()
        .orElse(relayed && connector != null ? connector : planned);
  }

  /** Returns the end-to-end tunnel that the traffic uses, or null. */
  private @Nullable PeerTunnelPlan endToEnd() {
    var planned = Objects.requireNonNull(peer);
    return nextHop().equals(planned) ? null : planned.relayed().endToEnd();
  }

  private String routes() {
    var by = context.plan().cloud().connectorAddresses();
    if (!by.isEmpty()) {
      return "follows the cloud CNI's route to " + TextFormatting.join(", ", by);
    }
    var nextHop = nextHop();
    if (context.plan().isForwarding() && !nextHop.peer().equals(subject())) {
      return "forwarded to connector " + nextHop.name();
    }
    var path = context.paths().get(nextHop.name());
    var worker =
        path == null || path.ikeIds().isEmpty() ? null : IkeSa.workerOf(path.ikeIds().getLast());
    return Objects.requireNonNullElse(endToEnd(), nextHop).routes().stream()
        .map(route -> worker == null ? route : route.withDevice(worker.device()))
        .filter(route ->
            there.payload().podCidrs().stream().anyMatch(route.to()::contains)
                || route.to().contains(there.payload().fabricAddress()))
        .map(route -> "%s dev %s".formatted(route.to(), route.device()))
        .collect(Collectors.joining(", "));
  }

  /**
   * Adds the result of a firewall or routing check on the local host. The check fails if the
   * diagnosis found that packets are dropped at this step, or if the component has a fault and the
   * peer is not healthy.
   */
  private void step(
      Requirement link, FailureStage step, String component, PlanEntryExplanation healthyReason) {
    var fault = fault();
    var own = context.faults().get(component);
    if (fault != null && fault.step() == step) {
      addBroken(link, fault.text(), healthyReason.records(), "");
    } else if (own != null) {
      add(
          link,
          isHealthy() ? CheckOutcome.DEGRADED : CheckOutcome.FAILED,
          own,
          healthyReason.records(),
          "");
    } else {
      addPassed(link, healthyReason.rule(), healthyReason.records());
    }
  }

  private void checkProbes() {
    var health = health();
    if (health == null || health.health() == PathHealth.UNKNOWN) {
      addUnknown(Requirement.PROBES, "no probe has completed recently", List.of());
      return;
    }
    boolean never = health.lastReplyAt() == HealthProbeHistory.ProbeSummary.NEVER;
    var since = never ? "" : age(health.lastReplyAt());
    var fault = relayFallback() == null ? health.fault() : null;
    var diagnosis = fault == null ? "" : fault.text();
    switch (health.health()) {
      case HEALTHY, DEGRADED ->
          add(
              Requirement.PROBES,
              fault == null ? CheckOutcome.OK : CheckOutcome.DEGRADED,
              "answered %s ago%s".formatted(since, fault == null ? "" : "; " + diagnosis),
              List.of(),
              "");
      case DOWN ->
          addBroken(
              Requirement.PROBES,
              never ? "no probe has ever been answered" : "no probe answered for " + since,
              List.of(),
              fault == null ? ConnectivityExplanation.DIAGNOSIS_PENDING : diagnosis);
      case UNKNOWN ->
          throw new IllegalStateException(
              "internal error: a tunnel with unknown health reached the code for known"
                  + " health states");
    }
  }

  private boolean isHealthy() {
    var health = health();
    return health != null && health.health() == PathHealth.HEALTHY;
  }

  private PeerHealth.@Nullable Fault fault() {
    var health = health();
    return health == null ? null : health.fault();
  }

  private @Nullable PeerHealth health() {
    return peer == null ? null : context.health().get(peer.name());
  }

  private RecordSubjectId subject() {
    return Objects.requireNonNull(context.view().nodeAt(there.payload().fabricAddress()));
  }

  private String age(long since) {
    return TextFormatting.age(Math.max(0, context.millis() - since) / 1000);
  }

  private static String name(TrustedPayload<NodeGrant> grant) {
    return grant.payload().name();
  }

  private static String pods(TrustedPayload<NodeGrant> grant) {
    var cidrs = grant.payload().podCidrs();
    return cidrs.isEmpty() ? "no pods" : "pods in " + TextFormatting.join(", ", cidrs);
  }

  private void addPassed(Requirement link, String message, List<String> records) {
    add(link, CheckOutcome.OK, message, records, "");
  }

  private void addUnknown(Requirement link, String message, List<String> records) {
    add(link, CheckOutcome.UNKNOWN, message, records, "try again in a few seconds");
  }

  private void addBroken(Requirement link, String message, List<String> records, String fix) {
    add(link, CheckOutcome.FAILED, message, records, fix);
  }

  private void add(
      Requirement link, CheckOutcome state, String message, List<String> records, String fix) {
    links.add(new CheckResult(link, state, message, records, fix));
  }
}

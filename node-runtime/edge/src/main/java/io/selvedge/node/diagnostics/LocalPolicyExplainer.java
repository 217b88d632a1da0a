// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import io.selvedge.explain.PolicyVerdictFormatter;
import io.selvedge.model.IpAddress;
import io.selvedge.model.NetworkPolicy.Direction;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.node.diagnostics.PolicyCheckResult.Outcome;
import io.selvedge.node.status.NodeStatusRegistry.ViewAndPlan;
import io.selvedge.node.status.PolicyEnforcementState;
import io.selvedge.plan.policy.NetworkPolicyVerdict;
import io.selvedge.plan.policy.PodByAddressResolver;
import io.selvedge.plan.policy.PolicyCompilerInputs;
import io.selvedge.plan.policy.PolicyEvaluatedFlow;
import io.selvedge.plan.policy.PolicyEvaluatedFlow.End;
import io.selvedge.plan.policy.PolicyEvaluatedFlow.ExemptionReason;
import io.selvedge.plan.policy.PolicyEvaluator;
import io.selvedge.plan.policy.PolicyPodAttributes;
import io.selvedge.plan.policy.PolicyPortEquivalenceClass;
import io.selvedge.plan.service.RunningPod;
import io.selvedge.replication.trust.TrustedFabricView;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Explains connections with the network policies and pods that the local node knows. */
final class LocalPolicyExplainer {
  static final String WAITING_FIX =
      "check that the authority is running and up to date, and that the node is connected";

  /** The address of each node's DNS server. */
  static final IpAddress NODE_DNS = IpAddress.parse("169.254.25.10");

  private final ViewAndPlan state;
  private final PolicyEnforcementState policyState;
  private final PodByAddressResolver resolver;

  LocalPolicyExplainer(ViewAndPlan state, PolicyEnforcementState policyState) {
    this.state = state;
    this.policyState = policyState;
    var running = new ArrayList<RunningPod>();
    for (var pod : policyState.attachments()) {
      var labels = policyState.runtimeLabels().get(pod.id());
      if (labels != null) {
        running.add(
            new RunningPod(
                pod.namespace(),
                pod.name(),
                pod.addresses(),
                labels,
                RunningPod.Readiness.UNKNOWN));
      }
    }
    resolver =
        PodByAddressResolver.of(
            PolicyCompilerInputs.of(
                state.self(),
                state.view(),
                policyState.policies(),
                policyState.attachments(),
                running));
  }

  PodByAddressResolver resolver() {
    return resolver;
  }

  /** Returns what this node does with a connection of one of its own pods. */
  PolicyCheckResult explain(PeerDiagnosticsRequest.Policy request) {
    var decided =
        evaluate(
            request, state.self(), resolver.end(request.client()), resolver.end(request.server()));
    var mode = policyState.mode();
    var attachment =
        policyState.attachments().stream()
            .filter(each -> each.addresses().contains(request.pod()))
            .reduce((_, later) -> later);
    if (attachment.isPresent()
        && policyState.closedPorts().contains(attachment.get().hostInterface())) {
      return decided.asExpected(
          Outcome.CLOSED,
          "the bridge port of %s is still closed, so all its packets are dropped"
              .formatted(attachment.get().id()),
          "try again in a few seconds; if the port stays closed, run 'selvedge doctor'");
    }
    return switch (mode) {
      case ENFORCING ->
          attachment.isPresent()
              ? decided
              : new PolicyCheckResult(
                  Outcome.CLOSED,
                  "the node has no open bridge port for the address " + request.pod(),
                  "check that the pod is running and still has this address");
      case FAILED ->
          decided.asExpected(
              Outcome.UNKNOWN,
              mode.description() + ", so earlier rules may be in effect",
              "run 'selvedge doctor' to see the cause");
      case WAITING -> decided.asExpected(Outcome.UNENFORCED, mode.description(), WAITING_FIX);
      case CLOSED -> new PolicyCheckResult(Outcome.CLOSED, mode.description(), WAITING_FIX);
      case DISABLED ->
          new PolicyCheckResult(
              Outcome.UNENFORCED,
              mode.description(),
              "set spec.networkPolicy.enabled to true in the Fabric");
      case NO_PODS -> decided.asExpected(Outcome.UNENFORCED, mode.description(), "");
    };
  }

  /**
   * Evaluates this node's policies for a connection, regardless of whether they are enforced.
   *
   * @param node the node of the pod whose policies apply, or null if it is unknown
   */
  PolicyCheckResult evaluate(
      PeerDiagnosticsRequest.Policy request,
      @Nullable RecordSubjectId node,
      End client,
      End server) {
    var snapshot = policyState.policies().snapshot();
    if (snapshot == null || !snapshot.enabled()) {
      return new PolicyCheckResult(Outcome.UNKNOWN, "the network policies are not known here", "");
    }
    var direction = request.direction();
    var own = direction == Direction.EGRESS ? client : server;
    var pod = Objects.requireNonNullElse(own.pod(), PolicyPodAttributes.UNKNOWN);
    var evaluator = PolicyEvaluator.of(snapshot).restrictedTo(pod, direction);
    var serverPorts = server.pod() == null ? null : server.pod().ports();
    var spans =
        request.port() == null
            ? PolicyPortEquivalenceClass.split(
                evaluator.selecting(pod, direction),
                Objects.requireNonNullElse(serverPorts, List.of()))
            : List.of(request.port());
    var relation = relation(request, node);
    var allowed = new ArrayList<PolicyPortEquivalenceClass>();
    NetworkPolicyVerdict decision = new NetworkPolicyVerdict.NoPolicy();
    for (var span : spans) {
      var next =
          evaluator.evaluate(
              new PolicyEvaluatedFlow(client, server, span.protocol(), span.first(), relation),
              direction);
      if (next.allowed()) {
        allowed.add(span);
      }
      decision = decision.allowed() ? next : decision;
    }
    var name = name(own);
    var message = PolicyVerdictFormatter.reason(decision, direction, name);
    var fix = PolicyVerdictFormatter.fix(decision, direction, name);
    for (var end : List.of(client, server)) {
      var unknown = unknownLabels(end);
      if (unknown != null && (isAssumed(decision) || end.equals(own))) {
        message += "; %s, so policies treat it restrictively".formatted(unknown);
        if (isAssumed(decision)) {
          fix =
              snapshot.listsAllPods()
                  ? "wait until the node has the pod's record: " + WAITING_FIX
                  : "declare the pod, with its labels and spec.nodeName, in a Pod manifest";
        }
      }
    }
    boolean partial = !decision.allowed() && !allowed.isEmpty();
    return new PolicyCheckResult(
        partial ? Outcome.PARTIAL : decision.allowed() ? Outcome.ALLOWED : Outcome.DENIED,
        partial
            ? "allowed on %s; otherwise, %s"
                .formatted(PolicyPortEquivalenceClass.describe(allowed, spans), message)
            : message,
        fix,
        PolicyVerdictFormatter.tier(decision),
        PolicyVerdictFormatter.policies(decision),
        decision instanceof NetworkPolicyVerdict.ByRule by ? Long.valueOf(by.index()) : null,
        Math.max(0, Instant.now().getEpochSecond() - snapshot.publishedAt()));
  }

  /** Returns whether a policy may drop the pings that a diagnosis sends to a pod. */
  boolean mayDropPings(PolicyPodAttributes pod) {
    var snapshot = policyState.policies().snapshot();
    return snapshot != null
        && !PolicyEvaluator.of(snapshot).selecting(pod, Direction.INGRESS).isEmpty();
  }

  private ExemptionReason relation(
      PeerDiagnosticsRequest.Policy request, @Nullable RecordSubjectId node) {
    if (request.client().equals(request.server())) {
      return ExemptionReason.SAME_POD;
    }
    if (node == null || !isNodeAddress(state.view(), node, request.peer())) {
      return ExemptionReason.NONE;
    }
    return request.direction() == Direction.EGRESS
        ? ExemptionReason.TO_OWN_NODE
        : ExemptionReason.FROM_OWN_NODE;
  }

  private static boolean isNodeAddress(
      TrustedFabricView view, RecordSubjectId node, IpAddress address) {
    var grant = view.nodeGrant(node);
    var endpoint = view.endpoint(node);
    return address.equals(NODE_DNS)
        || (endpoint != null && endpoint.payload().addresses().contains(address))
        || (grant != null
            && (grant.fabricAddress().equals(address)
                || grant.podCidrs().stream().anyMatch(cidr -> cidr.gateway().equals(address))));
  }

  private static boolean isAssumed(NetworkPolicyVerdict decision) {
    return (decision instanceof NetworkPolicyVerdict.ByRule by && by.assumed())
        || (decision instanceof NetworkPolicyVerdict.Isolated isolated && isolated.assumed());
  }

  /** Describes what is unknown about a pod, or returns null if everything is known. */
  private @Nullable String unknownLabels(End end) {
    var pod = end.pod();
    var snapshot = policyState.policies().snapshot();
    if (pod == null || snapshot == null) {
      return null;
    }
    if (pod.labels() == null) {
      return "the labels of %s are unknown".formatted(name(end));
    }
    if (snapshot.listsAllPods() && !snapshot.namespaces().containsKey(pod.namespace())) {
      return "the labels of the namespace %s are unknown".formatted(pod.namespace());
    }
    return pod.ports() == null ? "the named ports of %s are unknown".formatted(name(end)) : null;
  }

  private static String name(End end) {
    var pod = end.pod();
    return pod == null || pod.name().isEmpty() ? "the pod at " + end.address() : pod.id();
  }
}

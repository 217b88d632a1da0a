// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.model;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.selvedge.intent.KubeObjects;
import io.selvedge.kube.model.AgentPod.Phase;
import io.selvedge.kube.model.AgentRollingUpdate.Authorities;
import io.selvedge.kube.model.AgentRollingUpdate.RolloutPhase;
import io.selvedge.kube.model.OperatorInputs.NodeFacts;
import io.selvedge.model.CloudPodNetworkSettings.Cni;
import io.selvedge.model.NodeRole;
import io.selvedge.node.status.RolloutReport;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * Computes one reconcile round for the agent DaemonSets, the pods, and the ConfigMaps and Secrets
 * that agents use to join.
 *
 * <p>The DaemonSets keep the last release that passed its canaries, so new nodes and recreated pods
 * get that release. To give a node another release than its DaemonSet has, the operator creates the
 * successor while the previous pod terminates. If it is too late, the DaemonSet's pod runs instead.
 */
final class AgentWorkloadPlanner {

  /**
   * The name of the ConfigMap in which the operator records its progress, for users and for the
   * next operator instance.
   */
  static final String STATE_CONFIG_MAP = "operator";

  /** The name of the Secret from which the first connector initializes the fabric. */
  private static final String AUTHORITY_SECRET = "authority";

  /** The keys under which that ConfigMap stores the last release that passed its canaries. */
  private static final String PASSED_WORKLOADS = "passedWorkloads";

  private static final String PASSED_CLOUD_POD = "passedCloudPod";

  /** The template hash of a cloud pod that the operator has created. */
  private static final String HELD_BACK = "held-back";

  private static final int NOTES_MAX = 20;

  private static final String IGNORED_SECRET_NOTE =
      "the Secret 'authority' is ignored because the connector already has a different authority:"
          + " delete the Secret, or uninstall with uninstall.authority=true to start over";

  /**
   * The maximum number of pods created per reconcile round. It limits memory use, because a round
   * builds all pod objects before it writes them.
   */
  private static final int NEW_PODS_MAX = 100;

  private static final ObjectMapper JSON = new ObjectMapper();

  private final OperatorInputs facts;
  private final OperatorInputs.AgentPodSettings workloads;
  private final JoinConfig joinConfig;
  private final LiveKubeObjects live;

  /**
   * The cloud DaemonSet, which Helm owns. The operator replaces its pods but never modifies the
   * DaemonSet.
   */
  private final JsonNode cloud;

  /** The pod templates of the desired DaemonSets, by component. */
  private final SortedMap<String, ObjectNode> templates = new TreeMap<>();

  private final String release;

  AgentWorkloadPlanner(
      OperatorInputs facts,
      OperatorInputs.AgentPodSettings workloads,
      JoinConfig joinConfig,
      LiveKubeObjects live) {
    this.facts = facts;
    this.workloads = workloads;
    this.joinConfig = joinConfig;
    this.live = live;
    this.cloud = live.get(ManagedResourceKind.DAEMON_SET, PodTemplates.CLOUD);
    if (facts.cni() != Cni.SELVEDGE) {
      addTemplate(PodTemplates.CLOUD_AGENT);
    }
    if (joinConfig.forConnectors() != null
        && facts.nodes().values().stream().anyMatch(NodeFacts::isPlainConnector)) {
      addTemplate(PodTemplates.CONNECTOR);
    }
    if (!workloads.usesBarePods()) {
      addTemplate(PodTemplates.EDGE);
    }
    this.release = release();
  }

  private void addTemplate(String component) {
    templates.put(component, PodTemplates.withToken(component, workloads, joinConfig));
  }

  OperatorReconcilePlan reconcile(
      Function<String, AgentRollingUpdate.NodeHealth> health, String activeNode, Instant now)
      throws IOException {
    var passed = passedRelease();
    var sets =
        KubernetesObjectDiff.between(ManagedResourceKind.DAEMON_SET, live, passed.daemonSets());
    var writes =
        new ArrayList<>(
            KubernetesObjectDiff.between(ManagedResourceKind.SECRET, live, invitations()));
    var authoritySecret = live.get(ManagedResourceKind.SECRET, AUTHORITY_SECRET);
    if (isOwnAuthority(authoritySecret) && !isRestored(authoritySecret)) {
      writes.add(
          new KubeWriteRequest.Delete(
              ManagedResourceKind.SECRET,
              AUTHORITY_SECRET,
              authoritySecret.at("/metadata/uid").asText()));
    }
    var state = RolloutState.read(stored());
    var successors = successors(state, passed);
    writes.addAll(0, successors);
    // Delete no pod before the DaemonSets are up to date, or it would be recreated from the old
    // template. Successors are urgent, and must not wait until the nodes have been polled.
    boolean areSetsCurrent =
        sets.isEmpty()
            && live.of(ManagedResourceKind.DAEMON_SET).values().stream()
                .allMatch(AgentWorkloadPlanner::isObserved);
    boolean settled = areSetsCurrent && successors.isEmpty() && isSameRelease();
    var step =
        settled
            ? new AgentRollingUpdate(
                    facts.nodes(),
                    live.pods().stream().filter(this::isManaged).toList(),
                    this::isOutdated,
                    health,
                    authorities(activeNode),
                    workloads.rollout(),
                    now.getEpochSecond())
                .nextStep(state, release)
            : new AgentRollingUpdate.Step(
                state,
                Set.of(),
                isSameRelease()
                    ? "waiting for Kubernetes to observe the updated DaemonSets"
                    : "the agent image in the Fabric resource differs from the image in the Helm"
                        + " release, or the Fabric is not accepted: change images with 'helm"
                        + " upgrade'",
                RolloutPhase.UPDATING,
                new TreeMap<>());
    var recorded = RolloutHistory.parse(stored().path("history").asText());
    var history = settled ? recorded.after(release, step.phase()) : recorded;
    writes.addAll(
        KubernetesObjectDiff.between(
            ManagedResourceKind.CONFIG_MAP, live, configMaps(step, history)));
    writes.addAll(sets);
    for (var pod : live.pods()) {
      if (step.deletions().contains(pod)) {
        writes.add(pod.deletion());
        successor(pod, step.state(), passed).ifPresent(writes::add);
      } else if (isObsolete(pod) || (settled && isUnwanted(pod, passed))) {
        writes.add(pod.deletion());
      }
    }
    if (areSetsCurrent) {
      writes.addAll(missingPods(step.state(), passed));
    }
    return new OperatorReconcilePlan(
        writes,
        step.phase() != RolloutPhase.COMPLETE,
        settled ? report(step, history) : null,
        !history.equals(recorded));
  }

  private Authorities authorities(String activeNode) {
    var names = new HashSet<String>();
    for (var term : cloud.at("/spec/template" + PodTemplates.AFFINITY + "/nodeSelectorTerms")) {
      names.addAll(KubeObjects.texts(term.at("/matchFields/0/values")));
    }
    return names.size() > 1 ? new Authorities(names, activeNode) : Authorities.SINGLE;
  }

  private RolloutReport report(AgentRollingUpdate.Step step, RolloutHistory history) {
    // No canary tests a connector, and an authority that crashes cannot report its failure. They
    // are updated last, so a release that changes them is verified only when it is complete.
    boolean awaitsConnectors =
        live.pods().stream()
                .anyMatch(pod -> pod.isConnectorOrCloudPod() && isManaged(pod) && isOutdated(pod))
            || facts.nodes().values().stream()
                .anyMatch(node ->
                    node.isActiveConnector() && step.state().isTrying(node.name(), release));
    return new RolloutReport(
        facts.uid(),
        workloads.generation(),
        workloads.image(),
        history.stage(),
        step.phase() == RolloutPhase.COMPLETE || (step.state().canaryPassed() && !awaitsConnectors),
        step.message(),
        step.failures());
  }

  private JsonNode stored() {
    return live.get(ManagedResourceKind.CONFIG_MAP, STATE_CONFIG_MAP).path("data");
  }

  /** Returns the planner of the last release that passed its canaries, or else this planner. */
  private AgentWorkloadPlanner passedRelease() throws IOException {
    if (!(JSON.readTree(stored().path(PASSED_WORKLOADS).asText()) instanceof ObjectNode spec)) {
      return this;
    }
    spec.set("edges", workloads.spec().get("edges")); // One kind of pod replaces the other at once.
    var settings = new OperatorInputs.AgentPodSettings(spec, workloads.generation());
    return new AgentWorkloadPlanner(facts, settings, joinConfig, live);
  }

  /** Returns the successors that terminating pods need, and do not have yet. */
  private List<KubeWriteRequest> successors(RolloutState state, AgentWorkloadPlanner passed)
      throws IOException {
    var served = live.nodesWithPod(pod -> pod.phase() != Phase.DELETED);
    var successors = new ArrayList<KubeWriteRequest>();
    for (var pod : live.pods()) {
      if (isManaged(pod) && served.add(pod.node())) {
        successor(pod, state, passed).ifPresent(successors::add);
      }
    }
    return successors;
  }

  /** Returns the pod that must follow a deleted pod, if its DaemonSet would create another one. */
  private Optional<KubeWriteRequest> successor(
      AgentPod pod, RolloutState state, AgentWorkloadPlanner passed) throws IOException {
    var set = live.get(ManagedResourceKind.DAEMON_SET, pod.component());
    var node = node(pod);
    ObjectNode template;
    if (pod.isCloudPod()) {
      // Helm has already given this DaemonSet the new release.
      if (state.hasPassed(release)
          || state.isTrying(node.name(), release)
          || !(JSON.readTree(stored().path(PASSED_CLOUD_POD).asText()) instanceof ObjectNode held)
          || KubernetesObjectDiff.hashOf(held).equals(hashFor(pod))) {
        return Optional.empty();
      }
      template = KubernetesObjectDiff.withHash(held, HELD_BACK);
    } else if (!set.isMissingNode()
        && state.isTrying(node.name(), release)
        && !passed.release.equals(release)) {
      template = Objects.requireNonNull(templates.get(pod.component()));
    } else {
      return Optional.empty();
    }
    return Optional.of(
        new KubeWriteRequest.CreatePod(
            PodTemplates.successor(pod, node, template, workloads, set)));
  }

  /** Returns whether a pod that has not been scheduled is from neither release. */
  private boolean isUnwanted(AgentPod pod, AgentWorkloadPlanner passed) {
    return pod.phase() == Phase.UNPLACED
        && isManaged(pod)
        && !pod.hash().equals(HELD_BACK)
        && isOutdated(pod)
        && passed.isOutdated(pod);
  }

  private boolean isOutdated(AgentPod pod) {
    return !pod.hash().equals(hashFor(pod))
        || (!pod.isCloudPod()
            && !pod.arguments().equals(PodTemplates.arguments(node(pod), workloads)));
  }

  private NodeFacts node(AgentPod pod) {
    return Objects.requireNonNull(facts.nodes().get(pod.node()));
  }

  /** Identifies the desired templates, without the parts that differ between nodes. */
  private String release() {
    return workloads.image()
        + " "
        + KubernetesObjectDiff.digest(
            templates
                + workloads.spec().path("nodeSettings").toString()
                + PodTemplates.agent(PodTemplates.EDGE, workloads).toString()
                + KubernetesObjectDiff.hashOf(cloud.at("/spec/template")));
  }

  /**
   * Returns whether the Secret contains the authority keys of this fabric, judging by its root
   * public key. If so, the connector has already copied the keys to its disk, and the Secret can be
   * deleted.
   */
  private boolean isOwnAuthority(JsonNode secret) {
    var root = Base64.getDecoder().decode(secret.path("data").path("root.pub").asText());
    return new String(root, StandardCharsets.UTF_8).strip().equals(joinConfig.root());
  }

  /**
   * Returns whether the cloud DaemonSet and the Fabric come from the same Helm release. With only
   * the new DaemonSet, the connectors would be replaced before the edges. With only the new Fabric,
   * the release would be verified before the authority runs it.
   */
  private boolean isSameRelease() {
    var agents = cloud.at("/metadata/annotations").path("selvedge.io/agents");
    var hash = workloads.authorityHash();
    return (agents.isMissingNode() || agents.asText().equals(workloads.image()))
        && (hash.isEmpty() || hash.equals(KubernetesObjectDiff.hashOf(cloud.at("/spec/template"))));
  }

  private static boolean isObserved(JsonNode set) {
    return !KubeObjects.isTerminating(set)
        && set.at("/status/observedGeneration").asLong() >= set.at("/metadata/generation").asLong();
  }

  private List<ObjectNode> daemonSets() {
    var sets = new ArrayList<ObjectNode>();
    templates.forEach((component, template) -> {
      var nodes =
          facts.nodes().values().stream()
              .filter(node -> node.edge() == component.equals(PodTemplates.EDGE))
              .toList();
      sets.add(facts.ownedByFabric(PodTemplates.daemonSet(component, template, workloads, nodes)));
    });
    return sets;
  }

  private List<ObjectNode> invitations() {
    var secrets = new ArrayList<ObjectNode>();
    for (var node : facts.bareEdges()) {
      var invitation = joinConfig.invitations().get(node.name());
      if (invitation != null) {
        var secret = ManagedResourceKind.SECRET.newObject(PodTemplates.invitationSecretName(node));
        secret
            .putObject("data")
            .put(
                PodTemplates.INVITATION,
                Base64.getEncoder().encodeToString(invitation.getBytes(StandardCharsets.UTF_8)));
        secrets.add(PodTemplates.ownedBy(secret, "v1", "Node", node.name(), node.uid()));
      }
    }
    return secrets;
  }

  private List<ObjectNode> configMaps(AgentRollingUpdate.Step step, RolloutHistory history) {
    var maps = new ArrayList<ObjectNode>();
    var problems = nodeProblems();
    var notes = new ArrayList<>(problems.subList(0, Math.min(problems.size(), NOTES_MAX)));
    if (!joinConfig.revoked().isEmpty()) {
      maps.add(ManagedResourceKind.CONFIG_MAP.newObject(JoinConfig.REVOKED_CONFIG_MAP));
      maps.getLast().putObject("data").put("nodes", String.join("\n", joinConfig.revoked()));
    }
    if (joinConfig.joinEndpoint().isEmpty()) {
      notes.add(
          "agents cannot join automatically: the cloud node that reads the intent needs a public"
              + " address and the setting selvedge.node.authority.tokens.accepted = on");
    } else {
      maps.add(
          facts.ownedByFabric(ManagedResourceKind.CONFIG_MAP.newObject(JoinConfig.JOIN_ENDPOINT)));
      maps.getLast().putObject("data").put(JoinConfig.JOIN_ENDPOINT, joinConfig.joinEndpoint());
      var forConnectors = joinConfig.forConnectors();
      if (forConnectors != null) {
        maps.getLast().withObject("/data").put(JoinConfig.PRIVATE_ENDPOINT, forConnectors);
      }
    }
    var authoritySecret = live.get(ManagedResourceKind.SECRET, AUTHORITY_SECRET);
    boolean isSecretIgnored = !authoritySecret.isMissingNode() && !isOwnAuthority(authoritySecret);
    if (isSecretIgnored) {
      notes.add(IGNORED_SECRET_NOTE);
    } else if (isRestored(authoritySecret)) {
      notes.add(
          "the Secret 'authority' has private keys and is no longer needed, but a tool restores it:"
              + " remove it from its source");
    }
    notes.addAll(AgentAnnotationTranslator.ignored("all edges", workloads.arguments()));
    facts.nodes().values().stream()
        .flatMap(node -> AgentAnnotationTranslator.ignored(node.name(), node.arguments()).stream())
        .limit(NOTES_MAX)
        .forEach(notes::add);
    maps.add(facts.ownedByFabric(ManagedResourceKind.CONFIG_MAP.newObject(STATE_CONFIG_MAP)));
    boolean hasPassed = step.state().hasPassed(release);
    step.state()
        .writeTo(maps.getLast().putObject("data"))
        .put(
            PASSED_WORKLOADS,
            hasPassed ? workloads.spec().toString() : stored().path(PASSED_WORKLOADS).asText())
        .put(
            PASSED_CLOUD_POD,
            hasPassed
                ? cloud.at("/spec/template").toString()
                : stored().path(PASSED_CLOUD_POD).asText())
        .put(
            "state",
            step.phase() != RolloutPhase.COMPLETE || problems.isEmpty()
                ? step.message()
                : step.message() + ", but some nodes need attention: see the notes")
        .put("observed", workloads.generation() + "/" + cloud.at("/metadata/generation").asLong())
        .put("phase", step.phase().name())
        .put("history", history.text())
        .put("ignoredSecret", isSecretIgnored ? IGNORED_SECRET_NOTE : "")
        .put("notes", String.join("\n", notes));
    return maps;
  }

  /** Returns a message for each node that has no agent pod, an unsuitable pod or a failing pod. */
  private List<String> nodeProblems() {
    var problems = new ArrayList<String>();
    facts.nodes().values().stream()
        .map(NodeFacts::problem)
        .filter(problem -> !problem.isEmpty())
        .forEach(problems::add);
    for (var pod : live.pods()) {
      if (pod.phase() != Phase.WAITING || pod.failure().isEmpty() || !isManaged(pod)) {
        continue;
      }
      problems.add(
          joinConfig.revoked().contains(pod.node()) && pod.lacksKeys()
              ? ("node %s was revoked; to let its host join again, run 'kubectl"
                      + " selvedge invite --tokens %1$s'")
                  .formatted(pod.node())
              : "the pod on node %s is not running (%s)".formatted(pod.node(), pod.failure()));
    }
    return problems;
  }

  /**
   * Returns the writes that create pods for bare edges that have none. A terminating pod also
   * blocks the creation, so that a node never has two pods.
   */
  private List<KubeWriteRequest> missingPods(RolloutState state, AgentWorkloadPlanner passed) {
    var nodesWithPods = live.nodesWithPod(_ -> true);
    return facts.bareEdges().stream()
        .filter(node -> !nodesWithPods.contains(node.name()))
        .limit(NEW_PODS_MAX)
        .map(node -> (state.isTrying(node.name(), release) ? this : passed).createBarePod(node))
        .toList();
  }

  private KubeWriteRequest createBarePod(NodeFacts node) {
    return new KubeWriteRequest.CreatePod(
        facts.ownedByFabric(PodTemplates.pod(node, templateOf(node), workloads)));
  }

  /**
   * Returns whether the pod takes part in rolling updates: its node is accepted, and the pod would
   * be recreated if it were deleted.
   */
  private boolean isManaged(AgentPod pod) {
    var node = facts.nodes().get(pod.node());
    if (node == null || node.usesSystemd() || isObsolete(pod)) {
      return false;
    }
    if (pod.component().equals(PodTemplates.EDGE)) {
      return node.edge();
    }
    boolean hasTemplate =
        pod.isCloudPod()
            ? !cloud.isMissingNode()
                && !KubeObjects.isTerminating(cloud)
                && !node.roles().contains(NodeRole.AGENT)
            : templates.containsKey(pod.component());
    return !node.edge() && hasTemplate;
  }

  /**
   * Returns whether the pod is a bare edge pod that has terminated, or whose node no longer needs
   * it. The operator must delete such a pod itself, because no DaemonSet owns it.
   */
  private boolean isObsolete(AgentPod pod) {
    var node = facts.nodes().get(pod.node());
    return node != null
        && pod.bare()
        && pod.component().equals(PodTemplates.EDGE)
        && pod.phase() != Phase.DELETED
        && (!node.edge() || node.usesSystemd() || pod.phase() == Phase.ENDED);
  }

  private String hashFor(AgentPod pod) {
    if (pod.isCloudPod()) {
      return KubernetesObjectDiff.hashOf(cloud.at("/spec/template"));
    }
    var template = templates.get(pod.component());
    return KubernetesObjectDiff.hashOf(template != null ? template : templateOf(node(pod)));
  }

  private ObjectNode templateOf(NodeFacts edge) {
    return PodTemplates.ofBareEdge(edge, workloads, joinConfig);
  }

  /** Returns whether a controller or GitOps tool would recreate the object after each deletion. */
  private static boolean isRestored(JsonNode object) {
    return object
        .path("metadata")
        .toString()
        .matches(
            ".*(ownerReferences|argocd|fluxcd|helm\\.sh|app\\.kubernetes\\.io/(instance|managed-by)).*");
  }
}

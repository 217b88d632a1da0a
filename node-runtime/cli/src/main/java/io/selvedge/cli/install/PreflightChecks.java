// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.install;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.selvedge.intent.KubeObjects;
import io.selvedge.intent.manifest.NodeManifestParser;
import io.selvedge.kube.model.KubeletAddress;
import io.selvedge.model.Cidr;
import io.selvedge.model.ImmutableCopies;
import io.selvedge.model.IpAddress;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Checks a plan against the cluster before anything changes. Performs no I/O. */
final class PreflightChecks {
  static final List<String> NAMES =
      List.of(
          "helm",
          "kubernetes",
          "permissions",
          "pod-security",
          "cidrs",
          "ports",
          "cni",
          "kube-proxy",
          "cluster-dns",
          "nodes",
          KubeletAddress.CHECK,
          "production");
  static final String ENFORCE_LABEL = "pod-security.kubernetes.io/enforce";

  private static final String CONNECTOR_TAINT = "selvedge.io/connector";
  private static final String NODE_DNS = "169.254.25.10";
  private static final Pattern VERSION = Pattern.compile("v?(\\d{1,4})\\.(\\d{1,4})");

  /**
   * The results of the requests that the checks need in addition to the cluster's objects.
   *
   * @param helm the version of Helm, or an empty string if Helm is not installed; null if unused
   * @param denied the actions that the user may not perform; null if they were not checked
   * @param clusterDns the DNS servers for the pods of each edge whose kubelet responded
   */
  record ProbeResults(
      @Nullable String helm, @Nullable List<String> denied, Map<String, List<String>> clusterDns) {}

  private final KubernetesClusterFacts facts;
  private final InstallPlan plan;
  private final ChartValues values;
  private final List<PreflightFinding> findings = new ArrayList<>();

  PreflightChecks(KubernetesClusterFacts facts, InstallPlan plan) {
    this.facts = facts;
    this.plan = plan;
    this.values = plan.values();
  }

  /**
   * Runs all checks of an installation.
   *
   * @param willPatch whether the installation itself keeps other DaemonSets off the edges
   */
  List<PreflightFinding> run(ProbeResults probes, boolean willPatch) {
    findings.addAll(checkTools(facts, probes));
    checkPodSecurity();
    checkCidrs();
    checkPorts();
    checkCni(willPatch);
    checkKubeProxy(willPatch);
    checkClusterDns(probes.clusterDns());
    checkNodes();
    checkKubeletAddresses();
    if (values.text("profile").equals("production")) {
      checkProduction();
    }
    return findings;
  }

  /** Checks the versions and the permissions, which an upgrade also needs. */
  static List<PreflightFinding> checkTools(KubernetesClusterFacts facts, ProbeResults probes) {
    var findings = new ArrayList<PreflightFinding>();
    var helm = probes.helm();
    if (helm != null) {
      findings.add(
          result(
              "helm",
              isAtLeast(helm, 3, 19),
              helm.isEmpty() ? "Helm was not found" : "Helm " + helm,
              "install Helm 3.19 or later on the PATH, or pass --helm FILE"));
    }
    findings.add(
        result(
            "kubernetes",
            isAtLeast(facts.version(), 1, 31),
            "Kubernetes " + facts.version(),
            "upgrade the cluster to Kubernetes 1.31 or later"));
    var denied = probes.denied();
    if (denied != null) {
      findings.add(
          result(
              "permissions",
              denied.isEmpty(),
              denied.isEmpty()
                  ? "the account may install the chart"
                  : "the account may not " + String.join(", ", denied),
              "use the kubeconfig of a cluster administrator"));
    }
    return findings;
  }

  private static PreflightFinding result(String check, boolean passed, String message, String fix) {
    return new PreflightFinding(
        passed ? PreflightFinding.Outcome.PASSED : PreflightFinding.Outcome.FAILED,
        check,
        message,
        passed ? "" : fix);
  }

  private static boolean isAtLeast(String version, int major, int minor) {
    var parts = VERSION.matcher(version);
    return parts.lookingAt()
        && Integer.parseInt(parts.group(1)) * 10_000 + Integer.parseInt(parts.group(2))
            >= major * 10_000 + minor;
  }

  private void checkPodSecurity() {
    var level = KubeObjects.label(facts.named("Namespace", "selvedge"), ENFORCE_LABEL);
    if (level.isEmpty() || level.equals("privileged")) {
      pass(
          "pod-security",
          "the namespace selvedge %s the level privileged"
              .formatted(level.isEmpty() ? "gets" : "has"));
    } else {
      fail(
          "pod-security",
          "the namespace selvedge enforces the level %s, which rejects Selvedge's pods"
              .formatted(level),
          "kubectl label --overwrite namespace selvedge " + ENFORCE_LABEL + "=privileged");
    }
  }

  private void checkCidrs() {
    var ranges = new LinkedHashMap<String, List<Cidr>>();
    var pools = new ArrayList<Cidr>();
    for (var name :
        List.of(
            "clusterCIDR", "serviceClusterIPRange", "edgePodCIDR", "edgePodCIDR6", "fabricCIDR")) {
      var path = "cluster." + name;
      var texts =
          values.get(path).isArray()
              ? values.list(path)
              : KubernetesClusterFacts.split(values.text(path));
      for (var text : texts) {
        if (KubeObjects.cidrs(List.of(text)).isEmpty()) {
          fail(
              "cidrs",
              "%s contains '%s', which is not a CIDR".formatted(path, text),
              "use a form such as 10.244.0.0/16, with no host bits set");
        }
      }
      var cidrs = KubeObjects.cidrs(texts);
      // The pools of the edges may be part of the pod CIDRs.
      boolean isPool = name.startsWith("edge");
      ranges.forEach((other, earlier) -> {
        if (!isPool || !other.equals("cluster.clusterCIDR")) {
          rejectOverlap(path, cidrs, other, earlier);
        }
      });
      ranges.put(path, cidrs);
      pools.addAll(isPool ? cidrs : List.of());
    }
    for (var pool : HelmValueDetector.calicoPools(facts)) {
      rejectOverlap(
          "the edges' pod CIDR",
          pools,
          "Calico's IPPool " + KubeObjects.name(pool),
          KubeObjects.cidrs(List.of(pool.at("/spec/cidr").asText())));
    }
    ranges.forEach((path, cidrs) -> {
      var inside =
          nodeNames(node ->
              KubernetesClusterFacts.hostCidrs(node).stream()
                  .anyMatch(host -> host.overlapsAny(cidrs)));
      if (!inside.isEmpty()) {
        fail(
            "cidrs",
            "%s contains the address of %s"
                .formatted(path, KubernetesClusterFacts.summarize(inside)),
            "use a range that no host network uses");
      }
    });
    if (!values.text("cluster.cniType").equals("calico")) {
      var pods =
          ImmutableCopies.concat(pools, ranges.getOrDefault("cluster.clusterCIDR", List.of()));
      var outside =
          nodeNames(node ->
              KubeObjects.cidrs(KubeObjects.texts(node.at("/spec/podCIDRs"))).stream()
                  .anyMatch(own -> !own.isWithin(pods)));
      if (!outside.isEmpty()) {
        fail(
            "cidrs",
            "the pod CIDR of %s is outside cluster.clusterCIDR"
                .formatted(KubernetesClusterFacts.summarize(outside)),
            "pass --pod-cidr with all pod CIDRs of the cluster");
      }
      var without =
          nodeNames(node ->
              plan.edges().contains(KubeObjects.name(node))
                  && node.at("/spec/podCIDRs").isEmpty()
                  && KubeObjects.annotation(node, NodeManifestParser.SUBNETS).isEmpty());
      if (!without.isEmpty() && pools.isEmpty()) {
        fail(
            "cidrs",
            "Kubernetes has assigned no pod CIDR to " + KubernetesClusterFacts.summarize(without),
            "pass --edge-pod-cidr with an unused range");
      }
    }
    passIfNothingFound("cidrs", "the pod, Service and host ranges do not overlap");
  }

  private void rejectOverlap(String name, List<Cidr> cidrs, String otherName, List<Cidr> others) {
    for (var cidr : cidrs) {
      others.stream()
          .filter(cidr::overlaps)
          .forEach(other ->
              fail(
                  "cidrs",
                  "%s of %s overlaps %s of %s".formatted(cidr, name, other, otherName),
                  "pass other ranges with --pod-cidr, --service-cidr or --edge-pod-cidr"));
    }
  }

  /** Returns whether a pod runs one of FabEdge's IKE daemons, which declare no host ports. */
  static boolean isFabEdgePod(JsonNode pod) {
    return KubeObjects.name(pod).matches("fabedge-(agent|connector)-.*");
  }

  /** A pod on an offline edge remains terminating until the edge returns, and is ignored. */
  private boolean isFabEdgeInstalled() {
    return !facts.named("Deployment", "fabedge-operator").isMissingNode()
        || facts.all("Pod").stream()
            .anyMatch(pod -> isFabEdgePod(pod) && !KubeObjects.isTerminating(pod));
  }

  private void checkPorts() {
    var everywhere = List.of("UDP 500", "UDP 4500");
    var onConnector = new ArrayList<>(everywhere);
    onConnector.addAll(List.of("UDP 3478", "TCP 7949"));
    if (values.get("cluster.connectorTCPPort").asInt() > 0) {
      onConnector.add("TCP " + values.get("cluster.connectorTCPPort").asInt());
    }
    var conflicts = new TreeSet<String>();
    for (var pod : facts.all("Pod")) {
      var node = pod.at("/spec/nodeName").asText();
      if (KubeObjects.namespace(pod).equals("selvedge")) {
        continue;
      }

      for (var port : KubernetesClusterFacts.hostPorts(pod.path("spec"))) {
        if ((node.equals(plan.connector()) ? onConnector : everywhere).contains(port)
            || port.equals("TCP 7950")) {
          conflicts.add(
              "%s on %s (pod %s/%s)"
                  .formatted(port, node, KubeObjects.namespace(pod), KubeObjects.name(pod)));
        }
      }
    }
    if (!conflicts.isEmpty()) {
      fail(
          "ports",
          "other pods use " + KubernetesClusterFacts.summarize(conflicts),
          "move these pods to other nodes or ports");
    }
    if (isFabEdgeInstalled()) {
      fail(
          "ports",
          "FabEdge is still installed, and uses the IKE ports",
          "remove it as described in docs/how-to/migrate-from-fabedge.md");
    }
    passIfNothingFound("ports", "no other pod declares Selvedge's host ports");
    var addresses = values.list("cluster.connectorPublicAddresses");
    add(
        PreflightFinding.Outcome.UNCHECKED,
        "ports",
        "firewalls, and programs that run outside Kubernetes",
        "allow %s, and stop any other IKE daemon on the nodes"
            .formatted(
                addresses.isEmpty()
                    ? "UDP 500, UDP 4500 and TCP 7949 from %s to the host cluster"
                        .formatted(plan.connector())
                    : "%s from the edges to %s"
                        .formatted(String.join(", ", onConnector), String.join(", ", addresses))));
  }

  /** Returns the DaemonSets of CNI plugins and of kube-proxy that must be kept off the edges. */
  List<DaemonSetPlacement> conflictingDaemonSets() {
    return ImmutableCopies.concat(cniOnEdges(), kubeProxyOnEdges());
  }

  private List<DaemonSetPlacement> cniOnEdges() {
    return onEdges(
        Stream.of("flannel", "calico").flatMap(cni -> facts.cniDaemonSets(cni).stream()));
  }

  private List<DaemonSetPlacement> kubeProxyOnEdges() {
    return isEnabled("ENABLE_PROXY")
        ? onEdges(facts.daemonSets("kube-proxy.*").stream())
        : List.of();
  }

  private List<DaemonSetPlacement> onEdges(Stream<ObjectNode> sets) {
    return sets.map(DaemonSetPlacement::new)
        .filter(set ->
            plan.edges().stream().anyMatch(edge -> set.runsOnEdge(facts.named("Node", edge))))
        .toList();
  }

  private boolean isEnabled(String agentArgument) {
    return !values.text("agent.args." + agentArgument).equals("false");
  }

  private void checkCni(boolean willPatch) {
    for (var set : cniOnEdges()) {
      reportDaemonSet("cni", set, PreflightFinding.Outcome.FAILED, willPatch);
      add(
          PreflightFinding.Outcome.UNCHECKED,
          "cni",
          "the files that %s has written on the edges".formatted(KubeObjects.name(set.daemonSet())),
          "remove its configuration from /etc/cni/net.d on each edge");
    }
    boolean hasK3sEdge =
        plan.edges().stream()
            .anyMatch(edge ->
                facts
                    .named("Node", edge)
                    .at("/status/nodeInfo/kubeletVersion")
                    .asText()
                    .contains("k3s"));
    if (hasK3sEdge && !facts.k3sFlag("flannel-backend").equals("none")) {
      fail(
          "cni",
          "the built-in Flannel of k3s runs on the edges",
          "restart the k3s servers with --flannel-backend=none --disable-network-policy"
              + " --disable-kube-proxy, and then reboot all nodes");
    }
    var builtIn = facts.k3sFlag("flannel-backend");
    var backend =
        facts
            .document("kube-flannel-cfg", "net-conf.json")
            .at("/Backend/Type")
            .asText(List.of("", "none").contains(builtIn) ? "vxlan" : builtIn);
    if (values.text("cluster.cniType").equals("flannel")
        && !List.of("vxlan", "host-gw").contains(backend)) {
      fail("cni", "Flannel uses the backend " + backend, "configure the backend vxlan or host-gw");
    }
    for (var pool : HelmValueDetector.calicoPools(facts)) {
      if (Stream.of("ipipMode", "vxlanMode")
          .allMatch(mode -> pool.path("spec").path(mode).asText("Never").equals("Never"))) {
        warn(
            "cni",
            "Calico's IPPool %s has no encapsulation, which cloud agents need"
                .formatted(KubeObjects.name(pool)),
            "set its ipipMode or vxlanMode");
      }
    }
    for (var set : facts.daemonSets("edgemesh-agent|raven-agent.*")) {
      warn(
          "cni",
          "the DaemonSet %s can conflict with Selvedge's routes and ports"
              .formatted(KubeObjects.name(set)),
          "remove EdgeMesh, or turn off Raven's tunnel mode");
    }
    passIfNothingFound("cni", "no other CNI plugin runs on the edges");
  }

  private void checkKubeProxy(boolean willPatch) {
    kubeProxyOnEdges()
        .forEach(
            set -> reportDaemonSet("kube-proxy", set, PreflightFinding.Outcome.WARNING, willPatch));
    passIfNothingFound(
        "kube-proxy",
        isEnabled("ENABLE_PROXY")
            ? "no kube-proxy DaemonSet runs on the edges"
            : "the edges keep their own kube-proxy");
  }

  private void reportDaemonSet(
      String check, DaemonSetPlacement set, PreflightFinding.Outcome outcome, boolean willPatch) {
    var name = "the DaemonSet " + KubeObjects.name(set.daemonSet());
    if (set.isOwnedByCalicoOperator()) {
      add(outcome, check, name + " runs on the edges", set.patchCommand());
    } else if (willPatch) {
      pass(check, name + " gets a node affinity that excludes the edges");
    } else {
      add(
          outcome,
          check,
          name + " runs on the edges",
          "pass --patch-daemonsets, or run: " + set.patchCommand());
    }
  }

  private void checkClusterDns(Map<String, List<String>> clusterDns) {
    if (!isEnabled("ENABLE_DNS")) {
      pass("cluster-dns", "the edges keep their own DNS server");
      return;
    }
    var fix =
        switch (plan.framework()) {
          case "kubeedge" ->
              "set modules.edged.tailoredKubeletConfig.clusterDNS to [%s] in edgecore.yaml, and restart EdgeCore"
                  .formatted(NODE_DNS);
          case "k3s" -> "restart k3s on these nodes with --kubelet-arg=cluster-dns=" + NODE_DNS;
          default ->
              "set clusterDNS: [%s] in the kubelet's configuration, and restart the kubelet"
                  .formatted(NODE_DNS);
        };
    // Edges also answer the queries that their pods send to the kube-dns Service.
    var accepted = new ArrayList<>(List.of(NODE_DNS));
    if (values.get("dns.redirectKubeDNS").asBoolean(true)) {
      accepted.addAll(KubeObjects.texts(facts.named("Service", "kube-dns").at("/spec/clusterIPs")));
    }
    var wrong = new ArrayList<String>();
    var unknown = new ArrayList<String>();
    for (var edge : plan.edges()) {
      var servers = clusterDns.get(edge);
      if (servers == null) {
        unknown.add(edge);
      } else if (servers.isEmpty() || !accepted.contains(servers.getFirst())) {
        wrong.add(edge);
      }
    }
    if (!wrong.isEmpty()) {
      warn(
          "cluster-dns",
          "the pods on %s do not use their node's DNS server"
              .formatted(KubernetesClusterFacts.summarize(wrong)),
          fix);
    }
    if (!unknown.isEmpty()) {
      add(
          PreflightFinding.Outcome.UNCHECKED,
          "cluster-dns",
          "the API server did not provide the kubelet configuration of "
              + KubernetesClusterFacts.summarize(unknown),
          fix);
    }
    passIfNothingFound("cluster-dns", "the pods of all edges use their node's DNS server");
  }

  private void checkNodes() {
    var offline = nodeNames(PreflightChecks::isOffline);
    var needed = new TreeSet<>(List.of(plan.connector()));
    if (plan.authorityNodes().size() == 1 || !facts.hasFabricRun()) {
      needed.addAll(plan.authorityNodes());
    }
    for (var node : needed) {
      if (offline.remove(node)) {
        fail(
            "nodes",
            "the kubelet of %s does not respond".formatted(node),
            "start that node, or select another cloud node");
      }
    }
    if (!offline.isEmpty()) {
      warn(
          "nodes",
          "these nodes are offline: " + KubernetesClusterFacts.summarize(offline),
          "start them; they join when their kubelet reconnects");
    }
    if (plan.edges().isEmpty() && !HelmValueDetector.isSingleNodeMember(facts, values)) {
      warn(
          "nodes",
          "the cluster has no edges yet",
          "label each edge " + NodeManifestParser.EDGE + "=");
    }
    passIfNothingFound("nodes", "all nodes are online");
  }

  private void checkKubeletAddresses() {
    var nodes = new ArrayList<KubeletAddress>();
    for (var node : facts.nodes()) {
      var labeled = node.deepCopy();
      if (plan.edges().contains(KubeObjects.name(node))) {
        labeled.withObject("/metadata/labels").put(NodeManifestParser.EDGE, "");
      }
      nodes.add(KubeletAddress.of(labeled));
    }
    var servers =
        facts.named("EndpointSlice", "kubernetes").findValues("addresses").stream()
            .map(each -> IpAddress.parse(each.path(0).asText()))
            .toList();
    KubeletAddress.warnings(nodes, servers, _ -> true)
        .forEach(each -> warn(each.code(), each.message(), each.fix()));
    passIfNothingFound(KubeletAddress.CHECK, "no Node needs another InternalIP");
  }

  /** Checks that root access to a connector gives no credentials of the cluster. */
  private void checkProduction() {
    var connectors = new TreeSet<>(List.of(plan.connector()));
    values
        .get("cluster.moreConnectors")
        .forEach(more -> connectors.add(more.path("node").asText()));
    for (var name : connectors) {
      var node = facts.named("Node", name);
      if (KubeObjects.isControlPlane(node)) {
        fail(
            "production",
            "the connector %s is a control plane node, so its host has the credentials of the cluster"
                .formatted(name),
            "use a worker node as the connector, for example with --connector NODE");
      } else if (node.at("/spec/taints")
          .valueStream()
          .noneMatch(taint -> taint.path("key").asText().equals(CONNECTOR_TAINT))) {
        warn(
            "production",
            "other pods can run on the connector %s, which exposes their Secrets".formatted(name),
            "kubectl taint node %s %s=:NoSchedule".formatted(name, CONNECTOR_TAINT));
      }
    }
    passIfNothingFound("production", "the connectors are tainted worker nodes");
  }

  /** A Node without a CNI plugin reports Ready=False, so only Unknown means offline. */
  static boolean isOffline(JsonNode node) {
    return KubeObjects.condition(node, "Ready").path("status").asText().equals("Unknown");
  }

  private SortedSet<String> nodeNames(Predicate<JsonNode> test) {
    return facts.nodes().stream()
        .filter(test)
        .map(KubeObjects::name)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  private void passIfNothingFound(String check, String message) {
    if (findings.stream().map(PreflightFinding::check).noneMatch(check::equals)) {
      pass(check, message);
    }
  }

  private void pass(String check, String message) {
    add(PreflightFinding.Outcome.PASSED, check, message, "");
  }

  private void warn(String check, String message, String fix) {
    add(PreflightFinding.Outcome.WARNING, check, message, fix);
  }

  private void fail(String check, String message, String fix) {
    add(PreflightFinding.Outcome.FAILED, check, message, fix);
  }

  private void add(PreflightFinding.Outcome outcome, String check, String message, String fix) {
    findings.add(new PreflightFinding(outcome, check, message, fix));
  }
}

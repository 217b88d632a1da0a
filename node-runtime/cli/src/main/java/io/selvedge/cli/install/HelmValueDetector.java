// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.install;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.selvedge.intent.IntentAssembler;
import io.selvedge.intent.KubeObjects;
import io.selvedge.intent.manifest.NodeManifestParser;
import io.selvedge.model.Cidr;
import io.selvedge.model.ImmutableCopies;
import io.selvedge.model.TextFormatting;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Completes the Helm values of an installation from the objects of the cluster, and assigns a role
 * to each Node. A value that the user has set is never replaced. If the cluster does not determine
 * a required value, the plan names the option to pass instead of guessing. Performs no I/O.
 */
final class HelmValueDetector {
  private static final String EDGE = NodeManifestParser.EDGE;
  private static final String CONNECTOR = IntentAssembler.CONNECTOR_LABEL;
  private static final String POD_CIDRS = "cluster.clusterCIDR";
  private static final String SERVICE_CIDRS = "cluster.serviceClusterIPRange";
  private static final String ADDRESSES = "cluster.connectorPublicAddresses";
  private static final String CNI = "cluster.cniType";
  private static final String UNSUPPORTED_CNIS =
      "cilium|anetd|weave-net|kindnet|aws-node|azure-cns|antrea-agent|kube-router|kube-ovn-cni|ovnkube-node|terway.*";
  static final String MORE_AUTHORITIES = "cluster.moreAuthorityNodes";
  private static final List<Cidr> PRIVATE_RANGES =
      KubeObjects.cidrs(
          List.of(
              "10.0.0.0/8",
              "172.16.0.0/12",
              "192.168.0.0/16",
              "100.64.0.0/10",
              "127.0.0.0/8",
              "169.254.0.0/16",
              "fc00::/7",
              "fe80::/10"));

  /**
   * The options that are not Helm values.
   *
   * @param framework the edge framework; null to detect it
   * @param edges the Nodes to label as edges; null if the user named none
   * @param needsAuthorityNode whether the authority must run on another Node than the connector
   * @param isDeployed whether the values are those of a deployed release, whose unset optional
   *     values must stay unset
   */
  record InstallOptions(
      @Nullable String framework,
      @Nullable List<String> edges,
      boolean needsAuthorityNode,
      boolean isDeployed) {}

  private final KubernetesClusterFacts facts;
  private final ChartValues values;
  private final InstallOptions choices;
  private final SortedSet<String> edges = new TreeSet<>();
  private final SortedMap<String, String> labels = new TreeMap<>();
  private final List<String> notes = new ArrayList<>();
  private final List<String> problems = new ArrayList<>();

  HelmValueDetector(KubernetesClusterFacts facts, ChartValues values, InstallOptions choices) {
    this.facts = facts;
    this.values = values;
    this.choices = choices;
  }

  /**
   * Adds the detected values and returns the plan.
   *
   * @param presets returns the chart's values for an edge framework
   */
  InstallPlan plan(Function<String, JsonNode> presets) {
    var framework = Objects.requireNonNullElseGet(choices.framework(), this::framework);
    if (!framework.equals("none")
        && !framework.equals("k3s")
        && (!choices.isDeployed() || choices.framework() != null)) {
      values.addDefaults(presets.apply(framework), "the preset for " + framework);
    }

    detectName();
    detectCni(framework);
    detectCidrs(framework);
    detectEdges();
    detectConnector(framework);
    detectAuthorityNode();
    detectApiServer(framework);
    assignOtherNodes(framework);
    require("image.registry", "the registry of the images", "--registry REGISTRY");
    problems.addAll(rejectedChanges(facts, values));
    return new InstallPlan(values, framework, edges, labels, notes, problems);
  }

  /** Returns the names of the Nodes that store the authority's keys. */
  static List<String> authorityNodes(ChartValues values) {
    var separate = values.text("cluster.authorityNode");
    var first = separate.isEmpty() ? values.text("cluster.connectorNode") : separate;
    return ImmutableCopies.concat(List.of(first), values.list(MORE_AUTHORITIES));
  }

  /** Returns whether the cluster has only one Node, and joins another cluster. */
  static boolean isSingleNodeMember(KubernetesClusterFacts facts, ChartValues values) {
    return facts.nodes().size() == 1 && values.text("cluster.role").equals("member");
  }

  /** Returns an error for each value that would separate an existing fabric from its keys. */
  static List<String> rejectedChanges(KubernetesClusterFacts facts, ChartValues values) {
    var fabric = facts.fabric();
    var record = facts.keyRecord();
    var errors = new ArrayList<String>();
    var name = fabric.at("/metadata/name").asText(record.path("fabric").asText());
    if (!name.isEmpty() && !name.equals(values.text("cluster.name"))) {
      errors.add(
          "this cluster has the fabric %1$s, which cannot be renamed: use the name %1$s, or run 'selvedge uninstall --purge' first"
              .formatted(name));
    }
    var installed =
        fabric.isMissingNode()
            ? List.of(record.path("node").asText().split(",", -1))
            : KubeObjects.authorityNodes(fabric);
    var planned = authorityNodes(values);
    var first = planned.getFirst();
    if (Collections.disjoint(installed, planned)
        && !first.isEmpty()
        && installed.stream().anyMatch(node -> !facts.named("Node", node).isMissingNode())) {
      errors.add(
          "the authority's keys are on %s, which cannot be replaced in one step: add the new nodes first (docs/how-to/high-availability.md), or shut down the old hosts, delete their Nodes, and restore a backup on %s (docs/how-to/back-up-and-restore.md)"
              .formatted(String.join(", ", installed), first));
    }
    for (var added : planned) {
      var node = facts.named("Node", added);
      if (!fabric.isMissingNode()
          && !installed.contains(added)
          && (node.isMissingNode() || KubeObjects.labels(node).has(EDGE))) {
        errors.add(
            "the authority cannot run on %s, which does not exist or is an edge: see 'kubectl get nodes'"
                .formatted(added));
      }
    }
    return errors;
  }

  private String framework() {
    var nodes = facts.nodes();
    if (nodes.stream().anyMatch(node -> hasKubelet(node, "kubeedge"))
        || !facts.named("Deployment", "cloudcore").isMissingNode()) {
      return "kubeedge";
    }
    if (nodes.stream()
        .anyMatch(node -> KubeObjects.labels(node).has("openyurt.io/is-edge-worker"))) {
      return "openyurt";
    }
    if (nodes.stream().anyMatch(node -> KubeObjects.labels(node).has("superedge.io/node-edge"))) {
      return "superedge";
    }
    return facts.version().contains("k3s") ? "k3s" : "none";
  }

  private static boolean hasKubelet(JsonNode node, String variant) {
    return node.at("/status/nodeInfo/kubeletVersion").asText().contains(variant);
  }

  /** KubeEdge and the other frameworks can also run on k3s. */
  private boolean isK3s(String framework) {
    return framework.equals("k3s") || facts.version().contains("k3s");
  }

  private void detectName() {
    values.detect("cluster.name", KubeObjects.name(facts.fabric()), "the existing Fabric");
    values.detect(
        "cluster.name", facts.keyRecord().path("fabric").asText(), "the earlier installation");
    var kubeadm = kubeadm().path("clusterName").asText();
    values.detect(
        "cluster.name", kubeadm.equals("kubernetes") ? "" : dnsLabel(kubeadm), "kubeadm-config");
    boolean fromKubeconfig = !values.has("cluster.name");
    values.detect("cluster.name", dnsLabel(facts.contextCluster()), "the kubeconfig");
    var name = values.text("cluster.name");
    if (fromKubeconfig && List.of("default", "kubernetes").contains(name)) {
      notes.add(
          "the name '%s' cannot be changed later; if this cluster may join others, pass --name with a unique name"
              .formatted(name));
    }
    if (require("cluster.name", "the name of the fabric", "--name NAME")
        && !dnsLabel(name).equals(name)) {
      problems.add(
          "the name '%s' is invalid: pass --name with up to 63 lower-case letters, digits and '-'"
              .formatted(name));
    }
  }

  private static String dnsLabel(String name) {
    var label =
        name.substring(name.lastIndexOf('/') + 1)
            .toLowerCase(Locale.ROOT)
            .replaceAll("[^a-z0-9-]+", "-");
    return TextFormatting.truncate(label, 63).replaceAll("^-+|-+$", "");
  }

  private JsonNode kubeadm() {
    return facts.document("kubeadm-config", "ClusterConfiguration");
  }

  private void detectCni(String framework) {
    if (!facts.fabric().isMissingNode() && !values.has(CNI)) {
      values.set(CNI, facts.fabric().at("/spec/cloudCNI").asText(), "the existing Fabric");
    }
    for (var cni : List.of("flannel", "calico")) {
      facts
          .cniDaemonSets(cni)
          .forEach(set -> values.detect(CNI, cni, "DaemonSet " + KubeObjects.name(set)));
    }
    if (isK3s(framework) && !facts.k3sFlag("flannel-backend").equals("none")) {
      values.detect(CNI, "flannel", "the built-in Flannel of k3s");
    }
    if (values.has(CNI)) {
      return;
    }
    var unsupported = facts.daemonSets(UNSUPPORTED_CNIS);
    if (!unsupported.isEmpty()) {
      problems.add(
          ("the cluster runs the CNI plugin %s, but cloud nodes can keep only Flannel or Calico:"
                  + " remove the plugin, or pass --cni if it is not in use")
              .formatted(KubeObjects.name(unsupported.getFirst())));
    } else if (!FabricKeyDirectory.isInCluster(facts)
        && facts.nodes().stream()
            .anyMatch(node -> !isEdge(node) && KubeObjects.isTrue(node, "Ready"))) {
      // A kubelet is Ready only if its host has a CNI configuration.
      problems.add(
          "the cloud nodes have a CNI plugin that was not recognized: pass --cni flannel,"
              + " --cni calico, or --cni none to make Selvedge the CNI plugin of all nodes");
    } else {
      values.set(CNI, "", "no CNI plugin is installed");
    }
  }

  private void detectCidrs(String framework) {
    var pools = calicoPools(facts).stream().map(pool -> pool.at("/spec/cidr").asText()).toList();
    if (values.text(CNI).equals("calico")) {
      values.detect(POD_CIDRS, pools, "Calico's IPPools");
    } else if (values.text(CNI).equals("flannel")) {
      var flannel = facts.document("kube-flannel-cfg", "net-conf.json");
      var networks =
          flannel.path("Network").asText()
              + ","
              + (flannel.path("EnableIPv6").asBoolean()
                  ? flannel.path("IPv6Network").asText()
                  : "");
      detectList(POD_CIDRS, networks, "Flannel's configuration");
    }
    detectList(
        POD_CIDRS,
        facts.controlPlaneFlag("kube-controller-manager", "cluster-cidr"),
        "kube-controller-manager");
    detectList(POD_CIDRS, kubeadm().at("/networking/podSubnet").asText(), "kubeadm-config");
    detectList(
        POD_CIDRS,
        facts.document("kube-proxy", "config.conf").path("clusterCIDR").asText(),
        "kube-proxy's configuration");
    values.detect(
        SERVICE_CIDRS,
        facts.all("ServiceCIDR").stream()
            .flatMap(each -> KubeObjects.texts(each.at("/spec/cidrs")).stream())
            .distinct()
            .toList(),
        "the ServiceCIDR objects");
    for (var component : List.of("kube-apiserver", "kube-controller-manager")) {
      detectList(
          SERVICE_CIDRS, facts.controlPlaneFlag(component, "service-cluster-ip-range"), component);
    }
    detectList(SERVICE_CIDRS, kubeadm().at("/networking/serviceSubnet").asText(), "kubeadm-config");
    if (isK3s(framework)) {
      detectList(
          POD_CIDRS, String.join(",", facts.k3sFlagValues("cluster-cidr")), "the arguments of k3s");
      detectList(
          SERVICE_CIDRS,
          String.join(",", facts.k3sFlagValues("service-cidr")),
          "the arguments of k3s");
      detectList(POD_CIDRS, "10.42.0.0/16", "the default of k3s");
      detectList(SERVICE_CIDRS, "10.43.0.0/16", "the default of k3s");
    }
    require(POD_CIDRS, "the pod CIDR", "--pod-cidr CIDR");
    require(SERVICE_CIDRS, "the Service CIDR", "--service-cidr CIDR");
    if (values.text(CNI).equals("calico")
        && !values.has("cluster.edgePodCIDR")
        && !values.has("cluster.edgePodCIDR6")) {
      proposeEdgePools(pools);
    }
  }

  /** Returns the pools from which Calico assigns addresses to pods. */
  static List<ObjectNode> calicoPools(KubernetesClusterFacts facts) {
    return facts.all("IPPool").stream()
        .filter(pool -> !pool.at("/spec/disabled").asBoolean())
        .filter(pool -> {
          var uses = KubeObjects.texts(pool.at("/spec/allowedUses"));
          return uses.isEmpty() || uses.contains("Workload");
        })
        .toList();
  }

  private void detectList(String path, String list, String source) {
    values.detect(path, KubernetesClusterFacts.split(list), source);
  }

  /** Selects a pool for each address family of the pods that overlaps no known range. */
  private void proposeEdgePools(List<String> pools) {
    var pods = KubeObjects.cidrs(values.list(POD_CIDRS));
    var used = new ArrayList<>(pods);
    used.addAll(KubeObjects.cidrs(pools));
    used.addAll(KubeObjects.cidrs(values.list(SERVICE_CIDRS)));
    used.addAll(KubeObjects.cidrs(List.of(values.text("cluster.fabricCIDR"))));
    facts.nodes().forEach(node -> used.addAll(KubernetesClusterFacts.hostCidrs(node)));
    for (var family : List.of("", "6")) {
      if (pods.stream().anyMatch(cidr -> cidr.isV6() != family.isEmpty())) {
        IntStream.iterate(245, octet -> octet > 128, octet -> octet - 1)
            .mapToObj(
                octet -> family.isEmpty() ? "10." + octet + ".0.0/16" : "fd10:" + octet + "::/104")
            .filter(cidr -> !Cidr.parse(cidr).overlapsAny(used))
            .findFirst()
            .ifPresentOrElse(
                cidr ->
                    values.set(
                        "cluster.edgePodCIDR" + family,
                        cidr,
                        "a range that this cluster does not use"),
                () ->
                    problems.add(
                        "no free range was found for the pods of edges: pass --edge-pod-cidr"
                            + " CIDR"));
      }
    }
    notes.add(
        "with Calico, edges need their own pod CIDR; if your network or another cluster uses the"
            + " proposed range, pass --edge-pod-cidr");
  }

  private static boolean isEdge(JsonNode node) {
    var labels = KubeObjects.labels(node);
    return labels.has(EDGE)
        || hasKubelet(node, "kubeedge")
        || labels.path("openyurt.io/is-edge-worker").asText().equals("true")
        || labels.path("superedge.io/node-edge").asText().equals("enable");
  }

  private void detectEdges() {
    var named = Objects.requireNonNullElse(choices.edges(), List.<String>of());
    for (var name : named) {
      if (exists(name, "--edges") && hasCloudRole(facts.named("Node", name))) {
        problems.add(
            "--edges names %s, which has the label of a cloud node: remove that label first"
                .formatted(name));
      }
    }
    for (var node : facts.nodes()) {
      var name = KubeObjects.name(node);
      if (KubeObjects.labels(node).has(EDGE)
          || named.contains(name)
          || (isEdge(node) && !hasCloudRole(node))) {
        edges.add(name);
        label(name, EDGE);
      }
    }
  }

  private static boolean hasCloudRole(JsonNode node) {
    return Stream.of(CONNECTOR, NodeManifestParser.AUTHORITY, NodeManifestParser.CLOUD_AGENT)
        .anyMatch(KubeObjects.labels(node)::has);
  }

  private List<ObjectNode> cloudNodes() {
    return facts.nodes().stream().filter(node -> !edges.contains(KubeObjects.name(node))).toList();
  }

  /**
   * Returns whether a Node that is not marked as an edge may receive keys without the user's
   * choice. A Node without a role may be an unlabeled edge. Its addresses prove nothing, because
   * its own kubelet writes them.
   */
  private boolean isKnownCloudNode(JsonNode node) {
    return KubeObjects.isControlPlane(node)
        || hasCloudRole(node)
        || (!edges.isEmpty() && facts.nodes().size() - edges.size() == 1);
  }

  private void detectConnector(String framework) {
    var path = "cluster.connectorNode";
    values.detect(
        path, facts.fabric().at("/spec/connectors/0/node").asText(), "the existing Fabric");

    var candidates =
        cloudNodes().stream()
            .filter(node ->
                !KubeObjects.name(node).equals(values.text("cluster.authorityNode"))
                    && !values.list(MORE_AUTHORITIES).contains(KubeObjects.name(node)))
            .toList();
    detectOnly(
        path,
        candidates,
        node -> KubeObjects.labels(node).has(CONNECTOR),
        "the label " + CONNECTOR);
    if (candidates.size() == 1) {
      detectOnly(path, candidates, this::isKnownCloudNode, "the only cloud node");
    }
    detectOnly(
        path,
        candidates,
        node -> isKnownCloudNode(node) && !publicAddresses(node).isEmpty(),
        "the only known cloud node with a public address");
    var option =
        "--connector NODE"
            + oneOf(candidates)
            + (edges.isEmpty() ? ", and name the edges with --edges" : "");
    if (!require(path, "the connector, the cloud node at which the tunnels end", option)
        || !exists(values.text(path), path)) {
      return;
    }
    var name = values.text(path);
    var node = facts.named("Node", name);
    if (edges.contains(name)) {
      problems.add("the connector %s is an edge node: pass %s".formatted(name, option));
    }
    label(name, CONNECTOR);
    values
        .get("cluster.moreConnectors")
        .forEach(more -> {
          if (exists(more.path("node").asText(), "cluster.moreConnectors")) {
            label(more.path("node").asText(), CONNECTOR);
          }
        });
    var detected = publicAddresses(node);
    if (!values.has(ADDRESSES)
        && !detected.isEmpty()
        && detected.stream().allMatch(address -> address.contains(":"))) {
      notes.add(
          "only an IPv6 address of %s is public; if an edge has no IPv6, pass --connector-address with an IPv4 address too"
              .formatted(name));
    }
    values.detect(ADDRESSES, detected, "the public address of Node " + name);
    if (isSingleNodeMember(facts, values)) {
      return; // The connector initiates all its tunnels, so it needs no address.
    }
    // KubeEdge's edges connect to CloudCore, so the API server's address proves nothing there.
    var server =
        facts
            .document("cluster-info", "kubeconfig")
            .at("/clusters/0/cluster/server")
            .asText(facts.server());
    for (var address : KubernetesClusterFacts.addresses(node, "InternalIP")) {
      if (!values.has(ADDRESSES)
          && !framework.equals("kubeedge")
          && server.matches("https://\\[?" + Pattern.quote(address) + "]?(:.*)?")) {
        values.set(ADDRESSES, List.of(address), "the address of the API server on " + name);
        notes.add(
            "%s is a private address; if edges reach %s at another address, pass --connector-address"
                .formatted(address, name));
      }
    }
    require(ADDRESSES, "the address at which edges reach " + name, "--connector-address ADDRESS");
  }

  private static List<String> publicAddresses(JsonNode node) {
    var declared =
        KubernetesClusterFacts.split(
            KubeObjects.annotation(node, "fabedge.io/node-public-addresses"));
    var external = KubernetesClusterFacts.addresses(node, "ExternalIP");
    if (!declared.isEmpty() || !external.isEmpty()) {
      return declared.isEmpty() ? external : declared;
    }
    return KubernetesClusterFacts.hostCidrs(node).stream()
        .filter(host -> !host.overlapsAny(PRIVATE_RANGES))
        .map(host -> host.base().toString())
        .toList();
  }

  private void detectAuthorityNode() {
    var path = "cluster.authorityNode";
    var candidates =
        cloudNodes().stream()
            .filter(node ->
                !KubeObjects.labels(node).has(CONNECTOR)
                    && !labels.containsKey(KubeObjects.name(node)))
            .toList();
    var option = "--authority-node NODE" + oneOf(candidates);
    if (choices.needsAuthorityNode()) {
      if (values.text(path).isEmpty()) {
        values.remove(path);
      }
      detectOnly(
          path,
          candidates,
          node -> KubeObjects.labels(node).has(NodeManifestParser.AUTHORITY),
          "the label " + NodeManifestParser.AUTHORITY);
      if (candidates.size() == 1) {
        detectOnly(path, candidates, this::isKnownCloudNode, "the only other cloud node");
      }
      detectOnly(
          path, candidates, KubeObjects::isControlPlane, "the only other control plane node");
      require(path, "the authority's node, a cloud node that is not a connector", option);
    }
    for (var name : authorityNodes(values)) {
      boolean isCombined =
          values.text(path).isEmpty() && name.equals(values.text("cluster.connectorNode"));
      if (!isCombined && exists(name, "--authority-node")) {
        if (candidates.stream().noneMatch(node -> KubeObjects.name(node).equals(name))) {
          problems.add(
              "the authority's node %s is an edge or a connector: pass %s".formatted(name, option));
        }
        label(name, NodeManifestParser.AUTHORITY);
      }
    }
  }

  /** Without kube-proxy, the pod of the authority cannot use the Service {@code kubernetes}. */
  private void detectApiServer(String framework) {
    boolean hasProxy =
        !facts.daemonSets("kube-proxy.*").isEmpty()
            || facts.all("Pod").stream()
                .filter(pod -> authorityNodes(values).contains(pod.at("/spec/nodeName").asText()))
                .anyMatch(pod -> KubeObjects.name(pod).startsWith("kube-proxy"))
            || (isK3s(framework) && !facts.k3sFlag("disable-kube-proxy").equals("true"));
    if (hasProxy || facts.hasFabricRun()) {
      return;
    }
    var path = "cluster.apiServer";
    if (isK3s(framework)) {
      // An agent's load balancer follows the servers, unlike the address of one endpoint.
      var port = facts.k3sFlag("https-listen-port");
      boolean isServer =
          authorityNodes(values).stream()
              .allMatch(node -> KubeObjects.isControlPlane(facts.named("Node", node)));
      values.detect(
          path,
          "127.0.0.1:" + (!isServer ? "6444" : port.isEmpty() ? "6443" : port),
          "the local address of k3s");
    }
    // Kubelets join at this address, which outlasts a single control plane node.
    var published =
        facts
            .document("cluster-info", "kubeconfig")
            .at("/clusters/0/cluster/server")
            .asText()
            .replaceFirst("^https://([^/]*).*", "$1");
    if (!published.isEmpty()) {
      values.detect(
          path,
          published.matches(".*:\\d+") ? published : published + ":443",
          "the ConfigMap cluster-info");
    }
    values.detect(
        path,
        facts.named("APIVersions", "").at("/serverAddressByClientCIDRs/0/serverAddress").asText(),
        "the address that the API server advertises");
    if (!values.has(path)) {
      require(
          path,
          "the API server's address, which a cluster without kube-proxy needs",
          "--set cluster.apiServer=HOST:PORT");
    }
  }

  /**
   * Gives the remaining Nodes a role. A cloud agent receives the configuration of all nodes, so a
   * Node that may be an edge without its label does not become a cloud agent.
   */
  private void assignOtherNodes(String framework) {
    var others =
        cloudNodes().stream()
            .filter(node -> !hasCloudRole(node) && !labels.containsKey(KubeObjects.name(node)))
            .toList();
    var names = others.stream().map(KubeObjects::name).toList();
    var workers =
        others.stream()
            .filter(node -> !KubeObjects.isControlPlane(node))
            .map(KubeObjects::name)
            .toList();
    if (others.isEmpty() || !values.has(CNI)) {
      return;
    }
    if (facts.hasFabricRun()) {
      notes.add(
          "these Nodes have no role and get no Selvedge pod: %s; pass --edges, or label cloud nodes %s="
              .formatted(
                  KubernetesClusterFacts.summarize(names),
                  values.text(CNI).isEmpty() ? EDGE : NodeManifestParser.CLOUD_AGENT));
    } else if (values.text(CNI).isEmpty()) {
      // Any of these Nodes may still be chosen as the connector or the authority's node.
      if (!values.has("cluster.connectorNode")
          || (choices.needsAuthorityNode() && !values.has("cluster.authorityNode"))) {
        return;
      }
      notes.add(
          "the cluster has no other CNI plugin, so these Nodes also become edges: "
              + KubernetesClusterFacts.summarize(names));
      edges.addAll(names);
      names.forEach(name -> label(name, EDGE));
    } else if (edges.isEmpty()
        && choices.edges() == null
        && !workers.isEmpty()
        && !framework.equals("kubeedge")) {
      problems.add(
          "no Node is marked as an edge: pass --edges with the edges among %s, or --edges '' if there are none yet"
              .formatted(KubernetesClusterFacts.summarize(workers)));
    } else {
      names.forEach(name -> label(name, NodeManifestParser.CLOUD_AGENT));
    }
  }

  private void detectOnly(
      String path, List<ObjectNode> nodes, Predicate<JsonNode> test, String source) {
    var matching = nodes.stream().filter(test).toList();
    if (matching.size() == 1) {
      values.detect(path, KubeObjects.name(matching.getFirst()), source);
    }
  }

  private static String oneOf(List<ObjectNode> nodes) {
    return nodes.isEmpty()
        ? " after you have added such a node"
        : " with one of "
            + KubernetesClusterFacts.summarize(nodes.stream().map(KubeObjects::name).toList());
  }

  private void label(String node, String label) {
    // The value of the connector label selects whether a connector also runs the authority.
    boolean isConnector = label.equals(CONNECTOR);
    boolean isAgent =
        isConnector
            && (choices.needsAuthorityNode() || !values.text("cluster.authorityNode").isEmpty());
    var present = KubeObjects.labels(facts.named("Node", node)).path(label);
    boolean isAgentNow = present.asText().equals(NodeManifestParser.AS_AGENT);
    if (present.isMissingNode()
        || (isAgent != isAgentNow
            && isConnector
            && !facts.hasFabricRun()
            && (isAgent || node.equals(values.text("cluster.connectorNode"))))) {
      labels.put(node, label + "=" + (isAgent ? NodeManifestParser.AS_AGENT : ""));
    }
  }

  private boolean exists(String node, String origin) {
    boolean exists = !facts.named("Node", node).isMissingNode();
    if (!exists) {
      problems.add(
          "%s names the Node '%s', which does not exist: see 'kubectl get nodes'"
              .formatted(origin, node));
    }
    return exists;
  }

  private boolean require(String path, String meaning, String option) {
    boolean isSet = !values.text(path).isEmpty() || !values.get(path).isEmpty();
    if (!isSet) {
      problems.add("cannot determine %s: pass %s".formatted(meaning, option));
    }
    return isSet;
  }
}

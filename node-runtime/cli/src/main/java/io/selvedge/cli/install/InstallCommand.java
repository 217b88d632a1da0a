// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.install;

import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.selvedge.cli.support.CliCommand;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.CommandResultPrinter;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.TextTable;
import io.selvedge.intent.KubeObjects;
import io.selvedge.join.ClusterSetToken;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements {@code selvedge install}, which installs Selvedge in a Kubernetes cluster. */
@Command(
    name = "install",
    description = {
      "Install Selvedge in a Kubernetes cluster.",
      "Detects the cluster's settings, runs preflight checks, creates the keys, labels the Nodes,"
          + " runs Helm and waits until the network is healthy. Run the command again to complete"
          + " an interrupted installation. With --dry-run, prints the Helm values."
    },
    footer = {
      "  selvedge install --registry registry.example/selvedge",
      "  selvedge install --registry registry.example/selvedge --dry-run",
      "  selvedge install --registry registry.example/selvedge --token-file token",
      "  selvedge install --authority-node cloud2,cloud3,cloud4 --database-secret database"
    })
public final class InstallCommand extends CliCommand {
  @Mixin private HelmValueOptions given;

  @Option(names = "--name", paramLabel = "NAME", description = "Name of the fabric.")
  private @Nullable String name;

  @Option(
      names = "--connector",
      paramLabel = "NODE",
      description = "Cloud node at which the tunnels end.")
  private @Nullable String connector;

  @Option(
      names = "--connector-address",
      paramLabel = "ADDRESS",
      split = ",",
      description = "IP address or host name at which edges reach the connector.")
  private @Nullable List<String> addresses;

  @Option(
      names = "--edges",
      paramLabel = "NODE",
      split = ",",
      description = "Nodes to label as edges, in addition to the detected edges.")
  private @Nullable List<String> edges;

  @Option(
      names = "--pod-cidr",
      paramLabel = "CIDR",
      split = ",",
      description = "Pod CIDRs of the cluster.")
  private @Nullable List<String> podCidrs;

  @Option(
      names = "--service-cidr",
      paramLabel = "CIDR",
      split = ",",
      description = "Service CIDRs of the cluster.")
  private @Nullable List<String> serviceCidrs;

  @Option(
      names = "--edge-pod-cidr",
      paramLabel = "CIDR",
      split = ",",
      description = "Pool for the pod CIDRs of edges, one for each address family.")
  private List<String> edgePools = new ArrayList<>();

  @Option(
      names = "--cni",
      paramLabel = "NAME",
      description = "CNI plugin of the cloud nodes: flannel, calico or none.")
  private @Nullable String cni;

  @Option(
      names = "--framework",
      paramLabel = "NAME",
      description = "Edge framework: kubeedge, openyurt, superedge, k3s or none.")
  private @Nullable String framework;

  @Option(
      names = "--profile",
      paramLabel = "NAME",
      description = "Use 'production' to keep the authority's keys off the connector.")
  private @Nullable String profile;

  @Option(
      names = "--keys",
      paramLabel = "DIR",
      description = "Directory for the fabric's keys (default: a directory in ~/.selvedge).")
  private @Nullable Path keyDirectory;

  @Option(
      names = "--token",
      paramLabel = "TOKEN",
      description =
          "Join a cluster set with this token, or with the token on standard input for -.")
  private @Nullable String token;

  @Option(
      names = "--token-file",
      paramLabel = "FILE",
      description = "Join a cluster set with the token in this file.")
  private @Nullable Path tokenFile;

  @Option(
      names = "--patch-daemonsets",
      description =
          "Add a node affinity that keeps the CNI plugin and kube-proxy off the edges. This"
              + " restarts their pods.")
  private boolean patchDaemonSets;

  @Mixin private HelmReleaseOptions options;

  @Override
  public Integer call() throws IOException, InterruptedException {
    requireChoice("--cni", cni, "flannel", "calico", "none");
    requireChoice("--framework", framework, "kubeedge", "openyurt", "superedge", "k3s", "none");
    requireChoice("--profile", profile, "production");
    var givenToken = readToken();
    try (var session = new HelmReleaseSteps(options, err())) {
      var release = session.readRelease();
      var facts = session.cluster().readFacts();
      requireSameVersion(release, session.chart());
      if (!options.dryRun.isSet()
          && !facts.fabric().isMissingNode()
          && !KubeObjects.annotation(facts.fabric(), "meta.helm.sh/release-name")
              .equals("selvedge")) {
        throw CommandException.failed(
            "the Fabric %s does not belong to the Helm release selvedge: manage it with the tool that created it, for which --dry-run prints the values"
                .formatted(KubeObjects.name(facts.fabric())));
      }
      var values = session.values(release, given);
      applyOptions(values);
      var clusterToken = takeToken(values, givenToken);
      var choices =
          new HelmValueDetector.InstallOptions(
              framework,
              edges == null ? null : edges.stream().filter(edge -> !edge.isEmpty()).toList(),
              values.text("profile").equals("production"),
              release.deployed().isPresent());
      var plan =
          new HelmValueDetector(facts, values, choices)
              .plan(each -> PackagedChart.document("frameworks/" + each + ".yaml"));
      printPlan(session, facts, plan);
      HelmReleaseSteps.requireNoProblems(plan.problems());
      var checks = new PreflightChecks(facts, plan);
      boolean willPatch = patchDaemonSets && !options.dryRun.isSet();
      var failed = session.report(checks.run(session.probe(plan.edges()), willPatch), given);
      if (options.dryRun.isSet()) {
        out().print(values.toYaml());
        out().flush();
        printManualSteps(session, facts, plan);
        HelmReleaseSteps.requirePassed(failed);
        return ExitCode.DONE.code();
      }
      HelmReleaseSteps.requirePassed(failed);
      session.helm().validate(session.chart(), values.tree(), facts.version());
      if (!release.exists()) {
        requireNoUnfinishedPurge(session.cluster(), facts);
      }
      if (!values.text("cluster.databaseSecret").isEmpty() && !facts.hasFabricRun()) {
        prepareNamespace(session.cluster(), facts);
        session.runHooks(values, facts.version());
      }
      var keys = prepareKeys(session, facts, plan);
      boolean withoutKeys =
          keys == null && session.cluster().get(FabricKeyDirectory.SECRET_PATH).isMissingNode();
      prepareCluster(session, facts, plan, willPatch ? checks.conflictingDaemonSets() : List.of());
      deliverKeys(session.cluster(), facts, plan, keys);
      if (release.status().equals("deployed")
          && release.values().equals(values.tree())
          && !facts.fabric().isMissingNode()) {
        session.print("the Helm release is up to date");
      } else {
        session.deploy(values);
      }
      if (clusterToken != null) {
        var secret = KubeObjects.create("v1", "Secret", "selvedge/cluster-token");
        secret.putObject("stringData").put("token", clusterToken.text());
        session.cluster().apply(secret);
      }
      finish(session, facts, plan, keys, withoutKeys);
    }
    return ExitCode.DONE.code();
  }

  private static void requireChoice(String option, @Nullable String value, String... allowed) {
    if (value != null && !List.of(allowed).contains(value)) {
      throw CommandException.usage(
          "invalid %s value '%s': use %s".formatted(option, value, String.join(", ", allowed)));
    }
  }

  private static void requireSameVersion(HelmRelease release, PackagedChart chart) {
    var installed =
        release.deployed().map(HelmRelease.Revision::appVersion).orElse(chart.appVersion());
    if (!installed.equals(chart.appVersion())) {
      throw CommandException.failed(
          "Selvedge %s is already installed: run 'selvedge upgrade' to change it to %s"
              .formatted(installed, chart.appVersion()));
    }
  }

  /** Plain Helm and an interrupted purge leave the record of keys that are being deleted. */
  private static void requireNoUnfinishedPurge(
      InstallKubernetesClient cluster, KubernetesClusterFacts facts) throws IOException {
    if (facts.fabric().isMissingNode()
        && FabricKeyDirectory.isPurging(facts.named("DaemonSet", "uninstall"))
        && !facts.keyRecord().isMissingNode()
        && cluster.get(FabricKeyDirectory.SECRET_PATH).isMissingNode()) {
      throw CommandException.failed(
          "the earlier authority is being deleted: run 'selvedge uninstall --purge' to finish that"
              + " first");
    }
  }

  private @Nullable String readToken() throws IOException {
    if (tokenFile != null && token != null) {
      throw CommandException.usage("pass either --token or --token-file, not both");
    }
    if ("-".equals(token) || Path.of("-").equals(tokenFile)) {
      return new String(System.in.readAllBytes(), StandardCharsets.UTF_8);
    }
    return tokenFile == null ? token : Files.readString(tokenFile);
  }

  private void applyOptions(ChartValues values) {
    if (profile != null) {
      values.addDefaults(PackagedChart.document("profiles/" + profile + ".yaml"), "--profile");
      values.set("profile", profile, "--profile");
    }
    values.setOption("cluster.name", name, "--name");
    values.setOption("cluster.connectorNode", connector, "--connector");
    values.setOption("cluster.connectorPublicAddresses", addresses, "--connector-address");
    given.setAuthorityNodes(values);
    values.setOption("cluster.clusterCIDR", podCidrs, "--pod-cidr");
    values.setOption("cluster.serviceClusterIPRange", serviceCidrs, "--service-cidr");
    values.setOption("cluster.cniType", "none".equals(cni) ? "" : cni, "--cni");
    edgePools.forEach(pool ->
        values.set(
            pool.contains(":") ? "cluster.edgePodCIDR6" : "cluster.edgePodCIDR",
            pool,
            "--edge-pod-cidr"));
  }

  /** Removes the token from the values, so that Helm's history does not store it. */
  private static @Nullable ClusterSetToken takeToken(
      ChartValues values, @Nullable String givenToken) {
    var text = givenToken == null ? values.text(ChartValues.TOKEN) : givenToken;
    if (givenToken == null && text.isEmpty()) {
      return null;
    }
    var parsed = ClusterSetToken.parse(text);
    values.remove(ChartValues.TOKEN);
    values.set("cluster.role", "member", "the token");
    values.detect("cluster.name", parsed.cluster(), "the token");
    if (!values.text("cluster.name").equals(parsed.cluster())) {
      throw CommandException.usage(
          "the token is for the cluster %s, but this cluster is named %2$s: run 'selvedge cluster invite %2$s' on the host cluster"
              .formatted(parsed.cluster(), values.text("cluster.name")));
    }
    return parsed;
  }

  private static void printPlan(
      HelmReleaseSteps session, KubernetesClusterFacts facts, InstallPlan plan) {
    session.print(
        "Cluster %s, edge framework: %s, edges: %s"
            .formatted(
                facts.server(),
                plan.framework(),
                plan.edges().isEmpty() ? "none" : KubernetesClusterFacts.summarize(plan.edges())));
    var table = new TextTable("SETTING", "VALUE", "SOURCE");
    plan.values().rows().forEach(table::row);
    session.print(table.toString().stripTrailing());
    plan.notes().forEach(note -> session.print("note: " + note));
    if (!HelmValueDetector.isSingleNodeMember(facts, plan.values())) {
      session.print(
          "note: %s (docs/how-to/frameworks.md#prepare-workloads-for-an-outage)"
              .formatted(plan.offlineReboot(facts)));
    }
  }

  private static void printManualSteps(
      HelmReleaseSteps session, KubernetesClusterFacts facts, InstallPlan plan) {
    boolean needsKeys = !FabricKeyDirectory.isInCluster(facts);
    var steps = new ArrayList<>(plan.labelCommands());
    if (needsKeys) {
      steps.add("selvedge enroll root --to root");
      steps.add(
          "selvedge enroll authority --fabric %s --root root --to authority"
              .formatted(plan.name()));
    }
    if (facts.named("Namespace", "selvedge").isMissingNode()) {
      steps.add("kubectl create namespace selvedge");
    }
    steps.add(
        "kubectl label --overwrite namespace selvedge "
            + PreflightChecks.ENFORCE_LABEL
            + "=privileged");
    if (needsKeys) {
      steps.add("kubectl -n selvedge create secret generic authority --from-file=authority");
    }
    if (plan.values().text("cluster.role").equals("member")) {
      steps.add(
          "kubectl -n selvedge create secret generic cluster-token --from-file=token=TOKEN_FILE");
    }
    steps.add("helm upgrade --install selvedge CHART --namespace selvedge --values VALUES_FILE");
    session.print(
        "This dry run changed nothing. To install with these values, apply the fixes above and"
            + " run:");
    steps.forEach(step -> session.print("  " + step));
  }

  /**
   * Creates or finds the keys before the cluster changes. Returns null if only the cluster has
   * them.
   */
  private @Nullable FabricKeyDirectory prepareKeys(
      HelmReleaseSteps session, KubernetesClusterFacts facts, InstallPlan plan) throws IOException {
    var keys =
        keyDirectory == null
            ? FabricKeyDirectory.inHome(plan.name(), facts)
            : new FabricKeyDirectory(keyDirectory.toAbsolutePath());
    if (keys.areFromEarlierFabric(facts)) {
      if (keyDirectory == null) {
        session.print("moved the keys of the purged fabric to " + keys.retire());
      } else if (keys.wereOnConnector() && plan.values().text("profile").equals("production")) {
        throw CommandException.usage(
            "a connector has stored the keys in %s, so the production profile needs new keys: pass --keys with a new directory"
                .formatted(keys.directory()));
      } else {
        session.print(
            "warning: an earlier installation used the keys in %s; for new keys, pass --keys with a new directory"
                .formatted(keys.directory()));
      }
    }
    if (keys.exist() && facts.hasFabricRun() && keys.areUnusedIn(facts)) {
      session.print("warning: the fabric runs with other keys than those in " + keys.directory());
      return null;
    } else if (keys.exist()) {
      keys.verify(plan.name(), facts);
      session.print("using the keys in " + keys.directory());
    } else if (FabricKeyDirectory.isInCluster(facts)
        || !session.cluster().get(FabricKeyDirectory.SECRET_PATH).isMissingNode()) {
      session.print("the cluster already has the keys of this fabric, so no keys were created");
      return null;
    } else {
      keys.create(plan.name());
      session.print("created the keys in " + keys.directory());
    }
    return keys;
  }

  private static void prepareCluster(
      HelmReleaseSteps session,
      KubernetesClusterFacts facts,
      InstallPlan plan,
      List<DaemonSetPlacement> toPatch)
      throws IOException {
    var cluster = session.cluster();
    // The edges come first, so that a second run never takes an unlabeled edge for a cloud
    // node.
    var labeled = new ArrayList<>(plan.labels().entrySet());
    labeled.sort(Comparator.comparing(each -> !plan.edges().contains(each.getKey())));
    for (var each : labeled) {
      var label = each.getValue().split("=", 2);
      session.label(each.getKey(), label[0], label[1]);
    }
    for (var set : toPatch) {
      if (!set.isOwnedByCalicoOperator()) {
        cluster.patch(set.daemonSet(), PatchType.JSON_MERGE, set.patch());
        session.print("excluded the edges from the DaemonSet " + KubeObjects.name(set.daemonSet()));
      }
    }
    prepareNamespace(cluster, facts);
  }

  private static void prepareNamespace(
      InstallKubernetesClient cluster, KubernetesClusterFacts facts) throws IOException {
    if (!KubeObjects.labels(facts.named("Namespace", "selvedge"))
        .has(PreflightChecks.ENFORCE_LABEL)) {
      var namespace = KubeObjects.create("v1", "Namespace", "selvedge");
      namespace.withObject("/metadata/labels").put(PreflightChecks.ENFORCE_LABEL, "privileged");
      cluster.apply(namespace);
    }
  }

  private static void deliverKeys(
      InstallKubernetesClient cluster,
      KubernetesClusterFacts facts,
      InstallPlan plan,
      @Nullable FabricKeyDirectory keys)
      throws IOException {
    var root = "";
    if (keys != null && !facts.hasFabricRun()) {
      cluster.apply(keys.secret());
      root = FabricKeyDirectory.isInCluster(facts) ? "" : keys.root();
    }
    if (facts.keyRecord().isMissingNode()) {
      cluster.apply(
          FabricKeyDirectory.record(plan.name(), String.join(",", plan.authorityNodes()), root));
    }
    if (keys != null) {
      keys.markDelivered(plan.values().text("cluster.authorityNode").isEmpty());
    }
  }

  private void finish(
      HelmReleaseSteps session,
      KubernetesClusterFacts facts,
      InstallPlan plan,
      @Nullable FabricKeyDirectory keys,
      boolean withoutKeys)
      throws IOException, InterruptedException {
    var state = "the nodes are starting";
    var next = new ArrayList<String>();
    boolean areKeysUsed = true;
    if (!options.noWait) {
      var progress = session.awaitHealthy(withoutKeys);
      state = progress.summary();
      next.addAll(progress.notes());
      // A host can retain an authority from an installation that left no trace in the
      // cluster.
      if (keys != null
          && next.remove(
              session
                  .cluster()
                  .get(InstallKubernetesClient.NAMESPACED + "configmaps/operator")
                  .at("/data/ignoredSecret")
                  .asText())) {
        areKeysUsed = false;
        session.cluster().delete(FabricKeyDirectory.SECRET_PATH);
        session
            .cluster()
            .apply(
                FabricKeyDirectory.record(
                    plan.name(), String.join(",", plan.authorityNodes()), ""));
        next.add(
            "%s still had the authority of an earlier installation: keep the earlier keys, because the keys in %s are not in use"
                .formatted(plan.authorityNodes().getFirst(), keys.directory()));
      }
    }
    if (keys != null && areKeysUsed) {
      next.add(
          "%s contains the private keys of the fabric: move it to secure offline storage, because you need it to replace a lost authority"
              .formatted(keys.directory()));
    }
    if (!facts.hasFabricRun() && !plan.edges().isEmpty()) {
      next.add(
          "restart the pods that ran on the edges before, so that they attach to the new network");
    }
    next.add("to test the network, run 'selvedge connectivity test'");
    CommandResultPrinter.print(
        out(),
        "Selvedge %s is installed as the fabric %s; %s"
            .formatted(session.chart().appVersion(), plan.name(), state),
        next);
  }
}

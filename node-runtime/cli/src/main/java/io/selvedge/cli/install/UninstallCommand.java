// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.install;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.selvedge.cli.support.CliCommand;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.ConfirmationPrompt;
import io.selvedge.intent.IntentAssembler;
import io.selvedge.intent.KubeObjects;
import io.selvedge.kube.setup.NodeMetadataCleanup;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements {@code selvedge uninstall}, which removes Selvedge from a cluster and its hosts. */
@Command(
    name = "uninstall",
    description = {
      "Remove Selvedge from a Kubernetes cluster and from its hosts.",
      "Pods that Selvedge attached lose their network. The authority's host retains its keys and"
          + " the audit log for a later installation, unless you pass --purge."
    },
    footer = {"  selvedge uninstall", "  selvedge uninstall --purge --yes"})
public final class UninstallCommand extends CliCommand {
  private static final String CLEANUP = InstallKubernetesClient.DAEMON_SETS + "/uninstall";
  private static final String TOKEN_PATH =
      InstallKubernetesClient.NAMESPACED + "secrets/cluster-token";

  /** Makes the cleanup pods delete the authority too, on all nodes at the same time. */
  private static final String PURGE_PATCH =
      """
      spec:
        updateStrategy: { rollingUpdate: { maxUnavailable: 100% } }
        template:
          spec:
            nodeSelector: { selvedge.io/nowhere: null }
            initContainers: [{ name: leave, env: [{ name: SELVEDGE_PURGE, value: "yes" }] }]
      """;

  /** Removes the cleanup pods, and retains their DaemonSet for a later purge. */
  private static final String SUSPEND_PATCH =
      "spec: { template: { spec: { nodeSelector: { selvedge.io/nowhere: '' } } } }";

  @Option(
      names = "--purge",
      description =
          "Also delete the authority's keys and the audit log from their hosts. A PostgreSQL"
              + " database remains.")
  private boolean purge;

  @Mixin private ConfirmationPrompt prompt;

  @Mixin private HelmReleaseOptions options;

  @Override
  public Integer call() throws IOException, InterruptedException {

    try (var session = new HelmReleaseSteps(options, err())) {
      var cluster = session.cluster();
      var release = cluster.readRelease();
      var facts = cluster.readFacts();
      var values = new ChartValues();
      values.override(release.values(), "");
      boolean deletesAuthority = purge || values.get("uninstall.authority").asBoolean();
      var secret = cluster.get(FabricKeyDirectory.SECRET_PATH);
      boolean hasCleanup = !readCleanup(cluster, deletesAuthority).isMissingNode();
      requireOwnFabric(facts, release);
      if (purge && release.exists() && !values.get("uninstall.hosts").asBoolean(true)) {
        throw CommandException.failed(
            "--purge cannot reach the hosts, because uninstall.hosts is false: run 'selvedge"
                + " upgrade --set uninstall.hosts=true' first");
      }
      if (!release.exists()
          && !hasCleanup
          && secret.isMissingNode()
          && cluster.get(TOKEN_PATH).isMissingNode()) {
        if (purge && FabricKeyDirectory.isInCluster(facts)) {
          throw purgeFailure(facts, facts.keyRecord().path("node").asText());
        }
        return done(
            "the cluster %s has no Helm release of Selvedge; nothing was changed"
                .formatted(facts.server()));
      }
      var working = release.lastWorking(cluster.readProvenImage()).orElse(null);
      if (working != null && facts.hasFabricRun()) {
        requireCleanupPossible(release, working, cluster.readProgress());
      }
      var database = values.text("cluster.databaseSecret");
      var action =
          "remove Selvedge%s from the cluster %s and disconnect its pods"
              .formatted(
                  !deletesAuthority
                      ? ""
                      : database.isEmpty()
                          ? ", the authority's keys and the audit log"
                          : " and the authority's keys, but not its PostgreSQL database,",
                  facts.server());
      if (options.dryRun.isSet()) {
        return options.dryRun.report(out(), "would " + action);
      }
      prompt.confirm(action);
      var node =
          release.exists()
              ? String.join(",", HelmValueDetector.authorityNodes(values))
              : facts.keyRecord().path("node").asText("the authority's host");
      if (release.exists()) {
        if (working != null && !working.equals(release.revisions().getLast())) {
          // Helm takes the cleanup pods from the last revision, even if that revision has failed.
          session.print(
              "the last upgrade did not finish; restoring Helm revision %d, whose images can clean the hosts"
                  .formatted(working.number()));
          var _ = session.readRelease();
          session.rollBack(working.number());
        }
        if (facts.hasFabricRun()) {
          cluster.apply(
              FabricKeyDirectory.record(
                  values.text("cluster.name"), node, facts.keyRecord().path("root").asText()));
        }
        // The hooks need the release's images, which may never have been available.
        uninstallRelease(
            session, /* runHooks= */ !InstallProgress.hasNeverStarted(cluster.readProgress()));
      }
      var remains = new ArrayList<String>();
      var cleanup = readCleanup(cluster, deletesAuthority);
      boolean hasNoAuthority =
          cleanup.isMissingNode()
              && (!FabricKeyDirectory.isInCluster(facts)
                  || FabricKeyDirectory.areOnlyInSecret(facts, secret));
      if (hasNoAuthority) {
        cluster.delete(FabricKeyDirectory.RECORD_PATH);
      }
      cluster.delete(FabricKeyDirectory.SECRET_PATH);
      cluster.delete(TOKEN_PATH);
      if (deletesAuthority && cleanup.isMissingNode()) {
        if (!hasNoAuthority) {
          throw purgeFailure(facts, node);
        }
      } else if (deletesAuthority && !FabricKeyDirectory.isPurging(cleanup)) {
        cluster.patch(cleanup, PatchType.STRATEGIC_MERGE, ChartValues.parse(PURGE_PATCH));
      }
      boolean retainsAuthority = false;
      if (deletesAuthority || FabricKeyDirectory.isPurging(cleanup)) {
        cluster.delete(FabricKeyDirectory.RECORD_PATH);
      } else if (!cluster.get(FabricKeyDirectory.RECORD_PATH).isMissingNode()) {
        retainsAuthority = true;
        remains.add(
            "the authority's keys and the audit log on %s, and the ConfigMap kube-system/%s; 'selvedge install' reuses them"
                .formatted(node, FabricKeyDirectory.RECORD));
      }
      if (cleanup.isMissingNode()) {
        if (!values.get("uninstall.hosts").asBoolean(true)) {
          remains.add("the tunnels and keys on all hosts, because uninstall.hosts is false");
        }
      } else if (options.noWait) {
        remains.add(
            "the DaemonSet selvedge/uninstall, which is cleaning the hosts; run 'selvedge"
                + " uninstall' again to wait for it");
      } else {
        var offline =
            session.await(() -> InstallProgress.ofCleanup(cluster.readProgress())).notes();
        if (offline.isEmpty() && retainsAuthority) {
          cluster.patch(cleanup, PatchType.JSON_MERGE, ChartValues.parse(SUSPEND_PATCH));
          remains.add(
              "the DaemonSet selvedge/uninstall without pods, which a later 'selvedge uninstall"
                  + " --purge' needs");
        } else if (offline.isEmpty()) {
          cluster.delete(CLEANUP);
        }
        remains.addAll(offline);
      }
      if (!database.isEmpty() || (deletesAuthority && !release.exists())) {
        remains.add(
            "any PostgreSQL database of the authority, with the audit log, and its Secret; a new"
                + " fabric needs an empty database");
      }
      remains.add(
          "the namespace selvedge, with the list of revoked nodes; after all hosts are clean:"
              + " kubectl delete namespace selvedge");
      remains.add(
          "the CRDs with your Communities, the role labels of the Nodes, and the keys on this"
              + " workstation");
      remains.add(
          "any objects for the Services of other clusters; to delete them: kubectl delete"
              + " services,endpointslices,globalservices,serviceimports -A -l"
              + " app.kubernetes.io/managed-by=selvedge-imports");
      remains.add(
          "any node affinity that keeps the CNI plugin or kube-proxy off the edges; the edges need"
              + " a CNI plugin again");
      return done("uninstalled Selvedge; the following remains:", remains);
    }
  }

  /** Returns the cleanup DaemonSet, or a missing node if it is absent or stays suspended. */
  private static JsonNode readCleanup(InstallKubernetesClient cluster, boolean purges)
      throws IOException {
    var cleanup = cluster.get(CLEANUP);
    return cleanup.at("/spec/template/spec/nodeSelector").has("selvedge.io/nowhere") && !purges
        ? MissingNode.getInstance()
        : cleanup;
  }

  /** Rejects an uninstall with a revision that cannot clean the hosts as the user has specified. */
  static void requireCleanupPossible(
      HelmRelease release, HelmRelease.Revision working, KubernetesClusterFacts progress) {
    var settings = working.values().path("uninstall");
    if (!settings.equals(release.values().path("uninstall"))) {
      throw CommandException.failed(
          "an unfinished upgrade changed the 'uninstall' values, and nothing was removed: run"
              + " 'selvedge rollback', set the values again, and repeat this command");
    }
    if (settings.path("hosts").asBoolean(true)
        && InstallProgress.isUnavailable(progress, working.agentImage())) {
      throw CommandException.failed(
          "the nodes cannot pull %s, which cleans the hosts, and nothing was removed: push the image, or correct it with 'selvedge upgrade'"
              .formatted(working.agentImage()));
    }
  }

  /** Rejects a fabric that would continue to run, because no Helm release contains it. */
  static void requireOwnFabric(KubernetesClusterFacts facts, HelmRelease release) {
    var fabric = facts.fabric();
    if (release.exists() || fabric.isMissingNode() || KubeObjects.isTerminating(fabric)) {
      return;
    }
    boolean isInterrupted =
        KubeObjects.annotation(fabric, "meta.helm.sh/release-name").equals("selvedge");
    throw CommandException.failed(
        "the Fabric %s does not belong to a Helm release named selvedge, and nothing was changed: %s"
            .formatted(
                KubeObjects.name(fabric),
                isInterrupted
                    ? "run 'selvedge install --no-wait' to restore the release first"
                    : "remove it with the tool that created it"));
  }

  /** Returns the error for a purge that no cleanup pod can perform. */
  static CommandException purgeFailure(KubernetesClusterFacts facts, String authorityNodes) {
    var hosts = new TreeSet<>(List.of(authorityNodes.split(",", -1)));
    facts.nodes().stream()
        .filter(node -> KubeObjects.labels(node).has(IntentAssembler.CONNECTOR_LABEL))
        .forEach(node -> hosts.add(KubeObjects.name(node)));
    return CommandException.failed(
        ("Selvedge is uninstalled, but its keys were not purged, because no cleanup pods exist: run"
                + " 'selvedge install' and then this command, or run 'rm -r /etc/selvedge"
                + " /var/lib/selvedge' on %s and then 'kubectl -n kube-system delete configmap %s'")
            .formatted(String.join(", ", hosts), FabricKeyDirectory.RECORD));
  }

  private static void uninstallRelease(HelmReleaseSteps session, boolean runHooks)
      throws IOException, InterruptedException {
    session.print("running Helm to uninstall the release");
    try {
      session.helm().uninstall(runHooks, session::printObstacles);
    } catch (CommandException failed) {
      if (session.cluster().readRelease().exists()) {
        throw failed;
      }
      // Only a hook has failed. The last hook cleans the Nodes, and needs a running
      // connector.
      session.print("warning: " + failed.getMessage());
      session.print(
          "cleaned %d Nodes from this workstation"
              .formatted(new NodeMetadataCleanup(session.cluster().client()).run()));
    }
  }
}

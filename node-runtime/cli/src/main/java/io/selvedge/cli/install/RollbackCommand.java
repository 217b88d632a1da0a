// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.install;

import io.selvedge.cli.support.CliCommand;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.intent.KubeObjects;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** Implements {@code selvedge rollback}, which restores a revision of the Helm release. */
@Command(
    name = "rollback",
    description = "Undo the last upgrade in a Kubernetes cluster, and wait for the nodes.",
    footer = {"  selvedge rollback", "  selvedge rollback 3 --dry-run"})
public final class RollbackCommand extends CliCommand {
  @Mixin private HelmReleaseOptions options;

  @Parameters(
      arity = "0..1",
      paramLabel = "REVISION",
      description = "Helm revision to restore (default: the one before the last upgrade).")
  private @Nullable Integer revision;

  @Override
  public Integer call() throws IOException, InterruptedException {

    try (var session = new HelmReleaseSteps(options, err())) {
      var release = session.readRelease();
      var cluster = session.cluster();
      var target = release.rollbackTarget(revision, cluster.readProvenImage());
      var installed = cluster.readProgress().fabric();
      if (installed.at("/metadata/annotations").has("selvedge.io/authority-node")
          && target.values().at("/cluster/authorityNode").asText().isEmpty()) {
        throw CommandException.usage(
            "Helm revision %d would give the authority's key to the connector again; repair the release with 'selvedge upgrade'"
                .formatted(target.number()));
      }
      var change =
          "rollback to Helm revision %d (%s)".formatted(target.number(), target.agentImage());
      if (options.dryRun.isSet()) {
        return options.dryRun.report(out(), "would start the " + change);
      }
      if (target.equals(release.revisions().getLast())) {
        session.print(
            "Helm is already at this revision; to restore another one, run 'selvedge rollback"
                + " REVISION'");
      } else {
        session.rollBack(target.number());
      }
      // The operator runs in this pod, and so cannot replace it if it crashes or hangs.
      var facts = cluster.readProgress();
      boolean isAlone = KubeObjects.authorityNodes(facts.fabric()).size() == 1;
      for (var pod : InstallProgress.authorityPods(facts)) {
        if (!pod.ready() && (isAlone || InstallProgress.isOutdated(pod, facts))) {
          cluster.delete(InstallKubernetesClient.NAMESPACED + "pods/" + pod.name());
          session.print(
              "deleted the authority's pod %s, which was not ready".formatted(pod.name()));
        }
      }
      session.finishRollout(out(), change);
    }
    return ExitCode.DONE.code();
  }
}

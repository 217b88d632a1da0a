// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.install;

import io.selvedge.cli.kube.AgentPodClient;
import io.selvedge.cli.kube.KubernetesOptions;
import io.selvedge.cli.support.CliCommand;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Implements {@code selvedge rollout}, which follows the rolling update of Selvedge's pods. */
@Command(
    name = "rollout",
    description = {
      "Wait until every reachable node in a Kubernetes cluster is up to date.",
      "If the authority's pod fails and is outdated, the command deletes it, because the"
          + " operator runs in that pod and cannot replace it."
    },
    footer = {"  selvedge rollout", "  selvedge rollout --timeout 10m"})
public final class RolloutStatusCommand extends CliCommand {
  @Mixin private KubernetesOptions cluster;

  @Mixin private TimeoutOption timeout;

  @Override
  public Integer call() throws IOException, InterruptedException {
    var options = new HelmReleaseOptions();
    options.kubernetes = cluster;
    options.timeout = timeout;
    try (var session = new HelmReleaseSteps(options, err())) {
      var _ = new AgentPodClient(session.cluster().client()).fabric();
      var progress = session.awaitRollout();
      return done(progress.summary(), progress.notes());
    }
  }
}

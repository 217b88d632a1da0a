// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.cli.kube.KubernetesOptions;
import io.selvedge.cli.support.CliCommand;
import io.selvedge.cli.support.DryRunOption;
import io.selvedge.kube.setup.NodeMetadataCleanup;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Implements {@code selvedge clean-nodes}, which the Helm chart runs after an uninstall. */
@Command(
    name = "clean-nodes",
    description = {
      "Remove Selvedge's conditions and annotations from all Kubernetes Nodes.",
      "'helm uninstall' runs this command automatically. A running installation writes"
          + " the conditions and annotations again."
    },
    footer = "  selvedge clean-nodes")
final class CleanNodesCommand extends CliCommand {
  @Mixin private KubernetesOptions kubernetes;

  @Mixin private DryRunOption dryRun;

  @Override
  public Integer call() throws IOException {
    try (var cluster = kubernetes.connectOrUsePodAccount()) {
      if (dryRun.isSet()) {
        return dryRun.report(
            out(),
            "would remove Selvedge's conditions and annotations from %d Nodes"
                .formatted(new NodeMetadataCleanup(cluster).count()));
      }
      return done(
          "removed Selvedge's conditions and annotations from %d Nodes"
              .formatted(new NodeMetadataCleanup(cluster).run()));
    }
  }
}

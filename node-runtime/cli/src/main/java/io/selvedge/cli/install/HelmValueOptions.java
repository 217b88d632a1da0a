// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.install;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** A picocli mixin with the options that set Helm values in {@code install} and {@code upgrade}. */
final class HelmValueOptions {
  @Option(
      names = "--registry",
      paramLabel = "REGISTRY",
      description = "Registry that has the images, such as registry.example/selvedge.")
  @Nullable String registry;

  @Option(
      names = "--tag",
      paramLabel = "TAG",
      description = "Tag of the images (default: the version of this program).")
  @Nullable String tag;

  @Option(
      names = "--pull-secret",
      paramLabel = "NAME",
      description = "Image pull Secret in the namespace selvedge. Can be repeated.")
  @Nullable List<String> pullSecrets;

  @Option(
      names = "--authority-node",
      paramLabel = "NODE",
      split = ",",
      description =
          "Cloud nodes that run the authority: one, or three or more (default: the connector).")
  private @Nullable List<String> authorityNodes;

  @Option(
      names = "--database-secret",
      paramLabel = "NAME",
      description = "Secret in the namespace selvedge with the URI and credentials of PostgreSQL.")
  @Nullable String databaseSecret;

  @Option(
      names = {"-f", "--values"},
      paramLabel = "FILE",
      description = "File with Helm values, or - for standard input. Can be repeated.")
  List<Path> files = new ArrayList<>();

  @Option(
      names = "--set",
      paramLabel = "KEY=VALUE",
      description = "Helm value, as for 'helm --set'. Can be repeated.")
  List<String> expressions = new ArrayList<>();

  @Option(
      names = "--skip-check",
      paramLabel = "CHECK",
      split = ",",
      description = "Continue although this preflight check fails. Can be repeated.")
  List<String> skippedChecks = new ArrayList<>();

  /** Sets the authority nodes in values that already have the profile and any given connector. */
  void setAuthorityNodes(ChartValues values) {
    if (authorityNodes == null || authorityNodes.isEmpty()) {
      return;
    }
    var more = new ArrayList<>(authorityNodes);
    boolean includesConnector =
        !values.text("profile").equals("production")
            && more.remove(values.text("cluster.connectorNode"));
    values.set(
        "cluster.authorityNode", includesConnector ? "" : more.removeFirst(), "--authority-node");
    values.remove(HelmValueDetector.MORE_AUTHORITIES);
    values.detect(HelmValueDetector.MORE_AUTHORITIES, more, "--authority-node");
  }
}

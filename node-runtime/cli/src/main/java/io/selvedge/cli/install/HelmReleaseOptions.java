// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.install;

import io.selvedge.cli.kube.KubernetesOptions;
import io.selvedge.cli.support.DryRunOption;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** A picocli mixin with the options that the commands which change the Helm release share. */
final class HelmReleaseOptions {
  @Mixin KubernetesOptions kubernetes = new KubernetesOptions();

  @Mixin DryRunOption dryRun = new DryRunOption();

  @Option(
      names = "--helm",
      paramLabel = "FILE",
      description = "Helm program to run (default: helm on the PATH).")
  String helm = "helm";

  @Mixin TimeoutOption timeout = new TimeoutOption();

  @Option(
      names = "--no-wait",
      description = "Return when Helm has finished, without waiting for the nodes.")
  boolean noWait;
}

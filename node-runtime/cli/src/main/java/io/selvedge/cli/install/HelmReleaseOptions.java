// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.install;

import io.selvedge.cli.kube.KubernetesOptions;
import io.selvedge.cli.support.DryRunOption;
import io.selvedge.cli.support.DurationArgument;
import java.time.Duration;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * A picocli mixin with the options that {@code install}, {@code upgrade} and {@code uninstall}
 * share.
 */
final class HelmReleaseOptions {
    @Mixin KubernetesOptions kubernetes = new KubernetesOptions();

    @Mixin DryRunOption dryRun = new DryRunOption();

    @Option(
            names = "--helm",
            paramLabel = "FILE",
            description = "Helm program to run (default: helm on the PATH).")
    String helm = "helm";

    @Option(
            names = "--timeout",
            defaultValue = "5m",
            paramLabel = "TIME",
            converter = DurationArgument.TimeoutConverter.class,
            description = "How long to wait without progress (default: ${DEFAULT-VALUE}).")
    Duration timeout = Duration.ZERO;

    @Option(
            names = "--no-wait",
            description = "Return when Helm has finished, without waiting for the nodes.")
    boolean noWait;
}

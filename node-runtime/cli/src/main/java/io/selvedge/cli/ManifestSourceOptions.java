// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.apply.LocalAuthorityPaths;
import io.selvedge.cli.support.CommandException;
import io.selvedge.node.settings.NodeSettings;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Command-line options that select the cloud node or lab whose manifests a command operates on. */
final class ManifestSourceOptions {
  @Option(
      names = "--config",
      paramLabel = "FILE",
      description =
          "Configuration file of the cloud node that reads the manifests"
              + " (default: /etc/selvedge/node.conf).")
  private @Nullable Path config;

  @Mixin private LabSelectionOptions lab = Selvedge.extension().labSelector();

  boolean isSpecified() {
    return config != null || lab.isGiven();
  }

  LocalAuthorityPaths location() {
    return LocalAuthorityPaths.of(config());
  }

  /** Returns the configuration file of the selected cloud node. */
  Path config() {
    if (!usesLab()) {
      return config == null ? NodeSettings.DEFAULT_FILE : config;
    }
    return lab.config()
        .orElseThrow(() ->
            CommandException.usage(
                "cannot find the manifests: %s does not exist; use --config FILE for the cloud node that reads them, --kubeconfig FILE for a cluster%s"
                    .formatted(NodeSettings.DEFAULT_FILE, lab.usageHint())));
  }

  /**
   * Throws if the command targets a lab (a local test fabric) but runs outside the network
   * namespace of the lab's authority node.
   */
  void requireLabNetwork() {
    if (usesLab()) {
      lab.requireAuthorityNetwork();
    }
  }

  private boolean usesLab() {
    return config == null && (lab.isGiven() || !Files.exists(NodeSettings.DEFAULT_FILE));
  }
}

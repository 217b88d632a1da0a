// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.node;

import io.selvedge.node.settings.NodeSettings;
import java.nio.file.Path;
import picocli.CommandLine.Option;

/**
 * A picocli mixin with the {@code --config} option, for commands that read the files of the node
 * installed on this host.
 */
class NodeConfigOption {
  @Option(
      names = "--config",
      paramLabel = "FILE",
      description = "Configuration file of the node (default: ${DEFAULT-VALUE}).")
  private Path config = NodeSettings.DEFAULT_FILE;

  final Path config() {
    return config.toAbsolutePath();
  }

  final NodeSettings settings() {
    return NodeSettings.load(config);
  }
}

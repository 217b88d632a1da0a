// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.node;

import io.selvedge.node.settings.NodeSettings;
import java.nio.file.Path;
import picocli.CommandLine.Option;

/** The node of this machine, for commands that look at its files. */
class InstalledNode {
    @Option(
            names = "--config",
            paramLabel = "FILE",
            description = "The node's settings (default: ${DEFAULT-VALUE}).")
    private Path config = NodeSettings.INSTALLED;

    final Path config() {
        return config.toAbsolutePath();
    }

    final NodeSettings settings() {
        return NodeSettings.load(config);
    }
}

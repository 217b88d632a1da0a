// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.apply.ManifestLocation;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.lab.LabSession;
import io.selvedge.node.settings.NodeSettings;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Whose manifests a command is about. */
final class ManifestsOptions {
    @Option(
            names = "--config",
            paramLabel = "FILE",
            description =
                    "Settings of the cloud node that reads the manifests (default:"
                            + " /etc/selvedge/node.conf).")
    private @Nullable Path config;

    @Option(
            names = "--lab",
            paramLabel = "NAME",
            description = "The lab of this name; 'lab' when it is up and nobody else is named.")
    private @Nullable String lab;

    boolean areGiven() {
        return config != null || lab != null;
    }

    ManifestLocation place() {
        return ManifestLocation.of(config());
    }

    /** The settings of the cloud node that is meant. */
    Path config() {
        var meant = labMeant();
        if (meant == null) {
            return config == null ? NodeSettings.INSTALLED : config;
        }
        if (lab == null && !LabSession.isUp(meant)) {
            throw new CommandException(
                    ExitCode.USAGE,
                    "there is no %s, so say whose manifests: --config FILE of the cloud node that reads them, or --lab NAME"
                            .formatted(NodeSettings.INSTALLED));
        }
        return LabSession.authorityConfig(meant);
    }

    /** Null for a cloud node that is none of a lab. */
    @Nullable String labMeant() {
        if (lab != null || config != null) {
            return config == null ? lab : null;
        }
        return Files.exists(NodeSettings.INSTALLED) ? null : LabSession.DEFAULT;
    }
}

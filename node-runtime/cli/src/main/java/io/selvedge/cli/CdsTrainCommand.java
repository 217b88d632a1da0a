// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.cds.ClassPreloader;
import io.selvedge.cli.node.NodeMain;
import io.selvedge.driver.CommandRunner;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Implements the hidden command from which the build records the CLI's class data sharing (CDS)
 * archive. It runs common commands and loads the classes of all others.
 */
@Command(
        name = "cds-train",
        hidden = true,
        description =
                "Load the classes for the JVM's class data sharing (CDS) archive. Used by"
                        + " the build.",
        footer = "  selvedge cds-train --folder train")
final class CdsTrainCommand implements Callable<Integer> {
    @Option(
            names = "--folder",
            required = true,
            paramLabel = "DIR",
            description = "Directory for temporary files.")
    private Path directory = Path.of("");

    @Override
    public Integer call() throws IOException {
        CliCdsTraining.run(directory);
        ClassPreloader.loadJarsOf(Selvedge.class, NodeMain.class, CommandRunner.class);
        Selvedge.extension().preloadClasses();
        return 0;
    }
}

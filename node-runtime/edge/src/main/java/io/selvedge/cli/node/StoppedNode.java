// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.node;

import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.DurationArgument;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.disk.FolderLock;
import io.selvedge.file.SecretFile;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import picocli.CommandLine.Option;

/** The node of this machine, for commands beside which it must not run. */
final class StoppedNode extends InstalledNode {
    private static final Duration LOOK = Duration.ofMillis(200);

    @Option(
            names = "--wait",
            paramLabel = "TIME",
            converter = DurationArgument.Patience.class,
            description = "So long for a node that is ending.")
    private Duration patience = Duration.ZERO;

    /** Keeps it from starting. */
    FolderLock take() throws IOException {
        var folder = SecretFile.reclaim(Files.createDirectories(settings().dataDir()));
        long deadline = System.nanoTime() + patience.toNanos();
        while (true) {
            var lock = FolderLock.tryTake(folder);
            if (lock != null) {
                return lock;
            }
            if (System.nanoTime() - deadline >= 0) {
                throw new CommandException(
                        ExitCode.REFUSED,
                        "the node runs, and nothing was changed: 'systemctl stop selvedge', then the same again");
            }
            LockSupport.parkNanos(LOOK.toNanos());
        }
    }
}

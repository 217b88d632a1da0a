// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cloud;

import io.selvedge.node.status.Faults;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reports a fault when the journal's database file has been closed after a failed write. Runs until interrupted.
 * <p>Only a new process can reopen the file. As soon as the disk has free space, this task therefore throws, which terminates the node so that it restarts. Tunnels stay up in the meantime.
 * @param closed supplies the directory of the journal file if the file is closed, and null otherwise
 */
record JournalWatch(Supplier<@Nullable Path> closed, Faults faults) implements Runnable {
    private static final Duration PAUSE = Duration.ofSeconds(3);
    private static final long ROOM_BYTES = 16 << 20;

    @Override
    public void run() {
        try {
            while (true) {
                Thread.sleep(PAUSE);
                look();
            }
        } catch (InterruptedException ended) {
            Thread.currentThread().interrupt();
        }
    }

    void look() {
        var folder = closed.get();
        if (folder == null) {
            return;
        }
        if (folder.toFile().getUsableSpace() >= ROOM_BYTES) {
            throw new IllegalStateException(
                    "the journal in %s was closed after a failed write".formatted(folder));
        }
        faults.say(
                "journal",
                ("the authority cannot apply changes because the disk of %s is full:" + " free some space, and the node restarts automatically")
                        .formatted(folder));
    }
}

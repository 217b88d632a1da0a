// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cloud;

import io.selvedge.node.status.Faults;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Says when the journal's file is closed, until it is interrupted. Only another process opens it
 * again: once there is room its thread dies, and the node with it, whose tunnels stand meanwhile.
 *
 * @param closed gives the folder of the file then, and else null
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
                    "the journal in %s is closed, for a write has failed".formatted(folder));
        }
        faults.say(
                "journal",
                "nothing is decided, for the disk of %s took no more: make room, and the node starts anew"
                        .formatted(folder));
    }
}

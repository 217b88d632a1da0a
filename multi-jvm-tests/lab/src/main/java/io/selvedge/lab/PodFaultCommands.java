// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;

/** The commands of {@link PodFaults}. */
final class PodFaultCommands {
    private PodFaultCommands() {}

    /** {@code selvedge lab restart}. */
    @Command(
            name = "restart",
            description = "End a pod and start it anew, without a word to any API.",
            footer = {
                "  selvedge lab restart edge2-a --new-address",
                "  selvedge lab restart edge2-a --on edge1"
            })
    static final class Restart implements Callable<Integer> {
        @ParentCommand private LabCommand parent = new LabCommand();

        @Parameters(paramLabel = "POD", description = "Which one.")
        private String pod = "";

        @Option(names = "--on", paramLabel = "NODE", description = "Where; else where it was.")
        private @Nullable String node;

        @Option(
                names = "--new-address",
                description = "Have the node forget the address that it had.")
        private boolean forget;

        @Override
        public Integer call() {
            var lab = parent.lab().mishaps().restart(pod, node, forget);
            return parent.done(
                    "%s runs again, at %s".formatted(pod, lab.podAddress(pod)),
                    "who has heard of it: selvedge service NAME --from NODE");
        }
    }

    /** {@code selvedge lab reboot}. */
    @Command(
            name = "reboot",
            description = "Cut an edge's power, and boot it: all but its disk is gone.",
            footer = "  selvedge lab reboot edge2 --new-addresses")
    static final class Reboot implements Callable<Integer> {
        @ParentCommand private LabCommand parent = new LabCommand();

        @Parameters(paramLabel = "NODE", description = "Which one.")
        private String node = "";

        @Option(
                names = "--new-addresses",
                description = "Have it forget the addresses that its pods had.")
        private boolean forget;

        @Override
        public Integer call() {
            var mishaps = parent.lab().mishaps();
            mishaps.switchOff(node);
            mishaps.switchOn(node, forget);
            return parent.done(
                    "%s has booted, and its pods run".formatted(node),
                    "its tunnels carry within seconds: selvedge lab status");
        }
    }
}

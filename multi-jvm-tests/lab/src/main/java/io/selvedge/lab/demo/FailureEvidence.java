// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab.demo;

import io.selvedge.cli.support.OutputOption;
import io.selvedge.lab.Lab;
import io.selvedge.lab.LabException;
import io.selvedge.lab.Progress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Saves diagnostics for failed demo steps in a directory that outlives the lab. It saves the node statuses, nftables rules and routes at the time of each failure, and the complete logs at the end.
 */
final class FailureEvidence {
    private static final int LINES = 4;

    private final Progress progress;
    private @Nullable Path folder;

    FailureEvidence(Progress progress) {
        this.progress = progress;
    }

    void failed(Lab lab, int step) {
        for (var node : lab.topology().nodes()) {
            var complaints =
                    lab.process(node.name()).logTail(2000).stream()
                            .filter(line -> line.contains(" WARN ") || line.contains(" ERROR "))
                            .toList();
            if (!complaints.isEmpty()) {
                progress.show("  last warnings and errors of %s:%n".formatted(node.name()));
            }
            complaints.stream()
                    .skip(Math.max(0, complaints.size() - LINES))
                    .forEach(line -> progress.show("    " + line + "\n"));
        }
        try {
            if (folder == null) {
                folder = Files.createTempDirectory("selvedge-" + lab.name() + "-");
            }
            var here = Files.createDirectories(folder.resolve("step-" + step));
            Files.writeString(
                    here.resolve("status.json"), OutputOption.json(lab.snapshot().document()));
            for (var node : lab.topology().nodes()) {
                Files.writeString(here.resolve(node.name()), machine(lab, node.name()));
            }
        } catch (IOException | LabException failed) {
            progress.print("failed to save some diagnostics: " + failed.getMessage());
        }
    }

    /**
     * Saves the lab's log files if any step has failed. Call this method before the lab is removed.
     */
    void close(Lab lab) {
        if (folder == null) {
            return;
        }
        try (var files = Files.walk(lab.files())) {
            for (var file : files.filter(one -> one.toString().endsWith(".log")).toList()) {
                var name = lab.files().relativize(file).toString().replace('/', '-');
                Files.copy(file, folder.resolve(name));
            }
            progress.print("saved logs, node statuses, nftables rules and routes in " + folder);
        } catch (IOException failed) {
            progress.print("failed to save the logs: " + failed);
        }
    }

    private static String machine(Lab lab, String node) {
        var text = new StringBuilder();
        for (var command :
                List.of(
                        "ip -br address",
                        "ip rule",
                        "ip route show table all",
                        "nft list ruleset",
                        "ss -unlp")) {
            var result = lab.netns(node).run("sh", "-c", command);
            text.append("# " + command + "\n" + result.out() + result.err());
        }
        return text.toString();
    }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab.demo;

import io.selvedge.json.Json;
import io.selvedge.lab.Lab;
import io.selvedge.lab.LabException;
import io.selvedge.lab.ProgressPrinter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Saves diagnostics for failed steps of a demo or a soak in a directory that outlives the lab. It
 * saves the node statuses, nftables rules, routes and counters at the time of each failure, and the
 * complete logs at the end.
 */
public final class FailureDiagnostics {
  private static final int MAX_LOG_LINES = 4;

  private final ProgressPrinter progress;
  private @Nullable Path directory;

  public FailureDiagnostics(ProgressPrinter progress) {
    this.progress = progress;
  }

  public void recordFailure(Lab lab, int step) {
    for (var node : lab.topology().nodes()) {
      var warnings =
          lab.process(node.name()).logTail(2000).stream()
              .filter(line -> line.contains(" WARN ") || line.contains(" ERROR "))
              .toList();
      if (!warnings.isEmpty()) {
        progress.printRaw("  last warnings and errors of %s:%n".formatted(node.name()));
      }
      warnings.stream()
          .skip(Math.max(0, warnings.size() - MAX_LOG_LINES))
          .forEach(line -> progress.printRaw("    " + line + "\n"));
    }
    try {
      if (directory == null) {
        directory = Files.createTempDirectory("selvedge-" + lab.name() + "-");
      }
      var stepDirectory = Files.createDirectories(directory.resolve("step-" + step));
      Files.writeString(
          stepDirectory.resolve("status.json"), Json.pretty(lab.snapshot().document()));
      for (var node : lab.topology().nodes()) {
        Files.writeString(stepDirectory.resolve(node.name()), networkState(lab, node.name()));
      }
    } catch (IOException | LabException e) {
      progress.print("failed to save some diagnostics: " + e.getMessage());
    }
  }

  /**
   * Saves the lab's log files if any step has failed. Call this method before the lab is removed.
   */
  public void close(Lab lab) {
    if (directory == null) {
      return;
    }
    try (var files = Files.walk(lab.files())) {
      for (var file : files.filter(one -> one.toString().endsWith(".log")).toList()) {
        var name = lab.files().relativize(file).toString().replace('/', '-');
        Files.copy(file, directory.resolve(name));
      }
      progress.print("saved logs, node statuses, nftables rules and routes in " + directory);
    } catch (IOException | UncheckedIOException e) {
      progress.print("failed to save the logs: " + e);
    }
  }

  private static String networkState(Lab lab, String node) {
    var text = new StringBuilder();
    for (var command :
        List.of(
            "ip -br address",
            "ip rule",
            "ip route show table all",
            "nft list ruleset",
            "ss -unlpm",
            "ip -s link",
            "nstat -as",
            "conntrack -S")) {
      var result = lab.netns(node).run("sh", "-c", command);
      text.append("# " + command + "\n" + result.out() + result.err());
    }
    return text.toString();
  }
}

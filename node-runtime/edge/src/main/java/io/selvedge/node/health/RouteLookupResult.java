// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import io.selvedge.driver.CommandRunner;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The kernel's routing decision for one packet.
 *
 * @param command the command that shows the decision
 * @param device the output device; null if the kernel rejects the packet, and "lo" if the packet is
 *     delivered to this host
 * @param table the routing table that has the route
 */
record RouteLookupResult(String command, @Nullable String device, String table) {

  private static final Pattern FAILED_COMMAND = Pattern.compile("Command failed -:(\\d+)");
  private static final Pattern DEVICE = Pattern.compile(" dev (\\S+)");
  private static final Pattern TABLE = Pattern.compile(" table (\\S+)");

  /** Runs {@code ip route get} commands in one process, and returns the results in order. */
  static List<RouteLookupResult> of(CommandRunner host, List<String> commands) throws IOException {
    if (commands.isEmpty()) {
      return List.of();
    }
    var batch = commands.stream().map(each -> each.substring("ip ".length()) + "\n");
    var output =
        host.attempt(
            batch.collect(Collectors.joining()),
            List.of("ip", "-oneline", "-force", "-batch", "-"));
    var failed =
        FAILED_COMMAND
            .matcher(output.stderr())
            .results()
            .map(each -> Integer.parseInt(each.group(1)) - 1)
            .collect(Collectors.toSet());
    var lines = output.stdout().lines().iterator();
    var results = new ArrayList<RouteLookupResult>();
    for (int i = 0; i < commands.size(); i++) {
      var line = failed.contains(i) || !lines.hasNext() ? "" : lines.next();
      results.add(parse(commands.get(i), line));
    }
    return results;
  }

  /** Parses one route in the output of ip(8). An empty line means a rejected packet. */
  static RouteLookupResult parse(String command, String line) {
    var device = DEVICE.matcher(line);
    var table = TABLE.matcher(line);
    return new RouteLookupResult(
        command,
        line.startsWith("local ") ? "lo" : device.find() ? device.group(1) : null,
        table.find() ? table.group(1) : "main");
  }
}

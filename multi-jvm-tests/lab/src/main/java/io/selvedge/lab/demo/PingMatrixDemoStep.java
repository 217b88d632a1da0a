// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab.demo;

import io.selvedge.cli.support.TextTable;
import io.selvedge.lab.Lab;
import io.selvedge.lab.LabException;
import io.selvedge.lab.LabTopology;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.regex.Pattern;

/**
 * The demo step that pings every pod from every other pod, and verifies that exactly the traffic
 * allowed by the Communities passes.
 */
record PingMatrixDemoStep() implements DemoStep {
  private static final int PINGS = 3;
  private static final Pattern RECEIVED = Pattern.compile("%loss = \\d+/(\\d+)/");

  @Override
  public String name() {
    return "ping matrix: allowed traffic passes, all other traffic is blocked";
  }

  @Override
  public String run(DemoContext context) {
    var lab = context.lab();
    var received = measure(lab);
    var table = new TextTable(header(lab));
    var mismatches = new ArrayList<String>();
    int allowed = 0;
    int forbidden = 0;
    for (var from : lab.topology().pods()) {
      var row = new ArrayList<>(List.of(from.name()));
      for (var to : lab.topology().pods()) {
        if (from.equals(to)) {
          row.add("");
          continue;
        }
        int replies = received.getOrDefault(from.name() + " " + to.name(), 0);
        boolean isAllowed = lab.fabric().allows(from.node(), to.node());
        allowed += isAllowed ? 1 : 0;
        forbidden += isAllowed ? 0 : 1;
        if (isAllowed) {
          context.addPingCounts(PINGS, PINGS - replies);
        }
        if (replies != (isAllowed ? PINGS : 0)) {
          mismatches.add(
              "%s to %s (%s): %d of %d pings answered"
                  .formatted(
                      from.name(), to.name(), isAllowed ? "allowed" : "forbidden", replies, PINGS));
        }
        row.add(replies == PINGS ? "yes" : replies == 0 ? "-" : replies + "/" + PINGS);
      }
      table.row(row);
    }
    context.progress().printRaw(table.toString());
    if (!mismatches.isEmpty()) {
      throw new LabException(String.join("\n    ", mismatches));
    }
    return "%d allowed pod pairs can communicate; %d forbidden pairs are blocked"
        .formatted(allowed, forbidden);
  }

  private static String[] header(Lab lab) {
    var names = new ArrayList<>(List.of("FROM"));
    lab.topology().pods().forEach(pod -> names.add(pod.name()));
    return names.toArray(String[]::new);
  }

  /**
   * Pings all pod pairs in parallel and returns the number of replies, keyed by {@code "from to"}.
   */
  private static Map<String, Integer> measure(Lab lab) {
    var received = new ConcurrentHashMap<String, Integer>();
    try (var all = Executors.newVirtualThreadPerTaskExecutor()) {
      for (var from : lab.topology().pods()) {
        for (var to : lab.topology().pods()) {
          if (!from.equals(to)) {
            all.execute(() -> received.put(from.name() + " " + to.name(), ping(lab, from, to)));
          }
        }
      }
    }
    return received;
  }

  private static int ping(Lab lab, LabTopology.Pod from, LabTopology.Pod to) {
    var address = lab.podAddress(to.name());
    var pod = lab.netns(from.name());
    var result = pod.run("fping", "-qc" + PINGS, "-p200", "-t2000", address);
    var found = RECEIVED.matcher(result.err());
    return found.find() ? Integer.parseInt(found.group(1)) : 0;
  }
}

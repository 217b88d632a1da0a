// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim;

import io.selvedge.sim.world.BugInjectionHooks;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;

/**
 * Formats an invariant violation found by the simulator as a report that explains the failure and
 * how to reproduce it.
 */
public final class ViolationFormatter {
  private static final int TRACE_LINES = 400;

  private ViolationFormatter() {}

  /**
   * Returns the lines of the report: the violated invariant, the command that reproduces the
   * violation, the scenario, the event trace and a sequence diagram. If the failure has no trace,
   * the scenario is run again with tracing enabled.
   */
  public static List<String> of(SimulationResult.Failed failed, long seed, BugInjectionHooks code) {
    var traced = failed;
    if (failed.trace().isEmpty()
        && Simulation.run(failed.scenario(), code, TRACE_LINES)
            instanceof SimulationResult.Failed rerun) {
      traced = rerun;
    }
    var scenario = traced.scenario();
    var lines = new ArrayList<String>();
    lines.add("violated invariant: " + traced.invariant());
    lines.add("cause: " + traced.explanation());
    lines.add("at: %.3f s of virtual time".formatted(traced.at() / 1_000.0));
    lines.add("seed: %d, selvedge %s, commit %s".formatted(seed, version(), GitCommit.name()));
    lines.add(
        "to reproduce: ./selvedge simulate chaos --seed "
            + seed
            + (scenario.clusterCount() > 1 ? " --cluster-set" : "")
            + (scenario.hasPolicies() ? " --network-policy" : "")
            + (scenario.hasWeakLinks() ? " --weak-links" : "")
            + (scenario.hasRestrictedNetworks() ? " --restricted-networks" : "")
            + " --shrink");
    lines.add("");
    lines.add(
        "%d nodes (node 0 is the connector), Communities %s, links %s"
            .formatted(scenario.members().size(), scenario.communities(), scenario.links()));
    for (int node = 0; node < scenario.members().size(); node++) {
      var member = scenario.members().get(node);
      lines.add("  n" + node + " " + member + " " + scenario.sites().get(member.site()));
    }
    lines.add("scenario events (faults stop at %d ms):".formatted(scenario.faultMillis()));
    scenario.events().forEach(event -> lines.add("  " + event));
    lines.add("");
    lines.add("last events before the violation:");
    lines.addAll(traced.trace());
    return lines;
  }

  static String version() {
    var properties = new Properties();
    try (var in =
        ViolationFormatter.class.getResourceAsStream("/io/selvedge/cli/node/version.properties")) {
      if (in != null) {
        properties.load(in);
      }
    } catch (IOException unreadable) {
      return "unknown";
    }
    return properties.getProperty("version", "unknown");
  }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.fabedge;

import java.util.ArrayList;

/**
 * Scripts for {@code iptables-restore --noflush} that remove and restore FabEdge's iptables chains,
 * derived from iptables-save(8) output. If the host's FORWARD policy is DROP, FabEdge's chains in
 * the filter table are retained, because the host would drop all pod traffic without them.
 *
 * @param removal the script that removes the chains; empty if there are none
 * @param restoration the script that recreates the chains
 */
record FabEdgeIptablesScripts(String removal, String restoration) {
  private static final String CHAIN_PREFIX = "FABEDGE-";

  static FabEdgeIptablesScripts parse(String saved) {
    var removal = new StringBuilder();
    var restoration = new StringBuilder();
    for (var table : saved.split("(?m)^(?=\\*)", -1)) {
      boolean needed = table.startsWith("*filter") && table.contains("\n:FORWARD DROP");
      if (!table.contains("\n:" + CHAIN_PREFIX) || needed) {
        continue;
      }
      var lines = table.lines().toList();
      var chains = new ArrayList<String>();
      removal.append(lines.getFirst()).append('\n');
      restoration.append(lines.getFirst()).append('\n');
      for (var line : lines) {
        if (line.startsWith(":" + CHAIN_PREFIX)) {
          chains.add(line.substring(1, line.indexOf(' ')));
          restoration.append(":%s - [0:0]\n".formatted(chains.getLast()));
        } else if (line.startsWith("-A " + CHAIN_PREFIX)) {
          restoration.append(line).append('\n');
        } else if (line.contains("-j " + CHAIN_PREFIX)) {
          var jump = line.substring("-A".length()) + "\n";
          removal.append("-D").append(jump);
          restoration.append(jump.startsWith(" POSTROUTING") ? "-I" : "-A").append(jump);
        }
      }
      chains.forEach(chain -> removal.append("-F ").append(chain).append('\n'));
      chains.forEach(chain -> removal.append("-X ").append(chain).append('\n'));
      removal.append("COMMIT\n");
      restoration.append("COMMIT\n");
    }
    return new FabEdgeIptablesScripts(removal.toString(), restoration.toString());
  }
}

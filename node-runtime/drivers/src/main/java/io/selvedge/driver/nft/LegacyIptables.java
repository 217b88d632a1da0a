// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.driver.CommandRunner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Reads the rules of iptables-legacy. The kernel sends no notification when these rules change, and
 * nftables traces do not show them.
 */
public final class LegacyIptables {

  /** The program that implements all commands of iptables-legacy. */
  public static final String PROGRAM = "xtables-legacy-multi";

  private LegacyIptables() {}

  /** Returns the name for all tables of one IP family, which is also their command. */
  static String table(boolean v6) {
    return v6 ? "ip6tables-legacy" : "iptables-legacy";
  }

  static boolean isTable(String table) {
    return table.equals(table(false)) || table.equals(table(true));
  }

  /**
   * Returns whether the calling thread's network namespace has an iptables-legacy table. Starts no
   * process.
   */
  public static boolean hasTables(boolean v6) {
    try {
      var names = "/proc/thread-self/net/%s_tables_names".formatted(v6 ? "ip6" : "ip");
      return !Files.readAllLines(Path.of(names)).isEmpty();
    } catch (IOException unsupported) {
      return false;
    }
  }

  /**
   * Returns the rules in the format of iptables-save(8), without comments and counters. Returns an
   * empty string if iptables-legacy is not installed.
   */
  public static String rules(CommandRunner commands, boolean v6) {
    try {
      return commands
          .attempt(PROGRAM, v6 ? "ip6tables-save" : "iptables-save")
          .stdout()
          .replaceAll("(?m)^#.*\n| \\[\\d+:\\d+]$", "");
    } catch (IOException notInstalled) {
      return "";
    }
  }

  /** Returns whether a rule or a chain policy of iptables-legacy can drop packets. */
  public static boolean mayDrop(CommandRunner commands, boolean v6) {
    var rules = rules(commands, v6);
    return rules.contains(" DROP") || rules.contains("-j REJECT");
  }
}

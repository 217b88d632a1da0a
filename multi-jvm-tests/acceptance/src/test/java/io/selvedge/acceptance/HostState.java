// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.lab.Netns;
import io.selvedge.lab.ProcessRunner;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Captures all host state that Selvedge might change, as lines of text that can be compared. State
 * that belongs to pods or the kubelet is left out.
 */
final class HostState {
  private static final String SNAPSHOT_SCRIPT =
      """
      part() { "${@:2}" 2>/dev/null | grep -vE 'veth|fe80:|KUBE-|^[#*]|^COMMIT|^:[A-Z]+ ACCEPT' | sed "s|^|$1: |"; }
      tables() { { nft list tables || echo "nft fails"; } | grep -vE ' ip6? (filter|nat|mangle)$'; }
      settings() { sysctl -a -r '^net[.](ipv4|ipv6|core)' | grep -v fastopen_key; }
      daemons() { for pid in $(ip netns pids "$0"); do grep -xE 'charon.*|java|fping' /proc/$pid/comm; done; }
      part link ip -br link
      part address ip -br address
      part route ip route show table all
      part rule ip rule
      part rule6 ip -6 rule
      part policy ip xfrm policy
      part nft tables
      part iptables iptables-save
      part sysctl settings
      part process daemons
      part file find "$@"
      """;

  private HostState() {}

  /**
   * Returns the state of a host as sorted lines.
   *
   * @param directories directories whose files are listed recursively, as paths in this process's
   *     mount namespace
   */
  static List<String> of(Netns host, List<Path> directories) {
    var command = new ArrayList<>(List.of("bash", "-c", SNAPSHOT_SCRIPT, host.name()));
    directories.forEach(directory -> command.add(directory.toString()));
    var lines = ProcessRunner.run(host.command(command), "").out().lines().sorted().toList();
    assertThat(lines)
        .anyMatch(line -> line.startsWith("link: eth0"))
        .anyMatch(line -> line.contains("ip_forward"));
    return lines;
  }

  /** Returns the added lines with the prefix "+ " and the removed lines with the prefix "- ". */
  static List<String> difference(List<String> before, List<String> after) {
    return Stream.concat(
            after.stream().filter(line -> !before.contains(line)).map(line -> "+ " + line),
            before.stream().filter(line -> !after.contains(line)).map(line -> "- " + line))
        .toList();
  }
}

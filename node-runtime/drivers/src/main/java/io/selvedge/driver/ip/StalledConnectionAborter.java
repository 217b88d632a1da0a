// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ip;

import io.selvedge.driver.CommandRunner;
import io.selvedge.model.IpAddress;
import java.io.IOException;
import java.time.Duration;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Gatherers;

/**
 * Aborts this host's TCP connections to one port that have been retransmitting for several seconds.
 *
 * <p>TCP doubles its retransmission timeout up to two minutes (RFC 6298), so a connection can stay
 * stalled long after the path has recovered. Java has no socket option to prevent this.
 */
public record StalledConnectionAborter(CommandRunner commands, int port) {
  /**
   * The number of TCP retransmissions at which a connection is considered stalled. At this count,
   * exponential backoff delays the next retransmission by more than three seconds.
   */
  private static final int MIN_RETRANSMITS = 4;

  /** Matches the local port and the remote address in a line of ss(8) output. */
  private static final Pattern SS_PEER =
      Pattern.compile(":(\\d+) +\\[?(?:::ffff:)?([0-9a-f.:]+?)]?:\\d+(?!\\S)");

  /** Matches like {@link #SS_PEER}, with the retransmission count as the third group. */
  private static final Pattern SS_LINE = Pattern.compile(SS_PEER + " +timer:\\(on,[^,]*,(\\d+)\\)");

  /** Matches the remote end of a connection, and the milliseconds since it last sent data. */
  private static final Pattern SS_IDLE =
      Pattern.compile("(?m)^(?:\\S+ +){3}(\\S+:\\d+)\\h.* lastrcv:(\\d+)");

  private static final int KILL_BATCH_SIZE = 50;

  /**
   * Aborts the stalled connections to the given addresses, so that their owners reconnect. On a
   * kernel without CONFIG_INET_DIAG_DESTROY, the connections are left to time out.
   */
  public void abort(Set<IpAddress> peers) throws IOException {
    var all = commands.run("", "ss", "-HtnoO", "state", "established", "dport = :" + port);
    for (var line : SS_LINE.matcher(all).results().toList()) {
      if (Integer.parseInt(line.group(3)) >= MIN_RETRANSMITS
          && peers.contains(IpAddress.parse(line.group(2)))) {
        commands.run(
            "",
            "ss",
            "-Htn",
            "--kill",
            "sport = :%s and dport = :%d and dst [%s]"
                .formatted(line.group(1), port, line.group(2)));
      }
    }
  }

  /**
   * Aborts the connections to the port of a local address that have received no data for the given
   * time. Without TCP keepalives, those of a peer that lost power would stay open forever.
   */
  public void abortIdleInbound(IpAddress local, Duration idle) throws IOException {
    var inbound = "src [%s]:%d".formatted(local, port);
    var all = commands.run("", "ss", "-HtniO", "state", "established", inbound);
    var batches =
        SS_IDLE
            .matcher(all)
            .results()
            .filter(line -> Long.parseLong(line.group(2)) >= idle.toMillis())
            .map(line -> "dst " + line.group(1))
            .gather(Gatherers.windowFixed(KILL_BATCH_SIZE));
    for (var batch : batches.toList()) {
      var filter = "%s and ( %s )".formatted(inbound, String.join(" or ", batch));
      commands.run("", "ss", "-Htn", "--kill", filter);
    }
  }

  /** Aborts all connections with the given addresses that have the port at either end. */
  public void abortAll(Set<IpAddress> peers) throws IOException {
    var ports = "( sport = :%d or dport = :%1$d )".formatted(port);
    var all = commands.run("", "ss", "-Htn", ports);
    for (var peer :
        SS_PEER
            .matcher(all)
            .results()
            .map(line -> IpAddress.parse(line.group(2)))
            .distinct()
            .toList()) {
      if (peers.contains(peer)) {
        commands.run("", "ss", "-Htn", "--kill", "%s and dst [%s]".formatted(ports, peer));
      }
    }
  }
}

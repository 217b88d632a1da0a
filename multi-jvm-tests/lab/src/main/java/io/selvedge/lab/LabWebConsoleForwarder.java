// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import io.selvedge.cli.node.NodeSocketClient;
import io.selvedge.console.ConsoleLoginLink;
import io.selvedge.console.ConsoleServer;
import io.selvedge.json.Json;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Makes the web console of a lab reachable from the host. The console listens on the loopback
 * address of the cloud node's network namespace, so a background process forwards a host port.
 */
public final class LabWebConsoleForwarder {
  /**
   * A Perl script that listens on the host's loopback address, prints its process id and port, and
   * then moves into a namespace of the lab, where {@code lab down} finds and stops it. The
   * arguments are the host port, whether any other port is acceptable, the namespace, and the
   * command that serves one connection.
   */
  private static final String FORWARDER =
      """
      use IO::Socket::INET; use POSIX;
      my ($port, $any, $netns, @serve) = @ARGV;
      my @options = (LocalAddr => '127.0.0.1', Listen => 64, ReuseAddr => 1);
      my $server = IO::Socket::INET->new(@options, LocalPort => $port)
          || ($any && IO::Socket::INET->new(@options))
          || die "cannot listen on port $port: choose another --port\\n";
      if (my $pid = fork) { print $pid, ' ', $server->sockport, "\\n"; exit }
      setsid;
      open STDIN, '<&', $server; open STDOUT, '>', '/dev/null'; open STDERR, '>&', STDOUT;
      exec 'nsenter', "--net=$netns", 'perl', '-e', q{
          $SIG{CHLD} = 'IGNORE';
          while (1) {
              accept(my $client, STDIN) or sleep 1, next;
              next if fork // 1;
              open STDIN, '<&', $client; open STDOUT, '>&', $client;
              exec @ARGV or exit 1;
          }}, @serve;
      """;

  private LabWebConsoleForwarder() {}

  /**
   * Forwards a host port to the console of a lab, unless an earlier call already does so.
   *
   * @param port the console's port on the lab's cloud node
   * @param hostPort the host port to use, or null for any port
   * @return the host port
   */
  public static int forward(String lab, int port, @Nullable Integer hostPort) {
    var paths = new LabPaths(lab).defaultFabric();
    var node = paths.netns(Lab.fabric(paths).authority());
    if (node.isCurrent()) {
      return port;
    }
    var wan = paths.netns(LabTopology.WAN);
    var file = paths.root().resolve("console-%d-%s".formatted(port, hostPort));
    try {
      if (Files.notExists(file) || !wan.pids().contains(field(Files.readString(file), 0))) {
        var command =
            new ArrayList<>(
                List.of(
                    "perl",
                    "-e",
                    FORWARDER,
                    String.valueOf(hostPort == null ? port : hostPort),
                    hostPort == null ? "1" : "0",
                    wan.path().toString()));
        command.addAll(node.enter(List.of("socat", "-", "TCP:127.0.0.1:" + port)));
        Files.writeString(file, ProcessRunner.runOrThrow(command, ""));
      }
      return (int) field(Files.readString(file), 1);
    } catch (IOException failed) {
      throw new LabException("failed to update " + file, failed);
    }
  }

  /** Prints a one-time link to the console of a lab, or the reason why there is none. */
  static void printLink(String lab, PrintWriter out) {
    var command =
        "selvedge console" + (lab.equals(LabLifecycleManager.DEFAULT) ? "" : " --lab " + lab);
    try {
      var link =
          Json.fromTree(
              NodeSocketClient.line(
                  LabLifecycleManager.authoritySocket(lab), ConsoleServer.SPARE_LINK_REQUEST),
              ConsoleLoginLink.class);
      out.printf(
          "the console is at http://127.0.0.1:%d%s%n",
          forward(lab, link.port(), null), link.path());
      out.printf(
          "  - the link works once, within %d minutes; for a new link: %s%n",
          Duration.ofSeconds(link.validSeconds()).toMinutes(), command);
    } catch (IOException | RuntimeException failed) {
      out.printf(
          "failed to open the console (%s); to try again: %s%n", failed.getMessage(), command);
    }
    out.flush();
  }

  private static long field(String line, int index) {
    return Long.parseLong(line.strip().split(" ", -1)[index]);
  }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.api.StatusReply;
import io.selvedge.cli.node.LocalStatusCommand;
import io.selvedge.cli.support.CliCommand;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.FabricQueryClient;
import io.selvedge.cli.support.HealthWaitOptions;
import io.selvedge.cli.support.OutputOption;
import io.selvedge.cli.support.Terminal;
import io.selvedge.cli.support.TextTable;
import io.selvedge.cli.support.WatchOption;
import io.selvedge.json.Json;
import io.selvedge.node.diagnostics.RequestUri;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Base class for commands that show the state of the fabric, either now or at a past time given
 * with {@code --at}.
 */
abstract class PointInTimeQueryCommand<R extends Record> extends CliCommand {
  /** The longest time to wait for an authority that has just started. */
  static final Duration STARTUP_WAIT = Duration.ofSeconds(5);

  private static final int STARTUP_RETRIES = 10;

  private final String path;
  private final Class<R> reply;
  private final Duration startupWait;

  @Mixin private AuthorityClient authority;

  @Option(
      names = "--at",
      paramLabel = "TIME",
      description =
          "Show the state at this time instead of now. Formats:"
              + " 2026-11-22T14:00:00Z, 2026-11-22 14:00, 14:00, yesterday"
              + " 14:00, 10m (ago).")
  private @Nullable String at;

  @Mixin private OutputOption output;
  @Mixin private WatchOption watch;

  /** Creates a command that queries the given API path. */
  PointInTimeQueryCommand(String path, Class<R> reply, Duration startupWait) {
    this.path = path;
    this.reply = reply;
    this.startupWait = startupWait;
  }

  /** Returns the API for querying live node health, or empty if a past time is shown. */
  final Optional<FabricQueryClient> liveApi() {
    return at == null ? Optional.of(authority) : Optional.empty();
  }

  /** Returns the command that shows only the node on this host, if the options allow that. */
  final Optional<LocalStatusCommand> localStatus(HealthWaitOptions healthWait) {
    return authority
        .localNode()
        .filter(_ -> at == null)
        .map(node -> new LocalStatusCommand(spec, node, output, watch, healthWait));
  }

  /** Returns the JSON output for the response. */
  Object document(R answer) {
    return answer;
  }

  /** Formats the response as human-readable text in which every line ends with a newline. */
  abstract String text(R answer);

  static String heading(Instant time) {
    return "as of %s%n%n".formatted(Terminal.time(time));
  }

  /** Returns a table of the nodes that are not healthy according to the audit log. */
  static TextTable unhealthyNodes(List<StatusReply.Node> nodes) {
    var table = new TextTable("UNHEALTHY NODE", "STATE", "SINCE", "UNTIL", "CAUSE");
    nodes.forEach(node -> {
      var health = node.health();
      if (health != null && health.cause() != null) {
        table.row(
            node.name(),
            health.state(),
            Terminal.time(health.since()),
            Terminal.time(health.until()),
            health.cause());
      }
    });
    return table;
  }

  /**
   * Returns whether a reply lacks what every fabric has, because the authority is still starting.
   */
  abstract boolean isEmpty(R answer);

  private boolean isStillLoading(R answer) {
    return at == null && isEmpty(answer);
  }

  /**
   * Queries the authority, retrying for a few seconds if it has just started and has no data yet.
   */
  private R answer() throws IOException {
    Map<String, String> query =
        at == null ? Map.of() : Map.of("at", TimeParser.fromNow().parse(at).toString());
    var answer = Json.fromTree(authority.get(new RequestUri(path, query)), reply);
    for (int i = 0; i < STARTUP_RETRIES && isStillLoading(answer); i++) {
      LockSupport.parkNanos(startupWait.toNanos() / STARTUP_RETRIES);
      answer = Json.fromTree(authority.get(new RequestUri(path, query)), reply);
    }
    if (isStillLoading(answer)) {
      throw new CommandException(
          ExitCode.UNREACHABLE,
          "the authority has not loaded its journal (event database) yet; try again"
              + " shortly, or query the nodes directly with 'selvedge doctor'");
    }
    return answer;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (at != null && watch.isSet()) {
      throw new CommandException(ExitCode.USAGE, "use either --at or --watch, not both");
    }
    return watch.run(spec, output, this::print);
  }

  ExitCode print(PrintWriter out) throws IOException {
    var answer = answer();
    output.print(out, () -> text(answer), () -> document(answer));
    return ExitCode.DONE;
  }
}

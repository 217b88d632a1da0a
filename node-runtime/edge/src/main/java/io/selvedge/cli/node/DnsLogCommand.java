// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.node;

import io.selvedge.cli.support.CliCommand;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.OutputOption;
import io.selvedge.cli.support.Terminal;
import io.selvedge.node.diagnostics.DiagnosticsRequest;
import io.selvedge.node.diagnostics.DnsLogReply;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Implements {@code selvedge dns-log}, which streams the queries that the local DNS server answers.
 */
@Command(
    name = "dns-log",
    description =
        "Stream the queries that the local node's DNS server answers. The"
            + " server only logs queries while this command runs.",
    footer = {"  selvedge dns-log", "  selvedge dns-log --seconds 60 -o json"})
public final class DnsLogCommand extends CliCommand {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(250);
  private static final String ROW_FORMAT = "%-19s  %-15s  %-3s  %-8s  %-8s  %-5s  %s%n";
  @Mixin private final NodeSocketClient node = new NodeSocketClient();

  @Option(
      names = "--seconds",
      paramLabel = "N",
      description = "Number of seconds to run (default: 10).")
  private int seconds = 10;

  @Mixin private OutputOption output;

  @Override
  public Integer call() throws IOException {
    if (seconds < 1) {
      throw CommandException.usage("--seconds must be at least 1, but is %d".formatted(seconds));
    }

    var seen = queriesFrom(0);
    long next = seen.isEmpty() ? 0 : seen.getLast().number() + 1;
    if (!output.isStructured()) {
      out().printf(ROW_FORMAT, "TIME", "CLIENT", "VIA", "RCODE", "ORIGIN", "TYPE", "NAME").flush();
    }
    for (long polls = Duration.ofSeconds(seconds).dividedBy(POLL_INTERVAL); polls > 0; polls--) {
      LockSupport.parkNanos(POLL_INTERVAL.toNanos());
      for (var query : queriesFrom(next)) {
        if (next > 0 && query.number() > next) {
          err()
              .printf(
                  "(%d queries were skipped because they arrived too fast)%n",
                  query.number() - next)
              .flush();
        }
        next = query.number() + 1;
        out()
            .print(
                output.isStructured()
                    ? output.streamItem(query)
                    : ROW_FORMAT.formatted(
                        Terminal.time(Instant.now()),
                        query.client(),
                        query.protocol(),
                        query.rcode(),
                        query.origin(),
                        query.type(),
                        query.name()));
      }
      out().flush();
    }
    return ExitCode.DONE.code();
  }

  private List<DnsLogReply.Entry> queriesFrom(long number) throws IOException {
    return node.query(new DiagnosticsRequest.Queries(number), DnsLogReply.class).queries();
  }
}

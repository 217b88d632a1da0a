// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.actors.entity.EntityKind;
import io.selvedge.api.HistoryReply;
import io.selvedge.api.HistoryReply.Cause;
import io.selvedge.api.HistoryReply.Entry;
import io.selvedge.cli.support.CliCommand;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.NamespaceOption;
import io.selvedge.cli.support.NoHeadersOption;
import io.selvedge.cli.support.OutputOption;
import io.selvedge.cli.support.Terminal;
import io.selvedge.cli.support.TextTable;
import io.selvedge.json.Json;
import io.selvedge.model.EnumNames;
import io.selvedge.node.diagnostics.RequestUri;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Implements {@code selvedge history}, which shows the audit events of an object and their causes.
 */
@Command(
    name = "history",
    description = {
      "Show the past events of a node, site, tunnel, service or Community, and the cause of each"
          + " event. Without a name, show the outages and the configuration changes of the whole"
          + " fabric.",
      "Time formats: 2026-11-22T14:00:00Z, 2026-11-22 14:00, 14:00, yesterday 14:00, 10m (ago)."
    },
    footer = {
      "  selvedge history --since 1d",
      "  selvedge history edge1",
      "  selvedge history edge1 edge2 --since 2h --follow",
      "  selvedge history network-policies",
      "  selvedge history shop -n default --limit 20 -o json"
    })
final class HistoryCommand extends CliCommand {
  /** The longest delay of an event that following the whole fabric still shows. */
  private static final Duration LATE_EVENTS = Duration.ofMinutes(10);

  private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);
  @Mixin private AuthorityClient authority;

  @Parameters(
      arity = "0..2",
      paramLabel = "NAME",
      description =
          "Name of a node, site, Community or remote cluster, or NAMESPACE/SERVICE. For a"
              + " tunnel, give the names of both nodes. For network policies, give"
              + " the name of a policy, or network-policies for all.")
  private List<String> names = List.of();

  @Option(
      names = "--kind",
      paramLabel = "KIND",
      description =
          "Kind of object: node, site, tunnel, service, community, fabric, membership or policy.")
  private @Nullable String kind;

  @Option(
      names = "--since",
      paramLabel = "TIME",
      description = "Show only events at or after this time.")
  private @Nullable String since;

  @Option(
      names = "--until",
      paramLabel = "TIME",
      description = "Show only events before this time.")
  private @Nullable String until;

  @Option(
      names = {"--limit", "--tail"},
      paramLabel = "N",
      description = "Show at most the N most recent events (default: ${DEFAULT-VALUE}).")
  private int limit = 1_000;

  @Option(
      names = {"-a", "--all"},
      description =
          "Also show the bookkeeping of the authority and the nodes. By default, the history has"
              + " only outages, changes of configuration and security events.")
  private boolean all;

  @Option(
      names = {"-f", "--follow", "-w", "--watch"},
      description = "Keep running and print new events as they occur.")
  private boolean follow;

  @Mixin private NamespaceOption namespace;
  @Mixin private NoHeadersOption headers;
  @Mixin private OutputOption output;

  /** The highest printed sequence number of each entity. A name can refer to several entities. */
  private final Map<String, Long> printed = new HashMap<>();

  /** The id of the entity whose new events {@code --follow} requests. */
  private String followed = "";

  /** The end of the first response. Older events of other entities were omitted on purpose. */
  private Instant receivedAfter = Instant.EPOCH;

  @Override
  public Integer call() throws IOException, InterruptedException {
    var timeParser = TimeParser.fromNow();
    var query = new LinkedHashMap<String, String>();
    if (Objects.toString(namespace.name(), "").matches("\\d+")) {
      throw CommandException.usage(
          "-n selects a namespace; to limit the events, use --limit " + namespace.name());
    }
    if (!names.isEmpty()) {
      query.put(
          "name",
          names.size() == 1
              ? namespace.qualify(names.getFirst()).replace(':', '|')
              : String.join("|", names));
    }
    query.put("limit", Integer.toString(limit));
    query.put("notes", Boolean.toString(all));
    if (kind != null) {
      query.put("kind", kind);
    }
    if (since != null) {
      query.put("since", timeParser.parse(since).toString());
    }
    if (until != null) {
      query.put("until", timeParser.parse(until).toString());
    }
    var answer = request(query);
    warnIfExpired(answer);
    show(answer, true);
    var started = answer.entries().stream().map(Entry::receivedAt).max(Comparator.naturalOrder());
    started.ifPresent(time -> receivedAfter = time);
    while (follow) {
      if (names.isEmpty()) {
        query.put("since", Instant.now().minus(LATE_EVENTS).toString());
      }
      Thread.sleep(POLL_INTERVAL);
      query.put("after", Long.toString(printed.getOrDefault(followed, 0L)));
      poll(query);
    }
    return ExitCode.DONE.code();
  }

  private void warnIfExpired(HistoryReply answer) {
    if (answer.expiredUntil() != null) {
      printNotice(
          ("warning: the history is incomplete, because entries up to %s have expired"
                  + " (see the setting authority.audit-retention)")
              .formatted(Terminal.time(answer.expiredUntil())));
    }
  }

  private HistoryReply request(Map<String, String> query) throws IOException {
    return Json.fromTree(authority.get(new RequestUri("/v1/history", query)), HistoryReply.class);
  }

  private void poll(Map<String, String> query) {
    try {
      show(request(query), false);
    } catch (CommandException | IOException unreachable) {
      // The next poll tries again, so that --follow continues after the authority fails over.
    }
  }

  /** Prints the events of a response that have not been printed yet. */
  private void show(HistoryReply answer, boolean first) throws IOException {

    var entries =
        answer.entries().stream()
            .filter(entry -> entry.sequence() > printed.getOrDefault(key(entry), -1L))
            .filter(
                entry -> key(entry).equals(followed) || entry.receivedAt().isAfter(receivedAfter))
            .toList();
    if (follow && output.isStructured()) {
      for (var entry : entries) {
        out().print(output.streamItem(entry));
      }
      out().flush();
    } else {

      output.print(
          out(),
          () -> first ? headers.format(table(entries, names.isEmpty())) : lines(entries),
          () -> answer);
    }
    entries.forEach(entry -> printed.merge(key(entry), entry.sequence(), Math::max));
    if (answer.entity() != null) {
      followed = answer.entity();
    }
  }

  /** Identifies an event's entity. Entities of different kinds can have the same id. */
  private String key(Entry entry) {
    return names.isEmpty() || entry.kind() == EntityKind.SITE
        ? entry.kind() + " " + entry.entity()
        : entry.entity();
  }

  static TextTable table(List<Entry> entries, boolean withObject) {
    var table = new TextTable("TIME", withObject ? "OBJECT" : "BY", "EVENT", "MESSAGE", "CAUSE");
    entries.forEach(entry -> table.row(row(entry, withObject)));
    return table.optional("EVENT");
  }

  static String object(Entry entry) {
    return EnumNames.lower(entry.kind()) + "/" + entry.name().replace('|', ':');
  }

  private String lines(List<Entry> entries) {
    var lines = new StringBuilder();
    entries.forEach(
        entry -> lines.append(String.join("  ", row(entry, names.isEmpty()))).append('\n'));
    return lines.toString();
  }

  private static List<String> row(Entry entry, boolean withObject) {

    return List.of(
        Terminal.time(entry.happened()),
        withObject ? object(entry) : Objects.requireNonNullElse(entry.reporterName(), "authority"),
        entry.event(),
        entry.message(),
        cause(entry.cause()));
  }

  /**
   * Formats the cause of an event for the table: the rule that triggered the event, and with {@code
   * -o wide} the records that the rule used.
   */
  private static String cause(@Nullable Cause cause) {
    if (cause == null) {
      return "";
    }
    var records = String.join(",", cause.records());
    return records.isEmpty() || !Terminal.isWide()
        ? cause.rule()
        : cause.rule() + " (" + records + ")";
  }
}

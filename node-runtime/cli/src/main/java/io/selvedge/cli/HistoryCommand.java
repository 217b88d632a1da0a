// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.JsonFieldReader;
import io.selvedge.cli.support.NamespaceOption;
import io.selvedge.cli.support.OutputOption;
import io.selvedge.cli.support.Terminal;
import io.selvedge.cli.support.TextTable;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * Implements {@code selvedge history}, which shows the audit events of an object and their causes.
 */
@Command(
        name = "history",
        description = {
            "Show the past events of a node, tunnel, service or Community, and the"
                    + " cause of each event.",
            "Time formats: 2026-11-22T14:00:00Z, 2026-11-22 14:00, 14:00, yesterday"
                    + " 14:00, 10m (ago)."
        },
        footer = {
            "  selvedge history edge1",
            "  selvedge history edge1 edge2 --since 2h --follow",
            "  selvedge history network-policies",
            "  selvedge history shop -n default --limit 20 -o json"
        })
final class HistoryCommand implements Callable<Integer> {
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

    @Spec private CommandSpec spec = CommandSpec.create();
    @Mixin private AuthorityClient authority = new AuthorityClient();

    @Parameters(
            arity = "1..2",
            paramLabel = "NAME",
            description =
                    "Name of a node, Community or remote cluster, or NAMESPACE/SERVICE. For a"
                            + " tunnel, give the names of both nodes. For network policies, give"
                            + " the name of a policy, or network-policies for all.")
    private List<String> names = List.of();

    @Option(
            names = "--kind",
            paramLabel = "KIND",
            description =
                    "Kind of object, if the name is ambiguous: node, tunnel,"
                            + " service, community, fabric, membership or policy.")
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
                    "Also show internal events: the publication of records, and the delivery of"
                            + " node reports to the authority.")
    private boolean all;

    @Option(
            names = {"-f", "--follow", "-w", "--watch"},
            description = "Keep running and print new events as they occur.")
    private boolean follow;

    @Mixin private NamespaceOption namespace = new NamespaceOption();
    @Mixin private OutputOption output = new OutputOption();

    /** The highest printed sequence number of each entity. A name can refer to several entities. */
    private final Map<String, Long> printed = new HashMap<>();

    /** The id of the entity whose new events {@code --follow} requests. */
    private String followed = "";

    @Override
    public Integer call() throws IOException, InterruptedException {
        var timeParser = TimeParser.fromNow();
        var query = new LinkedHashMap<String, String>();
        if (Objects.toString(namespace.name(), "").matches("\\d+")) {
            throw new CommandException(
                    ExitCode.USAGE,
                    "-n selects a namespace; to limit the events, use --limit " + namespace.name());
        }
        query.put(
                "name",
                names.size() == 1
                        ? namespace.qualify(names.getFirst()).replace(':', '|')
                        : String.join("|", names));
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
        var answer = authority.get("/v1/history", query);
        warnIfExpired(new JsonFieldReader(answer));
        show(answer, true);
        while (follow) {
            Thread.sleep(POLL_INTERVAL);
            query.put("after", Long.toString(printed.getOrDefault(followed, 0L)));
            poll(query);
        }
        return ExitCode.DONE.code();
    }

    private void warnIfExpired(JsonFieldReader answer) {
        if (!answer.text("expiredUntil").isEmpty()) {
            var err = spec.commandLine().getErr();
            err.println(
                    ("warning: the history is incomplete, because entries up to %s have expired"
                                    + " (see the setting authority.audit-retention)")
                            .formatted(answer.time("expiredUntil")));
            err.flush();
        }
    }

    private void poll(Map<String, String> query) {
        try {
            show(authority.get("/v1/history", query), false);
        } catch (CommandException | IOException unreachable) {
            // The next poll tries again, so that --follow continues after the authority fails over.
        }
    }

    /** Prints the events of a response that have not been printed yet. */
    private void show(Map<?, ?> answer, boolean first) throws IOException {
        var out = spec.commandLine().getOut();
        var json = new JsonFieldReader(answer);
        var entries =
                json.objects("entries").stream()
                        .filter(entry ->
                                entry.number("sequence")
                                        > printed.getOrDefault(entry.text("entity"), -1L))
                        .toList();
        if (follow && output.isStructured()) {
            for (var entry : entries) {
                out.print(output.streamItem(entry.fields()));
            }
            out.flush();
        } else {
            var shown = entries.stream().filter(entry -> all || !isInternal(entry)).toList();
            output.print(out, () -> first ? table(shown).toString() : lines(shown), () -> answer);
        }
        entries.forEach(
                entry -> printed.merge(entry.text("entity"), entry.number("sequence"), Math::max));
        if (!json.text("entity").isEmpty()) {
            followed = json.text("entity");
        }
    }

    /** Returns whether an event only records that the previous event was sent to the nodes. */
    static boolean isInternal(JsonFieldReader entry) {
        return entry.text("event").equals("published");
    }

    static TextTable table(List<JsonFieldReader> entries) {
        var table = new TextTable("TIME", "BY", "EVENT", "MESSAGE", "CAUSE");
        entries.forEach(entry -> table.row(row(entry)));
        return table.optional("EVENT");
    }

    private static String lines(List<JsonFieldReader> entries) {
        var lines = new StringBuilder();
        entries.forEach(entry -> lines.append(String.join("  ", row(entry))).append('\n'));
        return lines.toString();
    }

    private static List<String> row(JsonFieldReader entry) {
        // An authority of an earlier release sends no names.
        var reporter =
                entry.text(entry.text("reporterName").isEmpty() ? "reporter" : "reporterName");
        return List.of(
                entry.time("happened"),
                reporter.isEmpty() ? "authority" : reporter,
                entry.text("event"),
                entry.text("message"),
                cause(entry.object("cause")));
    }

    /**
     * Formats the cause of an event for the table: the rule that triggered the event, and with
     * {@code -o wide} the records that the rule used.
     */
    private static String cause(@Nullable JsonFieldReader cause) {
        if (cause == null) {
            return "";
        }
        var records = cause.list("records");
        return records.isEmpty() || !Terminal.isWide()
                ? cause.text("rule")
                : cause.text("rule") + " (" + records + ")";
    }
}

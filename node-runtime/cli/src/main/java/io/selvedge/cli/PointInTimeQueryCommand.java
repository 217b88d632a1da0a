// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.FabricQueryClient;
import io.selvedge.cli.support.JsonFieldReader;
import io.selvedge.cli.support.OutputOption;
import io.selvedge.cli.support.TextTable;
import io.selvedge.cli.support.WatchOption;
import io.selvedge.node.diagnostics.RequestUri;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * Base class for commands that show the state of the fabric, either now or at a past time given
 * with {@code --at}.
 */
abstract class PointInTimeQueryCommand implements Callable<Integer> {
    /** The longest time to wait for an authority that has just started. */
    static final Duration STARTUP_WAIT = Duration.ofSeconds(5);

    private static final int STARTUP_RETRIES = 10;

    private final String path;
    private final String requiredField;
    private final Duration startupWait;

    @Spec private CommandSpec spec = CommandSpec.create();

    @Mixin private AuthorityClient authority = new AuthorityClient();

    @Option(
            names = "--at",
            paramLabel = "TIME",
            description =
                    "Show the state at this time instead of now. Formats:"
                            + " 2026-11-22T14:00:00Z, 2026-11-22 14:00, 14:00, yesterday"
                            + " 14:00, 10m (ago).")
    private @Nullable String at;

    @Mixin private OutputOption output = new OutputOption();
    @Mixin private WatchOption watch = new WatchOption();

    /**
     * Creates a command that queries the given API path.
     *
     * @param requiredField the response field that is non-empty for every fabric; while it is
     *     empty, the authority is still starting
     */
    PointInTimeQueryCommand(String path, String requiredField, Duration startupWait) {
        this.path = path;
        this.requiredField = requiredField;
        this.startupWait = startupWait;
    }

    /** Returns the API for querying live node health, or empty if a past time is shown. */
    final Optional<FabricQueryClient> liveApi() {
        return at == null ? Optional.of(authority) : Optional.empty();
    }

    /** Returns whether the text is in a graphics format, whose lines must not be wrapped. */
    boolean isDrawing() {
        return false;
    }

    /** Returns the JSON output for the response. */
    Map<?, ?> document(JsonFieldReader answer) {
        return answer.fields();
    }

    /** Formats the response as human-readable text in which every line ends with a newline. */
    abstract String text(JsonFieldReader answer);

    String page(JsonFieldReader answer) {
        return "as of %s%n%n%s".formatted(answer.time("at"), text(answer));
    }

    /** Returns the health of a node from the audit log, which has no fields if none is recorded. */
    static JsonFieldReader recordedHealth(JsonFieldReader node) {
        return Objects.requireNonNullElse(node.object("health"), new JsonFieldReader(Map.of()));
    }

    /** Returns a table of the nodes that are not healthy according to the audit log. */
    static TextTable unhealthyNodes(List<JsonFieldReader> nodes) {
        var table = new TextTable("UNHEALTHY NODE", "STATE", "SINCE", "UNTIL", "CAUSE");
        for (var node : nodes) {
            var health = recordedHealth(node);
            if (!health.text("cause").isEmpty()) {
                table.row(
                        node.text("name"),
                        health.text("state"),
                        health.time("since"),
                        health.time("until"),
                        health.text("cause"));
            }
        }
        return table;
    }

    /** Describes the state of a link or the health of a node, with the cause and the period. */
    static String describe(JsonFieldReader state) {
        if (state.text("cause").isEmpty()) {
            return state.text("state");
        }
        var until = state.text("until").isEmpty() ? "" : " until " + state.time("until");
        return "%s since %s%s: %s"
                .formatted(state.text("state"), state.time("since"), until, state.text("cause"));
    }

    private boolean isStillLoading(JsonFieldReader answer) {
        return at == null && answer.objects(requiredField).isEmpty() && answer.problems().isEmpty();
    }

    /**
     * Queries the authority, retrying for a few seconds if it has just started and has no data yet.
     */
    private JsonFieldReader answer() throws IOException {
        Map<String, String> query =
                at == null ? Map.of() : Map.of("at", TimeParser.fromNow().parse(at).toString());
        var answer = new JsonFieldReader(authority.get(new RequestUri(path, query)));
        for (int i = 0; i < STARTUP_RETRIES && isStillLoading(answer); i++) {
            LockSupport.parkNanos(startupWait.toNanos() / STARTUP_RETRIES);
            answer = new JsonFieldReader(authority.get(new RequestUri(path, query)));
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
        if (isDrawing() && !output.isStructured()) {
            out.append(page(answer)).flush();
        } else {
            output.print(out, () -> page(answer), () -> document(answer));
        }
        return ExitCode.DONE;
    }
}

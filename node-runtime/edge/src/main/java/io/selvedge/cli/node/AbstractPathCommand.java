// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.node;

import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.FabricQueryClient;
import io.selvedge.cli.support.JsonFieldReader;
import io.selvedge.cli.support.NamespaceOption;
import io.selvedge.cli.support.NoWaitOption;
import io.selvedge.cli.support.OutputOption;
import io.selvedge.cli.support.WaitNotice;
import io.selvedge.node.diagnostics.ConnectionTarget;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The base class of the commands that diagnose connectivity between the pods of two nodes. */
abstract class AbstractPathCommand implements Callable<Integer> {
    @SuppressWarnings("NullAway.Init") // creating a default value would initialize picocli
    @Spec
    private CommandSpec spec;

    @Mixin private final FabricQueryClient api;

    @Parameters(
            index = "0",
            paramLabel = "A",
            description =
                    "Source: a pod as NAME or NAMESPACE/NAME, a node name or an IP address."
                            + " For another cluster, use CLUSTER.NODE, CLUSTER.connector or a pod address.")
    private String from = "";

    @Parameters(
            index = "1",
            paramLabel = "B",
            description =
                    "Destination, given in the same way as A, or a Service as"
                            + " service/NAMESPACE/NAME or by its cluster IP. B:PORT is short for --port.")
    private String to = "";

    @Option(
            names = "--port",
            paramLabel = "PORT",
            description =
                    "Check the network policies for this port of B: a number or the name of a"
                            + " container or Service port, optionally followed by /tcp, /udp or /sctp.")
    private @Nullable String port;

    @Mixin private NamespaceOption namespace = new NamespaceOption();
    @Mixin private OutputOption output = new OutputOption();
    @Mixin private NoWaitOption waitOption = new NoWaitOption();

    AbstractPathCommand(FabricQueryClient api) {
        this.api = api;
    }

    /** Formats a response for humans. Every line ends with a newline. */
    abstract String text(JsonFieldReader answer);

    @Override
    public Integer call() throws IOException {
        return print(spec.commandLine().getOut()).code();
    }

    /**
     * Configures this command from arguments that were parsed without picocli to save startup time,
     * and returns the action that runs the command.
     */
    final FastCliArguments.Action answer(FastCliArguments arguments) {
        from = arguments.nodes().getFirst();
        to = arguments.nodes().getLast();
        output = OutputOption.of(arguments.json());
        waitOption = NoWaitOption.of(arguments.noWait());
        return this::print;
    }

    private ExitCode print(PrintWriter out) throws IOException {
        var parameters = new LinkedHashMap<String, String>();
        parameters.put("from", namespace.qualify(from));
        parameters.put("to", target());
        var answer = query(parameters);
        output.print(
                out,
                () -> text(withNodeNames(answer)) + waitOption.skippedNodes(answer),
                answer::fields);
        return code(answer);
    }

    private JsonFieldReader query(SequencedMap<String, String> parameters) throws IOException {
        try (var _ = WaitNotice.start("waiting for the nodes to respond")) {
            return waitOption.waits()
                    ? new JsonFieldReader(api.query("explain", parameters))
                    : NoWaitOption.quickQuery(api, "explain", parameters);
        }
    }

    private String target() {
        try {
            if (port == null && namespace.name() == null) {
                return to;
            }
            var given = ConnectionTarget.parse(to);
            var target =
                    new ConnectionTarget(
                            namespace.qualify(given.server()), given.port(), given.protocol());
            return (port == null ? target : target.withPort(port)).toString();
        } catch (IllegalArgumentException invalid) {
            throw new CommandException(
                    ExitCode.USAGE, String.valueOf(invalid.getMessage()), invalid);
        }
    }

    /**
     * Formats the decisions of the network policies, or returns an empty string if the response has
     * none.
     */
    static String policyText(JsonFieldReader answer) {
        var policy = answer.object("policy");
        var service = answer.object("service");
        if (service == null) {
            return policy == null ? "" : connectionText(policy);
        }
        var checked = service.objects("policies");
        long backends = service.number("backends");
        var text =
                new StringBuilder(
                        "Service %s on %s has %d usable backend%s%s\n"
                                .formatted(
                                        service.text("name"),
                                        service.text("port"),
                                        backends,
                                        backends == 1 ? "" : "s",
                                        checked.size() < backends
                                                ? "; %d were checked, starting with any that policies probably deny"
                                                        .formatted(checked.size())
                                                : ""));
        checked.forEach(each -> text.append(connectionText(each)));
        return text.toString();
    }

    private static String connectionText(JsonFieldReader policy) {
        var summary =
                switch (policy.text("verdict")) {
                    case "denied" -> "network policies deny %s";
                    case "allowed" -> "no network policy blocks %s";
                    case "partial" -> "network policies restrict %s; use --port to check one port";
                    default -> "cannot determine whether network policies allow %s";
                };
        var port = policy.text("port");
        var connection =
                "%s from %s to %s%s"
                        .formatted(
                                port.isEmpty() ? "connections" : "the connection",
                                policy.text("client"),
                                policy.text("server"),
                                port.isEmpty() ? "" : " on " + port);
        var text = new StringBuilder(summary.formatted(connection)).append('\n');
        for (var check : policy.objects("checks")) {
            text.append(
                    "  %s on %s: %s: %s%s\n"
                            .formatted(
                                    check.text("direction"),
                                    check.text("node"),
                                    check.text("state"),
                                    check.text("message"),
                                    check.text("ageSeconds").isEmpty()
                                            ? ""
                                            : " (policies published %s ago)"
                                                    .formatted(age(check.number("ageSeconds")))));
            var fix = check.text("fix");
            text.append(fix.isEmpty() ? "" : "    - %s\n".formatted(fix));
        }
        return text.toString();
    }

    private static String age(long seconds) {
        return seconds < 120
                ? seconds + " s"
                : seconds < 7200 ? seconds / 60 + " min" : seconds / 3600 + " h";
    }

    /**
     * Returns the exit code for a response. If a node did not respond, the result is unknown and
     * the command does not report success.
     */
    private static ExitCode code(JsonFieldReader answer) {
        if (answer.object("broken") != null) {
            return ExitCode.FAILED;
        }
        var policy = answer.object("policy");
        return isComplete(answer) && (policy == null || !policy.text("verdict").equals("unknown"))
                ? ExitCode.DONE
                : ExitCode.UNREACHABLE;
    }

    static boolean isComplete(JsonFieldReader answer) {
        return answer.texts("pending").isEmpty()
                && answer.objects("paths").stream()
                        .allMatch(direction -> direction.text("problem").isEmpty());
    }

    /**
     * Returns the response with the internal identifiers (subjects) of the two nodes replaced by
     * their names.
     */
    private static JsonFieldReader withNodeNames(JsonFieldReader answer) {
        var subjects = answer.texts("subjects");
        return answer.mapStrings(text ->
                text.replace(subjects.getFirst(), answer.text("from"))
                        .replace(subjects.getLast(), answer.text("to")));
    }

    static String title(JsonFieldReader direction) {
        return "%s to %s".formatted(direction.text("from"), direction.text("to"));
    }
}

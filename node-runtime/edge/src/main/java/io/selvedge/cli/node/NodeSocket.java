// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.node;

import com.fasterxml.jackson.jr.ob.JSON;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.FabricApi;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.socket.LineClient;
import java.io.IOException;
import java.net.ConnectException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Asks the node of this machine over its socket. */
public final class NodeSocket implements FabricApi {
    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final String SOCKET = "SELVEDGE_SOCKET";

    @Option(
            names = "--config",
            paramLabel = "FILE",
            description =
                    "Settings of the node of this machine that is asked (default:"
                            + " /etc/selvedge/node.conf).")
    private @Nullable Path config;

    @Option(
            names = "--socket",
            paramLabel = "FILE",
            defaultValue = "${env:" + SOCKET + "}",
            description = "The same by node.sock in its data-dir (or set SELVEDGE_SOCKET).")
    private @Nullable Path socket;

    private final Path installed;

    public NodeSocket() {
        this(NodeSettings.INSTALLED);
    }

    /** The one that a question names. */
    public NodeSocket(FastPathArgs question) {
        this();
        config = path(question.whom().get("--config"));
        socket = path(question.whom().getOrDefault("--socket", System.getenv(SOCKET)));
    }

    private static @Nullable Path path(@Nullable String text) {
        return text == null ? null : Path.of(text);
    }

    /**
     * @param installed the settings of whom to ask where nobody is named
     */
    public NodeSocket(Path installed) {
        this.installed = installed;
    }

    @Override
    public Map<?, ?> ask(String question, SequencedMap<String, String> parameters)
            throws IOException {
        var path =
                path().orElseThrow(() ->
                        new CommandException(
                                ExitCode.USAGE,
                                "there is no %s: name the node's settings by --config"
                                        .formatted(installed)));
        return ask(path, question, parameters);
    }

    /** Where the node answers that is named, or else the installed one; empty without either. */
    public Optional<Path> path() {
        if (config == null && socket != null) {
            return Optional.of(socket);
        }
        return config == null && !Files.exists(installed)
                ? Optional.empty()
                : Optional.of(NodeSettings.socketOf(config == null ? installed : config));
    }

    /** Asks any node of this machine. */
    public static Map<?, ?> ask(
            Path socket, String question, SequencedMap<String, String> parameters)
            throws IOException {
        return line(socket, question + " " + String.join(" ", parameters.values()));
    }

    /** Sends a line whose answer has HTTP's codes. */
    public static Map<?, ?> line(Path socket, String line) throws IOException {
        try {
            var answer = JSON.std.mapFrom(new LineClient(socket, PATIENCE).ask(line));
            if (answer.get("status") instanceof Integer status
                    && answer.get("body") instanceof Map<?, ?> body) {
                return FabricApi.body(status, body);
            }
            throw new CommandException(
                    ExitCode.REFUSED, "%s: %s".formatted(socket, answer.get("error")));
        } catch (ConnectException unreachable) {
            throw new CommandException(
                    ExitCode.UNREACHABLE,
                    "nobody answers on %s: is the node running, and are you root? (%s)"
                            .formatted(socket, unreachable.getMessage()),
                    unreachable);
        }
    }
}

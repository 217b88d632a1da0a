// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.node;

import io.selvedge.cli.support.CommandFailure;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.NoWaitOption;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.InvalidPathException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;

/**
 * The parsed arguments of a {@code status}, {@code explain} or {@code why-not} command in its most
 * common form.
 *
 * <p>Starting picocli takes longer than answering these commands, so this class parses them by
 * hand. Any other syntax, and every usage error, is left to picocli.
 *
 * @param nodes the positional arguments, exactly as many as the command takes
 * @param targetOptions the values of the options that select the node to query, in the order of
 *     {@link #TARGET_OPTIONS}
 */
public record FastCliArguments(
        String command,
        List<String> nodes,
        Map<String, String> targetOptions,
        boolean json,
        boolean noWait) {
    private static final Map<String, Integer> ARGUMENT_COUNTS =
            Map.of("status", 0, "explain", 2, "why-not", 2);
    private static final List<String> TARGET_OPTIONS = List.of("--lab", "--config", "--socket");
    private static final Set<String> FORMATS = Set.of("text", "json");

    /**
     * The target options, such as {@code --config}, that each frequently suggested command accepts.
     * The table avoids starting picocli just to add these options to a command suggested in the
     * output.
     */
    private static final Map<String, Set<String>> HINT_OPTIONS =
            Map.of(
                    "doctor",
                    Set.copyOf(TARGET_OPTIONS),
                    "get",
                    Set.of("--lab", "--config"),
                    "apply",
                    Set.of("--lab", "--config"),
                    "nodes",
                    Set.of("--lab", "--config"));

    /** A command that is ready to run: it prints its result and returns the exit code. */
    @FunctionalInterface
    public interface Action {
        ExitCode print(PrintWriter out) throws IOException;
    }

    /** Parses the command line, or returns null if it has to be parsed by picocli. */
    public static @Nullable FastCliArguments of(String... args) {
        var argumentCount = args.length == 0 ? null : ARGUMENT_COUNTS.get(args[0]);
        if (argumentCount == null) {
            return null;
        }
        var nodes = new ArrayList<String>();
        var options = new LinkedHashMap<String, String>();
        boolean noWait = false;
        for (int i = 1; i < args.length; i++) {
            if (isValue(args[i])) {
                nodes.add(args[i]);
            } else if (args[i].equals(NoWaitOption.NAME) && !noWait) {
                noWait = true;
            } else if (i + 1 == args.length
                    || !isValue(args[i + 1])
                    || options.put(args[i], args[++i]) != null) {
                return null;
            }
        }
        var format = options.getOrDefault("-o", "text");
        options.remove("-o");
        var targetOptions = new LinkedHashMap<String, String>();
        for (var name : TARGET_OPTIONS) {
            if (options.containsKey(name)) {
                targetOptions.put(name, options.remove(name));
            }
        }
        return options.isEmpty() && nodes.size() == argumentCount && FORMATS.contains(format)
                ? new FastCliArguments(
                        args[0],
                        List.copyOf(nodes),
                        Collections.unmodifiableMap(targetOptions),
                        format.equals("json"),
                        noWait)
                : null;
    }

    /**
     * Returns whether an argument is a plain value. Picocli treats an argument that starts with
     * {@code @} as the name of a file with more arguments.
     */
    private static boolean isValue(String argument) {
        return !argument.isEmpty() && !argument.startsWith("-") && !argument.startsWith("@");
    }

    /**
     * Returns the command to run for these arguments, or null to fall back to picocli. An invalid
     * path also gives null, so that picocli can report the offending option.
     */
    public @Nullable Action answer(Function<FastCliArguments, @Nullable Action> answers) {
        try {
            return answers.apply(this);
        } catch (InvalidPathException _) {
            return null;
        }
    }

    /**
     * Runs the command and prints its result or error in the same format as any other command.
     *
     * @param commands returns a root command that has the named subcommand; used to complete the
     *     commands mentioned in the output
     * @return the process exit code
     */
    public int print(
            Action answer,
            PrintWriter out,
            PrintWriter err,
            Function<String, CommandLine> commands) {
        Function<List<String>, Set<String>> options =
                words ->
                        Objects.requireNonNullElseGet(
                                HINT_OPTIONS.get(words.get(1)),
                                () -> TargetOptionAppender.options(words, commands));
        try {
            return answer.print(json ? out : TargetOptionAppender.wrap(out, targetOptions, options))
                    .code();
        } catch (IOException | RuntimeException failed) {
            return CommandFailure.print(
                    failed, TargetOptionAppender.wrap(err, targetOptions, options));
        }
    }
}

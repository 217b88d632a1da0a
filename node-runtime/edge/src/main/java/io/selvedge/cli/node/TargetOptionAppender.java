// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.node;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine;
import picocli.CommandLine.ParseResult;

/**
 * A writer that adds the current target options to the commands suggested in CLI output, so that
 * they can be pasted and address the same fabric. For example, with {@code --lab demo}, {@code
 * 'selvedge status'} becomes {@code 'selvedge status --lab demo'}.
 *
 * <p>A suggested command is recognized if it is in single quotes, or if it follows a colon and runs
 * to the end of the line. A command that the text assigns to the host cluster is left unchanged.
 */
final class TargetOptionAppender extends StringWriter {
    /** The options that select the fabric or node on which a command operates. */
    private static final List<String> TARGET_OPTIONS =
            List.of("--lab", "--config", "--socket", "--api", "--enrollment");

    private static final Pattern COMMAND =
            Pattern.compile(
                    "(?m)(?<=')selvedge [a-z][^'\n]*(?=')(?!'( printed)? on (the )?host)"
                            + "|(?<=: )(?<!on the host: )selvedge [a-z][^'\n]*$");

    private final Writer out;
    private final Map<String, String> targetOptions;
    private final Function<List<String>, Set<String>> options;

    private TargetOptionAppender(
            Writer out,
            Map<String, String> targetOptions,
            Function<List<String>, Set<String>> options) {
        this.out = out;
        this.targetOptions = targetOptions;
        this.options = options;
    }

    /**
     * Wraps the output and error streams of a parsed command, so that commands suggested in the
     * output get the same target options, such as {@code --config}. Machine-readable output such as
     * JSON is left unchanged.
     *
     * @param commands returns a root command that has the named subcommand
     */
    static void install(ParseResult call, Function<String, CommandLine> commands) {
        var targetOptions = new LinkedHashMap<String, String>();
        boolean machineReadable = false;
        for (var line : call.asCommandLineList()) {
            var parsed = line.getParseResult();
            for (var name : TARGET_OPTIONS) {
                if (parsed.hasMatchedOption(name)) {
                    targetOptions.put(
                            name, parsed.matchedOption(name).originalStringValues().getLast());
                }
            }
            machineReadable |=
                    parsed.hasMatchedOption("--output")
                            && !parsed.matchedOption("--output")
                                    .getValue()
                                    .toString()
                                    .matches("text|wide");
        }
        if (!targetOptions.isEmpty()) {
            var root = call.commandSpec().commandLine();
            root.setErr(wrap(root.getErr(), targetOptions, words -> options(words, commands)));
            if (!machineReadable) {
                root.setOut(wrap(root.getOut(), targetOptions, words -> options(words, commands)));
            }
        }
    }

    /**
     * Wraps a writer so that suggested commands get the given target options.
     *
     * @param targetOptions the option values, by option name
     * @param options returns the names of the options that a command accepts, given the command's
     *     words
     */
    static PrintWriter wrap(
            PrintWriter out,
            Map<String, String> targetOptions,
            Function<List<String>, Set<String>> options) {
        return targetOptions.isEmpty()
                ? out
                : new PrintWriter(new TargetOptionAppender(out, targetOptions, options), true);
    }

    @Override
    public void flush() {
        try {
            out.write(
                    COMMAND.matcher(toString())
                            .replaceAll(
                                    found -> Matcher.quoteReplacement(complete(found.group()))));
            getBuffer().setLength(0);
            out.flush();
        } catch (IOException closed) {
            throw new UncheckedIOException(closed);
        }
    }

    static Set<String> options(List<String> words, Function<String, CommandLine> commands) {
        var line = commands.apply(words.get(1));
        for (var word : words) {
            line = Objects.requireNonNullElse(line.getSubcommands().get(word), line);
        }
        return line.getCommandSpec().optionsMap().keySet();
    }

    private String complete(String command) {
        var words = List.of(command.split(" "));
        var known = options.apply(words);
        var added = new StringBuilder();
        for (var option : targetOptions.entrySet()) {
            if (known.contains(option.getKey()) && !words.contains(option.getKey())) {
                added.append(' ').append(option.getKey()).append(' ').append(option.getValue());
            }
        }
        // Arguments after "--" belong to another program, and a redirection or pipe ends the
        // command, so insert the options before them.
        return command.replaceFirst(
                "(?= --( |$)| (>|<|\\||&&)|$)", Matcher.quoteReplacement(added.toString()));
    }
}

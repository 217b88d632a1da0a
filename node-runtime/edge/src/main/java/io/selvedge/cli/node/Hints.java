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
 * A writer that adds the current target options to the commands suggested in CLI output, so that they can be pasted and address the same fabric. For example, with {@code --lab demo}, {@code 'selvedge status'} becomes {@code 'selvedge status --lab demo'}.
 * <p>A suggested command is recognized if it is in single quotes, or if it follows a colon and runs to the end of the line.
 */
final class Hints extends StringWriter {
    /**
     * The options that select the fabric or node on which a command operates.
     */
    private static final List<String> WHOM =
            List.of("--lab", "--config", "--socket", "--api", "--enrolment");

    private static final Pattern COMMAND =
            Pattern.compile("(?m)(?<=')selvedge [a-z][^'\n]*(?=')|(?<=: )selvedge [a-z][^'\n]*$");

    private final Writer to;
    private final Map<String, String> whom;
    private final Function<List<String>, Set<String>> options;

    private Hints(
            Writer to, Map<String, String> whom, Function<List<String>, Set<String>> options) {
        this.to = to;
        this.whom = whom;
        this.options = options;
    }

    /**
     * Installs hint completion on the output and error streams of a parsed command. Machine-readable output such as JSON is left unchanged.
     * @param commands returns a root command that has the named subcommand
     */
    static void completeIn(ParseResult call, Function<String, CommandLine> commands) {
        var whom = new LinkedHashMap<String, String>();
        boolean document = false;
        for (var line : call.asCommandLineList()) {
            var parsed = line.getParseResult();
            for (var name : WHOM) {
                if (parsed.hasMatchedOption(name)) {
                    whom.put(name, parsed.matchedOption(name).originalStringValues().getLast());
                }
            }
            document |=
                    parsed.hasMatchedOption("--output")
                            && !parsed.matchedOption("--output")
                                    .getValue()
                                    .toString()
                                    .equals("text");
        }
        if (!whom.isEmpty()) {
            var root = call.commandSpec().commandLine();
            root.setErr(completing(root.getErr(), whom, words -> options(words, commands)));
            if (!document) {
                root.setOut(completing(root.getOut(), whom, words -> options(words, commands)));
            }
        }
    }

    /**
     * Wraps a writer so that suggested commands get the given target options.
     * @param whom the option values, by option name
     * @param options returns the names of the options that a command accepts, given the command's words
     */
    static PrintWriter completing(
            PrintWriter to, Map<String, String> whom, Function<List<String>, Set<String>> options) {
        return whom.isEmpty() ? to : new PrintWriter(new Hints(to, whom, options), true);
    }

    @Override
    public void flush() {
        try {
            to.write(
                    COMMAND.matcher(toString())
                            .replaceAll(
                                    found -> Matcher.quoteReplacement(complete(found.group()))));
            getBuffer().setLength(0);
            to.flush();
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
        for (var option : whom.entrySet()) {
            if (known.contains(option.getKey()) && !words.contains(option.getKey())) {
                added.append(' ').append(option.getKey()).append(' ').append(option.getValue());
            }
        }
        // Arguments after "--" belong to another program, so insert the options before them.
        int end = (command + " ").indexOf(" -- ");
        return new StringBuilder(command)
                .insert(end < 0 ? command.length() : end, added)
                .toString();
    }
}

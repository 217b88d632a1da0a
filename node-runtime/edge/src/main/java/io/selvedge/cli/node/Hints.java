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
 * What a command prints, where the commands that it names can be pasted: they are about the same
 * fabric as this one. Under {@code --lab demo}, {@code 'selvedge status'} becomes {@code 'selvedge
 * status --lab demo'}. A command is known by its quotes, or as the end of a line after a colon.
 */
final class Hints extends StringWriter {
    /** What says whom a command is about. */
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
     * Has a call print so. Documents for programs stay as they are.
     *
     * @param commands a root that has the subcommand of a name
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
     * @param whom values by the names of their options
     * @param options those that a command has, by its words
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
        // What follows "--" is another program's.
        int end = (command + " ").indexOf(" -- ");
        return new StringBuilder(command)
                .insert(end < 0 ? command.length() : end, added)
                .toString();
    }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.kube;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * An output stream that makes the commands suggested in the output valid on the workstation. For
 * example, {@code 'selvedge status'} becomes {@code 'kubectl selvedge --context prod status'}.
 *
 * <p>A suggested command follows a single quote or a colon. It is left unchanged if it must run on
 * a node's host or in another cluster.
 */
public final class HintRewriter extends OutputStream {
    private static final Pattern HINT =
            Pattern.compile("(?<='|: )(?:kubectl )?selvedge (?=(?<words>[a-z][^'\n]*))");
    private static final Pattern OTHER_TARGET_BEFORE =
            Pattern.compile("\\b(on|in) (the |that |each |its )?[\\w.-]+( cluster)?(, run)?:? '?$");
    private static final Pattern OTHER_TARGET_AFTER =
            Pattern.compile("^'( printed)? (on|there)\\b");

    private final OutputStream out;
    private final Function<String, Optional<List<String>>> options;
    private final boolean wholeLines;
    private final ByteArrayOutputStream pending = new ByteArrayOutputStream();

    /**
     * @param options returns the options to add to a top-level command, or empty if that command
     *     does not run from the workstation
     * @param wholeLines whether a flush may occur in the middle of a suggested command, so that an
     *     incomplete line is written only when the stream is closed
     */
    public HintRewriter(
            OutputStream out,
            Function<String, Optional<List<String>>> options,
            boolean wholeLines) {
        this.out = out;
        this.options = options;
        this.wholeLines = wholeLines;
    }

    @Override
    public void write(int value) {
        pending.write(value);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) {
        pending.write(bytes, offset, length);
    }

    @Override
    public void flush() throws IOException {
        drain(wholeLines);
    }

    /** Writes the rest of the output, and leaves the underlying stream open. */
    @Override
    public void close() throws IOException {
        drain(false);
    }

    private void drain(boolean onlyLines) throws IOException {
        // Latin-1 maps each byte to one character, so all other output stays exactly the same.
        var text = pending.toString(StandardCharsets.ISO_8859_1);
        int end = onlyLines ? text.lastIndexOf('\n') + 1 : text.length();
        pending.reset();
        pending.writeBytes(text.substring(end).getBytes(StandardCharsets.ISO_8859_1));
        for (var line : text.substring(0, end).split("(?<=\n)", -1)) {
            var rewritten =
                    HINT.matcher(line)
                            .replaceAll(hint -> Matcher.quoteReplacement(rewrite(line, hint)));
            out.write(rewritten.getBytes(StandardCharsets.ISO_8859_1));
        }
        out.flush();
    }

    private String rewrite(String line, MatchResult hint) {
        var words = hint.group("words");
        var added = options.apply(words.split("\\s", 2)[0]);
        if (added.isEmpty()
                || OTHER_TARGET_BEFORE.matcher(line.substring(0, hint.start())).find()
                || OTHER_TARGET_AFTER.matcher(line.substring(hint.end("words"))).find()) {
            return hint.group();
        }
        var command = new StringBuilder(KubernetesOptions.program());
        var pairs = added.get();
        for (int i = 0; i < pairs.size() && !words.startsWith("cluster join"); i += 2) {
            if (!words.contains(pairs.get(i))) {
                command.append(' ')
                        .append(pairs.get(i))
                        .append(' ')
                        .append(quote(pairs.get(i + 1)));
            }
        }
        var bytes = command.toString().getBytes(Charset.defaultCharset());
        return new String(bytes, StandardCharsets.ISO_8859_1) + " ";
    }

    private static String quote(String word) {
        return word.matches("[\\w@%+=:,./-]+")
                ? word
                : '"' + word.replaceAll("[\"$`\\\\]", "\\\\$0") + '"';
    }
}

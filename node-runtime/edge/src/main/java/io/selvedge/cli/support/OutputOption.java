// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.support;

import com.fasterxml.jackson.jr.ob.JSON;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.util.function.Supplier;
import picocli.CommandLine.Option;

/**
 * A picocli mixin with the {@code --output} option, which selects text or JSON output. Every
 * command that prints a table supports both formats.
 */
public final class OutputOption {
    private enum Format {
        text,
        json
    }

    @Option(
            names = {"-o", "--output"},
            paramLabel = "FORMAT",
            description =
                    "Output format: text or json (default: ${DEFAULT-VALUE}). See docs/reference/cli.md.")
    private Format format = Format.text;

    /** Creates the option with the given format, without running picocli. */
    public static OutputOption of(boolean json) {
        var option = new OutputOption();
        option.format = json ? Format.json : Format.text;
        return option;
    }

    public boolean isJson() {
        return format == Format.json;
    }

    /**
     * Prints either the text or the JSON document, depending on the selected format. The text must
     * end with a newline.
     */
    public void print(PrintWriter out, Supplier<String> text, Supplier<?> document) {
        out.print(isJson() ? json(document.get()) : text.get());
        out.flush();
    }

    /** Formats a document as pretty-printed JSON with a trailing newline. */
    public static String json(Object document) {
        try {
            return JSON.std
                            .with(
                                    JSON.Feature.PRETTY_PRINT_OUTPUT,
                                    JSON.Feature.WRITE_NULL_PROPERTIES)
                            .asString(document)
                    + "\n";
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
    }
}

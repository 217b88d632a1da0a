// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.support;

import com.fasterxml.jackson.jr.ob.JSON;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.util.function.Supplier;
import picocli.CommandLine.Option;

/** Whether a person or a program reads what a command prints; every table has both. */
public final class OutputOption {
    private enum Format {
        text,
        json
    }

    @Option(
            names = {"-o", "--output"},
            paramLabel = "FORMAT",
            description = "text or json (default: ${DEFAULT-VALUE}); see docs/commands.md.")
    private Format format = Format.text;

    /** As if it had been typed. */
    public static OutputOption of(boolean json) {
        var option = new OutputOption();
        option.format = json ? Format.json : Format.text;
        return option;
    }

    public boolean isJson() {
        return format == Format.json;
    }

    /** Prints the one that was asked for: text in lines that end, or a document's fields. */
    public void print(PrintWriter out, Supplier<String> text, Supplier<?> document) {
        out.print(isJson() ? json(document.get()) : text.get());
        out.flush();
    }

    /** A document over several lines, the last of which ends. */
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

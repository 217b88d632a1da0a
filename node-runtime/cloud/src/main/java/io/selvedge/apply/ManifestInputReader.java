// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.apply;

import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.intent.directory.DirectorySnapshot;
import io.selvedge.intent.directory.ManifestChange;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * Reads the manifests that are passed to a command: a file, a directory, or {@code -} for standard
 * input.
 */
final class ManifestInputReader {
    static final DirectorySnapshot.Complete EMPTY =
            new DirectorySnapshot.Complete(new TreeMap<>(), new TreeSet<>());

    private static final String STDIN_FILE = "stdin.yaml";
    private static final Pattern STDIN_FILE_PATTERN = Pattern.compile("stdin(-\\d+)?\\.yaml");

    private ManifestInputReader() {}

    /**
     * Reads manifests from a file, a directory or standard input, and returns the change that would
     * add them to the given manifest directory.
     */
    static ManifestChange of(Path path, DirectorySnapshot directory) throws IOException {
        return isPiped(path)
                ? piped(
                        System.in,
                        directory instanceof DirectorySnapshot.Complete whole ? whole : EMPTY)
                : ManifestChange.adding(path);
    }

    /** Reads the manifests as a standalone directory snapshot. */
    static DirectorySnapshot.Complete standalone(Path path) throws IOException {
        return (DirectorySnapshot.Complete) of(path, EMPTY).preview(EMPTY);
    }

    static String name(Path path) {
        return isPiped(path) ? "standard input" : path.toString();
    }

    private static boolean isPiped(Path path) {
        return path.toString().equals("-");
    }

    /**
     * Reads piped manifests and returns a change that stores them as {@code stdin.yaml} or {@code
     * stdin-N.yaml}. An existing file with such a name is overwritten only if the new manifests
     * declare all of its objects, so that no object is lost.
     */
    static ManifestChange piped(InputStream in, DirectorySnapshot.Complete directory)
            throws IOException {
        var bytes = ManifestChange.content(in);
        var text =
                ManifestText.of(
                        (DirectorySnapshot.Complete)
                                ManifestChange.put(STDIN_FILE, bytes).preview(EMPTY),
                        STDIN_FILE);
        if (text.text().isBlank()) {
            throw new CommandException(
                    ExitCode.USAGE,
                    "standard input is empty or not valid UTF-8; check the output"
                            + " of the command that is piped in");
        }
        var keys = text.keys();
        for (var file : directory.files().keySet()) {
            if (STDIN_FILE_PATTERN.matcher(file).matches()
                    && ManifestText.of(directory, file).containsOnly(keys)) {
                return ManifestChange.put(file, bytes);
            }
        }
        var name = STDIN_FILE;
        for (int i = 2;
                directory.files().containsKey(name) || directory.tooLong().contains(name);
                i++) {
            name = "stdin-" + i + ".yaml";
        }
        return ManifestChange.put(name, bytes);
    }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.apply;

import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.intent.directory.FolderChange;
import io.selvedge.intent.directory.FolderSnapshot;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * Reads the manifests that are passed to a command: a file, a directory, or {@code -} for standard input.
 */
final class GivenManifests {
    static final FolderSnapshot.Whole NOTHING =
            new FolderSnapshot.Whole(new TreeMap<>(), new TreeSet<>());

    private static final String FIRST = "stdin.yaml";
    private static final Pattern PIPED = Pattern.compile("stdin(-\\d+)?\\.yaml");

    private GivenManifests() {}

    /**
     * Reads the manifests as a change that adds them to the given directory.
     */
    static FolderChange of(Path path, FolderSnapshot folder) throws IOException {
        return isPiped(path)
                ? piped(System.in, folder instanceof FolderSnapshot.Whole whole ? whole : NOTHING)
                : FolderChange.putting(path);
    }

    /**
     * Reads the manifests as a standalone directory snapshot.
     */
    static FolderSnapshot.Whole alone(Path path) throws IOException {
        return (FolderSnapshot.Whole) of(path, NOTHING).over(NOTHING);
    }

    static String name(Path path) {
        return isPiped(path) ? "standard input" : path.toString();
    }

    private static boolean isPiped(Path path) {
        return path.toString().equals("-");
    }

    /**
     * Reads manifests from a stream and chooses a file name for them. They replace a file from an earlier piped input only if they contain all objects of that file.
     */
    static FolderChange piped(InputStream in, FolderSnapshot.Whole folder) throws IOException {
        var bytes = FolderChange.content(in);
        var text =
                ManifestText.of(
                        (FolderSnapshot.Whole) FolderChange.put(FIRST, bytes).over(NOTHING), FIRST);
        if (text.text().isBlank()) {
            throw new CommandException(
                    ExitCode.USAGE,
                    "standard input is empty or not valid UTF-8; check the output" + " of the command that is piped in");
        }
        var keys = text.keys();
        for (var file : folder.files().keySet()) {
            if (PIPED.matcher(file).matches() && ManifestText.of(folder, file).hasNoneBut(keys)) {
                return FolderChange.put(file, bytes);
            }
        }
        var name = FIRST;
        for (int i = 2; folder.files().containsKey(name) || folder.tooLong().contains(name); i++) {
            name = "stdin-" + i + ".yaml";
        }
        return FolderChange.put(name, bytes);
    }
}

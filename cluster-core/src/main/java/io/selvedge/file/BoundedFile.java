// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.file;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/** Reads files of which somebody else may have made more than there should be. */
public final class BoundedFile {
    private BoundedFile() {}

    /** A text, as {@link #read}; what is no UTF-8 in it becomes U+FFFD. */
    public static String text(Path file, int longest) throws IOException {
        return new String(read(file, longest), StandardCharsets.UTF_8);
    }

    /** All of it, unless it is longer than any such file: then it is not what it should be. */
    public static byte[] read(Path file, int longest) throws IOException {
        try (var in = Files.newInputStream(file)) {
            var bytes = in.readNBytes(longest);
            if (bytes.length == longest && in.read() >= 0) { // A shorter one may grow meanwhile.

                throw new IOException(
                        "%s is longer than %d bytes: it is not what it should be; put the right file there"
                                .formatted(file, longest));
            }
            return bytes;
        }
    }

    /** The text that it begins with: of one that is longer, enough to see that it is another. */
    public static String beginning(Path file, int longest) throws IOException {
        try (var in = Files.newInputStream(file)) {
            return new String(in.readNBytes(longest), StandardCharsets.UTF_8);
        }
    }

    /** The text that it ends with. */
    public static String ending(Path file, int longest) throws IOException {
        try (var in = Files.newInputStream(file)) {
            in.skip(Math.max(0, Files.size(file) - longest));
            return new String(in.readNBytes(longest), StandardCharsets.UTF_8);
        }
    }
}

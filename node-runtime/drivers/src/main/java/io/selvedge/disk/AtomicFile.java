// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.disk;

import io.selvedge.file.SecretFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import java.util.Objects;

/** Writes a file so that any reader, also after a crash, finds all of the old or of the new. */
public final class AtomicFile {
    private AtomicFile() {}

    /**
     * Makes missing folders. The text lies in a hidden file {@code .NAME.tmp} until it is whole.
     */
    public static void write(Path file, String text) throws IOException {
        write(file, text.getBytes(StandardCharsets.UTF_8));
    }

    /** The same, of bytes. */
    public static void write(Path file, byte[] content) throws IOException {
        write(file, content, AtomicFile::create);
    }

    /** The same, of a text that only the file's owner may ever read. */
    public static void writeSecret(Path file, String text) throws IOException {
        writeSecret(file, text.getBytes(StandardCharsets.UTF_8));
    }

    /** The same, of bytes. */
    public static void writeSecret(Path file, byte[] content) throws IOException {
        write(file, content, SecretFile::create);
    }

    private interface Creation {
        FileChannel of(Path file) throws IOException;
    }

    private static void write(Path file, byte[] content, Creation creation) throws IOException {
        var folder = folder(file);
        Files.createDirectories(folder);
        fill(temporary(file), content, creation);
        rename(temporary(file), file);
        sync(folder);
    }

    /**
     * Writes files of one folder that belong together: all are whole before the first is seen, and
     * only renamed then, within moments.
     */
    public static void writeAll(Path folder, Map<String, byte[]> files) throws IOException {
        Files.createDirectories(folder);
        for (var file : files.entrySet()) {
            fill(temporary(folder.resolve(file.getKey())), file.getValue(), AtomicFile::create);
        }
        for (var name : files.keySet()) {
            rename(temporary(folder.resolve(name)), folder.resolve(name));
        }
        sync(folder);
    }

    private static Path temporary(Path file) {
        return file.resolveSibling("." + file.getFileName() + ".tmp");
    }

    private static void fill(Path file, byte[] content, Creation creation) throws IOException {
        try (var channel = creation.of(file)) {
            var bytes = ByteBuffer.wrap(content);
            while (bytes.hasRemaining()) {
                channel.write(bytes);
            }
            channel.force(true);
        }
    }

    private static FileChannel create(Path file) throws IOException {
        Files.deleteIfExists(file);
        return FileChannel.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
    }

    /** Removes a file for good; one that is not there is removed already. */
    public static void delete(Path file) throws IOException {
        if (Files.deleteIfExists(file)) {
            sync(folder(file));
        }
    }

    private static Path folder(Path file) {
        return Objects.requireNonNull(file.toAbsolutePath().getParent(), "a file has a folder");
    }

    /** Puts a file in the place of another; the folder has yet to be put on disk. */
    static void rename(Path from, Path to) throws IOException {
        Files.move(from, to, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    }

    /** Puts the names in a folder on disk. */
    static void sync(Path folder) throws IOException {
        try (var channel = FileChannel.open(folder, StandardOpenOption.READ)) {
            channel.force(true);
        }
    }
}

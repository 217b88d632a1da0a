// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.disk;

import io.selvedge.file.SecretFile;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Objects;

/**
 * A folder of secrets in the making: only its owner can open it, and it has its name once it is
 * whole. What a crash leaves is hidden beside it, and taken up again.
 */
public record SecretFolder(Path target) {
    /** Begins it, or goes on with it; a folder that has its name already is left alone. */
    public static SecretFolder begin(Path target) throws IOException {
        if (Files.exists(target, LinkOption.NOFOLLOW_LINKS)) {
            throw new IOException(
                    "%s is there already, and nothing is overwritten: name a new folder"
                            .formatted(target));
        }
        var folder = new SecretFolder(target);
        Files.createDirectories(folder.parent());
        if (!Files.isDirectory(folder.half(), LinkOption.NOFOLLOW_LINKS)) {
            Files.createDirectory(
                    folder.half(),
                    PosixFilePermissions.asFileAttribute(
                            PosixFilePermissions.fromString("rwx------")));
        }
        SecretFile.requirePrivate(folder.half());
        return folder;
    }

    public boolean isBegun() {
        return Files.exists(half(), LinkOption.NOFOLLOW_LINKS);
    }

    /** Where its files lie until it is whole. */
    public Path half() {
        return parent().resolve("." + target.getFileName() + ".half");
    }

    public void put(String name, String secret) throws IOException {
        AtomicFile.writeSecret(half().resolve(name), secret);
    }

    public void remove(String name) throws IOException {
        AtomicFile.delete(half().resolve(name));
    }

    /** The text that was put there by now, or before a crash; {@code otherwise} without one. */
    public String text(String name, String otherwise) throws IOException {
        var file = half().resolve(name);
        return Files.exists(file) ? SecretFile.text(file, SecretFile.KEY_MAX) : otherwise;
    }

    /** Gives it its name, once everything in it is on disk. */
    public void finish() throws IOException {
        try (var files = Files.list(half())) {
            for (var file : files.toList()) {
                force(file);
            }
        }
        force(half());
        Files.move(half(), target, StandardCopyOption.ATOMIC_MOVE);
        force(parent());
    }

    private Path parent() {
        return Objects.requireNonNull(target.toAbsolutePath().getParent(), "a folder has a parent");
    }

    private static void force(Path path) throws IOException {
        try (var channel = FileChannel.open(path, StandardOpenOption.READ)) {
            channel.force(true);
        }
    }
}

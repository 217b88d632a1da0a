// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.file;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.EnumSet;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Creates and reads files that only their owner may open, such as keys, passwords and journals.
 */
public final class SecretFile {
    /**
     * The size limit for a key or password file, in bytes.
     */
    public static final int KEY_MAX = 64 * 1024;

    private static final Set<PosixFilePermission> OTHERS =
            PosixFilePermissions.fromString("---rwxrwx");
    private static final int ROOT = 0;

    /**
     * The process status file. Its {@code Uid:} line lists the real user ID, then the effective one.
     */
    private static final Path STATUS = Path.of("/proc/self/status");

    private static final Pattern EFFECTIVE = Pattern.compile("Uid:\\s+\\d+\\s+(\\d+).*");

    private SecretFile() {}

    /**
     * Creates a file with mode 0600 and opens it for writing. An existing file is deleted first, and symbolic links are not followed.
     */
    public static FileChannel create(Path file) throws IOException {
        Files.deleteIfExists(file);
        return FileChannel.open(
                file,
                Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
    }

    /**
     * Reads a key or password from a private file and strips the surrounding whitespace.
     */
    public static String text(Path file) throws IOException {
        return text(file, KEY_MAX).strip();
    }

    public static String text(Path file, int longest) throws IOException {
        requirePrivate(file);
        return BoundedFile.text(file, longest);
    }

    /**
     * Reads a whole secret file.
     * @throws IOException if other users can open the file or it is larger than {@code maxBytes}
     */
    public static byte[] read(Path file, int longest) throws IOException {
        requirePrivate(file);
        return BoundedFile.read(file, longest);
    }

    /**
     * Removes group and other permissions from a file or directory that Selvedge created. Earlier versions left some of these open, and the operator should not have to fix them before a node can start.
     */
    public static Path reclaim(Path own) throws IOException {
        if (!Files.isSymbolicLink(own) && Files.getPosixFilePermissions(own).removeAll(OTHERS)) {
            Files.setPosixFilePermissions(
                    own,
                    PosixFilePermissions.fromString(
                            Files.isDirectory(own) ? "rwx------" : "rw-------"));
        }
        return own;
    }

    /**
     * Checks that a file or directory belongs to the current user or root and has no group or other permissions. Special files such as pipes are not checked.
     * @throws IOException if another user can open the path
     */
    public static void requirePrivate(Path path) throws IOException {
        requirePrivate(path, self());
    }

    /**
     * Same as {@link #requirePrivate(Path)}, for a process with the given user ID.
     */
    static void requirePrivate(Path path, int self) throws IOException {
        boolean folder = Files.isDirectory(path);
        if (!folder && !Files.isRegularFile(path)) {
            return;
        }
        if (Files.getAttribute(path, "unix:uid") instanceof Integer owner
                && owner != self
                && owner != ROOT) {
            throw new IOException(
                    "%s is owned by user %s, who can read and modify it; run: chown %s %s"
                            .formatted(
                                    path,
                                    Files.getOwner(path).getName(),
                                    Integer.toUnsignedString(self),
                                    path));
        }
        var open = EnumSet.copyOf(OTHERS);
        open.retainAll(Files.getPosixFilePermissions(path));
        if (!open.isEmpty()) {
            throw new IOException(
                    "%s is accessible to other users; run: chmod %s %s".formatted(path, folder ? 700 : 600, path));
        }
    }

    private static int self() throws IOException {
        return BoundedFile.text(STATUS, KEY_MAX)
                .lines()
                .map(EFFECTIVE::matcher)
                .filter(Matcher::matches)
                .mapToInt(line -> Integer.parseUnsignedInt(line.group(1)))
                .findFirst()
                .orElseThrow(() -> new IOException("cannot find the user ID of this process in " + STATUS));
    }
}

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

/** Creates and reads files that only their owner may open, such as keys, passwords and journals. */
public final class SecretFile {
  /** The size limit for a key or password file, in bytes. */
  public static final int MAX_KEY_BYTES = 64 * 1024;

  private static final Set<PosixFilePermission> GROUP_AND_OTHER =
      PosixFilePermissions.fromString("---rwxrwx");
  private static final int ROOT_UID = 0;

  /**
   * The process status file. Its {@code Uid:} line lists the real user ID, then the effective one.
   */
  private static final Path PROC_STATUS = Path.of("/proc/self/status");

  private static final Pattern EFFECTIVE_UID = Pattern.compile("Uid:\\s+\\d+\\s+(\\d+).*");

  private SecretFile() {}

  /**
   * Creates a file with mode 0600 and opens it for writing. An existing file is deleted first, and
   * symbolic links are not followed.
   */
  public static FileChannel create(Path file) throws IOException {
    Files.deleteIfExists(file);
    return FileChannel.open(
        file,
        Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
        PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
  }

  /** Creates a directory and its missing parents with mode 0700. */
  public static void createDirectories(Path directory) throws IOException {
    Files.createDirectories(
        directory,
        PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
  }

  /** Reads a key or password from a private file and strips the surrounding whitespace. */
  public static String text(Path file) throws IOException {
    return text(file, MAX_KEY_BYTES).strip();
  }

  public static String text(Path file, int maxBytes) throws IOException {
    requirePrivate(file);
    return BoundedFileReader.text(file, maxBytes);
  }

  /**
   * Reads a whole secret file.
   *
   * @throws IOException if other users can open the file or it is larger than {@code maxBytes}
   */
  public static byte[] read(Path file, int maxBytes) throws IOException {
    requirePrivate(file);
    return BoundedFileReader.read(file, maxBytes);
  }

  /**
   * Removes group and other permissions from a file or directory that Selvedge created. Earlier
   * versions created some files with such permissions, which would now prevent the node from
   * starting.
   */
  public static Path makePrivate(Path path) throws IOException {
    if (!Files.isSymbolicLink(path)
        && Files.getPosixFilePermissions(path).removeAll(GROUP_AND_OTHER)) {
      Files.setPosixFilePermissions(
          path,
          PosixFilePermissions.fromString(Files.isDirectory(path) ? "rwx------" : "rw-------"));
    }
    return path;
  }

  /**
   * Checks that a file or directory belongs to the current user or root and has no group or other
   * permissions. Special files such as pipes are not checked.
   *
   * @throws IOException if another user can open the path
   */
  public static void requirePrivate(Path path) throws IOException {
    requirePrivate(path, effectiveUid());
  }

  /** Same as {@link #requirePrivate(Path)}, for a process with the given user ID. */
  static void requirePrivate(Path path, int effectiveUid) throws IOException {
    boolean directory = Files.isDirectory(path);
    if (!directory && !Files.isRegularFile(path)) {
      return;
    }
    if (Files.getAttribute(path, "unix:uid") instanceof Integer owner
        && owner != effectiveUid
        && owner != ROOT_UID) {
      throw new IOException(
          "%s is owned by user %s, who can read and modify it; run: chown %s %s"
              .formatted(
                  path,
                  Files.getOwner(path).getName(),
                  Integer.toUnsignedString(effectiveUid),
                  path));
    }
    var open = EnumSet.copyOf(GROUP_AND_OTHER);
    open.retainAll(Files.getPosixFilePermissions(path));
    if (!open.isEmpty()) {
      throw new IOException(
          "%s is accessible to other users; run: chmod %s %s"
              .formatted(path, directory ? 700 : 600, path));
    }
  }

  private static int effectiveUid() throws IOException {
    return BoundedFileReader.text(PROC_STATUS, MAX_KEY_BYTES)
        .lines()
        .map(EFFECTIVE_UID::matcher)
        .filter(Matcher::matches)
        .mapToInt(line -> Integer.parseUnsignedInt(line.group(1)))
        .findFirst()
        .orElseThrow(
            () -> new IOException("cannot find the user ID of this process in " + PROC_STATUS));
  }
}

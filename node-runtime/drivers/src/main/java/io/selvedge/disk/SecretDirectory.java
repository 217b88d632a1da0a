// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.disk;

import io.selvedge.file.SecretFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Comparator;
import java.util.Objects;

/**
 * Creates a directory of secrets atomically. Files are written to a hidden staging directory that
 * only the owner can open, which is renamed to the target when it is complete. After a crash, the
 * next attempt resumes with the same staging directory.
 */
public record SecretDirectory(Path target) {
  /**
   * Creates the staging directory, or reuses the staging directory of an interrupted attempt.
   *
   * @throws IOException if the target already exists
   */
  public static SecretDirectory begin(Path target) throws IOException {
    requireAbsent(target);
    var directory = new SecretDirectory(target);
    AtomicFile.createDirectories(directory.parent());
    if (!Files.isDirectory(directory.stagingDir(), LinkOption.NOFOLLOW_LINKS)) {
      Files.createDirectory(
          directory.stagingDir(),
          PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
      AtomicFile.sync(directory.parent());
    }
    SecretFile.requirePrivate(directory.stagingDir());
    return directory;
  }

  /** Throws if the directory cannot be created because the path exists. */
  public static void requireAbsent(Path target) throws IOException {
    if (Files.exists(target, LinkOption.NOFOLLOW_LINKS)) {
      throw new IOException(
          "%s already exists and will not be overwritten; specify a new directory"
              .formatted(target));
    }
  }

  public boolean isStarted() {
    return Files.exists(stagingDir(), LinkOption.NOFOLLOW_LINKS);
  }

  /**
   * Returns the hidden staging directory that contains the files until {@link #finish} is called.
   */
  public Path stagingDir() {
    return parent().resolve("." + target.getFileName() + ".half");
  }

  public void put(String name, String secret) throws IOException {
    AtomicFile.writeSecret(stagingDir().resolve(name), secret);
  }

  public void remove(String name) throws IOException {
    AtomicFile.delete(stagingDir().resolve(name));
  }

  /**
   * Returns the text of a staged file, which may have been written before a crash, or {@code
   * fallback} if the file does not exist.
   */
  public String text(String name, String fallback) throws IOException {
    var file = stagingDir().resolve(name);
    return Files.exists(file) ? SecretFile.text(file, SecretFile.MAX_KEY_BYTES) : fallback;
  }

  /** Flushes all staged files to disk and then renames the staging directory to the target. */
  public void finish() throws IOException {
    try (var files = Files.list(stagingDir())) {
      for (var file :
          files
              .filter(Files::isRegularFile)
              .sorted(Comparator.reverseOrder())
              .toList()) { // keys before certificates
        AtomicFile.sync(file);
        FileReplica.replicate(target.resolve(file.getFileName()), Files.readAllBytes(file), false);
      }
    }
    AtomicFile.sync(stagingDir());
    Files.move(stagingDir(), target, StandardCopyOption.ATOMIC_MOVE);
    AtomicFile.sync(parent());
  }

  private Path parent() {
    return Objects.requireNonNull(
        target.toAbsolutePath().getParent(), "the target directory has no parent");
  }
}

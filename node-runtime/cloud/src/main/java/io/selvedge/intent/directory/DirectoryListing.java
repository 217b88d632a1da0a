// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.directory;

import io.selvedge.model.ImmutableCopies;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The file metadata of a directory at one moment, without the file contents. Two listings are equal
 * if no file was added, removed, replaced or written in between and the directory itself was not
 * replaced.
 *
 * <p>Symbolic links are followed, as mounted Kubernetes ConfigMaps require.
 */
record DirectoryListing(FileStamp directory, SortedMap<String, FileStamp> files) {
  private static final Duration MAX_CLOCK_SKEW = Duration.ofMinutes(1);

  DirectoryListing {
    files = ImmutableCopies.sortedMap(files);
  }

  record FileStamp(Path real, long size, FileTime modified, @Nullable Object inode) {
    static FileStamp of(Path path) throws IOException {
      return of(path.toRealPath(), Files.readAttributes(path, BasicFileAttributes.class));
    }

    static FileStamp of(Path real, BasicFileAttributes attributes) {
      return new FileStamp(
          real, attributes.size(), attributes.lastModifiedTime(), attributes.fileKey());
    }
  }

  /**
   * Lists the regular files whose names match the filter.
   *
   * @throws NoSuchFileException if the directory does not exist, or a file disappears during the
   *     listing
   */
  static DirectoryListing of(Path directory, Predicate<String> filter) throws IOException {
    var before = FileStamp.of(directory);
    if (!Files.isDirectory(directory)) {
      throw new NotDirectoryException(directory.toString());
    }
    var files = new TreeMap<String, FileStamp>();
    try (var entries = Files.newDirectoryStream(directory)) {
      for (var entry : entries) {
        String name = entry.getFileName().toString();
        if (filter.test(name)) {
          // Resolving a path costs a system call for each of its elements.
          var real = before.real().resolve(name);
          var attributes =
              Files.readAttributes(entry, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
          if (attributes.isSymbolicLink()) {
            real = entry.toRealPath();
            attributes = Files.readAttributes(entry, BasicFileAttributes.class);
          }
          if (attributes.isRegularFile()) {
            files.put(name, FileStamp.of(real, attributes));
          }
        }
      }
    } catch (DirectoryIteratorException failed) {
      throw failed.getCause();
    }
    return new DirectoryListing(before, files);
  }

  /**
   * Returns whether the directory or one of its files was modified within the given window.
   * Timestamps have limited resolution, so a second write in that window might go unnoticed.
   *
   * <p>A timestamp up to one minute in the future is treated as recent, because a file server's
   * clock may be ahead. Later timestamps are ignored, because any new write would visibly change
   * them.
   */
  boolean changedWithin(Duration window, Instant now) {
    return Stream.concat(Stream.of(directory), files.values().stream())
        .map(stamp -> stamp.modified().toInstant())
        .anyMatch(at -> at.isAfter(now.minus(window)) && !at.isAfter(now.plus(MAX_CLOCK_SKEW)));
  }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.directory;

import io.selvedge.intent.manifest.YamlField;
import io.selvedge.model.ImmutableCopies;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * A consistent snapshot of the files in a directory. The directory is listed, read and listed again
 * until nothing has changed in between. A directory that disappears meanwhile is reported as
 * unreadable, never as having fewer files.
 */
public sealed interface DirectorySnapshot {
  int MAX_ATTEMPTS = 5;

  /** The maximum total size of the files that are read from a directory, in bytes. */
  long BYTES_MAX = 32L << 20;

  /**
   * A snapshot that was read successfully.
   *
   * @param tooLong the names of the files that exceed the size limit for a manifest and were not
   *     read
   */
  record Complete(SortedMap<String, byte[]> files, SortedSet<String> tooLong)
      implements DirectorySnapshot {
    public static final Complete EMPTY = new Complete(new TreeMap<>(), new TreeSet<>());

    public Complete {
      files = ImmutableCopies.sortedMap(files);
      tooLong = ImmutableCopies.sortedSet(tooLong);
    }

    /** Returns the names of the files that were added, removed or given other content. */
    public SortedSet<String> changedFiles(Complete earlier) {
      var names = new TreeSet<String>();
      files.forEach((name, content) -> {
        if (!Arrays.equals(content, earlier.files.get(name))) {
          names.add(name);
        }
      });
      earlier.files.keySet().stream().filter(name -> !files.containsKey(name)).forEach(names::add);
      return names;
    }

    /**
     * Returns the content of a file as text.
     *
     * @throws CharacterCodingException if the content is not valid UTF-8
     */
    public String text(String name) throws CharacterCodingException {
      byte[] bytes = files.getOrDefault(name, new byte[0]);
      return StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
    }
  }

  /** A directory that could not be read, with the reason for display to users. */
  record Unreadable(String reason) implements DirectorySnapshot {}

  /** Reads the files whose names match the filter. */
  static DirectorySnapshot of(Path directory, Predicate<String> filter) {
    return of(directory, filter, new HashMap<>());
  }

  /**
   * Reads only the files whose metadata has changed.
   *
   * @param cache initially empty, and modified only by this method
   */
  static DirectorySnapshot of(Path directory, Predicate<String> filter, Map<Object, byte[]> cache) {
    // Timestamps are too coarse to reveal a second write soon after the first.
    var settled = FileTime.from(Instant.now().minusSeconds(3));
    for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      try {
        var before = DirectoryListing.of(directory, filter);
        var files = new TreeMap<String, byte[]>();
        var tooLong = new TreeSet<String>();
        var settledFiles = new HashMap<Object, byte[]>();
        long totalBytes = 0;
        for (var file : before.files().entrySet()) {
          long size = file.getValue().size();
          if (size > YamlField.LENGTH_MAX) {
            tooLong.add(file.getKey());
            continue;
          }
          totalBytes += size;
          if (totalBytes > BYTES_MAX) {
            return new Unreadable(
                "%s contains more than %d MiB; remove the files that are not needed"
                    .formatted(directory, BYTES_MAX >> 20));
          }
          // Unlike the time of modification, the ctime cannot be preserved by a copy.
          var changed = (FileTime) Files.getAttribute(file.getValue().real(), "unix:ctime");
          var key = List.of(file.getValue(), changed);
          var bytes = cache.get(key);
          if (bytes == null) {
            try (var content = Files.newInputStream(directory.resolve(file.getKey()))) {
              bytes = content.readNBytes((int) size);
            }
          }
          files.put(file.getKey(), bytes);
          if (changed.compareTo(settled) < 0) {
            settledFiles.put(key, bytes);
          }
        }
        if (before.equals(DirectoryListing.of(directory, filter))) {
          cache.clear();
          cache.putAll(settledFiles);
          return new Complete(files, tooLong);
        }
      } catch (NoSuchFileException gone) {
        if (!Files.isDirectory(directory)) {
          return new Unreadable(directory + " does not exist");
        }
      } catch (IOException failed) {
        return new Unreadable("failed to read %s: %s".formatted(directory, failed));
      }
    }
    return new Unreadable(
        directory + " changed during every attempt to read it, or contains a broken symbolic link");
  }
}

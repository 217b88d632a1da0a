// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.directory;

import io.selvedge.disk.AtomicFile;
import io.selvedge.file.BoundedFileReader;
import io.selvedge.intent.manifest.YamlField;
import io.selvedge.model.ImmutableCopies;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * A set of file changes to a directory of manifests.
 *
 * @param put the contents of the files to add or replace, by file name
 * @param removed the names of the files to delete
 */
public record ManifestChange(SortedMap<String, byte[]> put, SortedSet<String> removed) {
  public static final ManifestChange NONE = new ManifestChange(new TreeMap<>(), new TreeSet<>());

  public ManifestChange {
    put = ImmutableCopies.sortedMap(put);
    removed = ImmutableCopies.sortedSet(removed);
  }

  /**
   * Returns a change that adds the given manifest file, or all manifests in the given directory.
   */
  public static ManifestChange adding(Path path) throws IOException {
    if (Files.isDirectory(path)) {
      return switch (new ManifestDirectoryReader(path).snapshot()) {
        case DirectorySnapshot.Unreadable(var reason) -> throw new IOException(reason);
        case DirectorySnapshot.Complete(_, var tooLong) when !tooLong.isEmpty() ->
            throw new IOException(tooLong(path.resolve(tooLong.first())));
        case DirectorySnapshot.Complete(var files, _) when files.isEmpty() ->
            throw new IOException(path + " contains no manifests (*.yaml, *.yml, *.json)");
        case DirectorySnapshot.Complete(var files, _) -> new ManifestChange(files, new TreeSet<>());
      };
    }
    if (!Files.exists(path)) {
      throw new NoSuchFileException(path.toString());
    }
    var name = path.getFileName().toString();
    if (!ManifestDirectoryReader.isManifest(name)) {
      throw new IOException(
          "%s would be ignored: manifest files must be named *.yaml, *.yml or *.json"
              .formatted(path));
    }
    if (Files.size(path) > YamlField.LENGTH_MAX) {
      throw new IOException(tooLong(path));
    }
    return put(name, BoundedFileReader.read(path, YamlField.LENGTH_MAX));
  }

  /**
   * Reads a whole stream.
   *
   * @throws IOException if reading fails or the content exceeds the size limit for a manifest file
   */
  public static byte[] content(InputStream in) throws IOException {
    var bytes = in.readNBytes(YamlField.LENGTH_MAX + 1);
    if (bytes.length > YamlField.LENGTH_MAX) {
      throw new IOException(tooLong("the input"));
    }
    return bytes;
  }

  public static ManifestChange put(String file, byte[] content) {
    return new ManifestChange(new TreeMap<>(Map.of(file, content)), new TreeSet<>());
  }

  public static ManifestChange removing(String file) {
    return new ManifestChange(new TreeMap<>(), new TreeSet<>(List.of(file)));
  }

  private static String tooLong(Object file) {
    return "%s is larger than %d MiB: split it into several files"
        .formatted(file, YamlField.LENGTH_MAX >> 20);
  }

  /** Returns whether this change adds, replaces or deletes the named file. */
  public boolean touches(String file) {
    return put.containsKey(file) || removed.contains(file);
  }

  /**
   * Returns the snapshot that results from applying this change to the given snapshot, without
   * modifying any files.
   */
  public DirectorySnapshot preview(DirectorySnapshot directory) {
    if (!(directory instanceof DirectorySnapshot.Complete(var before, var tooLong))) {
      return directory;
    }
    var files = new TreeMap<>(before);
    files.keySet().removeAll(removed);
    files.putAll(put);
    var stillTooLong = new TreeSet<>(tooLong);
    stillTooLong.removeIf(this::touches);
    return new DirectorySnapshot.Complete(files, stillTooLong);
  }

  /** Returns the change that reverts this one, given the previous content of the directory. */
  public ManifestChange inverse(DirectorySnapshot.Complete before) {
    var put = new TreeMap<>(before.files());
    put.keySet().removeIf(file -> !touches(file));
    var removed = new TreeSet<>(this.put.keySet());
    removed.removeAll(before.files().keySet());
    return new ManifestChange(put, removed);
  }

  /**
   * Applies the change to a directory. Files are written before any are deleted, so an object that
   * moves between files is never missing.
   */
  public void applyTo(Path directory) throws IOException {
    AtomicFile.writeAll(directory, put);
    for (var file : removed) {
      AtomicFile.delete(directory.resolve(file));
    }
  }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import io.selvedge.intent.directory.ManifestDirectoryReader;
import io.selvedge.intent.manifest.ManifestException;
import io.selvedge.intent.manifest.UnvalidatedManifestObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The manifest files that a user passed to the lab. The lab inspects only the kind and name of each
 * object, and the authority validates the rest.
 *
 * @param files the objects in each file, sorted by file path
 */
record LabManifests(SortedMap<Path, List<UnvalidatedManifestObject>> files) {

  /** Reads one manifest file, or all manifest files in a directory. */
  static LabManifests read(Path path) {
    var files = new TreeMap<Path, List<UnvalidatedManifestObject>>();
    try {
      if (Files.isDirectory(path)) {
        try (var entries = Files.list(path)) {
          entries
              .filter(file -> ManifestDirectoryReader.isManifest(file.getFileName().toString()))
              .forEach(file -> files.put(file, parse(file)));
        }
      } else {
        files.put(path, parse(path));
      }
    } catch (IOException unreadable) {
      throw new LabException("failed to read " + path + ": " + unreadable.getMessage(), unreadable);
    }
    if (files.isEmpty()) {
      throw new LabException(
          "no *.yaml, *.yml or *.json files found in "
              + path
              + "; specify a directory that contains manifests");
    }
    return new LabManifests(files);
  }

  /**
   * Returns the file that contains the Lab document. There must be exactly one Lab document, and it
   * must be alone in its file.
   */
  Path labFile() {
    var found = new ArrayList<Path>();
    files.forEach((file, objects) -> {
      if (objects.stream().anyMatch(one -> one.kind().equals("Lab"))) {
        found.add(file);
        if (objects.size() > 1) {
          throw new LabException(
              file
                  + ": the Lab document shares this file with other"
                  + " objects; give it its own file");
        }
      }
    });
    if (found.size() != 1) {
      throw new LabException(
          ("expected exactly one document of kind Lab, but found %d%s; see"
                  + " examples/demo/lab.yaml for an example")
              .formatted(found.size(), found.isEmpty() ? "" : " " + found));
    }
    return found.getFirst();
  }

  LabTopology topology() {
    var file = labFile();
    var objects = files.getOrDefault(file, List.of());
    return LabManifestParser.parse(objects.getFirst().fields());
  }

  /** Returns the names of all objects of the given kind. */
  List<String> names(String kind) {
    return files.values().stream()
        .flatMap(List::stream)
        .filter(one -> one.kind().equals(kind))
        .map(UnvalidatedManifestObject::name)
        .toList();
  }

  /**
   * Copies the manifest files into a directory. Each file appears atomically, so that the
   * authority's watcher never reads a partial file.
   */
  void copyInto(Path directory, List<Path> except) {
    for (var file : files.keySet()) {
      if (!except.contains(file)) {
        copy(file, directory.resolve(file.getFileName().toString()));
      }
    }
  }

  static void copy(Path from, Path to) {
    var temporary = to.resolveSibling("." + to.getFileName() + ".part");
    try {
      Files.copy(from, temporary, StandardCopyOption.REPLACE_EXISTING);
      Files.move(temporary, to, StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException failed) {
      throw new LabException("failed to copy " + from + " to " + to + ": " + failed, failed);
    }
  }

  private static List<UnvalidatedManifestObject> parse(Path file) {
    try {
      return UnvalidatedManifestObject.of(file);
    } catch (ManifestException notYaml) {
      throw new LabException(String.valueOf(notYaml.getMessage()), notYaml);
    } catch (IOException unreadable) {
      throw new LabException("failed to read " + file + "; check that the file exists", unreadable);
    }
  }
}

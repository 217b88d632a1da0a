// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import io.selvedge.intent.directory.FolderIntent;
import io.selvedge.intent.manifest.ManifestFault;
import io.selvedge.intent.manifest.ManifestObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Manifests that a person handed to the lab. Of them only kind and name are looked at here: the
 * authority checks the rest.
 *
 * @param files the objects of each file, sorted by file
 */
record Manifests(SortedMap<Path, List<ManifestObject>> files) {

    /** Reads a file, or all manifests of a folder. */
    static Manifests read(Path path) {
        var files = new TreeMap<Path, List<ManifestObject>>();
        try {
            if (Files.isDirectory(path)) {
                try (var entries = Files.list(path)) {
                    entries.filter(file -> FolderIntent.isManifest(file.getFileName().toString()))
                            .forEach(file -> files.put(file, parse(file)));
                }
            } else {
                files.put(path, parse(path));
            }
        } catch (IOException unreadable) {
            throw new LabException(
                    "cannot read " + path + ": " + unreadable.getMessage(), unreadable);
        }
        if (files.isEmpty()) {
            throw new LabException(
                    "no *.yaml, *.yml or *.json is in " + path + "; name a folder of manifests");
        }
        return new Manifests(files);
    }

    /** The one Lab document, which has a file of its own. */
    Path labFile() {
        var found = new ArrayList<Path>();
        files.forEach((file, objects) -> {
            if (objects.stream().anyMatch(one -> one.kind().equals("Lab"))) {
                found.add(file);
                if (objects.size() > 1) {
                    throw new LabException(
                            file + ": the Lab document stands beside others; give it its own file");
                }
            }
        });
        if (found.size() != 1) {
            throw new LabException(
                    "a lab is described by exactly one document of kind Lab, there are %d%s; see"
                                    .formatted(found.size(), found.isEmpty() ? "" : " " + found)
                            + " examples/demo/lab.yaml");
        }
        return found.getFirst();
    }

    LabTopology topology() {
        var file = labFile();
        var objects = files.getOrDefault(file, List.of());
        return LabDocument.parse(objects.getFirst().fields());
    }

    /** The names of all objects of a kind. */
    List<String> names(String kind) {
        return files.values().stream()
                .flatMap(List::stream)
                .filter(one -> one.kind().equals(kind))
                .map(ManifestObject::name)
                .toList();
    }

    /** Copies the files into a folder, each in one step, as the watcher there expects. */
    void copyInto(Path folder, List<Path> except) {
        for (var file : files.keySet()) {
            if (!except.contains(file)) {
                copy(file, folder.resolve(file.getFileName().toString()));
            }
        }
    }

    static void copy(Path from, Path to) {
        var part = to.resolveSibling("." + to.getFileName() + ".part");
        try {
            Files.copy(from, part, StandardCopyOption.REPLACE_EXISTING);
            Files.move(part, to, StandardCopyOption.ATOMIC_MOVE);
        } catch (IOException failed) {
            throw new LabException("cannot copy " + from + " to " + to + ": " + failed, failed);
        }
    }

    private static List<ManifestObject> parse(Path file) {
        try {
            return ManifestObject.of(file);
        } catch (ManifestFault notYaml) {
            throw new LabException(String.valueOf(notYaml.getMessage()), notYaml);
        } catch (IOException unreadable) {
            throw new LabException("cannot read " + file + "; check that it exists", unreadable);
        }
    }
}

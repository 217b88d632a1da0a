// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.directory;

import io.selvedge.intent.DeclaredManifestObject;
import io.selvedge.intent.IntentObjectKind;
import io.selvedge.intent.IntentSourceReadResult;
import io.selvedge.intent.SortedManifestObjectList;
import io.selvedge.model.ImmutableCopies;
import io.selvedge.model.PersistentSortedMap;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads a directory of manifests repeatedly, and parses only the files whose content has changed.
 * Successive results share their unchanged declarations. Not thread-safe.
 */
public final class IncrementalManifestReader {
  private final ManifestDirectoryReader directory;
  private final Map<Object, byte[]> contents = new HashMap<>();
  private DirectorySnapshot.Complete files = DirectorySnapshot.Complete.EMPTY;
  private PersistentSortedMap<String, IntentSourceReadResult.Snapshot> parsed =
      PersistentSortedMap.empty();

  /** The declarations of {@link #indexedFiles}, which declare no object twice. */
  private SortedManifestObjectList indexed = SortedManifestObjectList.EMPTY;

  private PersistentSortedMap<String, IntentSourceReadResult.Snapshot> indexedFiles = parsed;

  public IncrementalManifestReader(ManifestDirectoryReader directory) {
    this.directory = directory;
  }

  /** Returns the same objects as {@link ManifestDirectoryReader#declared()}, in any order. */
  public IntentSourceReadResult declared() {
    return directory.declared(
        DirectorySnapshot.of(directory.directory(), ManifestDirectoryReader::isManifest, contents),
        this::parse);
  }

  private IntentSourceReadResult parse(DirectorySnapshot.Complete now) {
    var next = parsed;
    for (var file : now.changedFiles(files)) {
      next = next.with(file, now.files().containsKey(file) ? parse(now, file) : null);
    }
    parsed = next;
    files = now;
    var parts =
        ImmutableCopies.concat(
            List.of(ManifestDirectoryReader.oversizedFiles(now)), parsed.values());
    var result =
        new IntentSourceReadResult.Snapshot(
            index(), parts.stream().flatMap(part -> part.rejections().stream()).toList());
    if (result.declarations().size()
            < parts.stream().mapToInt(part -> part.declarations().size()).sum()
        || result.byTitle(IntentObjectKind.FABRIC).size() > 1) {
      // The order of the files decides which of two declarations of an object is used.
      return IntentSourceReadResult.Snapshot.concat(parts);
    }
    indexed = (SortedManifestObjectList) result.declarations();
    indexedFiles = parsed;
    return result;
  }

  /** Parses a file. Later stages retain unchanged declarations, so these are reused. */
  private IntentSourceReadResult.Snapshot parse(DirectorySnapshot.Complete now, String file) {
    var read = ManifestDirectoryReader.parse(now, file);
    var declarations = new ArrayList<>(read.declarations());
    declarations.replaceAll(each -> {
      var known = indexed.withTitle(each.title());
      return known != null && known.equals(each) ? known : each;
    });
    return new IntentSourceReadResult.Snapshot(declarations, read.rejections());
  }

  /** Returns the declarations of all files, without those whose title is already used. */
  private SortedManifestObjectList index() {
    var changes = new HashMap<String, @Nullable DeclaredManifestObject>();
    var changed = parsed.changedKeys(indexedFiles);
    declarations(indexedFiles, changed).forEach(each -> changes.put(each.title(), null));
    declarations(parsed, changed).forEach(each -> changes.put(each.title(), each));
    return indexed.withChanges(changes);
  }

  private static Stream<DeclaredManifestObject> declarations(
      Map<String, IntentSourceReadResult.Snapshot> byFile, List<String> files) {
    return files.stream()
        .flatMap(file -> Stream.ofNullable(byFile.get(file)))
        .flatMap(part -> part.declarations().stream());
  }
}

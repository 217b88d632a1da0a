// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.directory;

import io.selvedge.intent.IntentLoadResult;
import io.selvedge.intent.IntentSourceReadResult;
import io.selvedge.intent.IntentSourceReadResult.Rejection;
import io.selvedge.intent.SourceLocation;
import io.selvedge.intent.manifest.EffectiveIntentBuilder;
import io.selvedge.intent.manifest.HostnameResolver;
import io.selvedge.intent.manifest.ManifestReader;
import io.selvedge.intent.manifest.YamlField;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * Reads the intent from a directory of manifests. All {@code *.yaml}, {@code *.yml} and {@code
 * *.json} files are read as one snapshot. Subdirectories and hidden files, such as editors'
 * temporary files, are ignored.
 */
public record ManifestDirectoryReader(Path directory) {
  public static boolean isManifest(String fileName) {
    return !fileName.startsWith(".")
        && (fileName.endsWith(".yaml") || fileName.endsWith(".yml") || fileName.endsWith(".json"));
  }

  /** Parses the current files, without validating the objects against each other. */
  public IntentSourceReadResult declared() {
    return declared(snapshot());
  }

  /** Reads the current contents of the manifest files. */
  public DirectorySnapshot snapshot() {
    return DirectorySnapshot.of(directory, ManifestDirectoryReader::isManifest);
  }

  /** Parses the files of the given snapshot instead of the directory's current files. */
  public IntentSourceReadResult declared(DirectorySnapshot files) {
    return declared(files, ManifestDirectoryReader::parseAll);
  }

  /** Passes the snapshot to a parser, unless it is unreadable or has no files. */
  IntentSourceReadResult declared(
      DirectorySnapshot files,
      Function<DirectorySnapshot.Complete, IntentSourceReadResult> parser) {
    return switch (files) {
      case DirectorySnapshot.Unreadable(var reason) ->
          new IntentSourceReadResult.Unreadable(reason);
      case DirectorySnapshot.Complete whole
          when whole.files().isEmpty() && whole.tooLong().isEmpty() ->
          new IntentSourceReadResult.Unreadable(
              directory + " contains no manifests (*.yaml, *.yml, *.json)");
      case DirectorySnapshot.Complete whole -> parser.apply(whole);
    };
  }

  /** Returns the intent if all manifests are valid, and otherwise all errors. */
  public IntentLoadResult read(HostnameResolver resolver) {
    return switch (declared()) {
      case IntentSourceReadResult.Unreadable(var reason) -> new IntentLoadResult.Unreadable(reason);
      case IntentSourceReadResult.Snapshot whole ->
          EffectiveIntentBuilder.assembleWithoutFallback(name(), whole, resolver).strict();
    };
  }

  public IntentLoadResult read() {
    return read(HostnameResolver.system());
  }

  /**
   * Returns the directory's name, which is shown as the location of errors that belong to no
   * particular file.
   */
  public String name() {
    return String.valueOf(directory.getFileName());
  }

  private static IntentSourceReadResult parseAll(DirectorySnapshot.Complete whole) {
    var parts = new ArrayList<>(List.of(oversizedFiles(whole)));
    whole.files().keySet().forEach(file -> parts.add(parse(whole, file)));
    return IntentSourceReadResult.Snapshot.concat(parts);
  }

  /** Returns the rejections of the files that were too long to be read. */
  static IntentSourceReadResult.Snapshot oversizedFiles(DirectorySnapshot.Complete whole) {
    return new IntentSourceReadResult.Snapshot(
        List.of(),
        whole.tooLong().stream()
            .map(file -> new Rejection("", YamlField.tooLong(file).error()))
            .toList());
  }

  static IntentSourceReadResult.Snapshot parse(DirectorySnapshot.Complete whole, String file) {
    try {
      return ManifestReader.read(file, whole.text(file));
    } catch (CharacterCodingException notText) {
      var error = new SourceLocation(file, 1, 1, "").error("is not UTF-8 text", "save it as UTF-8");
      return new IntentSourceReadResult.Snapshot(List.of(), List.of(new Rejection("", error)));
    }
  }
}

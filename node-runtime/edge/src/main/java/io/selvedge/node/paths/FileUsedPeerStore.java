// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.paths;

import io.selvedge.disk.AtomicFile;
import io.selvedge.failure.FailureReporter;
import io.selvedge.file.BoundedFileReader;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.TextFormatting;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;

/** Uses a file in the node's data directory, with a time and a peer in each line. */
public final class FileUsedPeerStore implements UsedPeerStore {
  private static final int MAX_FILE_BYTES = 4 << 20;

  private final FailureReporter failure =
      new FailureReporter("used-peers", "check the node's data directory");
  private final Path file;

  public FileUsedPeerStore(Path dataDir) {
    this.file = dataDir.resolve("used-peers");
  }

  @Override
  public Map<RecordSubjectId, Long> load() {
    var all = new TreeMap<RecordSubjectId, Long>();
    try {
      (Files.exists(file) ? BoundedFileReader.text(file, MAX_FILE_BYTES) : "")
          .lines()
          .map(line -> line.split(" ", 2))
          .forEach(words ->
              all.put(RecordSubjectId.parse(words[words.length - 1]), Long.parseLong(words[0])));
    } catch (IOException | IllegalArgumentException failed) {
      failure.occurred("failed to read " + file, failed);
    }
    return all;
  }

  @Override
  public void save(Map<RecordSubjectId, Long> lastUses) {
    try {
      AtomicFile.write(
          file,
          TextFormatting.join(
              "", lastUses.keySet(), peer -> lastUses.get(peer) + " " + peer + "\n"));
      failure.clear();
    } catch (IOException failed) {
      failure.occurred("failed to write " + file, failed);
    }
  }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.kubernetes;

import io.selvedge.disk.AtomicFile;
import io.selvedge.failure.FailureReporter;
import io.selvedge.file.BoundedFileReader;
import io.selvedge.intent.IntentObjectKind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the API server's resource version as of a time when every change was accepted. If the
 * server later reports a lower version, the cluster was restored from a backup, possibly while this
 * node was not running.
 */
public record ResourceVersionCheckpointFile(Path path) {
  private static final Logger LOG = LoggerFactory.getLogger(ResourceVersionCheckpointFile.class);
  private static final FailureReporter FAILURE =
      new FailureReporter("resource-version", "check that the disk is writable and has free space");
  private static final int LENGTH_MAX = 32;

  /** Returns the file for the version up to which all changes of one kind were accepted. */
  ResourceVersionCheckpointFile of(IntentObjectKind kind) {
    return new ResourceVersionCheckpointFile(
        path.resolveSibling(path.getFileName() + "." + kind.plural()));
  }

  /**
   * Discards the accepted versions of the kinds for network policies. Otherwise an object whose
   * stored copy was lost would be mistaken for an object from a restored backup.
   */
  public void forgetPolicyVersions() {
    for (var kind : IntentObjectKind.values()) {
      if (kind.isForPolicies() && of(kind).read() > 0) {
        of(kind).write(0);
      }
    }
  }

  /** Returns the stored resource version, or 0 if it is unknown. */
  long read() {
    try {
      return Files.exists(path)
          ? Long.parseLong(BoundedFileReader.text(path, LENGTH_MAX).strip())
          : 0;
    } catch (IOException | NumberFormatException damaged) {
      LOG.warn("failed to read {}, it will be rewritten: {}", path, damaged.getMessage());
      return 0;
    }
  }

  /**
   * Stores the resource version. A failure such as a full disk is only logged, because the intent
   * is valid without this file.
   */
  void write(long version) {
    try {
      AtomicFile.write(path, version + "\n");
      FAILURE.clear();
    } catch (IOException full) {
      FAILURE.persists("failed to write " + path, full);
    }
  }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.directory;

import io.selvedge.intent.IntentSource;
import io.selvedge.intent.IntentSourceReadResult;
import java.nio.file.Path;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * An {@link IntentSource} that watches a directory of manifests. The listener is called on the
 * watcher's thread.
 */
public final class DirectoryIntentSource implements IntentSource {
  private final Path directory;
  private final IncrementalManifestReader reader;
  private @Nullable DirectoryWatcher watch;
  private @Nullable IntentSourceReadResult lastPublished;

  public DirectoryIntentSource(Path directory) {
    this.directory = directory;
    this.reader = new IncrementalManifestReader(new ManifestDirectoryReader(directory));
  }

  @Override
  public void start(Consumer<IntentSourceReadResult> listener) {
    if (watch != null) {
      throw new IllegalStateException(
          "internal error: the watcher of the manifest directory has already been started");
    }
    watch =
        DirectoryWatcher.start(
            directory, ManifestDirectoryReader::isManifest, () -> publishIfChanged(listener));
  }

  @Override
  public void close() {
    if (watch != null) {
      watch.close();
    }
  }

  private void publishIfChanged(Consumer<IntentSourceReadResult> listener) {
    var declared = reader.declared();
    if (!declared.equals(lastPublished)) {
      listener.accept(declared);
      lastPublished = declared;
    }
  }
}

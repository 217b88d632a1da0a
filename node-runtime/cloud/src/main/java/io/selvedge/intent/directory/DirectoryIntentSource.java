// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.directory;

import io.selvedge.intent.DeclaredObjects;
import io.selvedge.intent.IntentSource;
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
    private @Nullable DeclaredObjects lastPublished;

    public DirectoryIntentSource(Path directory) {
        this.directory = directory;
        this.reader = new IncrementalManifestReader(new ManifestDirectory(directory));
    }

    @Override
    public void start(Consumer<DeclaredObjects> listener) {
        if (watch != null) {
            throw new IllegalStateException(
                    "internal error: the watcher of the manifest directory has already been"
                            + " started");
        }
        watch =
                DirectoryWatcher.start(
                        directory, ManifestDirectory::isManifest, () -> publishIfChanged(listener));
    }

    @Override
    public void close() {
        if (watch != null) {
            watch.close();
        }
    }

    private void publishIfChanged(Consumer<DeclaredObjects> listener) {
        var declared = reader.declared();
        if (!declared.equals(lastPublished)) {
            listener.accept(declared);
            lastPublished = declared;
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.directory;

import io.selvedge.intent.Declared;
import io.selvedge.intent.IntentSource;
import java.nio.file.Path;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * An {@link IntentSource} that watches a directory of manifests. The listener is called on the watcher's thread.
 */
public final class FolderIntentSource implements IntentSource {
    private final FolderIntent folder;
    private @Nullable FolderWatch watch;
    private @Nullable Declared told;

    public FolderIntentSource(Path folder) {
        this.folder = new FolderIntent(folder);
    }

    @Override
    public void start(Consumer<Declared> listener) {
        if (watch != null) {
            throw new IllegalStateException("the intent source has already been started");
        }
        watch =
                FolderWatch.start(
                        folder.folder(), FolderIntent::isManifest, () -> tellNew(listener));
    }

    @Override
    public void close() {
        if (watch != null) {
            watch.close();
        }
    }

    private void tellNew(Consumer<Declared> listener) {
        var declared = folder.declared();
        if (!declared.equals(told)) {
            listener.accept(declared);
            told = declared;
        }
    }
}

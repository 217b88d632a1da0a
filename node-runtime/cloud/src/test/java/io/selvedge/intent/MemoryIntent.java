// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** An {@link IntentSource} that says what it is told, in the caller's thread. */
public final class MemoryIntent implements IntentSource {
    private @Nullable Consumer<Declared> listener;
    private Declared current = new Declared.Unreadable("nothing was said yet");
    private boolean closed;

    @Override
    public synchronized void start(Consumer<Declared> listener) {
        if (this.listener != null) {
            throw new IllegalStateException("an intent source starts once");
        }
        this.listener = listener;
        listener.accept(current);
    }

    public synchronized void publish(Declared declared) {
        if (!declared.equals(current)) {
            current = declared;
            if (listener != null && !closed) {
                listener.accept(declared);
            }
        }
    }

    @Override
    public synchronized void close() {
        closed = true;
    }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory {@link IntentSource} that passes each published change to its listener on the
 * caller's thread.
 */
public final class MemoryIntentSource implements IntentSource {
  private @Nullable Consumer<IntentSourceReadResult> listener;
  private IntentSourceReadResult current =
      new IntentSourceReadResult.Unreadable("no objects have been published yet");
  private boolean closed;

  @Override
  public synchronized void start(Consumer<IntentSourceReadResult> listener) {
    if (this.listener != null) {
      throw new IllegalStateException("the intent source has already been started");
    }
    this.listener = listener;
    listener.accept(current);
  }

  public synchronized void publish(IntentSourceReadResult declared) {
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

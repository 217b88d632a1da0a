// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent;

import java.util.function.Consumer;

/**
 * A source of the fabric's desired state: a directory of manifests, or the Kubernetes API.
 *
 * <p>After it is started, a source calls its listener with the declared objects, and again after
 * every change. Calls never overlap, and no call starts after {@link #close} has returned. The
 * listener is responsible for remembering the last valid objects. A source never resends them, and
 * never reports a read failure as a deletion.
 */
public interface IntentSource extends AutoCloseable {
  /** Starts watching the source and notifying the listener. Call this method at most once. */
  void start(Consumer<IntentSourceReadResult> listener);

  @Override
  void close();
}

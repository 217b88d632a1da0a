// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.socket;

import java.io.Closeable;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Operations on sockets and channels of any kind. */
public final class SocketOperations {
  private static final Logger LOG = LoggerFactory.getLogger(SocketOperations.class);

  private SocketOperations() {}

  /**
   * Closes a socket, if there is one. A failure is only logged, because the caller cannot repair
   * it.
   */
  public static void closeQuietly(@Nullable Closeable socket) {
    try {
      if (socket != null) {
        socket.close();
      }
    } catch (IOException unclean) {
      LOG.debug("failed to close a socket", unclean);
    }
  }
}

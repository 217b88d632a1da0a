// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.socket;

import io.selvedge.file.IoSupplier;
import java.io.IOException;
import java.io.OutputStream;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** A socket connection with a timeout on each blocking operation. */
record TimeoutConnection(SocketChannel channel, Duration timeout) implements AutoCloseable {

  /**
   * Runs an operation with the timeout. A channel has no timeouts of its own, so on expiry the
   * channel is closed, which wakes the blocked thread.
   */
  <T> T withTimeout(IoSupplier<T> operation) throws IOException {
    var timer = new CompletableFuture<Boolean>();
    var _ = timer.orTimeout(timeout.toNanos(), TimeUnit.NANOSECONDS).exceptionally(_ -> abort());
    try {
      return operation.get();
    } catch (IOException cause) {
      throw timer.isCompletedExceptionally() ? timeoutError(cause) : cause;
    } finally {
      timer.complete(true);
    }
  }

  int read(ByteBuffer into) throws IOException {
    return withTimeout(() -> channel.read(into));
  }

  void write(ByteBuffer bytes) throws IOException {
    while (bytes.hasRemaining()) {
      withTimeout(() -> channel.write(bytes));
    }
  }

  OutputStream output() {
    return new OutputStream() {
      @Override
      public void write(int one) throws IOException {
        write(new byte[] {(byte) one}, 0, 1);
      }

      @Override
      public void write(byte[] bytes, int from, int length) throws IOException {
        TimeoutConnection.this.write(ByteBuffer.wrap(bytes, from, length));
      }
    };
  }

  @Override
  public void close() throws IOException {
    channel.close();
  }

  private boolean abort() {
    SocketOperations.closeQuietly(channel);
    return false;
  }

  private IOException timeoutError(IOException cause) {
    var error = new SocketTimeoutException("no response within " + timeout.toSeconds() + " s");
    error.initCause(cause);
    return error;
  }
}

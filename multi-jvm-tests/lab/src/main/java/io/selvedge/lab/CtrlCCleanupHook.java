// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Lets a command clean up before the JVM exits on Ctrl-C. While the guard is open, a shutdown hook
 * interrupts the working thread and then waits up to 40 seconds for that thread to close the guard.
 */
public final class CtrlCCleanupHook implements AutoCloseable {
  private static final int CLEANUP_TIMEOUT_SECONDS = 40;

  private final CountDownLatch closed = new CountDownLatch(1);
  private final Thread hook;

  /** Opens the guard. The calling thread is the one that is interrupted on shutdown. */
  public CtrlCCleanupHook() {
    var worker = Thread.currentThread();
    hook =
        new Thread(
            () -> {
              System.err.println("interrupted: cleaning up");
              worker.interrupt();
              try {
                if (!closed.await(CLEANUP_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                  System.err.println(
                      "cleanup did not finish in time; run 'selvedge lab"
                          + " down' to remove the rest");
                }
              } catch (InterruptedException again) {
                Thread.currentThread().interrupt();
              }
            },
            "on-interrupt");
    Runtime.getRuntime().addShutdownHook(hook);
  }

  /**
   * Runs cleanup work to its end, even if the current thread is interrupted before or during the
   * work. The thread's interrupt flag is preserved.
   */
  public static void runCleanup(Runnable work) {
    try {
      CompletableFuture.runAsync(work, Thread::startVirtualThread).join();
    } catch (CompletionException failed) {
      throw failed.getCause() instanceof RuntimeException cause ? cause : failed;
    }
  }

  @Override
  public void close() {
    closed.countDown();
    try {
      Runtime.getRuntime().removeShutdownHook(hook);
    } catch (IllegalStateException shuttingDown) {
      // The hook cannot be removed during JVM shutdown. This is harmless, because countDown()
      // above has already let the hook finish.
    }
  }
}

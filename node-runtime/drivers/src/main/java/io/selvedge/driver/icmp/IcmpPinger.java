// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.icmp;

import io.selvedge.model.IpAddress;
import io.selvedge.paths.PathRttLossEstimator;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Sends ICMP echo requests from one network namespace. Listeners and the tasks that are passed to
 * {@link #execute} run on one thread, and must not block. Thread-safe.
 */
public interface IcmpPinger extends Executor {
  /**
   * A series of rounds, each of which sends one request to every target. All requests of a series
   * have the same identifier, so a firewall sees each series as a new flow.
   *
   * @param targets at least one address; a request to an address of another family than that of the
   *     source, or of the first target if there is no source, is lost
   * @param rounds the number of rounds, or {@link #ENDLESS}
   * @param periodMillis the time between the starts of two rounds. A round takes longer if it would
   *     exceed 1,000 requests per second.
   * @param timeoutMillis the time after which a request is lost, at most one minute
   */
  record PingSeries(
      IcmpEchoRequestFormat format,
      List<IpAddress> targets,
      long rounds,
      int periodMillis,
      int timeoutMillis) {
    public static final long ENDLESS = Long.MAX_VALUE;

    public PingSeries {
      targets = List.copyOf(targets);
      if (targets.isEmpty() || rounds < 1) {
        throw new IllegalArgumentException("a series needs a target and a round");
      }
    }
  }

  /**
   * The result of one request. A request that the kernel refuses to send, for example because there
   * is no route, is lost when its timeout expires.
   *
   * @param round the number of the round, starting at 0
   * @param millis the round-trip time, or {@link #LOST}
   */
  record EchoResult(IpAddress target, long round, double millis) {
    public static final double LOST = -1;

    public boolean isAnswered() {
      return millis >= 0;
    }
  }

  /** Receives the results of a series. */
  interface EchoListener {
    /** Called exactly once for each request. */
    void onEcho(EchoResult echo);

    /** Called after the last result, or with the reason why the series could not be sent. */
    default void onEnd(@Nullable IOException failure) {}
  }

  /**
   * A listener for paths whose round-trip time is unknown or changes. It also receives the results
   * of the requests that are outstanding when its series is stopped.
   */
  interface AdaptiveTimeoutListener extends EchoListener {
    /**
     * Returns the current timeout for a target, of at most {@link PathRttLossEstimator#MAX_MILLIS}.
     * The timeout of the series is the minimum.
     */
    int timeoutMillis(IpAddress target);

    /**
     * Receives the reply to a request that was reported as lost, if it arrives within {@link
     * PathRttLossEstimator#MAX_MILLIS} of that report. This may happen after {@link #onEnd}.
     */
    void onLateReply(EchoResult echo);
  }

  /**
   * Starts a series after a delay, without blocking.
   *
   * @return an action that stops the series. If it runs on the pinger's thread, the listener
   *     receives no further call, unless it is an {@link AdaptiveTimeoutListener}.
   */
  Runnable start(PingSeries series, int delayMillis, EchoListener listener);

  /** Sends a finite series and waits for its results. Must not run on the pinger's thread. */
  default List<EchoResult> send(PingSeries series) throws IOException {
    var done = new CompletableFuture<List<EchoResult>>();
    var echoes = new ArrayList<EchoResult>();
    var listener =
        new EchoListener() {
          @Override
          public void onEcho(EchoResult echo) {
            echoes.add(echo);
          }

          @Override
          public void onEnd(@Nullable IOException failure) {
            if (failure == null) {
              done.complete(echoes);
            } else {
              done.completeExceptionally(failure);
            }
          }
        };
    var stop = start(series, 0, listener);
    try {
      return done.get();
    } catch (ExecutionException failed) {
      var cause = failed.getCause();
      throw new IOException(cause == null ? null : cause.getMessage(), failed);
    } catch (InterruptedException interrupted) {
      stop.run();
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while waiting for echo replies");
    }
  }

  /**
   * Returns the targets that answer one of at most {@code attempts} requests. Blocks like {@link
   * #send}. Returns no target if the requests cannot be sent, for example because the source
   * address does not exist.
   */
  default SortedSet<IpAddress> responders(
      IcmpEchoRequestFormat format, Collection<IpAddress> targets, int attempts, int timeoutMillis)
      throws InterruptedIOException {
    var unresponsive = new TreeSet<>(targets);
    var responders = new TreeSet<IpAddress>();
    try {
      for (int i = 0; i < attempts && !unresponsive.isEmpty(); i++) {
        for (var echo :
            send(new PingSeries(format, List.copyOf(unresponsive), 1, 0, timeoutMillis))) {
          if (echo.isAnswered()) {
            unresponsive.remove(echo.target());
            responders.add(echo.target());
          }
        }
      }
    } catch (InterruptedIOException interrupted) {
      throw interrupted;
    } catch (IOException unsent) {
      // The probers report a host on which no echo request can be sent.
    }
    return responders;
  }
}

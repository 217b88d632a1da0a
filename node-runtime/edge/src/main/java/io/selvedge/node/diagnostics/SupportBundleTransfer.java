// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import io.selvedge.json.Json;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Transfers a node's support bundle to a cloud node, in parts that fit into the replies to remote
 * queries. The node stores only its latest bundle, for a limited time. Thread-safe.
 */
public final class SupportBundleTransfer {
  /** The size limit of a bundle, so that a compromised node cannot exhaust the client's memory. */
  public static final int MAX_BYTES = 32 << 20;

  /** The bytes in one string of a reply, which {@link Json#parseUntrusted} does not truncate. */
  private static final int LINE_BYTES = 3_000;

  private static final int PART_BYTES = 8 * LINE_BYTES;
  private static final int MAX_ATTEMPTS = 3;
  private static final Duration LIFETIME = Duration.ofMinutes(10);

  private final AtomicReference<@Nullable Stored> latest = new AtomicReference<>();

  private record Stored(long id, FutureTask<byte[]> zip) {}

  /**
   * A part of a bundle.
   *
   * @param size the size of the whole bundle, or 0 while it is being collected
   * @param lines the bytes in Base64
   */
  record Part(int size, List<String> lines) {}

  /** Sends a request to the socket of a cloud node, and returns the body of the response. */
  public interface Client {
    Map<?, ?> get(RequestUri uri) throws IOException;
  }

  /** Answers a request, and waits at most a second for the bundle. */
  synchronized Part answer(PeerDiagnosticsRequest.Bundle request, Callable<byte[]> collector) {
    var stored = latest.get();
    if (stored == null || stored.id() != request.id()) {
      if (request.offset() != 0 || (stored != null && !stored.zip().isDone())) {
        throw new QueryException(
            503, "the bundle has expired, or another is being collected; try again");
      }
      var started = new Stored(request.id(), new FutureTask<>(collector));
      latest.set(started);
      stored = started;
      Thread.ofVirtual().name("support-bundle").start(started.zip());
      long id = started.id();
      CompletableFuture.delayedExecutor(LIFETIME.toSeconds(), TimeUnit.SECONDS)
          .execute(
              () -> latest.updateAndGet(each -> each == null || each.id() == id ? null : each));
    }
    try {
      var zip = stored.zip().get(1, TimeUnit.SECONDS);
      var lines = new ArrayList<String>();
      for (int at = request.offset();
          at < Math.min(zip.length, request.offset() + PART_BYTES);
          at += LINE_BYTES) {
        lines.add(
            Base64.getEncoder()
                .encodeToString(
                    Arrays.copyOfRange(zip, at, Math.min(zip.length, at + LINE_BYTES))));
      }
      return new Part(zip.length, lines);
    } catch (TimeoutException collecting) {
      return new Part(0, List.of());
    } catch (ExecutionException | InterruptedException failed) {
      throw new QueryException(503, "failed to collect the bundle: " + failed.getMessage());
    }
  }

  /** Downloads the zipped bundle of a node. A part that is lost is requested again. */
  public static byte[] download(Client cloud, String node) throws IOException {
    long started = System.nanoTime();
    long id = System.currentTimeMillis();
    var zip = new ByteArrayOutputStream();
    for (int failures = 0; System.nanoTime() - started < LIFETIME.toNanos(); ) {
      Part part;
      try {
        part =
            Json.fromTree(
                cloud.get(RequestUri.of(new PeerDiagnosticsRequest.Bundle(node, id, zip.size()))),
                Part.class);
        failures = 0;
      } catch (RuntimeException failed) {
        if (++failures == MAX_ATTEMPTS) {
          throw failed;
        }
        continue;
      }
      part.lines().forEach(line -> zip.writeBytes(Base64.getDecoder().decode(line)));
      if (zip.size() > MAX_BYTES) {
        throw new IOException("the node sent too much data");
      }
      if (part.size() > 0 && zip.size() >= part.size()) {
        return zip.toByteArray();
      }
    }
    throw new IOException(node + " did not send its bundle in time");
  }
}

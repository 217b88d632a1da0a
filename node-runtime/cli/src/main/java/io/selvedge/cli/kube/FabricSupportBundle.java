// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.kube;

import io.selvedge.cli.node.SupportBundleCommand;
import io.selvedge.cli.support.CommandFailure;
import io.selvedge.file.IoSupplier;
import io.selvedge.node.diagnostics.SupportBundleTransfer;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import java.util.zip.ZipOutputStream;

/** A support bundle of many nodes. Collects its parts in parallel and lists those that failed. */
public final class FabricSupportBundle {
  /** The size limit of one part, so that a compromised node cannot exhaust the memory. */
  static final int MAX_PART_BYTES = SupportBundleTransfer.MAX_BYTES;

  private static final int PARALLEL_PARTS = 8;

  private final Map<String, IoSupplier<byte[]>> parts = new LinkedHashMap<>();
  private final SortedMap<String, String> failures = new TreeMap<>();
  private boolean finished;

  /** Adds a text file. Parts are started in the order in which they are added. */
  public void addText(String file, IoSupplier<byte[]> text) {
    parts.put(file, text);
  }

  /** Adds the zipped bundle of a node, whose files are stored under {@code nodes/NAME/}. */
  public void addNode(String node, IoSupplier<byte[]> zip) {
    parts.put("nodes/" + node + "/", zip);
  }

  /**
   * Writes the zip file, and returns the cause for each part that could not be collected. Parts
   * that are incomplete after {@code timeout} are interrupted.
   */
  public SortedMap<String, String> write(OutputStream out, Duration timeout) throws IOException {
    var zip = new ZipOutputStream(out);
    var tasks = new ArrayList<Callable<Object>>();
    parts.forEach((name, part) -> {
      failures.put(name, "not collected in time; use a longer --timeout");
      tasks.add(Executors.callable(() -> collect(name, part, zip)));
    });
    var threads =
        Executors.newFixedThreadPool(PARALLEL_PARTS, Thread.ofPlatform().daemon().factory());
    try {
      var _ = threads.invokeAll(tasks, timeout.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted");
    } finally {
      threads.shutdownNow();
    }
    synchronized (this) {
      finished = true;
      var lines = new StringBuilder();
      failures.forEach((name, cause) -> lines.append(name + ": " + cause + "\n"));
      put(zip, "not-collected.txt", lines.toString().getBytes(StandardCharsets.UTF_8));
      zip.finish();
      zip.flush();
      return failures;
    }
  }

  private void collect(String name, IoSupplier<byte[]> part, ZipOutputStream zip) {
    try {
      var files = name.endsWith("/") ? unzip(part.get()) : Map.of("", part.get());
      synchronized (this) {
        if (!finished) {
          for (var file : files.entrySet()) {
            put(zip, name + file.getKey(), file.getValue());
          }
          failures.remove(name);
        }
      }
    } catch (IOException | RuntimeException failed) {
      synchronized (this) {
        if (!finished && !Thread.currentThread().isInterrupted()) {
          failures.put(name, CommandFailure.firstLine(failed).replaceAll("\\p{Cc}", " "));
        }
      }
    }
  }

  /** Unpacks a node's bundle. The node may be compromised, so names and sizes are checked. */
  private static Map<String, byte[]> unzip(byte[] bundle) throws IOException {
    var files = new TreeMap<String, byte[]>();
    int remaining = MAX_PART_BYTES;
    try (var zip = new ZipInputStream(new ByteArrayInputStream(bundle))) {
      for (var entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
        var content = zip.readNBytes(remaining + 1);
        remaining -= content.length;
        var name = entry.getName();
        if (remaining < 0 || !name.matches("(\\w[\\w.:+@-]{0,99}/){0,4}\\w[\\w.:+@-]{0,99}")) {
          throw new IOException("the node's bundle is too large or has an invalid file name");
        }
        files.put(name, content);
      }
    }
    if (files.isEmpty()) {
      throw new IOException("the node did not return a zip file");
    }
    return files;
  }

  private static void put(ZipOutputStream zip, String name, byte[] content) throws IOException {
    zip.putNextEntry(new ZipEntry(name));
    var text = SupportBundleCommand.redacted(new String(content, StandardCharsets.UTF_8));
    zip.write(text.getBytes(StandardCharsets.UTF_8));
  }
}

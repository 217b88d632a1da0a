// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.store;

import io.selvedge.disk.FileStorage;
import io.selvedge.model.Bytes;
import io.selvedge.node.store.RecordIndex.Entry;
import io.selvedge.node.store.RecordStoreFileName.Kind;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the snapshot and the log of the record store. A write is durable when the call returns. A
 * failed write has no effect, and its partial data is removed before the next write.
 */
final class RecordStoreWriter {
  private static final Logger LOG = LoggerFactory.getLogger(RecordStoreWriter.class);

  private final FileStorage disk;
  private final RecordStoreHmacKey key;
  private RecordStoreFileName snapshot;
  private RecordStoreFileName log;
  private long snapshotEnd;
  private long logEnd;
  private long highest;
  private boolean hasTornTail;
  private boolean needsRewrite;

  /** Provides the record bodies during a compaction. */
  @FunctionalInterface
  interface RecordBodySource {
    /** Returns the body of a record, or null to omit the record from the new snapshot. */
    @Nullable Bytes of(Entry entry) throws IOException;
  }

  RecordStoreWriter(
      FileStorage disk, RecordStoreHmacKey key, long generation, long snapshotEnd, long logEnd) {
    this.disk = disk;
    this.key = key;
    this.snapshot = new RecordStoreFileName(Kind.SNAPSHOT, generation);
    this.log = new RecordStoreFileName(Kind.LOG, generation);
    this.snapshotEnd = snapshotEnd;
    this.logEnd = logEnd;
    this.highest = generation;
  }

  /** Returns the total size of the snapshot and the log, in bytes. */
  long size() {
    return snapshotEnd + logEnd;
  }

  /**
   * Returns the body of the frame at a location, or null if the frame is missing or its HMAC is
   * invalid.
   */
  @Nullable Bytes read(RecordFileLocation location) throws IOException {
    try {
      byte[] bytes = disk.read(location.file().name(), location.offset(), location.size());
      var frame = RecordStoreFileEntry.parse(bytes, 0);
      if (frame == null || frame.size() != location.size()) {
        return null;
      }
      return key.verify(location, bytes, 0) ? frame.body() : null;
    } catch (EOFException | NoSuchFileException truncated) {
      return null;
    }
  }

  /**
   * Truncates the log after its last valid frame. Returns false if a {@link #rewrite} is required
   * before the next {@link #append}.
   */
  boolean prepareAppend() {
    if (hasTornTail) {
      try {
        disk.truncate(log.name(), logEnd);
        hasTornTail = false;
      } catch (NoSuchFileException missing) {
        hasTornTail = logEnd > 0;
      } catch (IOException failed) {
        return false;
      }
    }
    return !hasTornTail && !needsRewrite;
  }

  /** Records that the log has a torn tail after its last valid frame. */
  void markTornTail() {
    hasTornTail = true;
  }

  /**
   * Appends frames to the log and returns their locations. Must only be called after a successful
   * {@link #prepareAppend} or {@link #rewrite}.
   */
  List<RecordFileLocation> append(Collection<RecordStoreFileEntry> frames) throws IOException {
    var bytes = new ByteArrayOutputStream();
    var locations = new ArrayList<RecordFileLocation>();
    for (var frame : frames) {
      var location = new RecordFileLocation(log, logEnd + bytes.size(), frame.size());
      bytes.writeBytes(frame.encode(key, location));
      locations.add(location);
    }
    try {
      disk.append(log.name(), bytes.toByteArray());
      disk.force(log.name());
    } catch (IOException failed) {
      hasTornTail = true;
      prepareAppend();
      throw failed;
    }
    logEnd += bytes.size();
    return locations;
  }

  /**
   * Starts the next generation with a snapshot of the given records, and returns their new
   * locations by hash.
   */
  Map<Bytes, RecordFileLocation> rewrite(Collection<Entry> entries, RecordBodySource bodies)
      throws IOException {
    var next = new SnapshotWriter(new RecordStoreFileName(Kind.SNAPSHOT, ++highest));
    var locations = new HashMap<Bytes, RecordFileLocation>();
    try {
      disk.replace(
          next.file.name(),
          out -> {
            for (var record : entries) {
              var body = bodies.of(record);
              if (body != null) {
                var frame = new RecordStoreFileEntry(RecordStoreFileEntry.Kind.RECORD, body);
                locations.put(record.hash(), next.add(frame, out));
              }
            }
            next.add(RecordStoreFileEntry.end(locations.size()), out);
          });
    } catch (IOException notWritten) {
      discardSnapshot(next.file);
      throw notWritten;
    }
    snapshotEnd = next.end;
    moveTo(next.file);
    return locations;
  }

  /** Appends frames to a new snapshot file and tracks its size. */
  private final class SnapshotWriter {
    private final RecordStoreFileName file;
    private long end;

    SnapshotWriter(RecordStoreFileName file) {
      this.file = file;
    }

    RecordFileLocation add(RecordStoreFileEntry frame, OutputStream out) throws IOException {
      var location = new RecordFileLocation(file, end, frame.size());
      out.write(frame.encode(key, location));
      end += frame.size();
      return location;
    }
  }

  /**
   * Deletes a new snapshot file whose write failed. If the file remained, the next start would
   * treat it as the current generation and would ignore the log that is still in use.
   */
  private void discardSnapshot(RecordStoreFileName next) {
    try {
      disk.delete(next.name());
    } catch (IOException failed) {
      needsRewrite = true;
    }
  }

  private void moveTo(RecordStoreFileName next) {
    var outdated = List.of(snapshot, log);
    snapshot = next;
    log = new RecordStoreFileName(Kind.LOG, next.generation());
    logEnd = 0;
    hasTornTail = false;
    needsRewrite = false;
    for (var file : outdated) {
      try {
        disk.delete(file.name());
      } catch (IOException failed) {
        LOG.atDebug()
            .addKeyValue("file", file.name())
            .setCause(failed)
            .log("failed to delete an obsolete record file; will retry at the next start");
      }
    }
  }
}

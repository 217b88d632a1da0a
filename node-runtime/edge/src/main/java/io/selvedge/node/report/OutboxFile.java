// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.report;

import io.selvedge.disk.FileStorage;
import io.selvedge.report.AuditReportOutbox;
import io.selvedge.report.ReportOutboxEntry;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the lines of an {@link AuditReportOutbox} on disk. Data from a successful write survives
 * any crash, and a failed write has no effect.
 *
 * <p>Torn or corrupt data is skipped when the file is read, and is reported as {@link
 * Contents#damaged}. A {@link Contents#corrupt} file is backed up. Calls block on the disk. Not
 * thread-safe.
 */
public final class OutboxFile {
  static final String NAME = "outbox";
  static final String BACKUP_NAME = "outbox.broken";

  private static final Logger LOG = LoggerFactory.getLogger(OutboxFile.class);

  /** The file size in bytes below which the file is never compacted. */
  private static final long COMPACTION_THRESHOLD = 256 * 1024;

  private final FileStorage disk;
  private final Contents contents;
  private long end;
  private boolean hasTornTail;

  /**
   * The content of an outbox file at the time it was opened.
   *
   * @param damaged whether lines may be missing; also true if the file did not exist
   * @param corrupt whether the damage is more than the torn tail that a crash leaves
   */
  public record Contents(List<ReportOutboxEntry> lines, boolean damaged, boolean corrupt) {
    public Contents {
      lines = List.copyOf(lines);
    }
  }

  private OutboxFile(FileStorage disk, Contents contents, long end) {
    this.disk = disk;
    this.contents = contents;
    this.end = end;
    this.hasTornTail = contents.damaged();
  }

  /**
   * Reads the outbox file from a disk. The caller is responsible for locking and closing the disk.
   */
  public static OutboxFile open(FileStorage disk) throws IOException {
    if (!disk.list().contains(NAME)) {
      return new OutboxFile(disk, new Contents(List.of(), true, false), 0);
    }
    byte[] content = disk.read(NAME);
    var contents = read(content);
    if (contents.corrupt()) {
      backUp(disk, content);
    }
    return new OutboxFile(disk, contents, content.length);
  }

  /**
   * Parses the file. An unreadable tail is expected after a crash, but valid data after unreadable
   * data indicates corruption.
   */
  private static Contents read(byte[] content) {
    var lines = new ArrayList<ReportOutboxEntry>();
    int good = 0;
    int last = 0;
    for (int at = 0; at < content.length; ) {
      var frame = ReportOutboxEntryCodec.read(content, at);
      if (frame == null) {
        at++;
        continue;
      }
      at += frame.size();
      last = at;
      if (frame.line() != null) {
        lines.add(frame.line());
        good += frame.size();
      }
    }
    boolean damaged = good < content.length || content.length == 0;
    int inSequence = damaged ? lines.size() : ReportOutboxEntry.inSequence(lines);
    boolean nothing = lines.isEmpty() && content.length > 0;
    boolean corrupt = good < last || inSequence < lines.size() || nothing;
    return new Contents(lines.subList(0, inSequence), damaged || corrupt, corrupt);
  }

  /**
   * Backs up a corrupt file. Only one backup is retained, so that a failing disk does not fill up
   * with copies.
   */
  private static void backUp(FileStorage disk, byte[] content) {
    try {
      disk.replace(BACKUP_NAME, out -> out.write(content));
    } catch (IOException failed) {
      LOG.warn("failed to back up the corrupt outbox", failed);
    }
  }

  public Contents contents() {
    return contents;
  }

  /** Writes the pending lines, and returns once they are durable. */
  public void write(AuditReportOutbox.PendingWrite pending) throws IOException {
    switch (pending) {
      case AuditReportOutbox.NoWrite _ -> {}
      case AuditReportOutbox.Append(var lines) -> append(lines);
      case AuditReportOutbox.Rewrite(var lines) -> rewrite(lines);
    }
  }

  /**
   * Returns whether the file should be compacted because most of it is obsolete, given the number
   * of bytes that are still live.
   */
  public boolean needsCompaction(long liveBytes) {
    return end > Math.max(COMPACTION_THRESHOLD, 2 * liveBytes);
  }

  private void append(List<ReportOutboxEntry> lines) throws IOException {
    if (hasTornTail) {
      disk.truncate(NAME, end);
      hasTornTail = false;
    }
    var bytes = new ByteArrayOutputStream();
    lines.forEach(
        line -> bytes.writeBytes(ReportOutboxEntryCodec.encode(end + bytes.size(), line)));
    hasTornTail = true;
    disk.append(NAME, bytes.toByteArray());
    disk.force(NAME);
    hasTornTail = false;
    end += bytes.size();
  }

  private void rewrite(List<ReportOutboxEntry> lines) throws IOException {
    var bytes = new ByteArrayOutputStream();
    lines.forEach(line -> bytes.writeBytes(ReportOutboxEntryCodec.encode(bytes.size(), line)));
    disk.replace(NAME, out -> out.write(bytes.toByteArray()));
    end = bytes.size();
    hasTornTail = false;
  }
}

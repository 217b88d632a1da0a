// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.report;

import io.selvedge.disk.Disk;
import io.selvedge.report.Outbox;
import io.selvedge.report.OutboxLine;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the lines of an {@link Outbox} on disk. Data from a successful write survives any crash, and a failed write has no effect.
 * <p>Torn or corrupt data is skipped when the file is read, and is reported as {@link Found#damaged}. A {@link Found#broken} file is backed up. Calls block on the disk. Not thread-safe.
 */
public final class OutboxFile {
    static final String NAME = "outbox";
    static final String ASIDE = "outbox.broken";

    private static final Logger LOG = LoggerFactory.getLogger(OutboxFile.class);

    /**
     * The file size in bytes below which the file is never compacted.
     */
    private static final long FLOOR = 256 * 1024;

    private final Disk disk;
    private final Found found;
    private long end;
    private boolean ragged;

    /**
     * The content of an outbox file at the time it was opened.
     * @param damaged whether lines may be missing; also true if the file did not exist
     * @param broken whether the damage is more than the torn tail that a crash leaves
     */
    public record Found(List<OutboxLine> lines, boolean damaged, boolean broken) {
        public Found {
            lines = List.copyOf(lines);
        }
    }

    private OutboxFile(Disk disk, Found found, long end) {
        this.disk = disk;
        this.found = found;
        this.end = end;
        this.ragged = found.damaged();
    }

    /**
     * Reads the outbox file from a disk. The caller is responsible for locking and closing the disk.
     */
    public static OutboxFile open(Disk disk) throws IOException {
        if (!disk.list().contains(NAME)) {
            return new OutboxFile(disk, new Found(List.of(), true, false), 0);
        }
        byte[] content = disk.read(NAME);
        var found = read(content);
        if (found.broken()) {
            keepAside(disk, content);
        }
        return new OutboxFile(disk, found, content.length);
    }

    /**
     * Parses the file. An unreadable tail is expected after a crash, but valid data after unreadable data indicates corruption.
     */
    private static Found read(byte[] content) {
        var lines = new ArrayList<OutboxLine>();
        int good = 0;
        int last = 0;
        for (int at = 0; at < content.length; ) {
            var frame = OutboxFrame.read(content, at);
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
        int follow = damaged ? lines.size() : OutboxLine.inSequence(lines);
        boolean nothing = lines.isEmpty() && content.length > 0;
        boolean broken = good < last || follow < lines.size() || nothing;
        return new Found(lines.subList(0, follow), damaged || broken, broken);
    }

    /**
     * Backs up a corrupt file. Only one backup is retained, so that a failing disk does not fill up with copies.
     */
    private static void keepAside(Disk disk, byte[] content) {
        try {
            disk.replace(ASIDE, out -> out.write(content));
        } catch (IOException notNow) {
            LOG.atWarn().setCause(notNow).log("failed to back up the corrupt outbox");
        }
    }

    public Found found() {
        return found;
    }

    /**
     * Writes the pending lines, and returns once they are durable.
     */
    public void write(Outbox.Pending pending) throws IOException {
        switch (pending) {
            case Outbox.Nothing _ -> {}
            case Outbox.Append(var lines) -> append(lines);
            case Outbox.Rewrite(var lines) -> rewrite(lines);
        }
    }

    /**
     * Returns whether the file should be compacted because most of it is obsolete, given the number of bytes that are still live.
     */
    public boolean isLoose(long live) {
        return end > Math.max(FLOOR, 2 * live);
    }

    private void append(List<OutboxLine> lines) throws IOException {
        if (ragged) {
            disk.truncate(NAME, end);
            ragged = false;
        }
        var bytes = new ByteArrayOutputStream();
        lines.forEach(line -> bytes.writeBytes(OutboxFrame.at(end + bytes.size(), line)));
        ragged = true;
        disk.append(NAME, bytes.toByteArray());
        disk.force(NAME);
        ragged = false;
        end += bytes.size();
    }

    private void rewrite(List<OutboxLine> lines) throws IOException {
        var bytes = new ByteArrayOutputStream();
        lines.forEach(line -> bytes.writeBytes(OutboxFrame.at(bytes.size(), line)));
        disk.replace(NAME, out -> out.write(bytes.toByteArray()));
        end = bytes.size();
        ragged = false;
    }
}

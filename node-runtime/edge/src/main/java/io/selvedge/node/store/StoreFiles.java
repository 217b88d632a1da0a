// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.store;

import io.selvedge.disk.Disk;
import io.selvedge.model.Bytes;
import io.selvedge.node.store.RecordIndex.Held;
import io.selvedge.node.store.StoreFile.Part;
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
 * Writes the snapshot and the log of the record store. A write is durable when the call returns. A failed write has no effect, and its partial data is removed before the next write.
 */
final class StoreFiles {
    private static final Logger LOG = LoggerFactory.getLogger(StoreFiles.class);

    private final Disk disk;
    private final StoreKey key;
    private StoreFile snapshot;
    private StoreFile log;
    private long snapshotEnd;
    private long logEnd;
    private long highest;
    private boolean ragged;
    private boolean doubtful;

    /**
     * Provides the record bodies during a compaction.
     */
    @FunctionalInterface
    interface Bodies {
        /**
         * Returns the body of a record, or null to omit the record from the new snapshot.
         */
        @Nullable Bytes of(Held held) throws IOException;
    }

    StoreFiles(Disk disk, StoreKey key, long generation, long snapshotEnd, long logEnd) {
        this.disk = disk;
        this.key = key;
        this.snapshot = new StoreFile(Part.SNAPSHOT, generation);
        this.log = new StoreFile(Part.LOG, generation);
        this.snapshotEnd = snapshotEnd;
        this.logEnd = logEnd;
        this.highest = generation;
    }

    /**
     * Returns the total size of the snapshot and the log, in bytes.
     */
    long size() {
        return snapshotEnd + logEnd;
    }

    /**
     * Returns the body of the frame at a location, or null if the frame is missing or its HMAC is invalid.
     */
    @Nullable Bytes read(FramePlace place) throws IOException {
        try {
            byte[] bytes = disk.read(place.file().name(), place.at(), place.size());
            var frame = Frame.at(bytes, 0);
            if (frame == null || frame.size() != place.size()) {
                return null;
            }
            return key.proves(place, bytes, 0) ? frame.body() : null;
        } catch (EOFException | NoSuchFileException cutOff) {
            return null;
        }
    }

    /**
     * Truncates the log after its last valid frame. Returns false if a {@link #rewrite} is required before the next {@link #append}.
     */
    boolean clear() {
        if (ragged) {
            try {
                disk.truncate(log.name(), logEnd);
                ragged = false;
            } catch (NoSuchFileException neverBegun) {
                ragged = logEnd > 0;
            } catch (IOException notNow) {
                return false;
            }
        }
        return !ragged && !doubtful;
    }

    /**
     * Records that the log has a torn tail after its last valid frame.
     */
    void isRagged() {
        ragged = true;
    }

    /**
     * Appends frames to the log and returns their locations. Must only be called after a successful {@link #clear} or {@link #rewrite}.
     */
    List<FramePlace> append(Collection<Frame> frames) throws IOException {
        var bytes = new ByteArrayOutputStream();
        var places = new ArrayList<FramePlace>();
        for (var frame : frames) {
            var place = new FramePlace(log, logEnd + bytes.size(), frame.size());
            bytes.writeBytes(frame.sealed(key, place));
            places.add(place);
        }
        try {
            disk.append(log.name(), bytes.toByteArray());
            disk.force(log.name());
        } catch (IOException notSaid) {
            ragged = true;
            clear();
            throw notSaid;
        }
        logEnd += bytes.size();
        return places;
    }

    /**
     * Starts the next generation with a snapshot of the given records, and returns their new locations by hash.
     */
    Map<Bytes, FramePlace> rewrite(Collection<Held> held, Bodies bodies) throws IOException {
        var next = new Row(new StoreFile(Part.SNAPSHOT, ++highest));
        var places = new HashMap<Bytes, FramePlace>();
        try {
            disk.replace(
                    next.file.name(),
                    out -> {
                        for (var record : held) {
                            var body = bodies.of(record);
                            if (body != null) {
                                var frame = new Frame(Frame.Kind.RECORD, body);
                                places.put(record.hash(), next.add(frame, out));
                            }
                        }
                        next.add(Frame.end(places.size()), out);
                    });
        } catch (IOException notWritten) {
            withdraw(next.file);
            throw notWritten;
        }
        snapshotEnd = next.end;
        moveTo(next.file);
        return places;
    }

    /**
     * Appends frames to a new snapshot file and tracks its size.
     */
    private final class Row {
        private final StoreFile file;
        private long end;

        Row(StoreFile file) {
            this.file = file;
        }

        FramePlace add(Frame frame, OutputStream out) throws IOException {
            var place = new FramePlace(file, end, frame.size());
            out.write(frame.sealed(key, place));
            end += frame.size();
            return place;
        }
    }

    /**
     * Deletes a snapshot whose write failed. If the snapshot does exist, it would hide everything that is appended to the current log from now on.
     */
    private void withdraw(StoreFile next) {
        try {
            disk.delete(next.name());
        } catch (IOException mayBeThere) {
            doubtful = true;
        }
    }

    private void moveTo(StoreFile next) {
        var outdated = List.of(snapshot, log);
        snapshot = next;
        log = new StoreFile(Part.LOG, next.generation());
        logEnd = 0;
        ragged = false;
        doubtful = false;
        for (var file : outdated) {
            try {
                disk.delete(file.name());
            } catch (IOException leftToTheNextStart) {
                LOG.atDebug()
                        .addKeyValue("file", file.name())
                        .setCause(leftToTheNextStart)
                        .log("failed to delete an obsolete record file; will retry at" + " the next start");
            }
        }
    }
}

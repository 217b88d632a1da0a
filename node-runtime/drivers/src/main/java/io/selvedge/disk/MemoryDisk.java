// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.disk;

import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A deterministic in-memory {@link Disk} that simulates storage faults: lost and torn unsynced writes, a full disk, fsync failures and bit corruption.
 * <p>The disk outlives the store that uses it. {@link #restart} simulates a process crash, and {@link #losePower} simulates a host crash. After either call, the disk can be locked again.
 */
public final class MemoryDisk implements Disk {
    private final TreeMap<String, MemoryFile> files = new TreeMap<>();

    /**
     * The previous versions of files whose deletion or replacement is not yet durable.
     */
    private final TreeMap<String, MemoryFile> before = new TreeMap<>();

    private boolean locked;
    private boolean dark;
    private long steps;
    private long darkAfter = Long.MAX_VALUE;
    private long capacity = Long.MAX_VALUE;
    private long forces;
    private long failFrom = Long.MAX_VALUE;
    private long failTo = Long.MAX_VALUE;

    /**
     * Signals a simulated power failure during a disk operation. Further file operations fail until {@link #losePower} or {@link #restart} is called.
     */
    public static final class PowerCut extends RuntimeException {
        private static final long serialVersionUID = 1L;

        private PowerCut() {
            super("simulated power failure");
        }
    }

    /**
     * Returns the number of crash points passed so far. A crash point is a moment at which a power failure would leave a distinct state on disk.
     */
    public long steps() {
        return steps;
    }

    /**
     * Schedules a power failure at a future crash point, where 1 means the next crash point.
     */
    public void cutPowerAfter(long more) {
        darkAfter = steps + more;
    }

    /**
     * Cancels the power failure scheduled by {@link #cutPowerAfter}, if it has not happened yet.
     */
    public void keepPower() {
        darkAfter = Long.MAX_VALUE;
    }

    /**
     * Simulates a process crash on a host that stays up. The content is unchanged, and the disk can be locked again.
     */
    public void restart() {
        locked = false;
        dark = false;
        darkAfter = Long.MAX_VALUE;
    }

    /**
     * Simulates a reboot after a power failure by randomly discarding or tearing unsynced changes. Afterwards the disk can be locked again.
     */
    public void losePower(RandomGenerator random) {
        before.forEach((name, old) -> {
            if (random.nextBoolean()) {
                files.put(name, old);
            }
            Optional.ofNullable(files.get(name)).ifPresent(MemoryFile::nameIsOnDisk);
        });
        before.clear();
        files.values().removeIf(file -> !file.isNameOnDisk() && random.nextBoolean());
        files.values().forEach(file -> file.losePower(random));
        restart();
    }

    /**
     * Limits the total size of all files, in bytes.
     */
    public void holdAtMost(long bytes) {
        capacity = bytes;
    }

    /**
     * Makes future fsync operations on files or on the directory fail.
     * @param first the first operation that fails, where 1 means the next operation
     * @param many the number of consecutive operations that fail
     */
    public void failForces(long first, long many) {
        failFrom = forces + first;
        failTo = failFrom + many;
    }

    /**
     * Corrupts a file by flipping one bit.
     */
    public void flip(String name, long bit) throws IOException {
        file(name).flip(bit);
    }

    /**
     * Returns the total size of all files, in bytes.
     */
    public long size() {
        return files.values().stream().mapToLong(MemoryFile::size).sum();
    }

    @Override
    public void lock() throws IOException {
        if (locked || dark) {
            throw new IOException("the disk is in use by another process");
        }
        locked = true;
    }

    @Override
    public SortedSet<String> list() {
        lit();
        return new TreeSet<>(files.keySet());
    }

    @Override
    public byte[] read(String name) throws IOException {
        lit();
        return file(name).content();
    }

    @Override
    public byte[] read(String name, long from, int length) throws IOException {
        lit();
        var file = file(name);
        if (from + length > file.size()) {
            throw new EOFException("unexpected end of file: %s is shorter than %d bytes".formatted(name, from + length));
        }
        return file.content((int) from, length);
    }

    @Override
    public void append(String name, byte[] bytes) throws IOException {
        lit();
        int fits = (int) Math.min(bytes.length, Math.max(0, capacity - size()));
        files.computeIfAbsent(name, _ -> new MemoryFile()).append(bytes, fits);
        step();
        if (fits < bytes.length) {
            throw new IOException("No space left on device");
        }
    }

    @Override
    public void force(String name) throws IOException {
        lit();
        var file = file(name);
        if (isForceToFail()) {
            file.failToForce();
            throw new IOException("Input/output error");
        }
        file.force();
        step();
    }

    @Override
    public void truncate(String name, long length) throws IOException {
        lit();
        file(name).truncate((int) length);
        step();
    }

    @Override
    public void replace(String name, Content content) throws IOException {
        lit();
        var whole = new ByteArrayOutputStream();
        content.writeTo(whole);
        step();
        if (whole.size() > capacity - size()) {
            throw new IOException("No space left on device");
        }
        if (isForceToFail()) {
            throw new IOException("Input/output error");
        }
        putAside(files.put(name, new MemoryFile(whole.toByteArray())), name);
        step();
        forceNames();
    }

    @Override
    public void delete(String name) throws IOException {
        lit();
        putAside(files.remove(name), name);
        step();
        forceNames();
    }

    @Override
    public void close() {
        locked = false;
    }

    private void putAside(@Nullable MemoryFile old, String name) {
        if (old != null) {
            before.putIfAbsent(name, old);
        }
    }

    private void forceNames() throws IOException {
        if (isForceToFail()) {
            throw new IOException("Input/output error");
        }
        before.clear();
        files.values().forEach(MemoryFile::nameIsOnDisk);
        step();
    }

    private boolean isForceToFail() {
        forces++;
        return failFrom <= forces && forces < failTo;
    }

    private MemoryFile file(String name) throws NoSuchFileException {
        return Optional.ofNullable(files.get(name))
                .orElseThrow(() -> new NoSuchFileException(name));
    }

    private void lit() {
        if (dark) {
            throw new PowerCut();
        }
    }

    private void step() {
        steps++;
        if (steps >= darkAfter) {
            dark = true;
            throw new PowerCut();
        }
    }
}

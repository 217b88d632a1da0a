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
 * A deterministic in-memory {@link FileStorage} that simulates storage faults: lost and torn
 * unsynced writes, a full disk, fsync failures and bit corruption.
 *
 * <p>The disk outlives the store that uses it. {@link #restart} simulates a process crash, and
 * {@link #losePower} simulates a host crash. After either call, the disk can be locked again.
 */
public final class InMemoryFileStorage implements FileStorage {
  private final TreeMap<String, InMemoryFile> files = new TreeMap<>();

  /** The previous versions of files whose deletion or replacement is not yet durable. */
  private final TreeMap<String, InMemoryFile> previousVersions = new TreeMap<>();

  private boolean locked;
  private boolean poweredOff;
  private long steps;
  private long powerCutStep = Long.MAX_VALUE;
  private long capacity = Long.MAX_VALUE;
  private long forces;
  private long failFrom = Long.MAX_VALUE;
  private long failTo = Long.MAX_VALUE;

  /**
   * Signals a simulated power failure during a disk operation. Further file operations fail until
   * {@link #losePower} or {@link #restart} is called.
   */
  public static final class PowerCut extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private PowerCut() {
      super("simulated power failure");
    }
  }

  /**
   * Returns the number of crash points passed so far. A crash point is a moment at which a power
   * failure would leave a distinct state on disk.
   */
  public long steps() {
    return steps;
  }

  /** Schedules a power failure at a future crash point, where 1 means the next crash point. */
  public void cutPowerAfter(long stepCount) {
    powerCutStep = steps + stepCount;
  }

  /** Cancels the power failure scheduled by {@link #cutPowerAfter}, if it has not happened yet. */
  public void cancelPowerCut() {
    powerCutStep = Long.MAX_VALUE;
  }

  /**
   * Simulates a process crash on a host that stays up. The content is unchanged, and the disk can
   * be locked again.
   */
  public void restart() {
    locked = false;
    poweredOff = false;
    powerCutStep = Long.MAX_VALUE;
  }

  /**
   * Simulates a reboot after a power failure by randomly discarding or tearing unsynced changes.
   * Afterwards the disk can be locked again.
   */
  public void losePower(RandomGenerator random) {
    previousVersions.forEach((name, old) -> {
      if (random.nextBoolean()) {
        files.put(name, old);
      }
      Optional.ofNullable(files.get(name)).ifPresent(InMemoryFile::markNameOnDisk);
    });
    previousVersions.clear();
    files.values().removeIf(file -> !file.isNameOnDisk() && random.nextBoolean());
    files.values().forEach(file -> file.losePower(random));
    restart();
  }

  /** Limits the total size of all files, in bytes. */
  public void setCapacity(long bytes) {
    capacity = bytes;
  }

  /**
   * Makes future fsync operations on files or on the directory fail.
   *
   * @param first the first operation that fails, where 1 means the next operation
   * @param count the number of consecutive operations that fail
   */
  public void failForces(long first, long count) {
    failFrom = forces + first;
    failTo = failFrom + count;
  }

  /** Corrupts a file by flipping one bit. */
  public void flipBit(String name, long bit) throws IOException {
    file(name).flipBit(bit);
  }

  /** Returns the total size of all files, in bytes. */
  public long size() {
    return files.values().stream().mapToLong(InMemoryFile::size).sum();
  }

  @Override
  public void lock() throws IOException {
    if (locked || poweredOff) {
      throw new IOException("the disk is in use by another process");
    }
    locked = true;
  }

  @Override
  public SortedSet<String> list() {
    requirePower();
    return new TreeSet<>(files.keySet());
  }

  @Override
  public byte[] read(String name) throws IOException {
    requirePower();
    return file(name).content();
  }

  @Override
  public byte[] read(String name, long offset, int length) throws IOException {
    requirePower();
    var file = file(name);
    if (offset + length > file.size()) {
      throw new EOFException(
          "unexpected end of file: %s is shorter than %d bytes".formatted(name, offset + length));
    }
    return file.content((int) offset, length);
  }

  @Override
  public void append(String name, byte[] bytes) throws IOException {
    requirePower();
    int fits = (int) Math.min(bytes.length, Math.max(0, capacity - size()));
    files.computeIfAbsent(name, _ -> new InMemoryFile()).append(bytes, fits);
    step();
    if (fits < bytes.length) {
      throw new IOException("No space left on device");
    }
  }

  @Override
  public void force(String name) throws IOException {
    requirePower();
    var file = file(name);
    if (nextForceFails()) {
      file.failToForce();
      throw new IOException("Input/output error");
    }
    file.force();
    step();
  }

  @Override
  public void truncate(String name, long length) throws IOException {
    requirePower();
    file(name).truncate((int) length);
    step();
  }

  @Override
  public void replace(String name, ContentWriter content) throws IOException {
    requirePower();
    var buffer = new ByteArrayOutputStream();
    content.writeTo(buffer);
    step();
    if (buffer.size() > capacity - size()) {
      throw new IOException("No space left on device");
    }
    if (nextForceFails()) {
      throw new IOException("Input/output error");
    }
    rememberPrevious(files.put(name, new InMemoryFile(buffer.toByteArray())), name);
    step();
    syncDirectory();
  }

  @Override
  public void delete(String name) throws IOException {
    requirePower();
    rememberPrevious(files.remove(name), name);
    step();
    syncDirectory();
  }

  @Override
  public void close() {
    locked = false;
  }

  private void rememberPrevious(@Nullable InMemoryFile old, String name) {
    if (old != null) {
      previousVersions.putIfAbsent(name, old);
    }
  }

  private void syncDirectory() throws IOException {
    if (nextForceFails()) {
      throw new IOException("Input/output error");
    }
    previousVersions.clear();
    files.values().forEach(InMemoryFile::markNameOnDisk);
    step();
  }

  private boolean nextForceFails() {
    forces++;
    return failFrom <= forces && forces < failTo;
  }

  private InMemoryFile file(String name) throws NoSuchFileException {
    return Optional.ofNullable(files.get(name)).orElseThrow(() -> new NoSuchFileException(name));
  }

  private void requirePower() {
    if (poweredOff) {
      throw new PowerCut();
    }
  }

  private void step() {
    steps++;
    if (steps >= powerCutStep) {
      poweredOff = true;
      throw new PowerCut();
    }
  }
}

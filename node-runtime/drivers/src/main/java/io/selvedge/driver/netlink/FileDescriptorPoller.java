// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.netlink;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;

/**
 * Waits until one of several file descriptors is readable, with poll(2). One platform thread waits,
 * and any thread may wake it.
 */
public final class FileDescriptorPoller implements AutoCloseable {
  /** The timeout that waits without a limit. */
  public static final int FOREVER = -1;

  /** The size of struct pollfd, in bytes. */
  private static final int ENTRY_BYTES = 8;

  private static final short POLLIN = 1;
  private static final int EFD_NONBLOCK = 0x800;

  private final int event = Libc.call("eventfd", 0, Libc.CLOEXEC | EFD_NONBLOCK);
  private MemorySegment memory = Arena.ofAuto().allocate(16 * ENTRY_BYTES, Long.BYTES);
  private ByteBuffer entries = Libc.bytes(memory);
  private boolean closed;

  public FileDescriptorPoller() throws IOException {
    if (event < 0) {
      throw new IOException("failed to create an eventfd; check the limit of open files");
    }
  }

  /**
   * Waits until a descriptor has data or an error, {@link #wake} is called, a signal arrives or the
   * timeout in milliseconds expires.
   *
   * @return whether each descriptor has data or an error
   */
  public boolean[] await(int timeoutMillis, int... descriptors) {
    int count = descriptors.length;
    if (entries.capacity() < (count + 1) * ENTRY_BYTES) {
      memory = Arena.ofAuto().allocate(2L * (count + 1) * ENTRY_BYTES, Long.BYTES);
      entries = Libc.bytes(memory);
    }
    entries.clear();
    for (int i = 0; i <= count; i++) {
      entries.putInt(i < count ? descriptors[i] : event).putShort(POLLIN).putShort((short) 0);
    }
    var _ = Libc.call("poll", memory.address(), count + 1, timeoutMillis);
    var ready = new boolean[count];
    for (int i = 0; i < count; i++) {
      ready[i] = isReady(i);
    }
    if (isReady(count)) {
      var _ = Libc.call("eventfd_read", event, memory.address());
    }
    return ready;
  }

  /** Returns whether a descriptor has data or an error, or cannot be checked. Does not wait. */
  static boolean isReadable(int descriptor) {
    try (var arena = Arena.ofConfined()) {
      var entry = arena.allocate(ENTRY_BYTES, Integer.BYTES);
      Libc.bytes(entry).putInt(descriptor).putShort(POLLIN);
      return Libc.call("poll", entry.address(), 1, 0) != 0;
    }
  }

  private boolean isReady(int index) {
    return entries.getShort((index + 1) * ENTRY_BYTES - Short.BYTES) != 0;
  }

  /** Ends the current or the next call of {@link #await}. */
  public synchronized void wake() {
    if (!closed) {
      var _ = Libc.call("eventfd_write", event, 1);
    }
  }

  /** Releases the poller. No thread may be waiting. */
  @Override
  public synchronized void close() {
    if (!closed) {
      closed = true;
      Libc.close(event);
    }
  }
}

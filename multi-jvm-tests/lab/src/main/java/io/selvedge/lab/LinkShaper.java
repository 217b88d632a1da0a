// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import io.selvedge.driver.netlink.FileDescriptorPoller;
import io.selvedge.driver.netlink.Libc;
import io.selvedge.model.Bytes;
import io.selvedge.sim.link.LinkProfile;
import io.selvedge.sim.link.ShapedLinkPacketQueue;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.Queue;

/**
 * The process that shapes one direction of a link. It reads frames from a TAP device and writes
 * them back when they are due. It exits when the device is deleted.
 */
public final class LinkShaper {
  /** The longest time for which the process uses a profile without reading its file again. */
  static final int REREAD_MILLIS = 50;

  private static final int O_RDWR = 2;
  private static final long TUNSETIFF = 0x400454ca;
  private static final short IFF_TAP_NO_PI = 0x1002;
  private static final int IFNAMSIZ = 16;
  private static final int MAX_FRAME_BYTES = 65_536;

  private record Frame(double due, long number, Bytes bytes) {}

  private LinkShaper() {}

  /** Takes the name of the TAP device and the file of the profile, which identifies the link. */
  public static void main(String[] arguments) throws IOException {
    var memory = Arena.global().allocate(MAX_FRAME_BYTES, Long.BYTES);
    int tap = open(arguments[0], memory);
    var buffer = Libc.bytes(memory);
    var file = Path.of(arguments[1]);
    var link = new ShapedLinkPacketQueue(arguments[1].hashCode(), System.nanoTime());
    var profile = LinkProfile.parse(Files.readString(file));
    double readAt = now();
    long received = 0;
    Queue<Frame> frames =
        new PriorityQueue<>(
            Comparator.comparingDouble(Frame::due).thenComparingLong(Frame::number));
    try (var poller = new FileDescriptorPoller()) {
      while (true) {
        while (!frames.isEmpty() && frames.element().due() <= now()) {
          var bytes = frames.remove().bytes().toArray();
          buffer.put(0, bytes);
          var _ = Libc.call("write", tap, memory.address(), bytes.length);
        }
        int wait =
            frames.isEmpty()
                ? FileDescriptorPoller.FOREVER
                : (int) Math.max(0, Math.ceil(frames.element().due() - now()));
        if (!poller.await(wait, tap)[0]) {
          continue;
        }
        int length = Libc.call("read", tap, memory.address(), MAX_FRAME_BYTES);
        if (length < 0) {
          return;
        }
        if (now() - readAt >= REREAD_MILLIS) {
          profile = LinkProfile.parse(Files.readString(file));
          readAt = now();
        }
        double due = link.send(profile, length, now());
        if (due != ShapedLinkPacketQueue.LOST) {
          var bytes = new byte[length];
          buffer.get(0, bytes);
          frames.addAll(
              Collections.nCopies(
                  link.copies(profile), new Frame(due, received++, Bytes.of(bytes))));
        }
      }
    }
  }

  private static int open(String device, MemorySegment request) throws IOException {
    int tap = Libc.call("open", Arena.global().allocateFrom("/dev/net/tun").address(), O_RDWR);
    Libc.bytes(request)
        .put(device.getBytes(StandardCharsets.US_ASCII))
        .putShort(IFNAMSIZ, IFF_TAP_NO_PI);
    if (tap < 0 || Libc.call("ioctl", tap, TUNSETIFF, request.address()) < 0) {
      throw new IOException("failed to open the TAP device " + device);
    }
    return tap;
  }

  /** Returns the time of the host's monotonic clock, which all shapers share. */
  private static double now() {
    return System.nanoTime() / 1e6;
  }
}

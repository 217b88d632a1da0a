// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.netlink;

import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Calls the C library. The constants and structures that callers use must be the same on x86-64 and
 * arm64 Linux. Thread-safe.
 */
public final class Libc {
  public static final int SOCK_RAW = 3;

  /** The value of O_CLOEXEC, SOCK_CLOEXEC and EFD_CLOEXEC. */
  public static final int CLOEXEC = 0x80000;

  public static final int SOL_SOCKET = 1;
  public static final int SO_SNDBUFFORCE = 32;
  public static final int SO_RCVBUFFORCE = 33;
  public static final int MSG_DONTWAIT = 0x40;

  /**
   * The one native method handle through which all functions are called. Sharing it saves memory
   * and start-up time, because the JVM generates classes for each distinct native signature. One
   * signature fits all the functions, because 64-bit Linux passes their arguments in registers and
   * ignores unused ones.
   */
  @SuppressWarnings("restricted") // the JVM is started with native access enabled
  private static final MethodHandle DOWNCALL =
      Linker.nativeLinker()
          .downcallHandle(
              FunctionDescriptor.of(
                  JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG));

  private static final Map<String, MemorySegment> FUNCTIONS = new ConcurrentHashMap<>();

  private Libc() {}

  /**
   * Calls a function with at most six integer or pointer arguments, and returns its result as a C
   * {@code int}. The value of {@code errno} is not available.
   */
  public static int call(String function, long... arguments) {
    var address = FUNCTIONS.get(function);
    if (address == null) {
      address = Linker.nativeLinker().defaultLookup().findOrThrow(function);
      FUNCTIONS.put(function, address);
    }
    var all = new long[6];
    System.arraycopy(arguments, 0, all, 0, arguments.length);
    try {
      return (int)
          (long) DOWNCALL.invokeExact(address, all[0], all[1], all[2], all[3], all[4], all[5]);
    } catch (RuntimeException | Error unchecked) {
      throw unchecked;
    } catch (Throwable never) {
      throw new LinkageError(function, never);
    }
  }

  /** Sets a socket option of type {@code int}, and returns whether the kernel accepted it. */
  public static boolean setOption(int socket, int level, int name, int value) {
    try (var arena = Arena.ofConfined()) {
      var memory = arena.allocate(Integer.BYTES, Integer.BYTES);
      bytes(memory).putInt(value);
      return call("setsockopt", socket, level, name, memory.address(), Integer.BYTES) == 0;
    }
  }

  /** Returns a view of native memory in the host's byte order. */
  public static ByteBuffer bytes(MemorySegment memory) {
    return memory.asByteBuffer().order(ByteOrder.nativeOrder());
  }

  /** Closes a file descriptor. A negative descriptor is ignored. */
  public static void close(int descriptor) {
    if (descriptor >= 0) {
      var _ = call("close", descriptor);
    }
  }
}

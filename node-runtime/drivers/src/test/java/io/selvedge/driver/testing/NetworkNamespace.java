// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.testing;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static org.awaitility.Awaitility.await;

import io.selvedge.driver.CommandRunner;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/**
 * A network namespace for a single test. Closing this object deletes the namespace and all of its
 * devices.
 */
public final class NetworkNamespace implements AutoCloseable {
  private static final AtomicInteger NEXT = new AtomicInteger();
  private static final CommandRunner HOST = new CommandRunner(List.of());

  private final String name;
  private final CommandRunner commands;

  private NetworkNamespace(String name) {
    this.name = name;
    this.commands = new CommandRunner(List.of("nsenter", "--net=/run/netns/" + name));
  }

  /**
   * Creates a namespace whose name consists of the prefix, the process id and a counter. The
   * loopback device is up.
   */
  public static NetworkNamespace create(String prefix) {
    var pid = ProcessHandle.current().pid();
    var namespace = new NetworkNamespace(prefix + "-" + pid + "-" + NEXT.incrementAndGet());
    execOnHost("ip netns add " + namespace.name);
    namespace.exec("ip link set lo up");
    return namespace;
  }

  public String name() {
    return name;
  }

  public Path path() {
    return Path.of("/var/run/netns", name);
  }

  /** Returns a command runner that executes commands inside this namespace. */
  public CommandRunner commands() {
    return commands;
  }

  /**
   * Runs a command inside this namespace and returns its output. Throws if the command fails.
   * Arguments are split at spaces, and quoting is not supported.
   */
  public String exec(String command) {
    return run(commands, "", command);
  }

  public String exec(String command, String input) {
    return run(commands, input, command);
  }

  /**
   * Runs {@code ip} commands, one per line, and waits until every IPv6 address is usable.
   *
   * <p>The kernel activates a new IPv6 address asynchronously, even if duplicate address detection
   * is disabled. Until then, a socket cannot bind to the address. Do not use the {@code nodad} flag
   * instead of this method: the bind then succeeds, but the first packets can be lost. To shorten
   * the wait, set {@code accept_dad} to 0 before creating the devices.
   */
  public void ip(String... lines) {
    exec("ip -batch -", String.join("\n", lines) + "\n");
    await("usable IPv6 addresses in " + name)
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(10))
        .until(() -> exec("ip -6 address show tentative"), String::isBlank);
  }

  /** Runs a command inside this namespace and returns whether it exited with status 0. */
  public boolean succeeds(String command) {
    try {
      return commands.attempt(Map.of(), "", List.of(command.split(" ", -1))).exit() == 0;
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  /**
   * Calls the supplier on a new thread inside this namespace and returns the result. Threads that
   * the supplier starts are also inside this namespace.
   */
  public <T> T inside(Supplier<T> supplier) {
    return CompletableFuture.supplyAsync(
            () -> {
              enter();
              return supplier.get();
            },
            Thread.ofPlatform()::start)
        .join();
  }

  @SuppressWarnings("restricted") // Java has no API for setns(2)
  private void enter() {
    var linker = Linker.nativeLinker();
    var libc = linker.defaultLookup();
    try (var arena = Arena.ofConfined()) {
      int file =
          (int)
              linker
                  .downcallHandle(
                      libc.findOrThrow("open"), FunctionDescriptor.of(JAVA_INT, ADDRESS, JAVA_INT))
                  .invoke(arena.allocateFrom(path().toString()), 0);
      int code =
          (int)
              linker
                  .downcallHandle(
                      libc.findOrThrow("setns"),
                      FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_INT))
                  .invoke(file, 0);
      linker
          .downcallHandle(libc.findOrThrow("close"), FunctionDescriptor.ofVoid(JAVA_INT))
          .invoke(file);
      if (code != 0) {
        throw new IOException("setns failed");
      }
    } catch (Throwable failed) {
      throw new IllegalStateException("cannot enter network namespace " + name, failed);
    }
  }

  /** Connects two namespaces with a veth pair and brings both ends up. */
  public static void wire(
      NetworkNamespace a, String deviceInA, NetworkNamespace b, String deviceInB) {
    execOnHost(
        "ip link add %s netns %s up type veth peer name %s netns %s"
            .formatted(deviceInA, a.name, deviceInB, b.name));
    b.exec("ip link set " + deviceInB + " up");
  }

  @Override
  public void close() {
    execOnHost("ip netns del " + name);
  }

  private static void execOnHost(String command) {
    run(HOST, "", command);
  }

  private static String run(CommandRunner commands, String input, String command) {
    try {
      return commands.run(input, command.split(" ", -1));
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }
}

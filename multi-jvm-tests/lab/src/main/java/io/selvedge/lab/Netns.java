// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.invoke.MethodHandle;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.function.BiFunction;

/**
 * A named Linux network namespace on this host, or a namespace in a {@link BootedHost}. The latter
 * can only run commands.
 *
 * @param prefix the words that run a command in the namespace
 */
public record Netns(String name, List<String> prefix) {
  public Netns {
    prefix = List.copyOf(prefix);
  }

  public Netns(String name) {
    this(name, List.of("ip", "netns", "exec", name));
  }

  boolean isInBootedHost() {
    return !equals(new Netns(name));
  }

  private String localName() {
    if (isInBootedHost()) {
      throw new LabException(name + " is in a booted host, so it can only run commands");
    }
    return name;
  }

  /**
   * Wraps a command so that it runs in this namespace. On this host, the command keeps the process
   * id of the wrapper.
   */
  public List<String> command(List<String> command) {
    var all = new ArrayList<>(prefix);
    all.addAll(command);
    return all;
  }

  /**
   * Wraps a command with {@code nsenter} so that it runs in this network namespace but keeps the
   * host's mounts. Namespaces that the command creates are therefore visible to all processes.
   */
  List<String> enter(List<String> command) {
    var all = new ArrayList<>(List.of("nsenter", "--net=" + path()));
    all.addAll(command);
    return all;
  }

  /**
   * Runs a task on a new thread inside this network namespace and returns its result. Sockets and
   * threads that the task creates stay in the namespace.
   */
  public <T> T inside(Callable<T> task) {
    var future =
        new FutureTask<>(() -> {
          enter();
          return task.call();
        });
    try {
      // Waking a virtual thread in get() could start a carrier thread inside the namespace.
      Thread.ofPlatform().daemon().start(future).join();
      return future.get();
    } catch (ExecutionException failed) {
      throw new LabException(
          "task failed in network namespace %s: %s".formatted(name, failed.getCause()), failed);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new LabException("interrupted", e);
    }
  }

  @SuppressWarnings("restricted") // Java has no API for setns(2)
  private void enter() throws IOException {
    var linker = Linker.nativeLinker();
    BiFunction<String, FunctionDescriptor, MethodHandle> libc =
        (function, type) ->
            linker.downcallHandle(linker.defaultLookup().findOrThrow(function), type);
    int code;
    try (var arena = Arena.ofConfined()) {
      var file =
          libc.apply("open", FunctionDescriptor.of(JAVA_INT, ADDRESS, JAVA_INT))
              .invoke(arena.allocateFrom(path().toString()), 0);
      code =
          (int)
              libc.apply("setns", FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_INT))
                  .invoke(file, 0);
      libc.apply("close", FunctionDescriptor.ofVoid(JAVA_INT)).invoke(file);
    } catch (Throwable e) {
      throw new IllegalStateException(e);
    }
    if (code != 0) {
      throw new IOException("failed to enter the network namespace with setns(2)");
    }
  }

  /** Runs a command in this namespace and returns its output. Throws unless it exits with 0. */
  public String runOrThrow(String... command) {
    return ProcessRunner.runOrThrow(command(List.of(command)), "");
  }

  /** Runs a command in this namespace and returns its result, whatever the exit code is. */
  public ProcessRunner.Result run(String... command) {
    return ProcessRunner.run(command(List.of(command)), "");
  }

  /** Starts a command in this namespace, and replaces {@code log} with its output and errors. */
  public Process start(Path log, String... command) throws IOException {
    return new ProcessBuilder(command(List.of(command)))
        .redirectErrorStream(true)
        .redirectOutput(log.toFile())
        .start();
  }

  /** Runs ip(8) commands in this namespace as one batch. */
  public void ip(List<String> lines) {
    ProcessRunner.runOrThrow(
        command(List.of("ip", "-batch", "-")), String.join("\n", lines) + "\n");
  }

  /** Applies an nftables script in this namespace as one atomic transaction. */
  public void nft(String script) {
    ProcessRunner.runOrThrow(command(List.of("nft", "-f", "-")), script);
  }

  Path path() {
    return Path.of("/run/netns", localName());
  }

  /**
   * Returns the directory whose files ip-netns(8) mounts over those in /etc for commands that it
   * runs in this namespace.
   */
  Path etc() {
    return Path.of("/etc/netns", name);
  }

  /** Returns whether the current process runs in this network namespace. */
  boolean isCurrent() {
    try {
      return Files.isSameFile(Path.of("/proc/self/ns/net"), path());
    } catch (IOException e) {
      return false;
    }
  }

  /** Returns the ids of all processes that run in this network namespace. */
  public List<Long> pids() {
    return ProcessRunner.run(List.of("ip", "netns", "pids", localName()), "")
        .out()
        .lines()
        .map(String::strip)
        .filter(line -> !line.isEmpty())
        .map(Long::parseLong)
        .toList();
  }

  /** Returns all named network namespaces whose name starts with the prefix, sorted by name. */
  static List<Netns> startingWith(String prefix) {
    return ProcessRunner.runOrThrow("ip", "netns", "list")
        .lines()
        .map(line -> line.contains(" ") ? line.substring(0, line.indexOf(' ')) : line)
        .filter(name -> name.startsWith(prefix))
        .sorted()
        .map(Netns::new)
        .toList();
  }
}

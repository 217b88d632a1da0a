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

/** A named network namespace of this machine. */
public record Netns(String name) {

    /** The command, wrapped so that it runs in this namespace (same process id). */
    public List<String> command(List<String> command) {
        var all = new ArrayList<>(List.of("ip", "netns", "exec", name));
        all.addAll(command);
        return all;
    }

    /** The same with the machine's own mounts, so that namespaces it makes are seen by all. */
    List<String> enter(List<String> command) {
        var all = new ArrayList<>(List.of("nsenter", "--net=" + path()));
        all.addAll(command);
        return all;
    }

    /**
     * Makes something in a thread that is inside, as all are that it starts; a socket stays there.
     */
    public <T> T inside(Callable<T> make) {
        var made =
                new FutureTask<>(() -> {
                    enter();
                    return make.call();
                });
        Thread.ofPlatform().daemon().start(made);
        try {
            return made.get();
        } catch (ExecutionException failed) {
            throw new LabException("in %s: %s".formatted(name, failed.getCause()), failed);
        } catch (InterruptedException stopped) {
            Thread.currentThread().interrupt();
            throw new LabException("interrupted", stopped);
        }
    }

    @SuppressWarnings("restricted") // Java has no setns(2)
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
        } catch (Throwable never) {
            throw new IllegalStateException(never);
        }
        if (code != 0) {
            throw new IOException("setns is refused");
        }
    }

    /** Runs a command in this namespace and returns its output. Throws unless it exits with 0. */
    public String must(String... command) {
        return Exec.must(command(List.of(command)), "");
    }

    /** Runs a command in this namespace and returns its result, whatever the exit code is. */
    public Exec.Result run(String... command) {
        return Exec.run(command(List.of(command)), "");
    }

    /** Starts a command in this namespace, and replaces {@code log} with its output and errors. */
    public Process start(Path log, String... command) throws IOException {
        return new ProcessBuilder(command(List.of(command)))
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
    }

    /** Lines of ip(8), all in one go. */
    public void ip(List<String> lines) {
        Exec.must(List.of("ip", "-n", name, "-batch", "-"), String.join("\n", lines) + "\n");
    }

    /** One atomic nftables transaction. */
    public void nft(String script) {
        Exec.must(command(List.of("nft", "-f", "-")), script);
    }

    Path path() {
        return Path.of("/run/netns", name);
    }

    /** What lies here, ip-netns(8) lays over /etc for the commands that it runs. */
    Path etc() {
        return Path.of("/etc/netns", name);
    }

    /** Whether this process lives in it. */
    boolean isOurs() {
        try {
            return Files.isSameFile(Path.of("/proc/self/ns/net"), path());
        } catch (IOException gone) {
            return false;
        }
    }

    /** Ids of the processes that live in it. */
    List<Long> pids() {
        return Exec.run(List.of("ip", "netns", "pids", name), "")
                .out()
                .lines()
                .map(String::strip)
                .filter(line -> !line.isEmpty())
                .map(Long::parseLong)
                .toList();
    }

    /** All named namespaces whose names begin so, sorted. */
    static List<Netns> startingWith(String prefix) {
        return Exec.must("ip", "netns", "list")
                .lines()
                .map(line -> line.contains(" ") ? line.substring(0, line.indexOf(' ')) : line)
                .filter(name -> name.startsWith(prefix))
                .sorted()
                .map(Netns::new)
                .toList();
    }
}

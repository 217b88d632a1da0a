// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import io.selvedge.cli.node.NodeMain;
import io.selvedge.node.settings.Identity;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.process.NodeProgram;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * The JVM of a node: a session of its own in the node's namespace, that outlives whoever started
 * it. It is found again by what it runs, so no file of process ids can be stale.
 */
public final class NodeProcess {
    private static final String MAIN = NodeMain.class.getName();

    /**
     * Starts a process again that hung (70) or ran out of memory (3), as a unit of systemd would.
     */
    private static final String UNIT =
            "\"$@\"; while case $? in 3 | 70) ;; *) false ;; esac; do \"$@\"; done";

    /**
     * The unit's StartupCPUWeight, for as long as a boot lasts: sessions share processors here as
     * units do there (sched(7)), and ten steps are about ten times the weight.
     */
    private static final String BOOT =
            "(echo -10 >/proc/self/autogroup; sleep 5; echo 0 >/proc/self/autogroup) 2>/dev/null & ";

    private final Netns netns;
    private final Path config;
    private final Path log;
    private final Path enrolment;
    private final String node;
    private final LabPaths paths;

    NodeProcess(LabPaths paths, String node) {
        this.netns = paths.netns(node);
        this.config = paths.config(node);
        this.log = paths.log(node);
        this.enrolment = paths.enrolment(node);
        this.node = node;
        this.paths = paths;
    }

    /** Starts it and returns at once. */
    public void start() {
        start(UNIT);
    }

    /** The same, as its machine does when it boots while others run. */
    void boot() {
        start(BOOT + UNIT);
    }

    private void start(String unit) {
        if (LabKubelets.areIn(paths)) {
            return; // Its kubelet does.
        }
        if (pid().isPresent()) {
            throw new LabException(
                    netns.name() + " runs a node already; use 'selvedge lab kill' to end it first");
        }
        if (Files.notExists(enrolment)) {
            throw new LabException(
                    "%s is no node any more, for %s is gone: 'selvedge lab remove %s', then 'selvedge lab add' it anew"
                            .formatted(node, enrolment, node));
        }
        var command = new ArrayList<>(List.of("setsid", "sh", "-c", unit, "unit"));
        int java = command.size();
        command.addAll(program());
        if (Files.exists(paths.options(node))) {
            command.add(java + 1, "@" + paths.options(node));
        }
        try {
            var builder = new ProcessBuilder(netns.enter(command));
            // One arena of malloc for all of the node's threads, as its unit file will say, too.
            builder.environment().put("MALLOC_ARENA_MAX", "1");
            builder.redirectInput(new File("/dev/null"))
                    .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
                    .redirectErrorStream(true)
                    .start();
        } catch (IOException failed) {
            throw new LabException(
                    "cannot start the node in " + netns.name() + ": " + failed, failed);
        }
    }

    /** Ends the JVM as a power cut would, and nothing else. */
    public void kill() {
        var pid = pid();
        if (pid.isEmpty()) {
            throw new LabException("no node runs in " + netns.name() + "; start it first");
        }
        var process = ProcessHandle.of(pid.getAsLong());
        process.ifPresent(ProcessHandle::destroyForcibly);
        for (int i = 0; i < 500 && pid().isPresent(); i++) {
            LockSupport.parkNanos(Duration.ofMillis(10).toNanos()); // until the kernel has ended it
        }
    }

    public OptionalLong pid() {
        return netns.pids().stream().filter(this::isOurs).mapToLong(Long::longValue).findFirst();
    }

    private boolean isOurs(long pid) {
        try {
            var command =
                    List.of(Files.readString(Path.of("/proc/" + pid + "/cmdline")).split("\0", -1));
            // Matches the arguments, because the main class differs between builds.
            int at = Collections.indexOfSubList(command, List.of("node", "--config"));
            return command.getFirst().endsWith("/java")
                    && at > 0
                    && (command.contains(config.toString())
                            || command.contains(NodeSettings.INSTALLED.toString()));
        } catch (IOException ended) {
            return false;
        }
    }

    /** Resident memory of the JVM in MiB, or -1 when it does not run. */
    public long residentMiB() {
        var pid = pid();
        if (pid.isEmpty()) {
            return -1;
        }
        try (var lines = Files.lines(Path.of("/proc/" + pid.getAsLong() + "/status"))) {
            return lines.filter(line -> line.startsWith("VmRSS:"))
                            .map(line -> line.replaceAll("\\D", ""))
                            .mapToLong(Long::parseLong)
                            .findFirst()
                            .orElse(-1024)
                    / 1024;
        } catch (IOException ended) {
            return -1;
        }
    }

    /** The last lines it wrote. */
    public List<String> logTail(int count) {
        try (var lines =
                Files.lines(
                        Objects.requireNonNullElse(LabKubelets.lastLog(paths.node(node)), log))) {
            var all = lines.toList();
            return all.subList(Math.max(0, all.size() - count), all.size());
        } catch (IOException none) {
            return List.of();
        }
    }

    /** As installed nodes are started; from folders of classes, as well as tests need it. */
    private List<String> program() {
        var dist = dist();
        var build = dist == null ? null : new NodeProgram(dist);
        if (build != null && build.isThere()) {
            try {
                return build.command(Identity.load(enrolment), config);
            } catch (IOException unreadable) {
                throw new LabException("cannot read " + enrolment, unreadable);
            }
        }
        var command = new ArrayList<String>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(LEAN);
        command.addAll(List.of("-cp", System.getProperty("java.class.path")));
        command.addAll(List.of(MAIN, "node", "--config", config.toString()));
        return command;
    }

    static @Nullable Path dist() {
        var property = System.getProperty("selvedge.dist");
        return property == null ? null : Path.of(property);
    }

    private static final List<String> LEAN =
            List.of(
                    "-XX:+UseSerialGC",
                    "-Xmx128m",
                    "-Xss256k",
                    "-XX:TieredStopAtLevel=1",
                    "-XX:ReservedCodeCacheSize=32m",
                    "-XX:+UseCompactObjectHeaders",
                    "--sun-misc-unsafe-memory-access=allow",
                    "--enable-native-access=ALL-UNNAMED");
}

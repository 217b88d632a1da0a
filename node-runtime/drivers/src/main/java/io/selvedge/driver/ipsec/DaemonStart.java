// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ipsec;

import io.selvedge.jvici.ViciClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.locks.LockSupport;

/** The start of an IKE daemon's process, until it answers and has its ports. Blocks. */
record DaemonStart(CharonSettings settings) {
    /** After a start in vain, for what was in its way may take a while to go. */
    static final Duration PAUSE = Duration.ofSeconds(3);

    private static final Duration START_MAX = Duration.ofSeconds(10);
    private static final Duration POLL = Duration.ofMillis(5);

    void requireBinary() throws IOException {
        if (!Files.isExecutable(settings.binary())) {
            throw new IOException(
                    "there is no IKE daemon at %s; install the package charon-systemd, or set ipsec.charon"
                            .formatted(settings.binary()));
        }
    }

    /** Returns once it answers. */
    ProcessHandle launch(Esp esp) throws IOException {
        Files.createDirectories(
                settings.directory(),
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
        Files.writeString(settings.configuration(), settings.text(esp));
        Files.deleteIfExists(settings.socket());
        var command = new ArrayList<>(List.of("setsid"));
        command.addAll(settings.launcher());
        command.add(settings.binary().toString());
        var builder = new ProcessBuilder(command).directory(Path.of("/").toFile());
        builder.redirectInput(Path.of("/dev/null").toFile());
        builder.redirectErrorStream(true);
        builder.redirectOutput(settings.output().toFile());
        builder.environment().clear();
        builder.environment().put("PATH", "/usr/sbin:/usr/bin:/sbin:/bin");
        builder.environment().put("STRONGSWAN_CONF", settings.configuration().toString());
        var process = builder.start().toHandle();
        var fresh = settings.directory().resolve("charon.pid.new");
        Files.writeString(fresh, process.pid() + "\n");
        Files.move(fresh, settings.pid(), StandardCopyOption.ATOMIC_MOVE);
        awaitAnswer(process);
        return process;
    }

    private void awaitAnswer(ProcessHandle process) throws IOException {
        long deadline = System.nanoTime() + START_MAX.toNanos();
        while (!answers()) {
            if (!process.isAlive()) {
                throw new IOException(
                        "the IKE daemon ended at once: " + new DaemonLog(settings).lastWords());
            }
            if (System.nanoTime() > deadline) {
                throw new IOException(
                        "the IKE daemon did not answer on %s: %s"
                                .formatted(settings.socket(), new DaemonLog(settings).lastWords()));
            }
            // The socket appears when charon's plugins are loaded; nothing else tells.
            LockSupport.parkNanos(POLL.toNanos());
        }
    }

    /** A daemon without its ports runs on and is never reached. */
    void requirePorts(ProcessHandle started) throws IOException {
        var process = new DaemonProcess(started.pid());
        var missing = new TreeSet<>(List.of(settings.port(), settings.natPort()));
        missing.remove(0);
        missing.removeAll(process.udpPorts());
        if (missing.isEmpty()) {
            return;
        }
        int port = missing.first();
        var holder = process.holderOf(port);
        throw new IOException(
                "UDP port %d, which the IKE daemon needs, is held by %s: end that; tried again every %d s"
                        .formatted(
                                port,
                                holder == null ? "nobody any more" : holder,
                                PAUSE.toSeconds()));
    }

    boolean answers() {
        return answers(Duration.ofSeconds(2));
    }

    boolean answers(Duration patience) {
        if (!Files.exists(settings.socket())) {
            return false;
        }
        try (var client = new ViciClient(settings.socket(), patience)) {
            client.call("version");
            return true;
        } catch (IOException notYet) {
            return false;
        }
    }
}

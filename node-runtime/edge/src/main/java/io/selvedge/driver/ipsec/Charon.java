// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ipsec;

import io.selvedge.file.BoundedFile;
import io.selvedge.jvici.ViciClient;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The IKE daemon as its own process, that outlives this one: started when it isn't there, adopted
 * when it is. One object for a directory; blocking.
 */
public final class Charon {
    private static final Logger LOG = LoggerFactory.getLogger(Charon.class);
    private static final Duration START_MAX = Duration.ofSeconds(10);
    private static final Duration POLL = Duration.ofMillis(5);

    /** With a daemon that may hang. */
    private static final Duration PATIENCE = Duration.ofSeconds(3);

    /** After a start in vain, for what was in its way may take a while to go. */
    private static final Duration START_PAUSE = Duration.ofSeconds(3);

    /** How long a daemon may be silent that works, or waits for a processor. */
    private static final Duration BUSY_MAX = Duration.ofSeconds(30);

    /** Of a log that may be long, the last lines lie within so many bytes. */
    private static final int WORDS_MAX = 64 * 1024;

    private final CharonSettings settings;
    private final @Nullable Charon before;
    private final Consumer<String> replaced;
    private @Nullable IOException refusal;
    private long refusedAt;
    private volatile long silentSince;

    /** Whether one has served, so that another one is a replacement. */
    private volatile boolean served;

    private volatile DaemonProcess.@Nullable Tun tun;

    public Charon(CharonSettings settings) {
        this(settings, null, _ -> {});
    }

    /**
     * @param before of two daemons the one that starts first: the tunnel devices are numbered as
     *     they come
     * @param replaced told why a daemon is, each time; on any thread
     */
    public Charon(CharonSettings settings, @Nullable Charon before, Consumer<String> replaced) {
        this.settings = settings;
        this.before = before;
        this.replaced = replaced;
    }

    int natPort() {
        return settings.natPort();
    }

    public Path socket() {
        return settings.socket();
    }

    /** Its process, when it runs: the one that was started with our configuration. */
    public @Nullable ProcessHandle process() {
        try {
            long pid = Long.parseLong(Files.readString(settings.pid()).strip());
            byte[] environment = Files.readAllBytes(Path.of("/proc/" + pid + "/environ"));
            boolean ours =
                    new String(environment, StandardCharsets.UTF_8)
                            .contains("STRONGSWAN_CONF=" + settings.configuration());
            return ours ? ProcessHandle.of(pid).filter(ProcessHandle::isAlive).orElse(null) : null;
        } catch (IOException | NumberFormatException noneWeStarted) {
            return null;
        }
    }

    /**
     * Returns once a daemon answers that has its device and its ports; starts one unless there is.
     * One that hangs, or has lost its device, carries no packet and is ended before.
     *
     * @return whether it had to be started, and so holds nothing of ours
     */
    public synchronized boolean ensureRunning() throws IOException {
        if (before != null) {
            before.ensureRunning();
        }
        var running = process();
        if (running == null ? answers() : isWell(running)) {
            served = true;
            return false;
        }
        if (refusal != null && System.nanoTime() - refusedAt < START_PAUSE.toNanos()) {
            throw refusal;
        }
        if (running == null && served) {
            replaced("the IKE daemon has ended");
        }
        try {
            TunDevice.require();
            var started = start();
            awaitAnswer(started);
            try {
                requirePorts(started);
                requireDevice();
            } catch (IOException incomplete) {
                started.destroyForcibly();
                throw incomplete;
            }
            refusal = null;
            served = true;
            return true;
        } catch (IOException refused) {
            refusal = refused;
            refusedAt = System.nanoTime();
            throw refused;
        }
    }

    /** It was heard of by whoever keeps a connection to it. */
    void answered() {
        silentSince = 0;
        served = true;
    }

    private void replaced(String why) {
        served = false;
        replaced.accept(why + "; another one takes its place");
    }

    /** Whether the daemon that runs has its device still; cheap, for it is asked every second. */
    boolean isWhole() {
        var known = tun;
        if (known != null && known.stands()) {
            return true;
        }
        var running = process();
        try {
            var held = running == null ? null : new DaemonProcess(running.pid()).tun();
            tun = held != null && held.device().equals(settings.device()) ? held : null;
            return running == null || tun != null;
        } catch (IOException ended) {
            return false;
        }
    }

    /** Ends it when it is not. */
    private boolean isWell(ProcessHandle running) throws IOException {
        if (!isWhole()) {
            end(running, "has lost its device " + settings.device());
            return false;
        }
        var process = new DaemonProcess(running.pid());
        var pulse = process.pulse();
        if (answers(PATIENCE)) {
            silentSince = 0;
            return true;
        }
        long now = System.nanoTime();
        if (silentSince == 0) {
            silentSince = now;
        }
        boolean busy = running.isAlive() && process.pulse().isAliveSince(pulse);
        if (busy && now - silentSince < BUSY_MAX.toNanos()) {
            throw new IOException(
                    "the IKE daemon, process %d, works but does not answer; is the machine"
                                    .formatted(running.pid())
                            + " overloaded?");
        }
        end(running, "has stopped answering");
        return false;
    }

    private void end(ProcessHandle running, String why) {
        LOG.atWarn()
                .addKeyValue("pid", running.pid())
                .log("the IKE daemon {}; another one takes its place", why);
        replaced("the IKE daemon, process %d, %s".formatted(running.pid(), why));
        silentSince = 0;
        running.destroyForcibly();
        running.onExit().completeOnTimeout(running, 5, TimeUnit.SECONDS).join();
    }

    /** A daemon without its ports runs on and is never reached. */
    private void requirePorts(ProcessHandle started) throws IOException {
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
                                START_PAUSE.toSeconds()));
    }

    private boolean answers() {
        return answers(Duration.ofSeconds(2));
    }

    private boolean answers(Duration patience) {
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

    private ProcessHandle start() throws IOException {
        if (!Files.isExecutable(settings.binary())) {
            throw new IOException(
                    "there is no IKE daemon at %s; install the package charon-systemd, or set ipsec.charon"
                            .formatted(settings.binary()));
        }
        Files.createDirectories(
                settings.directory(),
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
        Files.writeString(settings.configuration(), settings.userspaceConfiguration());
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
        return process;
    }

    private void requireDevice() throws IOException {
        if (!isWhole()) {
            throw new IOException(
                    "the IKE daemon did not get the device %s, which another program holds: end that,"
                                    .formatted(settings.device())
                            + " or 'ip link delete' it");
        }
    }

    private void awaitAnswer(ProcessHandle process) throws IOException {
        long deadline = System.nanoTime() + START_MAX.toNanos();
        while (!answers()) {
            if (!process.isAlive()) {
                throw new IOException("the IKE daemon ended at once: " + lastWords());
            }
            if (System.nanoTime() > deadline) {
                throw new IOException(
                        "the IKE daemon did not answer on %s: %s"
                                .formatted(settings.socket(), lastWords()));
            }
            // The socket appears when charon's plugins are loaded; nothing else tells.
            LockSupport.parkNanos(POLL.toNanos());
        }
    }

    private String lastWords() throws IOException {
        var words = new ArrayList<String>();
        for (Path file : List.of(settings.output(), settings.log())) {
            if (Files.exists(file)) {
                var lines = BoundedFile.ending(file, WORDS_MAX).lines().toList();
                words.addAll(lines.subList(Math.max(0, lines.size() - 5), lines.size()));
            }
        }
        String text = String.join(" | ", words);
        return text.contains("HASH_SHA1") || text.contains("'openssl'")
                ? text + " (install the package libstrongswan-standard-plugins)"
                : text;
    }

    /** Ends the daemon and with it all tunnels: for uninstalling and for laboratories. */
    public void stop() throws IOException {
        var process = process();
        if (process == null) {
            return;
        }
        process.destroy();
        var exit = process.onExit().completeOnTimeout(process, 5, TimeUnit.SECONDS);
        if (exit.join().isAlive()) {
            process.destroyForcibly();
            process.onExit().completeOnTimeout(process, 5, TimeUnit.SECONDS).join();
        }
        Files.deleteIfExists(settings.pid());
    }
}

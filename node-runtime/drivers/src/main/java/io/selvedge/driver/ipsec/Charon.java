// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ipsec;

import io.selvedge.driver.Commands;
import io.selvedge.file.BoundedFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Supervises one strongSwan IKE daemon (charon), which runs as a separate process and outlives the JVM. Adopts a daemon that is already running, and starts a daemon otherwise. Use one instance per daemon directory. The methods block.
 */
public final class Charon {
    private static final Logger LOG = LoggerFactory.getLogger(Charon.class);

    /**
     * The timeout for checking whether the daemon responds. It is short because an earlier call has usually timed out already.
     */
    private static final Duration PATIENCE = Duration.ofMillis(1_500);

    /**
     * The time that the daemon gets to exit after SIGTERM before it is killed.
     */
    private static final Duration FAREWELL = Duration.ofMillis(500);

    /**
     * The maximum time that the daemon may be unresponsive while it is using or waiting for CPU, before it is restarted.
     */
    private static final Duration BUSY_MAX = Duration.ofSeconds(30);

    private static final int CONFIGURATION_MAX = 64 * 1024;

    private final CharonSettings settings;
    private final Esp wanted;
    private final DaemonStart start;
    private final XfrmDevice xfrm;
    private final DaemonRouting routing;
    private final SchedBatch batching = new SchedBatch(new Commands(List.of()));
    private final @Nullable Charon before;
    private final Consumer<String> healed;
    private @Nullable IOException refusal;
    private long refusedAt;
    private boolean removed;
    private volatile long silentSince;

    /**
     * The number of times this daemon has hung. The next field is the count of {@link #before} at the last health check.
     */
    private final AtomicInteger hung = new AtomicInteger();

    private volatile int hungBefore;

    /**
     * Whether a daemon has been running, in which case the next start is reported as a restart.
     */
    private volatile boolean served;

    /**
     * Checks whether the most recently seen daemon process still has its tunnel device.
     */
    private volatile BooleanSupplier whole = () -> false;

    public Charon(CharonSettings settings, Esp wanted) {
        this(settings, wanted, null, _ -> {});
    }

    /**
     * Creates a supervisor without starting the daemon.
     * @param before the daemon that must start first, or null; the order matters because tunnel devices are numbered in order of creation
     * @param healed receives, on any thread, a message about each daemon restart or routing repair
     */
    public Charon(
            CharonSettings settings, Esp wanted, @Nullable Charon before, Consumer<String> healed) {
        this.settings = settings;
        this.wanted = wanted;
        this.start = new DaemonStart(settings);
        this.xfrm =
                new XfrmDevice(
                        new Commands(settings.launcher()),
                        settings.device(),
                        settings.interfaceId());
        this.routing = new DaemonRouting(settings, healed);
        this.before = before;
        this.healed = healed;
    }

    CharonSettings settings() {
        return settings;
    }

    /**
     * Returns the ESP backend of the most recently started daemon, or the configured backend if no daemon has been started.
     */
    public Esp esp() {
        try {
            return BoundedFile.text(settings.configuration(), CONFIGURATION_MAX)
                            .contains(CharonSettings.LIBIPSEC)
                    ? Esp.USERSPACE
                    : Esp.KERNEL;
        } catch (IOException neverStarted) {
            return wanted;
        }
    }

    DaemonLog log() {
        return new DaemonLog(settings);
    }

    public DaemonRouting routing() {
        return routing;
    }

    public Path socket() {
        return settings.socket();
    }

    /**
     * Returns the daemon's process, or null if no process that was started with this configuration file is running.
     */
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
     * Ensures that a responsive daemon is running with its tunnel device and UDP ports, starting one if necessary. A daemon that hangs or has lost its device cannot forward packets, so it is killed first.
     * @return true if a new daemon was started, which has no keys or connections loaded
     */
    public synchronized boolean ensureRunning() throws IOException {
        if (removed) {
            throw new IOException("the IKE daemon was removed because it is no longer in the node's plan");
        }
        var inTheWay = examineBefore();
        if (inTheWay != null && !isWhole()) {
            throw inTheWay; // Do not kill this daemon while a replacement cannot be started.
        }
        var running = process();
        if (running == null ? start.answers() : isWell(running)) {
            served = true;
            return false;
        }
        if (inTheWay != null) {
            throw inTheWay;
        }
        if (refusal != null && System.nanoTime() - refusedAt < DaemonStart.PAUSE.toNanos()) {
            throw refusal;
        }
        if (running == null && served) {
            replaced("the IKE daemon exited");
        }
        try {
            start.requireBinary();
            var started = start.launch(prepare());
            try {
                start.requirePorts(started);
                requireDevice();
            } catch (IOException incomplete) {
                started.destroyForcibly();
                throw incomplete;
            }
            routing.fresh();
            refusal = null;
            served = true;
            return true;
        } catch (IOException refused) {
            refusal = refused;
            refusedAt = System.nanoTime();
            throw refused;
        }
    }

    /**
     * Ensures that the daemon that must start first is running, and returns the error if it is not. Such an error only prevents this daemon from starting.
     */
    private @Nullable IOException examineBefore() {
        if (before != null) {
            try {
                before.ensureRunning();
            } catch (IOException amiss) {
                return amiss;
            } finally {
                hungBefore = before.hung.get();
            }
        }
        return null;
    }

    /**
     * Records the total number of inbound and outbound packets of the daemon's CHILD_SAs, which determines its CPU scheduling policy.
     */
    void carried(long packets) {
        try {
            batching.count(
                    packets,
                    System.nanoTime() / 1_000_000,
                    () -> esp() == Esp.USERSPACE ? process() : null);
        } catch (IOException noProgram) {
            LOG.atInfo().log("failed to change the scheduling policy of the IKE daemon: {}", noProgram.getMessage());
        }
    }

    /**
     * Records that the daemon has responded on a VICI connection.
     */
    void answered() {
        silentSince = 0;
        served = true;
    }

    private void replaced(String why) {
        served = false;
        healed.accept(why + "; restarting it");
    }

    /**
     * Returns whether the daemon needs a health check before it is called: it has lost its device, or the daemon that starts before it has hung, possibly for a reason that affects both.
     */
    boolean isSuspect() {
        return !isWhole() || (before != null && before.hung.get() != hungBefore);
    }

    /**
     * Returns whether the running daemon still has its tunnel device and uses the configured ESP backend. The result is cheap to recompute, because it is needed every second.
     */
    private boolean isWhole() {
        if (whole.getAsBoolean()) {
            return true;
        }
        var running = process();
        if (running == null) {
            return true;
        }
        var process = new DaemonProcess(running.pid());
        try {
            var esp = esp();
            if (wanted != Esp.AUTO && wanted != esp) {
                return false;
            }
            if (esp == Esp.KERNEL) {
                whole = () -> running.isAlive() && process.sees(settings.device());
            } else {
                var tun = process.tun();
                whole = () -> tun != null && tun.device().equals(settings.device()) && tun.stands();
            }
            return whole.getAsBoolean();
        } catch (IOException ended) {
            return false;
        }
    }

    /**
     * Returns true if the daemon is healthy. Otherwise kills the daemon and returns false.
     */
    private boolean isWell(ProcessHandle running) throws IOException {
        if (!isWhole()) {
            if (wanted == Esp.KERNEL && esp() == Esp.USERSPACE) {
                try {
                    xfrm.tryAnother();
                } catch (IOException cannot) {
                    throw noKernel(cannot);
                }
            }
            // On SIGTERM the daemon notifies its peers, which would otherwise need seconds to
            // detect that it is gone.
            running.destroy();
            running.onExit()
                    .completeOnTimeout(running, FAREWELL.toMillis(), TimeUnit.MILLISECONDS)
                    .join();
            end(
                    running,
                    wanted == Esp.AUTO || wanted == esp()
                            ? "lost its tunnel device " + settings.device()
                            : "uses a different ESP backend than ipsec.backend specifies");
            return false;
        }
        var process = new DaemonProcess(running.pid());
        var pulse = process.pulse();
        if (start.answers(PATIENCE)) {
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
                    ("the IKE daemon (pid %d) is running but does not respond; check" + " whether the host is").formatted(running.pid()) + " overloaded");
        }
        hung.incrementAndGet();
        end(running, "stopped responding");
        return false;
    }

    private void end(ProcessHandle running, String why) {
        LOG.atWarn()
                .addKeyValue("pid", running.pid())
                .log("the IKE daemon {}; restarting it", why);
        replaced("the IKE daemon (pid %d) %s".formatted(running.pid(), why));
        silentSince = 0;
        running.destroyForcibly();
        running.onExit().completeOnTimeout(running, 5, TimeUnit.SECONDS).join();
    }

    /**
     * Removes the kernel state left by the previous daemon and selects the ESP backend for the next daemon.
     */
    private Esp prepare() throws IOException {
        if (wanted == Esp.KERNEL || (wanted == Esp.AUTO && esp() != Esp.USERSPACE)) {
            try {
                xfrm.make();
                return Esp.KERNEL;
            } catch (IOException cannot) {
                if (wanted == Esp.KERNEL) {
                    throw noKernel(cannot);
                }
                LOG.atInfo().log("using userspace ESP because kernel ESP is unavailable: {}", cannot.getMessage());
            }
        } else if (esp() == Esp.KERNEL) {
            xfrm.remove();
        }

        TunDevice.require();
        return Esp.USERSPACE;
    }

    private static IOException noKernel(IOException why) {
        return new IOException(
                ("ipsec.backend is set to kernel, but kernel ESP is unavailable" + " (%s); load the modules xfrm_interface, esp4 and esp6, or set" + " ipsec.backend = auto")
                        .formatted(why.getMessage()),
                why);
    }

    /**
     * Kills the daemon if its XFRM states or policies were flushed from the kernel, because the daemon would never notice the loss. Runs an external command.
     */
    synchronized void requireStates() throws IOException {
        var running = esp() == Esp.KERNEL ? process() : null;
        if (running != null && !xfrm.isIntact()) {
            end(running, "lost its XFRM states or policies, for example because of 'ip xfrm flush'");
        }
    }

    private void requireDevice() throws IOException {
        if (!isWhole()) {
            throw new IOException(
                    ("the IKE daemon failed to acquire device %s because another" + " program is using it; stop that program,").formatted(settings.device()) + " or remove the device with 'ip link delete'");
        }
    }

    /**
     * Returns whether a daemon has been started in this directory and not removed since.
     */
    public boolean isInstalled() {
        return Files.exists(settings.configuration());
    }

    /**
     * Stops the daemon and removes its kernel state and configuration, but not its log. The daemon cannot be started again until {@link #allow} is called.
     */
    public synchronized void remove() throws IOException {
        removed = true;
        if (isInstalled()) {
            stop();
            routing.remove();
            Files.delete(settings.configuration());
            served = false;
        }
    }

    /**
     * Allows this daemon, and the daemons that must start before it, to be started again after {@link #remove}.
     */
    synchronized void allow() {
        removed = false;
        if (before != null) {
            before.allow();
        }
    }

    /**
     * Stops the daemon, which tears down all its tunnels. Used for uninstalling and in lab environments.
     */
    public void stop() throws IOException {
        var process = process();
        if (process != null) {
            process.destroy();
            if (process.onExit().completeOnTimeout(process, 5, TimeUnit.SECONDS).join().isAlive()) {
                process.destroyForcibly();
                process.onExit().completeOnTimeout(process, 5, TimeUnit.SECONDS).join();
            }
        }
        if (esp() == Esp.KERNEL) {
            xfrm.remove();
        }

        Files.deleteIfExists(settings.pid());
    }
}

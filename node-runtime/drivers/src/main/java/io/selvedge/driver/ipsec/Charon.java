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
 * The IKE daemon as its own process, that outlives this one: started when it isn't there, adopted
 * when it is. One object for a directory; blocking.
 */
public final class Charon {
    private static final Logger LOG = LoggerFactory.getLogger(Charon.class);

    /** With a daemon that may hang, and has mostly let a call time out before. */
    private static final Duration PATIENCE = Duration.ofMillis(1_500);

    /** For one that is asked to end. */
    private static final Duration FAREWELL = Duration.ofMillis(500);

    /** How long a daemon may be silent that works, or waits for a processor. */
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

    /** How many have hung; and how many of {@link #before}, when this one was last examined. */
    private final AtomicInteger hung = new AtomicInteger();

    private volatile int hungBefore;

    /** Whether one has served, so that another one is a replacement. */
    private volatile boolean served;

    /** Whether the daemon that was seen last has its device still. */
    private volatile BooleanSupplier whole = () -> false;

    public Charon(CharonSettings settings, Esp wanted) {
        this(settings, wanted, null, _ -> {});
    }

    /**
     * @param before of two daemons the one that starts first: the tunnel devices are numbered as
     *     they come
     * @param healed told why a daemon is replaced, or what was put back; on any thread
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

    /** Where the daemon encrypts that was started last; where it is wanted, before any was. */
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
        if (removed) {
            throw new IOException("the IKE daemon is planned no more");
        }
        var inTheWay = examineBefore();
        if (inTheWay != null && !isWhole()) {
            throw inTheWay; // It would be ended, and none could follow it.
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
            replaced("the IKE daemon has ended");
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
     * Why the daemon before it does not run, which keeps this one from starting, and from nothing
     * else.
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

    /** Notes how many packets its children have counted, in and out. */
    void carried(long packets) {
        try {
            batching.count(
                    packets,
                    System.nanoTime() / 1_000_000,
                    () -> esp() == Esp.USERSPACE ? process() : null);
        } catch (IOException noProgram) {
            LOG.atInfo().log("packets are not batched: {}", noProgram.getMessage());
        }
    }

    /** It was heard of by whoever keeps a connection to it. */
    void answered() {
        silentSince = 0;
        served = true;
    }

    private void replaced(String why) {
        served = false;
        healed.accept(why + "; another one takes its place");
    }

    /** Whether to examine it before it is called: what hung the other daemon may have hung both. */
    boolean isSuspect() {
        return !isWhole() || (before != null && before.hung.get() != hungBefore);
    }

    /** Whether the daemon that runs has its device still; cheap, for it is asked every second. */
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

    /** Ends it when it is not. */
    private boolean isWell(ProcessHandle running) throws IOException {
        if (!isWhole()) {
            if (wanted == Esp.KERNEL && esp() == Esp.USERSPACE) {
                try {
                    xfrm.tryAnother();
                } catch (IOException cannot) {
                    throw noKernel(cannot);
                }
            }
            // It tells its peers as it goes, who else take seconds to find that out.
            running.destroy();
            running.onExit()
                    .completeOnTimeout(running, FAREWELL.toMillis(), TimeUnit.MILLISECONDS)
                    .join();
            end(
                    running,
                    wanted == Esp.AUTO || wanted == esp()
                            ? "has lost its device " + settings.device()
                            : "does not encrypt where ipsec.backend says");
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
                    "the IKE daemon, process %d, works but does not answer; is the machine"
                                    .formatted(running.pid())
                            + " overloaded?");
        }
        hung.incrementAndGet();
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

    /**
     * Clears away what the daemon before left in the kernel, and finds where the next one encrypts.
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
                LOG.atInfo().log("ESP is in userspace, for {}", cannot.getMessage());
            }
        } else if (esp() == Esp.KERNEL) {
            xfrm.remove();
        }

        TunDevice.require();
        return Esp.USERSPACE;
    }

    private static IOException noKernel(IOException why) {
        return new IOException(
                "ipsec.backend = kernel, but %s: load the modules xfrm_interface, esp4 and esp6, or write auto"
                        .formatted(why.getMessage()),
                why);
    }

    /**
     * Ends one whose tunnels somebody took from the kernel: it would hold them for ever. Runs a
     * program.
     */
    synchronized void requireStates() throws IOException {
        var running = esp() == Esp.KERNEL ? process() : null;
        if (running != null && !xfrm.isIntact()) {
            end(running, "has lost its states or policies to 'ip xfrm flush', or the like");
        }
    }

    private void requireDevice() throws IOException {
        if (!isWhole()) {
            throw new IOException(
                    "the IKE daemon did not get the device %s, which another program holds: end that,"
                                    .formatted(settings.device())
                            + " or 'ip link delete' it");
        }
    }

    /** Whether one was started, and not removed since. */
    public boolean isInstalled() {
        return Files.exists(settings.configuration());
    }

    /**
     * Stops it, and takes what it has left from the machine, but for its log. Nobody starts it
     * until {@link #allow}.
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

    /** It may start again, and those before it. */
    synchronized void allow() {
        removed = false;
        if (before != null) {
            before.allow();
        }
    }

    /** Ends the daemon and with it all tunnels: for uninstalling and for laboratories. */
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

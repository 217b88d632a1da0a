// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.paths;

import io.selvedge.driver.ChildProcess;
import io.selvedge.driver.CommandRunner;
import io.selvedge.model.IpAddress;
import io.selvedge.paths.ClusterProbe;
import io.selvedge.paths.HealthProbeHistory;
import java.io.IOException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Probes a set of addresses from one local address, using a single fping(8) process. The thread
 * that reads the output also starts the process, and the process exits with that thread, even if
 * the JVM is killed.
 *
 * <p>Each probe sends two packets through the IKE daemons at both ends, which is most of the load
 * on an idle node. Probes are therefore infrequent, and the rate increases after the first lost
 * probe.
 */
public final class FpingProber implements Prober {
    private static final Logger LOG = LoggerFactory.getLogger(FpingProber.class);

    /**
     * The maximum number of probed addresses for which fast mode probes all addresses. With more
     * addresses, fast mode probes only those that are new or recently lost a probe.
     */
    private static final int FAST_ALL_MAX_ADDRESSES = 8;

    /**
     * The address count above which fast health probing is disabled. Otherwise a connector would be
     * constantly busy probing some edge that has lost a packet.
     */
    private static final int FAST_MAX_ADDRESSES = 64;

    /** The time without output after which fping is considered hung and is restarted. */
    private static final long HANG_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(10);

    private static final Pattern TOTAL_LOSS =
            Pattern.compile("([0-9a-f.:]+) +: xmt/rcv/%loss = (\\d+)/0/100%");

    private static final Pattern ROUND_TRIP = Pattern.compile(" bytes, (\\d+(?:\\.\\d+)?) ms");

    /** The factor by which an overloaded host slows down fast health probes to many addresses. */
    private static final int BUSY_SLOWDOWN = 4;

    /**
     * The number of replies after which an address that had lost probes is considered stable again.
     */
    private static final int RECOVERY_REPLIES = 10;

    private final IpAddress source;
    private final int tos;
    private final Purpose purpose;
    private final CommandRunner commands;
    private final Listener listener;
    private final ProbeRate probeRate;
    private final InstantSource wallClock;
    private final Runnable onFastMode = this::wake;
    private SortedSet<IpAddress> watched = new TreeSet<>();
    private SortedSet<IpAddress> alwaysProbed = new TreeSet<>();
    private volatile @Nullable ProbeLoop loop;

    /** The purpose of a prober, which determines its normal probe interval and timeout. */
    public enum Purpose {
        /** Checks that a tunnel is still healthy. Traffic is lost until a failure is detected. */
        PATH(2_000, 250),

        /**
         * Checks each of several connectors frequently, because another connector could take over
         * immediately.
         */
        CONNECTOR(400, 250),

        /** Checks that pod traffic passes, which the probes of the tunnel itself do not show. */
        HEALTH(15_000, 500),
        /** Checks pod traffic within the cloud, where probes use no tunnel and are cheap. */
        IN_CLOUD(500, 400),
        /** Checks a path to a remote cluster on which pod traffic depends, at a constant rate. */
        CLUSTER(ClusterProbe.FAST.periodMillis(), ClusterProbe.TIMEOUT_MILLIS),
        /** Checks any other tunnel to a remote cluster, at a constant rate. */
        IDLE_CLUSTER(ClusterProbe.SLOW.periodMillis(), ClusterProbe.TIMEOUT_MILLIS);

        private final int periodMillis;
        private final int timeoutMillis;

        Purpose(int periodMillis, int timeoutMillis) {
            this.periodMillis = periodMillis;
            this.timeoutMillis = timeoutMillis;
        }

        /**
         * Returns whether each round of probes uses a new fping process, so that firewalls see a
         * new flow. This detects a stateful firewall that passes only established flows and would
         * block a pod's new connections.
         */
        private boolean usesNewProcess() {
            return this == HEALTH;
        }

        private List<String> normalOptions() {
            if (this == IN_CLOUD) {
                // The cloud's CNI can delete the route, and fping reports probes that it could not
                // send only when it exits.
                return List.of(
                        "--count=10", "--period=" + periodMillis, "--timeout=" + timeoutMillis);
            }
            return usesNewProcess()
                    ? List.of("--count=1", "--timeout=" + timeoutMillis)
                    : List.of("--loop", "--period=" + periodMillis, "--timeout=" + timeoutMillis);
        }

        /**
         * Returns the fping options for one burst of fast probes. The timeout is four probe
         * intervals for path probes and five otherwise. A failed direct path thus has two timeouts
         * by the time the relay has replied five times.
         */
        private List<String> fastOptions(int periodMillis) {
            long periods = this == PATH ? 4 : 5;
            return List.of(
                    "--count=" + ProbeRate.BURST_PROBES,
                    "--period=" + periodMillis,
                    "--timeout=" + Math.clamp(periods * periodMillis, 500, 7_500));
        }
    }

    /** Receives the result of each probe. May be called from any thread. */
    public interface Listener {
        void answered(IpAddress address);

        /** Reports a reply with its round-trip time in milliseconds. */
        default void answered(IpAddress address, double millis) {
            answered(address);
        }

        /** Reports that a probe to the address timed out. */
        default void missed(IpAddress address) {}
    }

    /**
     * Creates a prober that sends from {@code source} with the given IP TOS value.
     *
     * @param commands runs fping in the network namespace from which the probes are sent
     * @param probeRate the probe rate shared by the node's probers
     */
    public FpingProber(
            CommandRunner commands,
            IpAddress source,
            int tos,
            Purpose purpose,
            Listener listener,
            ProbeRate probeRate) {
        this(commands, source, tos, purpose, listener, probeRate, InstantSource.system());
    }

    FpingProber(
            CommandRunner commands,
            IpAddress source,
            int tos,
            Purpose purpose,
            Listener listener,
            ProbeRate probeRate,
            InstantSource wallClock) {
        this.commands = commands;
        this.source = source;
        this.tos = tos;
        this.purpose = purpose;
        this.listener = listener;
        this.probeRate = probeRate;
        this.wallClock = wallClock;
        probeRate.addListener(onFastMode);
    }

    private void wake() {
        var running = loop;
        if (running != null && !running.fastTargets().isEmpty()) {
            running.wake();
        }
    }

    @Override
    public synchronized void watch(
            SortedSet<IpAddress> addresses, SortedSet<IpAddress> continuous) {
        if (addresses.equals(watched) && continuous.equals(alwaysProbed)) {
            return;
        }
        var added = new TreeSet<>(addresses);
        added.removeAll(watched);
        continuous.stream().filter(address -> !alwaysProbed.contains(address)).forEach(added::add);
        probeRate.addAddresses(addresses.size() - watched.size());
        watched = new TreeSet<>(addresses);
        alwaysProbed = new TreeSet<>(continuous);
        var old = loop;
        loop = null;
        if (!added.isEmpty()) {
            probeRate.startFastMode();
        }
        if (old != null) {
            old.stop();
            added.addAll(old.suspects);
            added.retainAll(watched);
        }
        if (!watched.isEmpty()) {
            loop = new ProbeLoop(List.copyOf(watched), List.copyOf(alwaysProbed), added);
        }
    }

    @Override
    public synchronized void probeFast(SortedSet<IpAddress> addresses) {
        var running = loop;
        if (running != null) {
            running.suspects.addAll(addresses);
        }
        probeRate.startFastMode();
    }

    @Override
    public void close() {
        probeRate.removeListener(onFastMode);
        watch(new TreeSet<>(), new TreeSet<>());
    }

    /**
     * The probing loop for one set of addresses. Runs one fping process after another, or none
     * while there is nothing to probe.
     */
    private final class ProbeLoop {
        private final List<IpAddress> all;
        private final List<IpAddress> continuous;
        private final Set<IpAddress> answering = new HashSet<>();

        /** The number of lost probes for each address since its last reply. */
        private final Map<IpAddress, Integer> lost = new HashMap<>();

        private final Set<IpAddress> suspects;
        private final Map<IpAddress, Integer> answers = new HashMap<>();

        /** The addresses for which the current fping process has reported a result. */
        private final Set<IpAddress> reported = new HashSet<>();

        private final Set<IpAddress> extended = new HashSet<>();
        private final Thread thread;
        private volatile boolean stopped;
        private volatile boolean woken;
        private volatile @Nullable ChildProcess process;
        private volatile long lastOutputNanos;

        ProbeLoop(List<IpAddress> all, List<IpAddress> continuous, Set<IpAddress> suspects) {
            this.all = all;
            this.continuous = continuous;
            this.suspects = new ConcurrentSkipListSet<>(suspects);
            this.thread = Thread.ofPlatform().daemon().name("prober").start(this::probe);
        }

        void stop() {
            stopped = true;
            wake();
        }

        /**
         * Stops the current fping process, so that the loop re-evaluates what to probe and at which
         * rate.
         */
        void wake() {
            woken = true;
            var running = process;
            if (running != null) {
                running.close();
            }
            LockSupport.unpark(thread);
        }

        private void probe() {
            for (woken = false; !stopped; woken = false) {
                if (!probeRate.isFast() && suspects.stream().anyMatch(this::isUndecided)) {
                    probeRate.startFastMode();
                }
                var fast = probeRate.isFast() ? fastTargets() : List.<IpAddress>of();
                if (fast.isEmpty()) {
                    suspects.clear();
                    answers.clear();
                    extended.clear();
                }
                if (fast.isEmpty() && continuous.isEmpty()) {
                    LockSupport.park(this);
                } else if (!(fast.isEmpty()
                        ? read(purpose.normalOptions(), continuous, false)
                        : read(purpose.fastOptions(fastMillis()), fast, true))) {
                    LockSupport.parkNanos(TimeUnit.SECONDS.toNanos(1));
                } else if (fast.isEmpty() && purpose.usesNewProcess() && !woken) {
                    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(purpose.periodMillis));
                }
            }
        }

        /**
         * Returns whether an address that lost probes needs more fast probes to determine its
         * health. This is the case if it has started to reply again, or if it has lost too few
         * probes to be considered down. Returns true at most once per incident.
         */
        private boolean isUndecided(IpAddress address) {
            boolean undecided =
                    answers.containsKey(address)
                            || lost.getOrDefault(address, 0) < HealthProbeHistory.DOWN_THRESHOLD;
            return undecided && extended.add(address);
        }

        /**
         * Returns the fast probe interval. An overloaded host slows down health probes, because
         * path selection does not depend on them and relayed probes also load a connector.
         */
        private int fastMillis() {
            boolean slowDown =
                    purpose == Purpose.HEALTH
                            && all.size() > FAST_ALL_MAX_ADDRESSES
                            && probeRate.isSlowed();
            return (slowDown ? BUSY_SLOWDOWN : 1) * probeRate.periodMillis();
        }

        /**
         * Returns the addresses to probe at the fast rate. Paths are compared with each other, so
         * path probes always use the same rate for all addresses.
         */
        private List<IpAddress> fastTargets() {
            if (purpose == Purpose.CLUSTER || purpose == Purpose.IDLE_CLUSTER) {
                return List.of();
            }
            return purpose == Purpose.PATH || all.size() <= FAST_ALL_MAX_ADDRESSES
                    ? all
                    : all.size() <= FAST_MAX_ADDRESSES ? List.copyOf(suspects) : List.of();
        }

        /**
         * Runs one fping process and reads its output until it exits or must be replaced. The
         * process is replaced as soon as the node's shared fast mode ends. Reply counts are
         * compared across probers, so one prober that stayed fast would make the others' addresses
         * appear unresponsive.
         *
         * @return false if the process failed or exited by itself without any output
         */
        private boolean read(List<String> options, List<IpAddress> addresses, boolean fastMode) {
            boolean hadOutput = false;
            reported.clear();
            var clock = new ClockStepDetector(wallClock);
            try (var started = ChildProcess.start(commands, command(options, addresses))) {
                process = started;
                lastOutputNanos = System.nanoTime();
                Thread.ofVirtual().name("prober-watch").start(() -> watchdog(started, clock));
                while (!woken && fastMode == shouldProbeFast(fastMode) && !clock.hasStepped()) {
                    var line = started.readLine();
                    if (line == null) {
                        return hadOutput;
                    }
                    hadOutput = true;
                    lastOutputNanos = System.nanoTime();
                    read(line);
                }
                return true;
            } catch (IOException broken) {
                if (woken) {
                    return true;
                }
                LOG.atWarn().setCause(broken).log("fping failed; retrying in one second");
                return false;
            } finally {
                process = null;
            }
        }

        private void watchdog(ChildProcess started, ClockStepDetector clock) {
            while (started.equals(process)) {
                LockSupport.parkNanos(HANG_TIMEOUT_NANOS / 10);
                boolean hung = System.nanoTime() - lastOutputNanos > HANG_TIMEOUT_NANOS;
                if (started.equals(process) && (hung || clock.hasStepped())) {
                    LOG.warn("restarting fping because it is hung or the system clock was changed");
                    started.close();
                }
            }
        }

        /**
         * Returns whether this prober should be probing at the fast rate. The read loop polls this
         * method, because the prober gets no callback for a loss that occurs while fast mode is
         * already active.
         */
        private boolean shouldProbeFast(boolean fastMode) {
            return probeRate.isFast() && (fastMode || !fastTargets().isEmpty());
        }

        private void read(String line) {
            var address = answering(line);
            if (address != null) {
                reported.add(address);
                answering.add(address);
                listener.answered(address, roundTrip(line));
                if (lost.remove(address) != null) {
                    suspects.add(address); // Confirm the recovery with more than one reply.
                    probeRate.startFastMode();
                }
                if (suspects.contains(address)
                        && answers.merge(address, 1, Integer::sum) >= RECOVERY_REPLIES) {
                    suspects.remove(address);
                    answers.remove(address);
                    extended.remove(address);
                }
                return;
            }
            var missed = missed(line);
            if (missed != null) {
                reported.add(missed);
                miss(missed, 1);
            }
            var totalLoss = totalLoss(line);
            if (totalLoss != null && !reported.contains(totalLoss.address())) {
                miss(totalLoss.address(), totalLoss.probes());
            }
        }

        private void miss(IpAddress address, int probes) {
            IntStream.range(0, probes).forEach(_ -> listener.missed(address));
            lost.merge(address, probes, Integer::sum);
            if (answering.remove(address)) {
                suspects.add(address);
                probeRate.startFastMode();
            }
        }

        private List<String> command(List<String> options, List<IpAddress> addresses) {
            var command = new ArrayList<>(List.of("fping"));
            command.addAll(options);
            command.addAll(List.of("--interval=1", "--size=0", "--src=" + source, "--tos=" + tos));
            addresses.forEach(address -> command.add(address.toString()));
            return command;
        }
    }

    /**
     * Returns the address that replied according to a line of fping output, or null if the line is
     * not a reply.
     */
    static @Nullable IpAddress answering(String line) {
        return line.contains(" bytes, ") ? address(line) : null;
    }

    /**
     * Returns the round-trip time in milliseconds from a reply line of fping output, or 0 if the
     * line has none.
     */
    static double roundTrip(String line) {
        var matcher = ROUND_TRIP.matcher(line);
        return matcher.find() ? Double.parseDouble(matcher.group(1)) : 0;
    }

    /** An address and its probe count from an fping(8) summary line that reports 100% loss. */
    record TotalLoss(IpAddress address, int probes) {}

    /**
     * Parses an fping(8) summary line that reports 100% loss, or returns null for any other line.
     * If the kernel cannot send a probe, because of a missing route or a firewall, fping reports
     * the loss only in this summary.
     */
    static @Nullable TotalLoss totalLoss(String line) {
        var summary = TOTAL_LOSS.matcher(line);
        return summary.matches()
                ? new TotalLoss(
                        IpAddress.parse(summary.group(1)), Integer.parseInt(summary.group(2)))
                : null;
    }

    /**
     * Returns the address that timed out according to a line of fping output, or null if the line
     * is not a timeout.
     */
    static @Nullable IpAddress missed(String line) {
        return line.contains(", timed out ") ? address(line) : null;
    }

    private static @Nullable IpAddress address(String line) {
        int end = line.indexOf(" : [");
        if (end <= 0) {
            return null;
        }
        try {
            return IpAddress.parse(line.substring(0, end).strip());
        } catch (IllegalArgumentException notAnAddress) {
            return null;
        }
    }
}

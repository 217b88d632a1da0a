// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.paths;

import io.selvedge.driver.ChildProcess;
import io.selvedge.driver.Commands;
import io.selvedge.model.IpAddress;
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
 * Probes a set of addresses from one local address, using a single fping(8) process. The thread that reads the output also starts the process, and the process exits with that thread, even if the JVM is killed.
 * <p>Each probe sends two packets through the IKE daemons at both ends, which is most of the load on an idle node. Probes are therefore infrequent, and the rate increases after the first lost probe.
 */
public final class FpingProber implements Prober {
    private static final Logger LOG = LoggerFactory.getLogger(FpingProber.class);

    /**
     * The address count up to which all addresses are probed at the fast rate. Above this count, only suspect addresses are.
     */
    private static final int MANY = 8;

    /**
     * The address count above which fast health probing is disabled. Otherwise a connector would be constantly busy probing some edge that has lost a packet.
     */
    private static final int TOO_MANY = 64;

    /**
     * The time without output after which fping is considered hung and is restarted.
     */
    private static final long MUTE_NANOS = TimeUnit.SECONDS.toNanos(10);

    private static final Pattern IN_VAIN =
            Pattern.compile("([0-9a-f.:]+) +: xmt/rcv/%loss = (\\d+)/0/100%");

    private static final Pattern ROUND_TRIP = Pattern.compile(" bytes, (\\d+(?:\\.\\d+)?) ms");

    /**
     * The factor by which an overloaded host slows down fast health probes to many addresses.
     */
    private static final int SPARING = 4;

    /**
     * The number of replies after which an address is no longer suspect.
     */
    private static final int PROVEN = 10;

    private final IpAddress source;
    private final int tos;
    private final Use use;
    private final Commands commands;
    private final Listener listener;
    private final ProbeRate alertness;
    private final InstantSource wall;
    private final Runnable onAlert = this::wake;
    private SortedSet<IpAddress> watched = new TreeSet<>();
    private SortedSet<IpAddress> asked = new TreeSet<>();
    private volatile @Nullable Run run;

    /**
     * The purpose of a prober, which determines its normal probe interval and timeout.
     */
    public enum Use {
        /**
         * Checks that a tunnel is still healthy. Traffic is lost until a failure is detected.
         */
        PATH(2_000, 250),

        /**
         * Checks each of several connectors frequently, because another connector could take over immediately.
         */
        CONNECTOR(400, 250),

        /**
         * Checks that pod traffic passes, which the probes of the tunnel itself do not show.
         */
        HEALTH(15_000, 500),
        /**
         * Checks pod traffic within the cloud, where probes use no tunnel and are cheap.
         */
        NEAR(500, 400);

        private final int periodMillis;
        private final int timeoutMillis;

        Use(int periodMillis, int timeoutMillis) {
            this.periodMillis = periodMillis;
            this.timeoutMillis = timeoutMillis;
        }

        /**
         * Returns whether each round of probes uses a new fping process, so that firewalls see a new flow. This detects a stateful firewall that passes only established flows and would block a pod's new connections.
         */
        private boolean isEachAnew() {
            return this == HEALTH;
        }

        private List<String> pace() {
            return isEachAnew()
                    ? List.of("--count=1", "--timeout=" + timeoutMillis)
                    : List.of("--loop", "--period=" + periodMillis, "--timeout=" + timeoutMillis);
        }

        /**
         * Returns the fping options for one burst of fast probes. For path probes, the timeout is such that two probes have timed out by the time the relay has replied five times.
         */
        private List<String> fast(int periodMillis) {
            long periods = this == PATH ? 4 : 5;
            return List.of(
                    "--count=" + ProbeRate.PROBES,
                    "--period=" + periodMillis,
                    "--timeout=" + Math.clamp(periods * periodMillis, 500, 7_500));
        }
    }

    /**
     * Receives the result of each probe. May be called from any thread.
     */
    public interface Listener {
        void answered(IpAddress address);

        /**
         * Reports a reply with its round-trip time in milliseconds.
         */
        default void answered(IpAddress address, double millis) {
            answered(address);
        }

        /**
         * Reports that a probe to the address timed out.
         */
        default void missed(IpAddress address) {}
    }

    /**
     * Creates a prober that sends from {@code source} with the given IP TOS value.
     * @param commands runs fping in the network namespace from which the probes are sent
     * @param probeRate the probe rate shared by the node's probers
     */
    public FpingProber(
            Commands commands,
            IpAddress source,
            int tos,
            Use use,
            Listener listener,
            ProbeRate alertness) {
        this(commands, source, tos, use, listener, alertness, InstantSource.system());
    }

    FpingProber(
            Commands commands,
            IpAddress source,
            int tos,
            Use use,
            Listener listener,
            ProbeRate alertness,
            InstantSource wall) {
        this.commands = commands;
        this.source = source;
        this.tos = tos;
        this.use = use;
        this.listener = listener;
        this.alertness = alertness;
        this.wall = wall;
        alertness.onAlert(onAlert);
    }

    private void wake() {
        var running = run;
        if (running != null && !running.inDoubt().isEmpty()) {
            running.wake();
        }
    }

    @Override
    public synchronized void watch(SortedSet<IpAddress> addresses, SortedSet<IpAddress> calmly) {
        if (addresses.equals(watched) && calmly.equals(asked)) {
            return;
        }
        var news = new TreeSet<>(addresses);
        news.removeAll(watched);
        calmly.stream().filter(address -> !asked.contains(address)).forEach(news::add);
        alertness.count(addresses.size() - watched.size());
        watched = new TreeSet<>(addresses);
        asked = new TreeSet<>(calmly);
        var old = run;
        run = null;
        if (!news.isEmpty()) {
            alertness.raise();
        }
        if (old != null) {
            old.end();
            news.addAll(old.doubted);
            news.retainAll(watched);
        }
        if (!watched.isEmpty()) {
            run = new Run(List.copyOf(watched), List.copyOf(asked), news);
        }
    }

    @Override
    public synchronized void doubt(SortedSet<IpAddress> addresses) {
        var running = run;
        if (running != null) {
            running.doubted.addAll(addresses);
        }
        alertness.raise();
    }

    @Override
    public void close() {
        alertness.forget(onAlert);
        watch(new TreeSet<>(), new TreeSet<>());
    }

    /**
     * The probing loop for one set of addresses. Runs one fping process after another, or none while there is nothing to probe.
     */
    private final class Run {
        private final List<IpAddress> all;
        private final List<IpAddress> calmly;
        private final Set<IpAddress> answering = new HashSet<>();

        /**
         * The number of lost probes for each address since its last reply.
         */
        private final Map<IpAddress, Integer> lost = new HashMap<>();

        private final Set<IpAddress> doubted;
        private final Map<IpAddress, Integer> answers = new HashMap<>();

        /**
         * The addresses for which the current fping process has reported a result.
         */
        private final Set<IpAddress> told = new HashSet<>();

        private final Set<IpAddress> prolonged = new HashSet<>();
        private final Thread thread;
        private volatile boolean ended;
        private volatile boolean woken;
        private volatile @Nullable ChildProcess process;
        private volatile long heard;

        Run(List<IpAddress> all, List<IpAddress> calmly, Set<IpAddress> doubted) {
            this.all = all;
            this.calmly = calmly;
            this.doubted = new ConcurrentSkipListSet<>(doubted);
            this.thread = Thread.ofPlatform().daemon().name("prober").start(this::probe);
        }

        void end() {
            ended = true;
            wake();
        }

        /**
         * Stops the current fping process, so that the loop re-evaluates what to probe and at which rate.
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
            for (woken = false; !ended; woken = false) {
                if (!alertness.isAlert() && doubted.stream().anyMatch(this::isUndecided)) {
                    alertness.raise();
                }
                var fast = alertness.isAlert() ? inDoubt() : List.<IpAddress>of();
                if (fast.isEmpty()) {
                    doubted.clear();
                    answers.clear();
                    prolonged.clear();
                }
                if (fast.isEmpty() && calmly.isEmpty()) {
                    LockSupport.park(this);
                } else if (!(fast.isEmpty()
                        ? read(use.pace(), calmly, false)
                        : read(use.fast(fastMillis()), fast, true))) {
                    LockSupport.parkNanos(TimeUnit.SECONDS.toNanos(1));
                } else if (fast.isEmpty() && use.isEachAnew() && !woken) {
                    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(use.periodMillis));
                }
            }
        }

        /**
         * Returns whether fast probing should be extended for a suspect address, at most once per incident. This applies if the address replies again but its earlier losses still count, or if it has not lost enough probes to be considered down.
         */
        private boolean isUndecided(IpAddress address) {
            boolean undecided =
                    answers.containsKey(address)
                            || lost.getOrDefault(address, 0) < HealthProbeHistory.MISSED_DEAD;
            return undecided && prolonged.add(address);
        }

        /**
         * Returns the fast probe interval. An overloaded host slows down health probes, because path selection does not depend on them and relayed probes also load a connector.
         */
        private int fastMillis() {
            boolean spares = use == Use.HEALTH && all.size() > MANY && alertness.isSlowed();
            return (spares ? SPARING : 1) * alertness.periodMillis();
        }

        /**
         * Returns the addresses to probe at the fast rate. Paths are compared with each other, so path probes always use the same rate for all addresses.
         */
        private List<IpAddress> inDoubt() {
            return use == Use.PATH || all.size() <= MANY
                    ? all
                    : all.size() <= TOO_MANY ? List.copyOf(doubted) : List.of();
        }

        /**
         * Runs one fping process and reads its output until it exits or must be replaced. All probers leave the fast rate together, because a prober that continued would make the other probers' addresses appear unresponsive.
         * @return false if the process failed or exited by itself without any output
         */
        private boolean read(List<String> pace, List<IpAddress> addresses, boolean hurries) {
            boolean spoke = false;
            told.clear();
            var clock = new ClockStepDetector(wall);
            try (var started = ChildProcess.start(commands, command(pace, addresses))) {
                process = started;
                heard = System.nanoTime();
                Thread.ofVirtual().name("prober-watch").start(() -> watch(started, clock));
                while (!woken && hurries == isHurryDue(hurries) && !clock.wasSet()) {
                    var line = started.readLine();
                    if (line == null) {
                        return spoke;
                    }
                    spoke = true;
                    heard = System.nanoTime();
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

        private void watch(ChildProcess started, ClockStepDetector clock) {
            while (started.equals(process)) {
                LockSupport.parkNanos(MUTE_NANOS / 10);
                boolean mute = System.nanoTime() - heard > MUTE_NANOS;
                if (started.equals(process) && (mute || clock.wasSet())) {
                    LOG.warn("restarting fping because it is hung or the system clock was changed");
                    started.close();
                }
            }
        }

        /**
         * Returns whether this prober should be probing at the fast rate. The read loop polls this method, because a loss during an ongoing burst does not wake the prober.
         */
        private boolean isHurryDue(boolean hurries) {
            return alertness.isAlert() && (hurries || !inDoubt().isEmpty());
        }

        private void read(String line) {
            var address = answering(line);
            if (address != null) {
                told.add(address);
                answering.add(address);
                listener.answered(address, roundTrip(line));
                if (lost.remove(address) != null) {
                    doubted.add(address); // Confirm the recovery with more than one reply.
                    alertness.raise();
                }
                if (doubted.contains(address)
                        && answers.merge(address, 1, Integer::sum) >= PROVEN) {
                    doubted.remove(address);
                    answers.remove(address);
                    prolonged.remove(address);
                }
                return;
            }
            var missed = missed(line);
            if (missed != null) {
                told.add(missed);
                miss(missed, 1);
            }
            var unsent = unsent(line);
            if (unsent != null && !told.contains(unsent.address())) {
                miss(unsent.address(), unsent.probes());
            }
        }

        private void miss(IpAddress address, int probes) {
            IntStream.range(0, probes).forEach(_ -> listener.missed(address));
            lost.merge(address, probes, Integer::sum);
            if (answering.remove(address)) {
                doubted.add(address);
                alertness.raise();
            }
        }

        private List<String> command(List<String> pace, List<IpAddress> addresses) {
            var command = new ArrayList<>(List.of("fping"));
            command.addAll(pace);
            command.addAll(List.of("--interval=1", "--size=0", "--src=" + source, "--tos=" + tos));
            addresses.forEach(address -> command.add(address.toString()));
            return command;
        }
    }

    /**
     * Returns the address that replied according to a line of fping output, or null if the line is not a reply.
     */
    static @Nullable IpAddress answering(String line) {
        return line.contains(" bytes, ") ? address(line) : null;
    }

    /**
     * Returns the round-trip time in milliseconds from a reply line of fping output, or 0 if the line has none.
     */
    static double roundTrip(String line) {
        var said = ROUND_TRIP.matcher(line);
        return said.find() ? Double.parseDouble(said.group(1)) : 0;
    }

    /**
     * An address and its probe count from an fping(8) summary line that reports 100% loss.
     */
    record Unsent(IpAddress address, int probes) {}

    /**
     * Parses an fping(8) summary line that reports 100% loss, or returns null for any other line. If the kernel cannot send a probe, because of a missing route or a firewall, fping reports the loss only in this summary.
     */
    static @Nullable Unsent unsent(String line) {
        var sum = IN_VAIN.matcher(line);
        return sum.matches()
                ? new Unsent(IpAddress.parse(sum.group(1)), Integer.parseInt(sum.group(2)))
                : null;
    }

    /**
     * Returns the address that timed out according to a line of fping output, or null if the line is not a timeout.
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

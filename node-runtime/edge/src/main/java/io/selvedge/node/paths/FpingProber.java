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
 * Probes with one fping(8) process for all addresses, from one of this machine's. The process is
 * started by the thread that reads it and dies with it, also when the JVM is killed.
 *
 * <p>Each probe costs both ends two packets through their IKE daemons, most of what an idle node
 * spends. So probes go seldom, and fast from the first that is missed on.
 */
public final class FpingProber implements Prober {
    private static final Logger LOG = LoggerFactory.getLogger(FpingProber.class);

    /** Of more addresses, only those in doubt are probed fast. */
    private static final int MANY = 8;

    /**
     * Of still more none is: a connector would do nothing but probe whatever edge loses a packet.
     */
    private static final int TOO_MANY = 64;

    /** A program that says nothing for longer hangs, and nobody would know of any tunnel. */
    private static final long MUTE_NANOS = TimeUnit.SECONDS.toNanos(10);

    private static final Pattern IN_VAIN =
            Pattern.compile("([0-9a-f.:]+) +: xmt/rcv/%loss = (\\d+)/0/100%");

    private static final Pattern ROUND_TRIP = Pattern.compile(" bytes, (\\d+(?:\\.\\d+)?) ms");

    /** How many times more rarely a busy machine asks many of pods' way. */
    private static final int SPARING = 4;

    /** Answers that end a doubt. */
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

    /** What is asked, and so how often while all is well. */
    public enum Use {
        /** Whether a tunnel still carries: packets are lost until that is noticed. */
        PATH(2_000, 250),

        /** Whether one of several connectors does: another could carry at once. */
        CONNECTOR(400, 250),

        /** Whether packets of pods pass, beyond what the path's own probes show. */
        HEALTH(15_000, 500),
        /** The same within the cloud, where probes take no tunnel and cost next to nothing. */
        NEAR(500, 400);

        private final int periodMillis;
        private final int timeoutMillis;

        Use(int periodMillis, int timeoutMillis) {
            this.periodMillis = periodMillis;
            this.timeoutMillis = timeoutMillis;
        }

        /**
         * Of pods' way each probe has a process of its own, whose packets no firewall knows yet:
         * one that lets pass only what it knows is closed to a pod that begins to talk.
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
         * For an alert: as many probes as it has time for. Of a path two have timed out by when the
         * relay has answered five times.
         */
        private List<String> fast(int periodMillis) {
            long periods = this == PATH ? 4 : 5;
            return List.of(
                    "--count=" + ProbeRate.PROBES,
                    "--period=" + periodMillis,
                    "--timeout=" + Math.clamp(periods * periodMillis, 500, 7_500));
        }
    }

    /** Told what became of each probe, by any thread. */
    public interface Listener {
        void answered(IpAddress address);

        /** The same, with how long the answer took. */
        default void answered(IpAddress address, double millis) {
            answered(address);
        }

        /** No answer came in time. */
        default void missed(IpAddress address) {}
    }

    /**
     * Probes from {@code source} with a TOS.
     *
     * @param commands run fping where packets are to come from
     * @param alertness of all probers of the node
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

    /** One set of addresses: one process after the other, or none while there is nothing to ask. */
    private final class Run {
        private final List<IpAddress> all;
        private final List<IpAddress> calmly;
        private final Set<IpAddress> answering = new HashSet<>();

        /** How many probes were missed since the last answer. */
        private final Map<IpAddress, Integer> lost = new HashMap<>();

        private final Set<IpAddress> doubted;
        private final Map<IpAddress, Integer> answers = new HashMap<>();

        /** Of whom the process that runs has told anything. */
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

        /** Has it look anew at how things are. */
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
         * Once for each doubt: it answers again, but what was lost before still counts, or it fell
         * silent so late that nobody calls it dead yet.
         */
        private boolean isUndecided(IpAddress address) {
            boolean undecided =
                    answers.containsKey(address)
                            || lost.getOrDefault(address, 0) < HealthProbeHistory.MISSED_DEAD;
            return undecided && prolonged.add(address);
        }

        /** No path hangs on those of pods' way, and by the relay they cost a connector, too. */
        private int fastMillis() {
            boolean spares = use == Use.HEALTH && all.size() > MANY && alertness.isSlowed();
            return (spares ? SPARING : 1) * alertness.periodMillis();
        }

        /** Paths are compared with each other, so all of them are asked at one pace. */
        private List<IpAddress> inDoubt() {
            return use == Use.PATH || all.size() <= MANY
                    ? all
                    : all.size() <= TOO_MANY ? List.copyOf(doubted) : List.of();
        }

        /**
         * Until the process ends; false when it did so without a word, and nobody ended it. All
         * probers stop hurrying at once: one that goes on makes the others' addresses look silent.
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
                LOG.atWarn().setCause(broken).log("fping failed, next try in a second");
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
                    LOG.warn("fping hangs, or the clock was set: another takes its place");
                    started.close();
                }
            }
        }

        /** A miss may come while others are in doubt already; nobody is woken by that. */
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
                    doubted.add(address); // It is back, which is worth more than one answer.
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

    /** The address that a line of fping's says answered, or null. */
    static @Nullable IpAddress answering(String line) {
        return line.contains(" bytes, ") ? address(line) : null;
    }

    /** In milliseconds, of a line that tells of an answer. */
    static double roundTrip(String line) {
        var said = ROUND_TRIP.matcher(line);
        return said.find() ? Double.parseDouble(said.group(1)) : 0;
    }

    /** What fping(8) tells at its end of an address that it got no answer from. */
    record Unsent(IpAddress address, int probes) {}

    /**
     * Of a probe that the kernel takes none of, for there is no route or a firewall is in the way,
     * fping(8) says nothing but that it was in vain, at its end.
     */
    static @Nullable Unsent unsent(String line) {
        var sum = IN_VAIN.matcher(line);
        return sum.matches()
                ? new Unsent(IpAddress.parse(sum.group(1)), Integer.parseInt(sum.group(2)))
                : null;
    }

    /** The address that a line of fping's says did not answer in time, or null. */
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

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ip;

import io.selvedge.driver.ChildProcess;
import io.selvedge.driver.Commands;
import io.selvedge.driver.netlink.Netlink;
import io.selvedge.plan.HostConfig;
import io.selvedge.ratelimit.Rate;
import io.selvedge.ratelimit.Throttle;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntConsumer;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells when anybody took something of ours from the kernel: a device, an address, a route, a rule,
 * an element of the filter; or stopped a device from forwarding, or has a route among ours. By what
 * the kernel says over netlink to ip-monitor(8) and an {@link NftEvent}, of which what this node
 * adds is the most, and no news. Changes that come together are told once, and no more than one a
 * second: whoever is told looks at everything anyway. Where one of the two cannot run, it tells
 * every few seconds, whatever happened.
 */
public final class KernelMonitor implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(KernelMonitor.class);

    /** Long enough for what one command changes, also when several are run in a row. */
    private static final Duration SETTLING = Duration.ofMillis(100);

    private static final Duration PAUSE = Duration.ofSeconds(1);

    /** Between two looks while nobody tells. */
    private static final Duration BLIND = Duration.ofSeconds(5);

    /** What ends sooner is not started again for as long. */
    private static final Duration LIVES = Duration.ofMinutes(2);

    /** The filter's table; our others have names that begin so. */
    private static final String FILTER = "selvedge";

    /** A rule of routing that somebody else adds, which may lead our packets away. */
    static final Pattern FOREIGN_WAY =
            Pattern.compile(
                    "\\d+:\t(?:not )?from (?!.* proto %d\\b).*".formatted(IpBatch.PROTOCOL));

    /** A route or a rule of the table that is the group. */
    static final Pattern LOSS = Pattern.compile("Deleted .* (?:table|lookup) (\\d+)\\b.*");

    private static final List<String> IP =
            List.of("ip", "-o", "monitor", "link", "address", "route", "rule", "netconf");

    private final Commands commands;
    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
    private final List<Runnable> foreignListeners = new CopyOnWriteArrayList<>();
    private final Map<String, Runnable> quotas = new ConcurrentHashMap<>();
    private final Map<String, Runnable> losses = new ConcurrentHashMap<>();
    private final Map<String, IntConsumer> touched = new ConcurrentHashMap<>();
    private final Set<ChildProcess> running = ConcurrentHashMap.newKeySet();
    private final AtomicLong changes = new AtomicLong();
    private final AtomicBoolean due = new AtomicBoolean();
    private volatile long toldAt = System.nanoTime();
    private volatile boolean closed;
    private final AtomicBoolean foreignDue = new AtomicBoolean();
    private final Throttle foreignPace = foreignRuleThrottle();

    /**
     * Listens from now on; to nftables in the network namespace of the caller.
     *
     * @param devices the names of ours
     */
    public KernelMonitor(Commands commands, Set<String> devices) {
        this.commands = commands;
        var ours = ours(devices).asMatchPredicate();
        start("ip-monitor", () -> listenToIp(ours));
        start("nft-monitor", this::listenToNft);
    }

    /**
     * Returns the throttle for changes of foreign rules, which are rare on most hosts and constant
     * on some. It allows 11 notifications five seconds apart, and then one every two minutes.
     */
    static Throttle foreignRuleThrottle() {
        return new Throttle(new Rate(1, 120, 11), new Rate(1, 5, 1));
    }

    /** Lines of {@code ip -o monitor} that say so. */
    static Pattern ours(Set<String> devices) {
        var names =
                Stream.concat(devices.stream(), Stream.of(ProbeNamespace.CABLE))
                        .map(Pattern::quote)
                        .collect(Collectors.joining("|"));
        return Pattern.compile(
                """
                (?x) Deleted\\ (?: \\d+:\\ (?:%1$s)[\\ :@].* | \\d+:\\t.* | .*\\ proto\\ %2$d\\ .* )
                | Deleted\\ \\d+:\\ veth.*\\ master\\ (?:%1$s)\\ .*
                | Deleted\\ \\S+\\ dev\\ (?:%1$s)\\ proto\\ kernel\\ .*
                | \\d+:\\ (?:%1$s)[:@][^<]*<(?![^>]*\\bUP\\b).*
                | \\d+:\\ (?:%1$s):[^<]*<[^>]*BROADCAST[^>]*NOARP.*
                | \\d+:\\ veth[^<]*<(?![^>]*\\bUP\\b).*\\ master\\ (?:%1$s)\\ .*
                | \\d+:\\ (?:%1$s)[:@][^<]*<[^>]*>\\ mtu\\ (?:1[0-3]\\d\\d|\\d{1,3})\\ .*
                | (?!.*\\ proto\\ %2$d\\ ).*\\ table\\ %3$d\\ .*
                | inet6?\\ (?:%1$s|all)\\ .*(?: forwarding\\ off | rp_filter\\ (?:strict|loose) ).*
                """
                        .formatted(names, IpBatch.PROTOCOL, HostConfig.PATH_TABLE));
    }

    /** Runs the listener, in a thread of the monitor's, after changes. */
    public void onChange(Runnable listener) {
        listeners.add(listener);
    }

    /**
     * Runs the listener, likewise, when somebody else's firewall got or lost a rule or a chain, or
     * their routing got a rule: late on a host where that happens all the time.
     */
    public void onForeignRule(Runnable listener) {
        foreignListeners.add(listener);
    }

    /** Runs the listener, likewise, when a quota of the table with this name is used up. */
    public void onUsedUp(String table, Runnable listener) {
        quotas.put(table, listener);
    }

    /**
     * Tells the listener, at once and each time, the netlink port of who changes a table; 0 when
     * somebody may have.
     */
    public void onTouch(String table, IntConsumer listener) {
        touched.put(table, listener);
    }

    /**
     * Runs the listener, at once and each time, when a routing table may have lost a route or its
     * rule.
     */
    public void onLoss(int table, Runnable listener) {
        losses.put(Integer.toString(table), listener);
    }

    /**
     * Sees to it that no program of its own is silent because it was stopped; to be called now and
     * then.
     */
    public void look() {
        running.forEach(ChildProcess::endIfStopped);
    }

    /** Grows whenever devices, addresses or routes of this host may have become others. */
    public long changes() {
        return changes.get();
    }

    private void hear(boolean foreign, boolean loss) {
        if (foreign && foreignDue.compareAndSet(false, true)) {
            long millis = foreignPace.reserve(Instant.EPOCH.plusNanos(System.nanoTime()));
            later(
                    Math.max(SETTLING.toNanos(), Duration.ofMillis(millis).toNanos()),
                    () -> {
                        foreignDue.set(false);
                        if (!closed) {
                            foreignListeners.forEach(Runnable::run);
                        }
                    });
        }

        if (loss) {
            tellSoon();
        }
    }

    @Override
    public void close() {
        closed = true;
        running.forEach(ChildProcess::close);
    }

    /** Tells of the kernel until that cannot be heard any more. */
    private interface Listening {
        void run() throws IOException;
    }

    private void start(String name, Listening listening) {
        Thread.ofPlatform().daemon().name(name).start(() -> stay(name, listening));
    }

    private void stay(String name, Listening listening) {
        long rested = System.nanoTime();
        while (!closed) {
            long started = System.nanoTime();
            if (started - rested >= 0) {
                try {
                    listening.run();
                } catch (IOException broken) {
                    LOG.warn("the kernel is not heard: {}", broken.getMessage());
                }
                if (System.nanoTime() - started < LIVES.toNanos() && !closed) {
                    rested = System.nanoTime() + LIVES.toNanos();
                    LOG.warn("{} ended at once; until it runs, all is looked at every 5 s", name);
                }
            }
            tell();
            losses.values().forEach(Runnable::run);
            touched.values().forEach(listener -> listener.accept(0));
            LockSupport.parkNanos(BLIND.toNanos());
        }
    }

    /** What changed while nobody listened is unknown, so it begins by telling. */
    private void listenToIp(Predicate<String> ours) throws IOException {
        try (var started = ChildProcess.start(commands, IP)) {
            running.add(started);
            tellSoon();
            for (var line = started.readLine(); line != null; line = started.readLine()) {
                changes.incrementAndGet();
                var loss = LOSS.matcher(line);
                if (loss.matches()) {
                    losses.getOrDefault(loss.group(1), () -> {}).run();
                }
                boolean foreign = FOREIGN_WAY.matcher(line).matches();
                hear(foreign, foreign || ours.test(line));
            }
            running.remove(started);
        }
    }

    /** After it was closed, until the kernel's next word. */
    private void listenToNft() throws IOException {
        try (var socket = new Netlink(Netlink.NFTABLES)) {
            tellSoon();
            for (var events = socket.next(); !closed; events = socket.next()) {
                if (events == null) {
                    hear(true, true);
                    touched.values().forEach(listener -> listener.accept(0));
                    LockSupport.parkNanos(SETTLING.toNanos());
                } else {
                    NftEvent.read(events).forEach(this::heed);
                }
            }
        }
    }

    private void heed(NftEvent event) {
        var table = event.table();
        touched.getOrDefault(table, _ -> {}).accept(event.sender());
        switch (event.kind()) {
            case FILLED -> {}
            case RULED -> hear(!table.startsWith(FILTER), table.equals(FILTER));
            case UNRULED, REMOVED ->
                    hear(
                            event.kind() == NftEvent.Kind.UNRULED && !table.startsWith(FILTER),
                            table.equals(FILTER) || table.equals(FILTER + "-hosts"));
            case USED_UP -> quotas.getOrDefault(table, () -> {}).run();
        }
    }

    private void tellSoon() {
        if (due.compareAndSet(false, true)) {
            later(
                    Math.max(SETTLING.toNanos(), toldAt + PAUSE.toNanos() - System.nanoTime()),
                    () -> {
                        toldAt = System.nanoTime();
                        due.set(false);
                        tell();
                    });
        }
    }

    private static void later(long nanos, Runnable news) {
        Thread.ofVirtual()
                .name("kernel-news")
                .start(() -> {
                    LockSupport.parkNanos(nanos);
                    news.run();
                });
    }

    private void tell() {
        changes.incrementAndGet();
        if (!closed) {
            listeners.forEach(Runnable::run);
        }
    }
}

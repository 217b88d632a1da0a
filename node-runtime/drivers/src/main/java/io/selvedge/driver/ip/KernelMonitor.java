// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ip;

import io.selvedge.driver.ChildProcess;
import io.selvedge.driver.CommandRunner;
import io.selvedge.driver.netlink.Netlink;
import io.selvedge.driver.netlink.NetlinkMessage;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.ratelimit.Throttle;
import io.selvedge.ratelimit.TokenBucketRate;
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
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Watches kernel netlink events and notifies listeners when Selvedge's network state may have
 * drifted: a managed device, address, route, rule or nftables element was removed, forwarding was
 * disabled on a device, or a foreign route appeared in the path routing table.
 *
 * <p>Events come from ip-monitor(8) and from nftables ({@link NftEvent}). Most events are additions
 * made by this node and are ignored. Notifications are debounced to at most one per second, because
 * listeners resync everything anyway. While either event source is unavailable, listeners are
 * notified every 5 seconds.
 */
public final class KernelMonitor implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(KernelMonitor.class);

    /**
     * The delay before listeners are notified, which merges the events of several consecutive
     * commands into one notification.
     */
    private static final Duration DEBOUNCE_DELAY = Duration.ofMillis(100);

    private static final Duration MIN_NOTIFY_INTERVAL = Duration.ofSeconds(1);

    /** The interval between notifications while an event source is unavailable. */
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(5);

    /**
     * The minimum time for which a source of kernel events, such as {@code ip monitor}, is expected
     * to run. If it exits sooner, its restart is delayed by this duration to avoid a crash loop.
     */
    private static final Duration MIN_UPTIME = Duration.ofMinutes(2);

    /**
     * The name of the packet filter's nftables table, which is also the name prefix of Selvedge's
     * other tables.
     */
    private static final String FILTER_TABLE = "selvedge";

    /**
     * Matches the {@code ip monitor} line for a new foreign routing rule, which could divert fabric
     * traffic.
     */
    static final Pattern FOREIGN_RULE =
            Pattern.compile(
                    "\\d+:\t(?:not )?from (?!.* proto %d\\b).*".formatted(IpBatch.PROTOCOL));

    /**
     * Matches the {@code ip monitor} line for a deleted route or routing rule. Group 1 is the
     * routing table number.
     */
    static final Pattern TABLE_DELETION =
            Pattern.compile("Deleted .* (?:table|lookup) (\\d+)\\b.*");

    /** Matches the start of the {@code ip monitor} line for a link. Group 1 is its name. */
    private static final Pattern LINK =
            Pattern.compile("(?:Deleted )?\\d+: ([^ :@]+)(?:@\\S+)?: <");

    private static final List<String> IP_MONITOR_COMMAND =
            List.of("ip", "-o", "monitor", "link", "address", "route", "rule", "netconf");

    private final CommandRunner commands;
    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
    private final List<Runnable> foreignListeners = new CopyOnWriteArrayList<>();
    private final Map<String, Runnable> quotaListeners = new ConcurrentHashMap<>();
    private final Map<String, Runnable> routeLossListeners = new ConcurrentHashMap<>();
    private final Map<String, IntConsumer> tableListeners = new ConcurrentHashMap<>();
    private final Set<ChildProcess> running = ConcurrentHashMap.newKeySet();
    private final AtomicLong changes = new AtomicLong();
    private final AtomicLong foreignRuleChanges = new AtomicLong();
    private volatile Consumer<NetlinkMessage> deletedRuleListener = _ -> {};
    private volatile Consumer<String> linkListener = _ -> {};
    private final AtomicBoolean notifyScheduled = new AtomicBoolean();
    private volatile long notifiedAt = System.nanoTime();
    private volatile boolean closed;
    private final AtomicBoolean foreignNotifyScheduled = new AtomicBoolean();
    private final Throttle foreignThrottle = foreignRuleThrottle();

    /**
     * Starts monitoring. Events of nftables are read in the network namespace of the calling
     * thread.
     *
     * @param devices the names of the managed network devices
     */
    public KernelMonitor(CommandRunner commands, Set<String> devices) {
        this.commands = commands;
        var driftFilter = driftFilter(devices).asMatchPredicate();
        start("ip-monitor", () -> listenToIp(driftFilter));
        start("nft-monitor", this::listenToNft);
    }

    /**
     * Returns the rate limiter for notifications that another program has changed routing or
     * firewall rules. Such changes are rare on most hosts but constant on some. The limiter allows
     * a burst of 11 notifications five seconds apart, and then one every two minutes.
     */
    static Throttle foreignRuleThrottle() {
        return new Throttle(new TokenBucketRate(1, 120, 11), new TokenBucketRate(1, 5, 1));
    }

    /**
     * Returns a pattern for the lines of {@code ip -o monitor} that indicate drift of managed
     * devices, addresses, routes or rules.
     */
    static Pattern driftFilter(Set<String> devices) {
        var names =
                Stream.concat(devices.stream(), Stream.of(ProbeNamespace.VETH_NAME))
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
                        .formatted(names, IpBatch.PROTOCOL, HostNetworkSettings.PATH_TABLE));
    }

    /**
     * Registers a listener that runs on a monitor thread when managed kernel state may have
     * drifted.
     */
    public void onChange(Runnable listener) {
        listeners.add(listener);
    }

    /**
     * Registers a listener that runs on a monitor thread when a foreign firewall rule or chain is
     * added or removed, or a foreign routing rule is added. Notifications are throttled on hosts
     * where such changes are frequent.
     */
    public void onForeignRule(Runnable listener) {
        foreignListeners.add(listener);
    }

    /**
     * Registers a listener that runs on a monitor thread when a quota in the named nftables table
     * is depleted.
     */
    public void onQuotaDepleted(String table, Runnable listener) {
        quotaListeners.put(table, listener);
    }

    /**
     * Registers a listener that is called immediately for every change to the named nftables table.
     * The listener receives the netlink port ID of the process that made the change, or 0 if events
     * may have been missed.
     */
    public void onTableChange(String table, IntConsumer listener) {
        tableListeners.put(table, listener);
    }

    /**
     * Registers a listener that runs immediately whenever a routing table may have lost a route or
     * its routing rule.
     */
    public void onRouteLoss(int table, Runnable listener) {
        routeLossListeners.put(Integer.toString(table), listener);
    }

    /**
     * Kills any monitor child process that a signal has suspended, so that it is restarted. Call
     * this periodically.
     */
    public void killSuspendedChildren() {
        running.forEach(ChildProcess::killIfSuspended);
    }

    /**
     * Returns a counter that increases whenever the devices, addresses or routes of this host may
     * have changed.
     */
    public long changes() {
        return changes.get();
    }

    /**
     * Returns a counter that increases with each change that {@link #onForeignRule} reports,
     * without throttling.
     */
    public long foreignRuleChanges() {
        return foreignRuleChanges.get();
    }

    /**
     * Sets the listener that receives each deleted nftables rule, on a monitor thread. The message
     * is valid only during the call.
     */
    public void onRuleDeleted(Consumer<NetlinkMessage> listener) {
        deletedRuleListener = listener;
    }

    /**
     * Sets the listener that immediately receives the name of each link that is added, changed or
     * deleted, on a monitor thread. It receives an empty name if events may have been missed.
     */
    public void onLinkChange(Consumer<String> listener) {
        linkListener = listener;
    }

    private void onEvent(boolean foreign, boolean loss) {
        if (foreign) {
            foreignRuleChanges.incrementAndGet();
        }
        if (foreign && foreignNotifyScheduled.compareAndSet(false, true)) {
            long millis = foreignThrottle.reserve(Instant.EPOCH.plusNanos(System.nanoTime()));
            runAfter(
                    Math.max(DEBOUNCE_DELAY.toNanos(), Duration.ofMillis(millis).toNanos()),
                    () -> {
                        foreignNotifyScheduled.set(false);
                        if (!closed) {
                            foreignListeners.forEach(Runnable::run);
                        }
                    });
        }

        if (loss) {
            scheduleNotify();
        }
    }

    @Override
    public void close() {
        closed = true;
        running.forEach(ChildProcess::close);
    }

    /** A source of kernel events, which dispatches events until it fails or exits. */
    private interface EventSource {
        void run() throws IOException;
    }

    private void start(String name, EventSource source) {
        Thread.ofPlatform().daemon().name(name).start(() -> supervise(name, source));
    }

    private void supervise(String name, EventSource source) {
        long restartAt = System.nanoTime();
        while (!closed) {
            long started = System.nanoTime();
            if (started - restartAt >= 0) {
                try {
                    source.run();
                } catch (IOException broken) {
                    LOG.warn("failed to monitor kernel network events: {}", broken.getMessage());
                }
                if (System.nanoTime() - started < MIN_UPTIME.toNanos() && !closed) {
                    restartAt = System.nanoTime() + MIN_UPTIME.toNanos();
                    LOG.warn(
                            "{} exited shortly after starting; resyncing every 5 s until it"
                                    + " runs again",
                            name);
                }
            }
            notifyListeners();
            routeLossListeners.values().forEach(Runnable::run);
            linkListener.accept("");
            tableListeners.values().forEach(listener -> listener.accept(0));
            LockSupport.parkNanos(POLL_INTERVAL.toNanos());
        }
    }

    /**
     * Reads events from {@code ip monitor}. Notifies the listeners first, because changes may have
     * been missed before the program started.
     */
    private void listenToIp(Predicate<String> driftFilter) throws IOException {
        try (var started = ChildProcess.start(commands, IP_MONITOR_COMMAND)) {
            running.add(started);
            scheduleNotify();
            runAfter(DEBOUNCE_DELAY.toNanos(), () -> linkListener.accept(""));
            for (var line = started.readLine(); line != null; line = started.readLine()) {
                changes.incrementAndGet();
                var link = LINK.matcher(line);
                if (link.lookingAt()) {
                    linkListener.accept(link.group(1));
                }
                var loss = TABLE_DELETION.matcher(line);
                if (loss.matches()) {
                    routeLossListeners.getOrDefault(loss.group(1), () -> {}).run();
                }
                boolean foreign = FOREIGN_RULE.matcher(line).matches();
                onEvent(foreign, foreign || driftFilter.test(line));
            }
            running.remove(started);
        }
    }

    /**
     * Reads nftables events from netlink. After the monitor is closed, this method returns when the
     * next event arrives.
     */
    private void listenToNft() throws IOException {
        try (var socket = new Netlink(Netlink.NFTABLES_GROUP)) {
            scheduleNotify();
            tableListeners.values().forEach(listener -> listener.accept(0));
            for (var events = socket.next(); !closed; events = socket.next()) {
                if (events == null) {
                    onEvent(true, true);
                    tableListeners.values().forEach(listener -> listener.accept(0));
                    LockSupport.parkNanos(DEBOUNCE_DELAY.toNanos());
                } else {
                    NetlinkMessage.all(events).stream()
                            .filter(NftEvent::isRuleDeletion)
                            .forEach(deletedRuleListener);
                    NftEvent.read(events).forEach(this::handleNftEvent);
                }
            }
        }
    }

    private void handleNftEvent(NftEvent event) {
        var table = event.table();
        tableListeners.getOrDefault(table, _ -> {}).accept(event.sender());
        switch (event.kind()) {
            case ELEMENTS_ADDED -> {}
            case RULES_CHANGED ->
                    onEvent(!table.startsWith(FILTER_TABLE), table.equals(FILTER_TABLE));
            case RULES_DELETED, ELEMENTS_DELETED ->
                    onEvent(
                            event.kind() == NftEvent.Kind.RULES_DELETED
                                    && !table.startsWith(FILTER_TABLE),
                            table.equals(FILTER_TABLE) || table.equals(FILTER_TABLE + "-hosts"));
            case QUOTA_DEPLETED -> quotaListeners.getOrDefault(table, () -> {}).run();
        }
    }

    private void scheduleNotify() {
        if (notifyScheduled.compareAndSet(false, true)) {
            runAfter(
                    Math.max(
                            DEBOUNCE_DELAY.toNanos(),
                            notifiedAt + MIN_NOTIFY_INTERVAL.toNanos() - System.nanoTime()),
                    () -> {
                        notifiedAt = System.nanoTime();
                        notifyScheduled.set(false);
                        notifyListeners();
                    });
        }
    }

    private static void runAfter(long nanos, Runnable task) {
        Thread.ofVirtual()
                .name("kernel-events")
                .start(() -> {
                    LockSupport.parkNanos(nanos);
                    task.run();
                });
    }

    private void notifyListeners() {
        changes.incrementAndGet();
        if (!closed) {
            listeners.forEach(Runnable::run);
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ip;

import io.selvedge.driver.netlink.FileDescriptorPoller;
import io.selvedge.driver.netlink.Netlink;
import io.selvedge.driver.netlink.NetlinkMessage;
import io.selvedge.failure.FailureReporter;
import io.selvedge.ratelimit.DualTokenBucketThrottle;
import io.selvedge.ratelimit.TokenBucketRate;
import java.io.IOException;
import java.nio.ByteBuffer;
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
import org.jspecify.annotations.Nullable;

/**
 * Watches kernel netlink events and notifies listeners when Selvedge's network state may have
 * drifted: a managed device, address, route, rule or nftables element was removed, forwarding was
 * disabled on a device, or a foreign route appeared in the path routing table.
 *
 * <p>One thread reads the events of rtnetlink ({@link RoutingEventParser}) and of nftables ({@link
 * NftEvent}). Most events are additions made by this node and are ignored. Notifications are
 * debounced to at most one per second, because listeners resync everything anyway. If events are
 * lost, all listeners are notified. While the sockets cannot be opened, they are notified every 5
 * seconds.
 */
public final class NetlinkChangeMonitor implements AutoCloseable {
  private final FailureReporter failure =
      new FailureReporter("kernel-events", "restart the node agent");

  /**
   * The delay before listeners are notified, which merges the events of several consecutive
   * commands into one notification.
   */
  private static final Duration DEBOUNCE_DELAY = Duration.ofMillis(100);

  private static final Duration MIN_NOTIFY_INTERVAL = Duration.ofSeconds(1);

  /** The interval between notifications while the sockets cannot be opened. */
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(5);

  /**
   * The name of the packet filter's nftables table, which is also the name prefix of Selvedge's
   * other tables.
   */
  private static final String FILTER_TABLE = "selvedge";

  /** The tables that a reconcile pass restores. */
  private static final Set<String> RECONCILED_TABLES =
      Set.of(FILTER_TABLE, FILTER_TABLE + "-hosts", FILTER_TABLE + "-peers");

  private final RoutingEventParser routingEvents;
  private final RoutingEventParser.RoutingListener routingListener = new RoutingHandler();
  private final NetlinkSubscription routing =
      new NetlinkSubscription(
          events -> !NetlinkMessage.all(events).stream().allMatch(this::isTunnelRoute));
  private final NetlinkSubscription nftables =
      new NetlinkSubscription(events -> NftEvent.mentions(events, RECONCILED_TABLES));
  private volatile @Nullable FileDescriptorPoller poller;
  private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
  private final List<Runnable> foreignListeners = new CopyOnWriteArrayList<>();
  private final Map<String, Runnable> quotaListeners = new ConcurrentHashMap<>();
  private final Map<Integer, Runnable> routeLossListeners = new ConcurrentHashMap<>();
  private final Map<String, IntConsumer> tableListeners = new ConcurrentHashMap<>();
  private final AtomicLong changes = new AtomicLong();
  private volatile Runnable counterListener = () -> {};
  private final AtomicLong foreignRuleChanges = new AtomicLong();
  private volatile Consumer<NetlinkMessage> deletedRuleListener = _ -> {};
  private volatile Consumer<String> linkListener = _ -> {};
  private volatile Runnable pathListener = () -> {};
  private final AtomicBoolean hostDrifted = new AtomicBoolean();
  private final AtomicBoolean notifyScheduled = new AtomicBoolean();
  private volatile long notifiedAt = System.nanoTime();
  private volatile boolean closed;
  private final AtomicBoolean foreignNotifyScheduled = new AtomicBoolean();
  private final DualTokenBucketThrottle foreignThrottle;
  private final Duration minNotifyInterval;

  /**
   * Starts monitoring the network namespace of the calling thread.
   *
   * @param devices the names of the managed network devices
   */
  public NetlinkChangeMonitor(Set<String> devices) {
    this(devices, MIN_NOTIFY_INTERVAL, foreignRuleThrottle());
  }

  NetlinkChangeMonitor(
      Set<String> devices, Duration minNotifyInterval, DualTokenBucketThrottle foreignThrottle) {
    this.minNotifyInterval = minNotifyInterval;
    this.foreignThrottle = foreignThrottle;
    routingEvents = new RoutingEventParser(devices);
    Thread.ofPlatform().daemon().name("kernel-monitor").start(this::supervise);
  }

  /**
   * Returns the rate limiter for notifications that another program has changed routing or firewall
   * rules. Such changes are rare on most hosts but constant on some. The limiter allows a burst of
   * 11 notifications five seconds apart, and then one every two minutes.
   */
  static DualTokenBucketThrottle foreignRuleThrottle() {
    return new DualTokenBucketThrottle(
        new TokenBucketRate(1, 120, 11), new TokenBucketRate(1, 5, 1));
  }

  /**
   * Registers a listener that runs on a monitor thread when managed kernel state may have drifted.
   */
  public void onChange(Runnable listener) {
    listeners.add(listener);
  }

  /** Sets the listener that runs instead of {@link #onChange} if only routes of paths were lost. */
  public void onPathRouteLoss(Runnable listener) {
    pathListener = listener;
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
   * Registers a listener that runs on a monitor thread when a quota in the named nftables table is
   * depleted.
   */
  public void onQuotaDepleted(String table, String quota, Runnable listener) {
    quotaListeners.put(table + " " + quota, listener);
  }

  /**
   * Registers a listener that is called immediately for every change to the named nftables table.
   * The listener receives the netlink port ID of the process that made the change, or 0 if events
   * may have been missed.
   */
  public void onTableChange(String table, IntConsumer listener) {
    tableListeners.merge(table, listener, IntConsumer::andThen);
  }

  /**
   * Registers a listener that runs immediately whenever a routing table may have lost a route or
   * its routing rule.
   */
  public void onRouteLoss(int table, Runnable listener) {
    routeLossListeners.put(table, listener);
  }

  /**
   * Returns a number that differs from all earlier results if a link, address, route or routing
   * rule has changed before the call, even if the event has not been read yet.
   */
  public long routingRevision() {
    return routing.revision();
  }

  /**
   * Like {@link #routingRevision}, but ignores the routes that come and go with tunnels, of which a
   * connector has thousands.
   */
  public long hostRevision() {
    return routing.filteredRevision();
  }

  private boolean isTunnelRoute(NetlinkMessage message) {
    return RoutingEventParser.isTunnelRoute(message, routingListener);
  }

  /**
   * Returns a number like {@link #routingRevision} for the nftables tables {@code selvedge}, {@code
   * selvedge-hosts} and {@code selvedge-peers}.
   */
  public long nftablesRevision() {
    return nftables.filteredRevision();
  }

  /**
   * Returns a counter that increases whenever the devices, addresses or routes of this host may
   * have changed. New routes into this node's tunnels do not count.
   */
  public long changes() {
    return changes.get();
  }

  /**
   * Returns a counter that increases with each change that {@link #onForeignRule} reports, without
   * throttling.
   */
  public long foreignRuleChanges() {
    return foreignRuleChanges.get();
  }

  /**
   * Sets the listener that receives each deleted nftables rule, on a monitor thread. The message is
   * valid only during the call.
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

  /**
   * Sets the listener that runs on a monitor thread after each increase of {@link #changes} or
   * {@link #foreignRuleChanges}. It must return quickly.
   */
  public void onCounterChange(Runnable listener) {
    counterListener = listener;
  }

  private void increment(AtomicLong counter) {
    counter.incrementAndGet();
    counterListener.run();
  }

  private void onEvent(boolean foreign, boolean loss) {
    if (foreign) {
      increment(foreignRuleChanges);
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
      reportDrift();
    }
  }

  @Override
  public void close() {
    closed = true;
    var waiting = poller;
    if (waiting != null) {
      waiting.wake();
    }
  }

  private void supervise() {
    while (!closed) {
      try (var waiting = new FileDescriptorPoller();
          var routes = Netlink.routingEvents(RoutingEventParser.GROUPS);
          var tables = new Netlink(Netlink.NFTABLES_GROUP)) {
        poller = waiting;
        routing.attach(routes);
        nftables.attach(tables);
        failure.clear();
        try {
          listen(waiting, routes.descriptor(), tables.descriptor());
        } finally {
          routing.attach(null);
          nftables.attach(null);
        }
      } catch (IOException | RuntimeException broken) {
        failure.occurred("failed to monitor the kernel's network events", broken);
        onRoutingEventsMissed();
        routeLossListeners.values().forEach(Runnable::run);
        onTableEventsMissed();
        LockSupport.parkNanos(POLL_INTERVAL.toNanos());
      }
    }
  }

  /** Reads events until the monitor is closed. Changes before the call count as missed. */
  private void listen(FileDescriptorPoller waiting, int routes, int tables) throws IOException {
    routingEvents.findDevices();
    onRoutingEventsMissed();
    onTableEventsMissed();
    while (!closed) {
      boolean draining = routing.hasOverflowed() || nftables.hasOverflowed();
      var ready = waiting.await(draining ? 0 : FileDescriptorPoller.FOREVER, routes, tables);
      if (ready[0]) {
        onRoutingDatagram(routing.next());
      } else if (routing.endOverflow()) {
        routingEvents.findDevices();
        onRoutingDatagram(null);
      }
      if (ready[1]) {
        onNftDatagram(nftables.next());
      } else if (nftables.endOverflow()) {
        onNftDatagram(null);
      }
    }
  }

  /** Handles a datagram of rtnetlink, or null if events were lost. */
  private void onRoutingDatagram(@Nullable ByteBuffer events) {
    if (events == null) {
      onEvent(true, false);
      onRoutingEventsMissed();
      routeLossListeners.values().forEach(Runnable::run);
    } else {
      NetlinkMessage.all(events).forEach(each -> routingEvents.read(each, routingListener));
    }
  }

  /** Handles a datagram of nftables, or null if events were lost. */
  private void onNftDatagram(@Nullable ByteBuffer events) {
    if (events == null) {
      onEvent(true, true);
      onTableEventsMissed();
    } else {
      NetlinkMessage.all(events).stream()
          .filter(NftEvent::isRuleDeletion)
          .forEach(deletedRuleListener);
      NftEvent.read(events).forEach(this::handleNftEvent);
    }
  }

  private void onRoutingEventsMissed() {
    reportDrift();
    linkListener.accept("");
  }

  private void onTableEventsMissed() {
    tableListeners.values().forEach(listener -> listener.accept(0));
  }

  private final class RoutingHandler implements RoutingEventParser.RoutingListener {
    @Override
    public void onChange() {
      countChange();
    }

    @Override
    public void onDrift() {
      reportDrift();
    }

    @Override
    public void onPathLoss() {
      scheduleNotify();
    }

    @Override
    public void onForeignRule() {
      onEvent(true, false);
    }

    @Override
    public void onLink(String name) {
      linkListener.accept(name);
    }

    @Override
    public void onLoss(int table) {
      routeLossListeners.getOrDefault(table, () -> {}).run();
    }

    @Override
    public boolean isDaemonTable(int table) {
      return routeLossListeners.containsKey(table);
    }
  }

  private void countChange() {
    increment(changes);
  }

  private void handleNftEvent(NftEvent event) {
    var table = event.table();
    tableListeners.getOrDefault(table, _ -> {}).accept(event.sender());
    switch (event.kind()) {
      case ELEMENTS_ADDED -> {}
      case RULES_CHANGED -> onEvent(!table.startsWith(FILTER_TABLE), table.equals(FILTER_TABLE));
      case RULES_DELETED, ELEMENTS_DELETED ->
          onEvent(
              event.kind() == NftEvent.Kind.RULES_DELETED && !table.startsWith(FILTER_TABLE),
              RECONCILED_TABLES.contains(table));
      case QUOTA_DEPLETED ->
          quotaListeners.getOrDefault(table + " " + event.quota(), () -> {}).run();
    }
  }

  private void reportDrift() {
    hostDrifted.set(true);
    scheduleNotify();
  }

  private void scheduleNotify() {
    if (notifyScheduled.compareAndSet(false, true)) {
      runAfter(
          Math.max(
              DEBOUNCE_DELAY.toNanos(),
              notifiedAt + minNotifyInterval.toNanos() - System.nanoTime()),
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
    countChange();
    if (!closed) {
      (hostDrifted.getAndSet(false) ? listeners : List.of(pathListener)).forEach(Runnable::run);
    }
  }
}

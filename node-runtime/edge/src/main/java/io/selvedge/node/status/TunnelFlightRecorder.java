// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.status;

import static io.selvedge.model.EnumNames.lower;

import io.selvedge.paths.IkeSa;
import io.selvedge.paths.IkeSaAndRouteSnapshot;
import io.selvedge.paths.PathHealth;
import io.selvedge.paths.PeerHealth;
import io.selvedge.paths.PeerPath;
import io.selvedge.plan.NodeNetworkPlan;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Records the last few minutes of each tunnel on this node: the actions taken, the state changes
 * and the packet counters. Memory use is bounded to a few kilobytes per peer. Thread-safe.
 */
public final class TunnelFlightRecorder {
  static final int MAX_EVENTS = 40;

  /** The number of packet counter samples per peer, which covers five minutes. */
  static final int MAX_SAMPLES = 30;

  static final long SAMPLE_MILLIS = 10_000;

  /** More than the packets per minute in an idle tunnel, and less than the probes in another. */
  private static final int MAX_IDLE_PACKETS = 60;

  private final LongSupplier millis;
  private final Map<String, TunnelHistory> histories = new HashMap<>();
  private volatile Consumer<String> listener = _ -> {};

  /** A recorded event, with its age in milliseconds. */
  public record Event(long age, String message) {}

  private record EventLine(long at, String message) {}

  private record TunnelSample(long at, long in, long out) {}

  private static final class TunnelHistory {
    private final ArrayDeque<EventLine> lines = new ArrayDeque<>(4);
    private final ArrayDeque<TunnelSample> samples = new ArrayDeque<>(4);

    /**
     * A copy of the events that led to the last tunnel failure. Without the copy, newer events
     * would push them out of the bounded history during a long outage.
     */
    private List<EventLine> beforeFailure = List.of();

    private @Nullable PeerPath path;
    private @Nullable PeerHealth health;

    void add(long at, String message) {
      if (lines.isEmpty() || !lines.getLast().message().equals(message)) {
        lines.add(new EventLine(at, message));
      }
      if (lines.size() > MAX_EVENTS) {
        lines.removeFirst();
      }
    }

    Stream<EventLine> all() {
      return Stream.concat(
          lines.stream(),
          samples.stream()
              .map(each ->
                  new EventLine(
                      each.at(), "packets: %d in, %d out".formatted(each.in(), each.out()))));
    }
  }

  /** Creates a recorder that uses the given monotonic clock, in milliseconds. */
  public TunnelFlightRecorder(LongSupplier millis) {
    this.millis = millis;
  }

  /**
   * Sets the listener that receives the name of each peer whose tunnel fails. The listener must not
   * block.
   */
  public void onFailure(Consumer<String> newListener) {
    listener = newListener;
  }

  /** Records an action on the tunnel to a peer. */
  public synchronized void note(String peer, String message) {
    history(peer).add(millis.getAsLong(), message);
  }

  /**
   * Records the paths and packet counters of the plan's peers, and discards the history of peers
   * that have no path.
   */
  public synchronized void observe(
      NodeNetworkPlan plan, IkeSaAndRouteSnapshot observed, Map<String, PeerPath> paths) {
    long now = millis.getAsLong();

    for (var peer : plan.peers().values()) {
      var path = paths.get(peer.name());
      var history = history(peer.name());
      var before = history.path;
      var ikeSas = observed.with(peer);
      if (history.samples.isEmpty() || now - history.samples.getLast().at() >= SAMPLE_MILLIS) {
        sample(history, ikeSas, now);
      }
      if (path != null && !path.equals(before)) {
        history.path = path;
        history.add(now, description(path, ikeSas));
        if (before != null && isDirect(before) && !isDirect(path) && peer.connection() != null) {
          failed(peer.name(), history);
        }
      }
    }
    if (histories.size() > paths.size()) {
      histories.keySet().retainAll(paths.keySet());
    }
  }

  /** Records a health probe result if it differs from the previous result. */
  public synchronized void observe(PeerHealth health) {
    var history = history(health.peer());
    var before = history.health;
    history.health = health;
    if (before == null
        || before.health() != health.health()
        || !Objects.equals(before.fault(), health.fault())) {
      var fault = health.fault();
      history.add(
          millis.getAsLong(),
          "probes: " + lower(health.health()) + (fault == null ? "" : "; " + fault.text()));
      if (before != null
          && before.health() != PathHealth.DOWN
          && before.health() != PathHealth.UNKNOWN
          && health.health() == PathHealth.DOWN) {
        failed(health.peer(), history);
      }
    }
  }

  /** Returns all recorded events for a peer, oldest first. */
  public synchronized List<Event> of(String peer) {
    var history = histories.get(peer);
    long now = millis.getAsLong();
    return history == null
        ? List.of()
        : Stream.concat(history.beforeFailure.stream(), history.all())
            .distinct()
            .sorted(Comparator.comparingLong(EventLine::at))
            .map(line -> new Event(now - line.at(), line.message()))
            .toList();
  }

  /**
   * Returns whether a tunnel failure is recorded for a peer. Returns false for a peer that is no
   * longer in the plan.
   */
  public synchronized boolean hasFailed(String peer) {
    var history = histories.get(peer);
    return history != null && !history.beforeFailure.isEmpty();
  }

  /** Returns whether a peer's tunnels have had more packets in the last minute than when idle. */
  public synchronized boolean hasTraffic(String peer) {
    var history = histories.get(peer);
    if (history == null) {
      return false;
    }
    long since = millis.getAsLong() - 60_000;
    var counts =
        history.samples.stream()
            .filter(each -> each.at() >= since)
            .mapToLong(each -> each.in() + each.out())
            .summaryStatistics();
    return counts.getCount() > 0 && counts.getMax() - counts.getMin() > MAX_IDLE_PACKETS;
  }

  private void failed(String peer, TunnelHistory history) {
    history.beforeFailure = history.all().toList();
    listener.accept(peer);
  }

  private TunnelHistory history(String peer) {
    return histories.computeIfAbsent(peer, _ -> new TunnelHistory());
  }

  private static void sample(TunnelHistory history, List<IkeSa> ikeSas, long now) {
    var childSas =
        ikeSas.stream()
            .flatMap(each -> Stream.concat(each.children().stream(), each.transit().stream()))
            .toList();
    if (!childSas.isEmpty()) {
      history.samples.add(
          new TunnelSample(
              now,
              childSas.stream().mapToLong(IkeSa.ChildSa::packetsIn).sum(),
              childSas.stream().mapToLong(IkeSa.ChildSa::packetsOut).sum()));
    }
    if (history.samples.size() > MAX_SAMPLES) {
      history.samples.removeFirst();
    }
  }

  private static boolean isDirect(PeerPath path) {
    return path.type() == PeerPath.PathType.DIRECT || path.type() == PeerPath.PathType.LAN;
  }

  private static String description(PeerPath path, List<IkeSa> ikeSas) {
    var description = new StringBuilder("path: ").append(lower(path.type()));
    if (path.details().relay() != null) {
      description.append(" via ").append(path.details().relay());
    }
    if (path.details().standby()) {
      description.append(", standby");
    }
    for (var each : ikeSas) {
      description
          .append("; IKE SA ")
          .append(each.id())
          .append(' ')
          .append(lower(each.state()))
          .append(" with ")
          .append(each.remoteAddress())
          .append(" port ")
          .append(each.remotePort());
    }
    return description.toString();
  }
}

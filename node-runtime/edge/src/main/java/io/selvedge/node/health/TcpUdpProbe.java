// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import io.selvedge.driver.CommandRunner;
import io.selvedge.model.IpAddress;
import io.selvedge.node.health.UnreachablePeer.Kind;
import io.selvedge.paths.PathQuality;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks whether TCP and UDP reach the peers that respond to ping, because a firewall may treat the
 * protocols differently. The checks use a closed port, so the peer's kernel rejects them
 * immediately, and any response counts as success. Not thread-safe. Times are milliseconds on a
 * monotonic clock.
 */
final class TcpUdpProbe {
  /**
   * The interval between two checks of one peer. Checks run in batches of {@link #BATCH_SIZE},
   * because a connector has thousands of peers.
   */
  private static final long INTERVAL_MILLIS = 600_000;

  private static final int BATCH_SIZE = 16;

  /**
   * The interval between checks of a peer that has failed repeatedly, so that a fix is noticed
   * soon. This is also the minimum interval between batches.
   */
  private static final long RETRY_MILLIS = 5_000;

  /**
   * The number of consecutive failed checks required to report a fault. A single check can time out
   * on a busy host.
   */
  private static final int FAILURE_THRESHOLD = 2;

  /** The least timeout of a check, which allows for one SYN retransmission (RFC 6298). */
  private static final int TIMEOUT_MILLIS = 2_000;

  /** The discard port (RFC 863), on which normally no service listens. */
  private static final int PORT = 9;

  private final Map<IpAddress, CheckResult> results = new HashMap<>();
  private long lastBatchAt = DiagnosisQueue.NEVER;
  private long invalidatedAt = DiagnosisQueue.NEVER;

  /**
   * The last check of a peer: the number of consecutive failures, the protocol that failed, and the
   * time of the check.
   */
  private record CheckResult(int failures, @Nullable Kind failedProtocol, long at) {
    static final CheckResult NEVER = new CheckResult(0, null, DiagnosisQueue.NEVER);

    boolean isOutdated(long now) {
      return isUnconfirmed() || now - at > (failures == 0 ? INTERVAL_MILLIS : RETRY_MILLIS);
    }

    /**
     * Returns whether the check has failed but not often enough to report a fault, in which case it
     * is repeated immediately.
     */
    boolean isUnconfirmed() {
      return failures > 0 && failures < FAILURE_THRESHOLD;
    }
  }

  /**
   * Checks the addresses and returns the first protocol that got no response, for each address that
   * failed. Blocks for up to the timeout of the slowest path. Returns an empty map if the namespace
   * cannot be used.
   */
  static Map<IpAddress, Kind> unanswered(
      CommandRunner from, Collection<IpAddress> to, int timeoutMillis) {
    var ports = new ArrayList<PortReachabilityChecker.Port>();
    for (var address : to) {
      ports.add(new PortReachabilityChecker.Port(true, address, PORT));
      ports.add(new PortReachabilityChecker.Port(false, address, PORT));
    }
    var unanswered = new HashMap<IpAddress, Kind>();
    try {
      for (var port :
          PortReachabilityChecker.unanswered(
              from, ports, Math.max(TIMEOUT_MILLIS, timeoutMillis))) {
        unanswered.putIfAbsent(port.address(), port.tcp() ? Kind.TCP : Kind.UDP);
      }
    } catch (IOException unsent) {
      // The probers report a namespace that is missing.
    }
    return unanswered;
  }

  /**
   * Returns the addresses to check now, among those that respond to ping, and discards the results
   * for all other addresses. Addresses that failed before get priority, so that they do not wait
   * for thousands of other checks.
   */
  List<IpAddress> due(Set<IpAddress> pinged, long now) {
    results.keySet().retainAll(pinged);
    if (now - lastBatchAt < RETRY_MILLIS
        && results.values().stream().noneMatch(CheckResult::isUnconfirmed)) {
      return List.of();
    }
    var due =
        pinged.stream()
            .filter(each -> isOutdated(results.getOrDefault(each, CheckResult.NEVER), now))
            .sorted(Comparator.comparingLong(this::checkedAt))
            .toList();
    var retries = due.stream().filter(this::hasFailed).limit(BATCH_SIZE / 2).toList();
    var others = due.stream().filter(each -> !retries.contains(each));
    return Stream.concat(retries.stream(), others).limit(BATCH_SIZE).toList();
  }

  /** Returns whether an address that was checked before is due for another check. */
  boolean hasOutdatedResult(long now) {
    for (var result : results.values()) {
      if (isOutdated(result, now)) {
        return true;
      }
    }
    return false;
  }

  private boolean isOutdated(CheckResult last, long now) {
    return last.isOutdated(now) || last.at() <= invalidatedAt;
  }

  /**
   * Returns whether the last check of the address failed or was invalidated. An urgent check runs
   * soon even on an overloaded host.
   */
  boolean isUrgent(IpAddress address) {
    return checkedAt(address) <= invalidatedAt || hasFailed(address);
  }

  boolean hasFailed(IpAddress address) {
    return results.getOrDefault(address, CheckResult.NEVER).failures() > 0;
  }

  /** Returns the time of the last check of the address, or {@link DiagnosisQueue#NEVER}. */
  long checkedAt(IpAddress address) {
    return results.getOrDefault(address, CheckResult.NEVER).at();
  }

  void storeResults(Collection<IpAddress> checked, Map<IpAddress, Kind> unanswered, long now) {
    lastBatchAt = now;
    for (var each : checked) {
      int before = results.getOrDefault(each, CheckResult.NEVER).failures();
      var failedProtocol = unanswered.get(each);
      results.put(
          each, new CheckResult(failedProtocol == null ? 0 : before + 1, failedProtocol, now));
    }
  }

  /** Returns the protocol that has repeatedly failed for the address, or null if there is none. */
  @Nullable Kind blockedProtocol(IpAddress address, PathQuality path) {
    var last = results.getOrDefault(address, CheckResult.NEVER);
    return last.failures() < FAILURE_THRESHOLD - 1 + path.attempts() ? null : last.failedProtocol();
  }

  /**
   * Invalidates all results, so that all addresses are checked again, starting with the oldest
   * result.
   */
  void invalidate(long now) {
    lastBatchAt = DiagnosisQueue.NEVER;
    invalidatedAt = now;
  }
}

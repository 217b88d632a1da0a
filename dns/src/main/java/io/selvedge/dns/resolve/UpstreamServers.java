// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.resolve;

import io.selvedge.dns.message.DnsQuery;
import io.selvedge.dns.message.DnsQuestion;
import io.selvedge.dns.message.DnsResponse;
import io.selvedge.dns.message.DnsType;
import io.selvedge.dns.message.DomainName;
import io.selvedge.model.EnumNames;
import io.selvedge.plan.service.NodeDnsServerAddresses;
import java.net.InetSocketAddress;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the upstream DNS servers and their health. Must be used only on the responder's thread.
 */
public final class UpstreamServers {
  private static final int FAILURE_THRESHOLD = 2;
  private static final long DOWN_MILLIS = 30_000;
  private static final long LOOP_MILLIS = 60_000;
  private static final long MISSING_MILLIS = 60_000;
  private static final long CHECK_INTERVAL_MILLIS = 10_000;

  /** The number of consecutive answers without EDNS after which EDNS is no longer tried first. */
  private static final int NO_EDNS_THRESHOLD = 3;

  private static final long NO_EDNS_MILLIS = 600_000;

  private final DnsResolverIo io;
  private final Map<InetSocketAddress, Upstream> known = new HashMap<>();
  private Map<DomainName, List<InetSocketAddress>> forwards;
  private List<InetSocketAddress> hostServers = List.of();

  /** The time until which the lack of default upstream servers is reported. */
  private long missingUntil = Long.MIN_VALUE;

  /** The states of an upstream DNS server, from best to worst. */
  public enum State {
    UP,
    /** The server has failed repeatedly and is queried only after the others. */
    DOWN,
    /** The server forwards this node's queries back to this node, so it is not queried. */
    LOOPS;

    @Override
    public String toString() {
      return EnumNames.lower(this);
    }
  }

  /** The state of one upstream DNS server. */
  final class Upstream {
    private final InetSocketAddress address;
    private int failures;
    private long failedAt;
    private long loopsUntil = Long.MIN_VALUE;
    private long probeDue = Long.MIN_VALUE;
    private @Nullable DomainName loopProbe;
    private int answers;
    private int answersWithoutEdns;
    private long noEdnsUntil = Long.MIN_VALUE;
    private long checkDue = Long.MIN_VALUE;

    /** Whether a query has failed since the last answer, so that the server is checked. */
    private boolean suspect;

    private boolean checkFailed;

    /** Whether the last check found that nothing listens at the server's address. */
    private boolean closed;

    private Upstream(InetSocketAddress address) {
      this.address = address;
      // A check of the local stub resolver causes little traffic, and it is often disabled.
      this.suspect =
          address.getAddress().equals(NodeDnsServerAddresses.STUB_RESOLVER.toInetAddress());
    }

    InetSocketAddress address() {
      return address;
    }

    State state() {
      long now = io.millis();
      return now < loopsUntil
          ? State.LOOPS
          : failures >= FAILURE_THRESHOLD && now < failedAt + DOWN_MILLIS ? State.DOWN : State.UP;
    }

    boolean acceptsEdns() {
      return io.millis() >= noEdnsUntil;
    }

    void answered(boolean edns) {
      recovered();
      answersWithoutEdns = edns || !acceptsEdns() ? 0 : answersWithoutEdns + 1;
      if (answersWithoutEdns == NO_EDNS_THRESHOLD) {
        noEdnsUntil = io.millis() + NO_EDNS_MILLIS;
      }
    }

    private void recovered() {
      answers++;
      failures = 0;
      suspect = false;
      checkFailed = false;
      closed = false;
    }

    /**
     * Records an error.
     *
     * @param ofServer whether the error shows a fault of the server and not of one name
     */
    void reportedError(boolean ofServer) {
      suspect = true;
      if (ofServer) {
        failed();
      }
    }

    /**
     * Sends a suspect server a query for the name servers of a zone. The result distinguishes a
     * failing server from a failing name.
     */
    private void check(DomainName zone) {
      if (!suspect || io.millis() < checkDue) {
        return;
      }
      checkDue = io.millis() + CHECK_INTERVAL_MILLIS;
      int id = (int) io.random() & 0xffff;
      var request = new DnsQuery.QuestionWithFlags(new DnsQuestion(zone, DnsType.NS), false, false);
      var query =
          io.sendQuery(
              address,
              false,
              DnsQuery.write(id, request, false),
              bytes -> {
                closed = bytes == null;
                var response = bytes == null ? null : DnsResponse.parse(bytes);
                if (response != null && response.id() == id && response.isAnswer()) {
                  recovered();
                }
              });
      int answersBefore = answers;
      io.schedule(
          UpstreamDnsLookup.TIMEOUT_MILLIS,
          () -> {
            query.cancel();
            if (answers == answersBefore) {
              checkFailed = true;
              failed();
            }
          });
    }

    void failed() {
      suspect = true;
      failures = Math.min(FAILURE_THRESHOLD, failures + 1);
      failedAt = io.millis();
    }

    /**
     * Returns a unique random name for detecting a forwarding loop, or null if the server was
     * checked within the last minute.
     */
    @Nullable DomainName loopProbe(DomainName queryName) {
      if (io.millis() < probeDue) {
        return null;
      }
      probeDue = io.millis() + LOOP_MILLIS;
      loopProbe =
          zoneOf(queryName).prepend(List.of("selvedge-loop-" + Long.toHexString(io.random())));
      return loopProbe;
    }
  }

  UpstreamServers(Map<DomainName, List<InetSocketAddress>> forwards, DnsResolverIo io) {
    this.forwards = forwards;
    this.io = io;
  }

  /** Sets the default upstream servers, which come from the host's resolv.conf. */
  public void hostServers(List<InetSocketAddress> servers) {
    hostServers = List.copyOf(servers);
    known.keySet().retainAll(all());
  }

  /** Sets the upstream servers for specific zones, and returns whether they have changed. */
  boolean forwards(Map<DomainName, List<InetSocketAddress>> desired) {
    boolean changed = !desired.equals(forwards);
    forwards = desired;
    known.keySet().retainAll(all());
    return changed;
  }

  /**
   * Checks the servers that have failed since their last answer. Call this method every few
   * seconds. It sends nothing while all servers work.
   */
  public void checkSuspects() {
    zones().forEach(zone -> configuredFor(zone).forEach(each -> upstream(each).check(zone)));
  }

  /**
   * Returns the zones whose servers have all failed a check, with those servers. The root zone is
   * included without servers if it has none and a query has recently needed one.
   */
  public Map<DomainName, List<InetSocketAddress>> failingZones() {
    var failing = new HashMap<DomainName, List<InetSocketAddress>>();
    for (var zone : zones()) {
      var servers = configuredFor(zone);
      if (servers.isEmpty()
          ? io.millis() < missingUntil
          : servers.stream().allMatch(each -> upstream(each).checkFailed)) {
        failing.put(zone, servers);
      }
    }
    return failing;
  }

  /** Returns whether the last check found that nothing listens at a server's address. */
  public boolean isClosed(InetSocketAddress server) {
    var upstream = known.get(server);
    return upstream != null && upstream.closed;
  }

  private List<DomainName> zones() {
    return Stream.concat(Stream.of(DomainName.ROOT), forwards.keySet().stream())
        .distinct()
        .toList();
  }

  /**
   * Returns the usable upstream servers for a name in their configured order, except that servers
   * that are down come last.
   */
  List<Upstream> of(DomainName name) {
    if (configuredFor(name).isEmpty()) {
      missingUntil = io.millis() + MISSING_MILLIS;
    }
    return configuredFor(name).stream()
        .map(this::upstream)
        .filter(each -> each.state() != State.LOOPS)
        .sorted(Comparator.comparing(Upstream::state))
        .toList();
  }

  /** Returns the addresses of the upstream servers that are configured for a name. */
  public List<InetSocketAddress> configuredFor(DomainName name) {
    return forwards.getOrDefault(zoneOf(name), hostServers);
  }

  /** Returns whether the name is in a zone that has its own upstream servers. */
  boolean hasZoneForward(DomainName name) {
    return !zoneOf(name).equals(DomainName.ROOT);
  }

  /**
   * Returns whether the name is one of this node's loop-detection names. If so, the server to which
   * it was sent is marked as looping.
   */
  boolean detectLoop(DomainName name) {
    for (var each : known.values()) {
      if (name.equals(each.loopProbe)) {
        each.loopsUntil = io.millis() + LOOP_MILLIS;
        return true;
      }
    }
    return false;
  }

  public Map<InetSocketAddress, State> states() {
    var states = new LinkedHashMap<InetSocketAddress, State>();
    all().forEach(each -> states.put(each, upstream(each).state()));
    return states;
  }

  private List<InetSocketAddress> all() {
    return Stream.concat(Stream.of(configuredFor(DomainName.ROOT)), forwards.values().stream())
        .flatMap(List::stream)
        .toList();
  }

  private Upstream upstream(InetSocketAddress address) {
    return known.computeIfAbsent(address, Upstream::new);
  }

  private DomainName zoneOf(DomainName name) {
    return forwards.keySet().stream()
        .filter(name::isIn)
        .max(Comparator.comparingInt(zone -> zone.labels().size()))
        .orElse(DomainName.ROOT);
  }
}

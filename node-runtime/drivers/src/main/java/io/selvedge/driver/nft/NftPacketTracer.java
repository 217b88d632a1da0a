// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.driver.CommandRunner;
import io.selvedge.driver.nft.FirewallDropLog.BlockedTraffic;
import io.selvedge.driver.nft.NftHookCounters.PacketSelector;
import io.selvedge.model.EnumNames;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.plan.IkeWorkerDaemon;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Traces packets through all nftables chains on the host, including foreign chains, to find where
 * they are dropped. It traces packets between selected addresses as well as IKE messages. It uses a
 * temporary table and changes no other table.
 */
public final class NftPacketTracer {

  /** Serializes traces, because they all use the same table. */
  private static final Object TABLE_LOCK = new Object();

  /** The chains that show that a packet has passed all firewalls. */
  private static final String POSTROUTING_CHAIN = "postrouting";

  private static final String DELIVERY_CHAIN = "delivery";
  private static final Duration TRACE_DURATION = Duration.ofMillis(1_500);

  /**
   * The time that nft(8) needs to start listening for trace events, after which packets are sent.
   */
  private static final long MONITOR_STARTUP_NANOS = 200_000_000;

  /**
   * The rule suffix that enables tracing. It is rate-limited because each traced packet produces
   * many lines of output.
   */
  private static final String TRACE_STATEMENT = " limit rate 50/second meta nftrace set 1";

  /**
   * The rules that trace IKE packets but not ESP packets, which are distinguished by the non-ESP
   * marker (RFC 3948).
   */
  private static final List<String> IKE_RULES =
      Stream.of("dport", "sport")
          .flatMap(end ->
              Stream.of(
                  "udp %s 500".formatted(end),
                  "udp %s { 4500, %s, %d } @th,64,32 0"
                      .formatted(end, IkeWorkerDaemon.PORTS, HostNetworkSettings.END_TO_END_PORT)))
          .map(each -> each + TRACE_STATEMENT)
          .toList();

  /**
   * The rule that traces IPv6 neighbor discovery (RFC 4861), which an IP firewall can drop, unlike
   * ARP.
   */
  private static final String NDP_RULE =
      "icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert }" + TRACE_STATEMENT;

  /**
   * Matches one line of {@code nft monitor trace}. The groups are the trace ID, family, table,
   * chain, event type and details.
   */
  private static final Pattern TRACE_LINE =
      Pattern.compile("trace id (\\w+) (\\w+) (\\S+) (\\S+) (packet:|rule|policy) ?(.*)");

  private static final Pattern ADDRESSES = Pattern.compile(" ip6? saddr (\\S+) ip6? daddr (\\S+) ");
  private static final Pattern PORTS = Pattern.compile(" udp sport (\\d+) udp dport (\\d+) ");
  private static final Pattern INPUT_DEVICE = Pattern.compile("\\biif \"([^\"]+)\"");
  private static final Pattern OUTPUT_DEVICE = Pattern.compile("\\boif \"([^\"]+)\"");
  private static final Set<String> IKE_PORTS =
      Stream.concat(
              Stream.of(500, 4500, HostNetworkSettings.END_TO_END_PORT),
              IkeWorkerDaemon.ALL.stream().map(IkeWorkerDaemon::port))
          .map(String::valueOf)
          .collect(Collectors.toSet());

  /** Matches the values of a counter, and the comment that identifies a rule of Selvedge. */
  private static final Pattern RULE_NOISE =
      Pattern.compile(" counter packets \\d+ bytes \\d+| comment \"[0-9a-f]{16}\"");

  /** Matches a rule or a policy that drops. A policy is followed by the packet's mark, if any. */
  private static final Pattern DROP_VERDICT = Pattern.compile("(.*) \\(verdict drop\\)|drop\\b.*");

  private static final Pattern SNAT_VERDICT =
      Pattern.compile("(?i)(.*\\b(?:masquerade|snat)\\b.*) \\(verdict accept\\)");

  private final CommandRunner commands;

  public NftPacketTracer(CommandRunner commands) {
    this.commands = commands;
  }

  /** The netfilter hooks at which firewalls filter. */
  public enum Hook {
    INPUT,
    FORWARD,
    OUTPUT
  }

  /** The traffic from one IP address to another. */
  public record Flow(IpAddress from, IpAddress to) {
    /** Returns the flow in the opposite direction. */
    public Flow reversed() {
      return new Flow(to, from);
    }

    /**
     * Returns the {@code ip route get} command that shows how the kernel routes this flow.
     *
     * @param inputDevice the input device, which is required for forwarded packets; null for
     *     packets that originate on this host
     */
    public String routeGet(@Nullable String inputDevice) {
      return "ip route get %s from %s%s"
          .formatted(to, from, inputDevice == null ? "" : " iif " + inputDevice);
    }

    private String match() {
      return "%1$s saddr %2$s %1$s daddr %3$s".formatted(from.isV6() ? "ip6" : "ip", from, to);
    }

    @Override
    public String toString() {
      return "packets from %s to %s".formatted(from, to);
    }
  }

  /**
   * The nftables chain and rule that dropped a packet.
   *
   * @param table the family and name of the table, in nft(8) syntax, or a {@link
   *     LegacyIptables#table}
   * @param baseChain the base chain through which the packet reached the chain
   * @param cause a description of the rule or chain policy that dropped the packet
   */
  public record Drop(String table, String baseChain, String chain, String cause) {
    private static final String POLICY = "its policy";

    @Override
    public String toString() {
      return "chain %s of table %s (%s)".formatted(chain, table, cause);
    }

    /** Returns whether the packet was dropped in one of Selvedge's own tables. */
    public boolean isManaged() {
      return table.contains(" selvedge");
    }

    boolean isPolicy() {
      return cause.equals(POLICY);
    }
  }

  /**
   * The trace result for one flow, showing how far its packets got on this host.
   *
   * @param seen whether any packet was traced
   * @param tracedByAlarm whether an {@link NftQuotaTrafficDetector} started the trace of a packet
   * @param left whether a packet left through that device or was delivered locally
   * @param inputDevice the input device, or null if the packets originated on this host
   * @param device the output device that was selected, or null if there was none
   * @param dropped the rule that dropped a packet, or null if no packet was dropped
   */
  public record FlowResult(
      boolean seen,
      boolean tracedByAlarm,
      boolean left,
      @Nullable String inputDevice,
      @Nullable String device,
      @Nullable Drop dropped) {
    static final FlowResult NONE = new FlowResult(false, false, false, null, null, null);

    private FlowResult merge(FlowResult other) {
      return new FlowResult(
          seen || other.seen,
          tracedByAlarm || other.tracedByAlarm,
          left || other.left,
          inputDevice == null ? other.inputDevice : inputDevice,
          device == null ? other.device : device,
          dropped == null ? other.dropped : dropped);
    }
  }

  /**
   * The results of a packet trace.
   *
   * @param flows the results for the traced flows other than IKE
   * @param ike the results for IKE messages, including those of foreign IKE daemons
   * @param discovery the rules that dropped IPv6 neighbor discovery, keyed by device
   */
  public record Results(
      Map<Flow, FlowResult> flows, Map<Flow, FlowResult> ike, Map<String, Drop> discovery) {
    /**
     * Returns the flows whose IKE messages were dropped, sorted by address. Messages that
     * Selvedge's IKE rate limit only delayed are excluded.
     */
    public SortedMap<Flow, Drop> droppedIke() {
      var dropped =
          new TreeMap<Flow, Drop>(Comparator.comparing(Flow::from).thenComparing(Flow::to));
      ike.forEach((flow, result) -> {
        var drop = result.dropped();
        if (drop != null && !(drop.isManaged() && drop.chain().equals(IkeRateLimit.DELAY_CHAIN))) {
          dropped.put(flow, drop);
        }
      });
      return dropped;
    }

    /** Returns the drops of some flows by the rules of other programs. */
    public List<BlockedTraffic> blocked(RequiredTraffic traffic, Collection<Flow> selected) {
      var blocked = new ArrayList<BlockedTraffic>();
      for (var flow : selected) {
        var drop = of(flow).dropped();
        if (drop != null && !drop.isManaged()) {
          blocked.add(new BlockedTraffic(traffic, flow, drop));
        }
      }
      return blocked;
    }

    /** Returns the trace result for a flow, which is empty if none of its packets were seen. */
    public FlowResult of(Flow flow) {
      return flows.getOrDefault(flow, FlowResult.NONE);
    }
  }

  /**
   * Traces the given flows and all IKE messages for 1.5 seconds, while {@code sender} generates
   * packets on another thread. Concurrent calls run one after the other, because they share the
   * table.
   */
  public Results trace(Collection<Flow> flows, Runnable sender) throws IOException {
    synchronized (TABLE_LOCK) {
      return traceExclusively(flows.stream().map(Flow::match), sender);
    }
  }

  /** Like {@link #trace}, for the packets of some selectors. */
  public Results traceSelected(Collection<PacketSelector> selectors, Runnable sender)
      throws IOException {
    synchronized (TABLE_LOCK) {
      return traceExclusively(selectors.stream().map(PacketSelector::unchanged), sender);
    }
  }

  private Results traceExclusively(Stream<String> matches, Runnable sender) throws IOException {
    var selected = new ArrayList<>(matches.map(each -> each + TRACE_STATEMENT).toList());
    selected.addAll(IKE_RULES);
    selected.add(NDP_RULE);
    var table =
        NftTable.builder(NftTableName.TRACE)
            .chain("start_trace", selected)
            .baseChain("prerouting", "filter hook prerouting priority -400", "jump start_trace")
            .baseChain("output", "filter hook output priority -400", "jump start_trace")
            // A reply to a masqueraded packet has its final destination only here.
            .baseChain("forward", "filter hook forward priority -400", "jump start_trace")
            .baseChain("input", "filter hook input priority -400")
            .baseChain(POSTROUTING_CHAIN, "filter hook postrouting priority 400")
            .baseChain(DELIVERY_CHAIN, "filter hook input priority 400");
    var withoutIngress = table.build();
    var uplinks = uplinks();
    if (!uplinks.isEmpty()) {
      // Some firewalls drop packets on the uplinks before any other hook.
      table.baseChain(
          "uplink_ingress",
          "filter hook ingress devices = %s priority -500"
              .formatted(NftTable.anonymousSet(uplinks)),
          "jump start_trace");
    }
    try (var nftables = new Nftables(commands)) {
      try {
        nftables.replace(table.build());
      } catch (NftCommand.RejectedScriptException noIngressHook) {
        nftables.replace(withoutIngress);
      }
      try {
        Thread.ofVirtual()
            .name("traced")
            .start(() -> {
              LockSupport.parkNanos(MONITOR_STARTUP_NANOS);
              sender.run();
            });
        return listen(TRACE_DURATION);
      } finally {
        nftables.delete(NftTableName.TRACE);
      }
    }
  }

  /**
   * Collects the trace events that the kernel emits during the given time, regardless of which rule
   * enabled tracing.
   */
  public Results listen(Duration time) throws IOException {
    var lines = new NftCommand(commands).monitorTrace(time);
    var mayDrop = new HashMap<Boolean, Boolean>();
    return read(
        lines, v6 -> mayDrop.computeIfAbsent(v6, _ -> LegacyIptables.mayDrop(commands, v6)));
  }

  /** Returns the quoted names of the devices that have a default route. */
  private Set<String> uplinks() throws IOException {
    var routes = commands.attempt("ip", "route", "show", "default");
    return Pattern.compile(" dev (\\S+)")
        .matcher(routes.stdout())
        .results()
        .map(route -> '"' + route.group(1) + '"')
        .collect(Collectors.toSet());
  }

  /** Accumulates the trace events of one packet. */
  private static final class TracedPacket {
    private final @Nullable Flow flow;
    private final boolean ike;
    private final boolean discovery;
    private final Set<String> visitedChains = new HashSet<>();
    private boolean tracedByAlarm;
    private String baseChain = "";
    private @Nullable String inputDevice;
    private @Nullable String device;
    private @Nullable Drop dropped;

    TracedPacket(String header) {
      var addresses = ADDRESSES.matcher(header);
      flow =
          addresses.find()
              ? new Flow(IpAddress.parse(addresses.group(1)), IpAddress.parse(addresses.group(2)))
              : null;
      discovery = header.contains(" icmpv6 type nd-neighbor-");
      var ports = PORTS.matcher(header);
      // The IKE messages that a connector relays are ordinary flows.
      ike =
          ports.find()
              && !(INPUT_DEVICE.matcher(header).find() && OUTPUT_DEVICE.matcher(header).find())
              && (IKE_PORTS.contains(ports.group(1)) || IKE_PORTS.contains(ports.group(2)));
    }

    void recordDevices(String header) {
      var in = INPUT_DEVICE.matcher(header);
      if (inputDevice == null && in.find()) {
        inputDevice = in.group(1);
      }
      var out = OUTPUT_DEVICE.matcher(header);
      if (out.find()) {
        device = out.group(1);
      }
    }

    /**
     * Returns the effective verdict of a trace line. Foreign SNAT on a tunnel device is reported as
     * a drop, because the tunnel does not accept the rewritten source address.
     */
    String effectiveVerdict(String table, String details) {
      var translates = SNAT_VERDICT.matcher(details);
      boolean tunnelled = device != null && device.startsWith("ipsec");
      return tunnelled && !table.contains(" selvedge") && translates.matches()
          ? translates.group(1) + " (verdict drop)"
          : details;
    }

    boolean hasLeft() {
      return visitedChains.contains(POSTROUTING_CHAIN) || visitedChains.contains(DELIVERY_CHAIN);
    }

    /**
     * Blames iptables-legacy for a packet that has entered a hook and vanished there, because a
     * trace does not show its rules.
     */
    void blameLegacyIptables(Predicate<Boolean> mayDrop) {
      for (var hook : Hook.values()) {
        boolean vanished = dropped == null && visitedChains.contains(EnumNames.lower(hook));
        if (vanished && flow != null && mayDrop.test(flow.from().isV6())) {
          var table = LegacyIptables.table(flow.from().isV6());
          dropped = new Drop(table, hook.name(), hook.name(), "not traced");
        }
      }
    }

    FlowResult result() {
      return new FlowResult(true, tracedByAlarm, hasLeft(), inputDevice, device, dropped);
    }
  }

  static Results read(List<String> lines, Predicate<Boolean> legacyMayDrop) {
    var packets = new LinkedHashMap<String, TracedPacket>();
    for (var line : lines) {
      var match = TRACE_LINE.matcher(line);
      if (match.matches()) {
        var details = match.group(6);
        var packet = packets.computeIfAbsent(match.group(1), _ -> new TracedPacket(details));
        var table = match.group(2) + " " + match.group(3);
        if (match.group(5).equals("packet:")) {
          packet.recordDevices(details);
          packet.baseChain = match.group(4);
        }
        boolean monitor = table.equals(NftTableName.MONITOR.fullName());
        packet.tracedByAlarm |= monitor && details.contains("nftrace");
        if (monitor || table.equals(NftTableName.TRACE.fullName())) {
          packet.visitedChains.add(match.group(4));
        } else if (packet.dropped == null && !match.group(5).equals("packet:")) {
          boolean policy = match.group(5).equals("policy");
          packet.dropped =
              dropped(
                  table,
                  packet.baseChain,
                  match.group(4),
                  policy,
                  packet.effectiveVerdict(table, details));
        }
      }
    }
    var flows = new HashMap<Flow, FlowResult>();
    var ike = new HashMap<Flow, FlowResult>();
    var discovery = new HashMap<String, Drop>();
    // The trace may have ended in the middle of its last packet.
    var last = packets.lastEntry();
    for (var packet : packets.values()) {
      if (!packet.hasLeft() && !packet.equals(last.getValue())) {
        packet.blameLegacyIptables(legacyMayDrop);
      }
      if (packet.discovery) {
        var device = packet.inputDevice == null ? packet.device : packet.inputDevice;
        if (device != null && packet.dropped != null) {
          discovery.put(device, packet.dropped);
        }
      } else if (packet.flow != null) {
        (packet.ike ? ike : flows).merge(packet.flow, packet.result(), FlowResult::merge);
      }
    }
    return new Results(Map.copyOf(flows), Map.copyOf(ike), Map.copyOf(discovery));
  }

  private static @Nullable Drop dropped(
      String table, String baseChain, String chain, boolean policy, String details) {
    var drops = DROP_VERDICT.matcher(details);
    if (!drops.matches()) {
      return null;
    }
    var rule =
        policy ? Drop.POLICY : "rule '" + RULE_NOISE.matcher(drops.group(1)).replaceAll("") + "'";
    return new Drop(table, baseChain, chain, rule);
  }
}

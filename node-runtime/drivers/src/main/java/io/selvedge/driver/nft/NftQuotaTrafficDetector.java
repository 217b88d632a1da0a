// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.driver.CommandRunner;
import io.selvedge.failure.FailureReporter;
import io.selvedge.model.Backoff;
import io.selvedge.model.EnumNames;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.plan.KernelIpResource;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.PacketFilterResource;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Detects pod traffic and signs of packet loss with nftables quotas. The kernel sends a
 * notification when a quota is depleted, so no polling is needed while traffic is healthy.
 *
 * <p>The rules are in the {@link PacketMonitorNftTable}. On a kernel without quota support the
 * alarm is unavailable, and other checks must detect the problem.
 */
public enum NftQuotaTrafficDetector {
  /**
   * Fires when a packet passes a tunnel, unless it is a probe of a tunnel or from a cloud agent, or
   * is exempted by {@link #exemptions}. After it has fired, packets skip its rules until it is
   * armed again.
   */
  TRAFFIC,

  /** Fires when a pod retransmits the SYN of a TCP connection through a tunnel. */
  UNANSWERED,

  /**
   * Fires when this host appears to drop the pings that it should relay from one tunnel to another.
   * The sign is a ping that arrives although the previous ping between the same addresses never
   * left the host. The alarm also covers the probes from cloud agents to edges, which it recognizes
   * by {@link #AGENT_PROBE_BYTES}. Other pings of cloud pods are ignored, because a NetworkPolicy
   * may drop them.
   *
   * <p>Such pings are then traced through nftables until one leaves the host. The trace rule is
   * added only after the alarm fires, because any trace rule adds overhead to every chain on the
   * host.
   */
  UNRELAYED;

  /**
   * The payload size of a cloud agent's probes to edges, in bytes. It results in the IPv4 and IPv6
   * length fields that {@link #UNRELAYED} matches.
   */
  public static final int AGENT_PROBE_BYTES = 5;

  /** Recognizes the health probes in end-to-end tunnels by their size, for IPv4 and IPv6. */
  private static final String END_TO_END_PROBES =
      "udp dport %d udp length { 128, 148 }".formatted(HostNetworkSettings.END_TO_END_PORT);

  private static final String END_TO_END_IKE =
      "udp dport %d @th,64,32 0".formatted(HostNetworkSettings.END_TO_END_PORT);

  /**
   * The timers of an alarm.
   *
   * @param rearmDelay the delay before the alarm's rules are reinstalled, because the program that
   *     deleted them may still be making changes
   * @param minInterval the minimum interval between two alarms. Without it, a pod that repeatedly
   *     connects to a nonexistent destination would trigger the alarm constantly.
   */
  record Timing(Duration rearmDelay, Duration minInterval) {
    static final Timing DEFAULT = new Timing(Duration.ofSeconds(5), Duration.ofSeconds(30));
  }

  /** Returns the name of the alarm's quota, as it appears in the kernel's notifications. */
  public String quota() {
    return EnumNames.lower(this);
  }

  private NftTable table(@Nullable NodeNetworkPlan plan, boolean fired) {
    var table = PacketMonitorNftTable.builder().quota(quota());
    var deplete = "quota name \"%s\"".formatted(quota());
    return (switch (this) {
          case TRAFFIC -> addTrafficChains(table, exemptions(plan), fired, deplete);
          case UNANSWERED ->
              table.chain(
                  "unanswered",
                  "tcp flags & (syn | ack) == syn oifname %s ct status confirmed %s"
                      .formatted(PacketMonitorNftTable.TUNNELS, deplete));
          case UNRELAYED -> addRelayChains(table, fired, deplete);
        })
        .build();
  }

  private static NftTable.Builder addTrafficChains(
      NftTable.Builder table, List<String> exemptions, boolean fired, String deplete) {
    var rules =
        new ArrayList<>(
            List.of(
                "IP dscp 0x05 return",
                "ip6 daddr ff00::/8 return",
                "meta l4proto icmp ip length 33 return",
                "meta l4proto icmpv6 ip6 length 13 return"));
    rules.addAll(exemptions);
    rules.add(deplete);
    var devices = new ArrayList<>(HostNetworkSettings.TUNNEL_DEVICES);
    devices.add(HostNetworkSettings.OVERLAY_DEVICE);
    var jump = NftTable.anonymousSet(devices) + " jump traffic";
    List<String> in = fired ? List.of() : List.of("iifname " + jump);
    return table
        .chain("traffic", rules)
        .chain("traffic_in", in)
        .chain("traffic_out", fired ? List.of() : List.of("oifname " + jump))
        .baseChain("input", "filter hook input priority -400", in);
  }

  private static NftTable.Builder addRelayChains(
      NftTable.Builder table, boolean fired, String deplete) {
    for (int family : List.of(4, 6)) {
      table.set(
          "pending_pings" + family,
          "type ipv%d_addr . ipv%1$d_addr; flags dynamic; timeout 1m; size 1024".formatted(family));
      if (!fired) {
        table.elements("pending_pings" + family, List.of());
      }
    }
    var pings =
        Stream.of(
            "icmp type echo-request iifname %1$s oifname %1$s",
            "icmpv6 type echo-request iifname %1$s oifname %1$s",
            END_TO_END_PROBES + " iifname %1$s oifname %1$s",
            END_TO_END_IKE + " iifname %1$s oifname %1$s",
            "icmp type echo-request ip length 33 oifname %s",
            "icmpv6 type echo-request ip6 length 13 oifname %s",
            "icmp type echo-reply ip length 33 iifname %s ct state established",
            "icmpv6 type echo-reply ip6 length 13 iifname %s ct state established");
    return table
        .chain(
            "unrelayed",
            fired ? List.of("limit rate 10/second meta nftrace set 1") : List.of(deplete))
        .chain(
            "relayed_ping",
            "IP saddr . IP daddr @pending_pingsN jump unrelayed",
            "update @pending_pingsN { IP saddr . IP daddr }")
        .chain(
            "unrelayed_forward",
            pings
                .map(match -> match.formatted(PacketMonitorNftTable.TUNNELS) + " goto relayed_ping")
                .toList())
        .chain(
            "unrelayed_postrouting",
            "udp dport %d delete @pending_pingsN { IP saddr . IP daddr }"
                .formatted(HostNetworkSettings.END_TO_END_PORT),
            "icmp type { echo-request, echo-reply } delete @pending_pings4 { ip saddr . ip daddr }",
            "icmpv6 type { echo-request, echo-reply } delete @pending_pings6 { ip6 saddr . ip6"
                + " daddr }");
  }

  /**
   * Arms the alarm by installing its rules after a short delay.
   *
   * @param plan supplies the current plan, or null, each time that the rules are installed
   * @param listener runs on its own thread when the alarm fires; the quota is not reset until the
   *     listener returns
   */
  public ArmedAlarm arm(
      CommandRunner commands, Supplier<@Nullable NodeNetworkPlan> plan, Runnable listener) {
    return arm(commands, plan, Timing.DEFAULT, listener);
  }

  /** Returns the rules that exempt the agent's own traffic and that of the probe pod. */
  private static List<String> exemptions(@Nullable NodeNetworkPlan plan) {
    var rules = new ArrayList<String>();
    if (plan == null) {
      return rules;
    }
    for (var planned : plan.filter().values()) {
      if (planned.resource() instanceof PacketFilterResource.FabricCidr(var cidr)) {
        rules.add(
            NftTable.forFamily("IP saddr %s IP daddr %1$s return".formatted(cidr), cidr.isV6()));
      }
    }
    for (var planned : plan.ip().values()) {
      if (planned.resource() instanceof KernelIpResource.ProbeNetns(_, var cidrs)) {
        for (var cidr : cidrs) {
          for (var side : List.of("saddr", "daddr")) {
            rules.add(
                NftTable.forFamily(
                    "IP %s %s return".formatted(side, cidr.probeAddress()), cidr.isV6()));
          }
        }
      }
    }
    return rules;
  }

  ArmedAlarm arm(
      CommandRunner commands,
      Supplier<@Nullable NodeNetworkPlan> plan,
      Timing timing,
      Runnable listener) {
    var armed = new ArmedAlarm(commands, plan, timing, listener);
    armed.rearm();
    return armed;
  }

  /** A quota alarm that has been armed on a host. Thread-safe. */
  public final class ArmedAlarm {
    private final FailureReporter failure = new FailureReporter("traffic-alarm", "");
    private final CommandRunner commands;
    private final Supplier<@Nullable NodeNetworkPlan> plan;
    private final Timing timing;
    private final Runnable listener;
    private final AtomicBoolean rearmScheduled = new AtomicBoolean();
    private final AtomicBoolean firing = new AtomicBoolean();
    private final AtomicBoolean verifyScheduled = new AtomicBoolean();
    private @Nullable NftTable written;
    private volatile boolean installed;
    private volatile Backoff retry = Backoff.between(Duration.ofSeconds(1), Duration.ofHours(1));
    private volatile long nextArmAt = System.nanoTime();

    private ArmedAlarm(
        CommandRunner commands,
        Supplier<@Nullable NodeNetworkPlan> plan,
        Timing timing,
        Runnable listener) {
      this.commands = commands;
      this.plan = plan;
      this.timing = timing;
      this.listener = listener;
    }

    /** Fires the alarm. Call this when the kernel reports that the alarm's quota is depleted. */
    public void fire() {
      if (firing.compareAndSet(false, true)) {
        Thread.ofVirtual().name("alarm-" + quota()).start(this::runListener);
      }
    }

    /**
     * Rearms the alarm if its rules are gone. Call this after every change of the shared table,
     * which another observer may have replaced. Does not block.
     */
    public void verify() {
      if (verifyScheduled.compareAndSet(false, true)) {
        Thread.ofVirtual()
            .name("alarm-" + quota())
            .start(() -> {
              LockSupport.parkNanos(timing.rearmDelay().toNanos());
              verifyScheduled.set(false);
              if (!isIntact()) {
                installed = false;
                rearm();
              }
            });
      }
    }

    private synchronized boolean isIntact() {
      try (var nftables = new Nftables(commands)) {
        return written == null || nftables.isInstalled(written);
      } catch (IOException unreadable) {
        return false;
      }
    }

    /** Returns whether the alarm's rules were installed, and are not known to be lost. */
    public boolean isInstalled() {
      return installed;
    }

    private void runListener() {
      try {
        if (NftQuotaTrafficDetector.this == UNRELAYED) {
          install(true);
        }
        listener.run();
        if (NftQuotaTrafficDetector.this == TRAFFIC) {
          install(true);
        }
      } finally {
        firing.set(false);
        rearm();
      }
    }

    /**
     * Schedules the alarm's rules to be reinstalled, for example because another program may have
     * deleted them.
     */
    public void rearm() {
      if (rearmScheduled.compareAndSet(false, true)) {
        long delayNanos = Math.max(nextArmAt - System.nanoTime(), timing.rearmDelay().toNanos());
        Thread.ofVirtual()
            .name("alarm-" + quota())
            .start(() -> {
              LockSupport.parkNanos(delayNanos);
              nextArmAt = System.nanoTime() + timing.minInterval().toNanos();
              rearmScheduled.set(false);
              if (!firing.get()) {
                installed = install(false);
                retry = installed ? retry.reset() : retry.doubled();
                if (!installed) {
                  nextArmAt = System.nanoTime() + retry.pause().toNanos();
                  rearm();
                }
              }
            });
      }
    }

    private synchronized boolean install(boolean fired) {
      try (var nftables = new Nftables(commands)) {
        written = table(plan.get(), fired);
        nftables.install(written);
        if (!fired) {
          nftables.resetQuota(NftTableName.MONITOR, quota());
        }
        failure.clear();
        return true;
      } catch (IOException failed) {
        failure.retrying("failed to install the nftables rules of the alarm " + quota(), failed);
        return false;
      }
    }
  }
}

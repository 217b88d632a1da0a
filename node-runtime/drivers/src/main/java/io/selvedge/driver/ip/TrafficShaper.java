// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ip;

import static io.selvedge.plan.HostNetworkSettings.DIRECT_DEVICE;
import static io.selvedge.plan.HostNetworkSettings.END_TO_END_DEVICE;
import static io.selvedge.plan.HostNetworkSettings.RELAY_DEVICE;
import static io.selvedge.plan.HostNetworkSettings.SHAPER_DEVICE;

import io.selvedge.driver.CommandRunner;
import io.selvedge.driver.HostConfigDriver;
import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.HostNetworkResource;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.plan.HostResourceDiff;
import io.selvedge.plan.PlannedHostResource;
import io.selvedge.plan.UnreadableHostResource;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * Shapes tunnel traffic with tc(8). Filters on the tunnel devices pass packets through one IFB
 * device before their encryption. The pod and the flow are still visible there, all IKE daemons and
 * ESP backends share one rate, and the host's own devices stay unchanged.
 *
 * <p>The IFB device has four levels of queueing disciplines:
 *
 * <ol>
 *   <li>A TBF without a real limit splits GSO packets. One of them would occupy a slow link for a
 *       long time, and would block the next level permanently if it exceeded a lowered burst size.
 *   <li>A second TBF limits the rate.
 *   <li>An HTB without limits serves one class for each last byte of the source address in turn.
 *       Its handle equals the priority of control packets, which it therefore sends first.
 *   <li>Each class has an fq_codel (RFC 8290), or a FIFO if the kernel lacks that.
 * </ol>
 */
public final class TrafficShaper implements HostConfigDriver<TrafficShaper.Script> {
  /** The devices with filters, in the order in which they are installed. */
  public static final List<String> DEVICES =
      List.of(SHAPER_DEVICE, RELAY_DEVICE, DIRECT_DEVICE, END_TO_END_DEVICE);

  /** The bytes that a packet gains on a relayed path: two layers of ESP in UDP, and Ethernet. */
  public static final int OVERHEAD = 150;

  private static final Pattern FINGERPRINT = Pattern.compile("match (\\w+)/ffffffff at 9000");

  private final CommandRunner commands;

  /** Whether the host is known to have no shaping, so that a pass need not run tc. */
  private boolean absent;

  /** The commands of tc that configure one device. */
  public record Script(String device, String lines) implements HostNetworkResource {
    @Override
    public String key() {
      return device + " shaping " + fingerprint();
    }

    private String fingerprint() {
      return "%08x".formatted(lines.hashCode());
    }
  }

  public TrafficShaper(CommandRunner commands) {
    this.commands = commands;
  }

  /**
   * Returns the queues of the IFB device.
   *
   * @param own the node's fabric address
   * @param rate the initial rate in bits per second
   * @param fifoBytes the limit of each pod's queue on a kernel without fq_codel
   */
  public static Script queues(IpAddress own, long rate, long fifoBytes) {
    var filter = filter("add", SHAPER_DEVICE);
    var lines =
        new StringBuilder(
            """
            qdisc add dev DEV root handle 1: tbf rate 1tbit burst 2000 limit 1m
            qdisc add dev DEV %s
            qdisc add dev DEV parent 2:1 handle 5e1e: htb default 1100 direct_qlen 256
            %shandle 1: u32 divisor 256
            """
                .formatted(limit(rate), filter));
    for (int id = 0x1000; id <= 0x1100; id++) { // The last class is for the node itself.
      lines.append(
          """
          class add dev DEV parent 5e1e: classid 5e1e:%x htb rate 1tbit burst 9m cburst 9m quantum 1500
          qdisc add dev DEV parent 5e1e:%1$x bfifo limit %d
          """
              .formatted(id, fifoBytes));
      if (id < 0x1100) {
        lines.append(
            "%su32 ht 1:%x: match u32 0 0 flowid 5e1e:%x\n".formatted(filter, id & 0xff, id));
      }
    }
    // The overlay between clusters has a UDP and a VXLAN-GPE header before the pod's packet.
    int inner = (own.isV6() ? 40 : 20) + 16;
    lines.append(
        """
        %1$s %2$s match u8 0x40 0xf0 at %3$d hashkey mask 0xff at %4$d link 1:
        %1$s %2$s hashkey mask 0xff at %5$d link 1:
        %1$s %6$s flowid 5e1e:1100
        %1$s match u8 0x40 0xf0 at 0 hashkey mask 0xff at 12 link 1:
        %1$s match u32 0 0 hashkey mask 0xff at 20 link 1:
        """
            .formatted(
                filter + "u32",
                udp(own, HostNetworkSettings.OVERLAY_PORT),
                inner,
                inner + 12,
                inner + 20,
                match("src", own.asCidr())));
    return new Script(SHAPER_DEVICE, lines.toString().replace("DEV", SHAPER_DEVICE));
  }

  /**
   * Returns the filters of a tunnel device. They skip the outer packets of the node's end-to-end
   * tunnels, which have been shaped before their first encryption. They also skip its ICMP probes,
   * which must measure only the queue of the link.
   *
   * @param exempt the destinations that are not reached through the uplink
   */
  public static Script redirect(String device, IpAddress own, Collection<Cidr> exempt) {
    var filter = filter("add", device) + "u32 ";
    var lines = new StringBuilder("qdisc replace dev " + device + " clsact\n");
    lines.append(filter + udp(own, HostNetworkSettings.END_TO_END_PORT) + " flowid :1\n");
    lines.append(filter + from(own, own.isV6() ? 58 : 1) + " flowid :1\n");
    exempt.forEach(prefix -> lines.append(filter + match("dst", prefix) + " flowid :1\n"));
    lines.append(
        filter + "match u32 0 0 action mirred egress redirect dev " + SHAPER_DEVICE + "\n");
    return new Script(device, lines.toString());
  }

  /** Changes the bits per second on the uplink, and keeps the queued packets. Thread-safe. */
  public void setRate(long rate) throws IOException {
    tc("qdisc change dev " + SHAPER_DEVICE + " " + limit(rate));
  }

  @Override
  public String name() {
    return "tc";
  }

  @Override
  public List<HostNetworkResource> observe() throws IOException {
    var found = new ArrayList<HostNetworkResource>();
    var link = commands.attempt("ip", "link", "show", SHAPER_DEVICE).stdout();
    for (var device : DEVICES) {
      var filters = attemptTc(filter("show", device)).stdout();
      var fingerprint = FINGERPRINT.matcher(filters);
      // A filter drops all packets while its IFB device is down, or after that was deleted.
      boolean works = link.contains(",UP") && !filters.contains("device *") && fingerprint.find();
      if (!(device.equals(SHAPER_DEVICE) ? link : filters).isBlank()) {
        found.add(
            new UnreadableHostResource(
                device + " shaping " + (works ? fingerprint.group(1) : "unknown")));
      }
    }
    absent = found.isEmpty();
    return found;
  }

  /** Omits the tunnel devices that do not exist, because their daemons start on demand. */
  @Override
  public HostResourceDiff<Script> diff(SortedMap<String, PlannedHostResource<Script>> desired)
      throws IOException {
    if (absent && desired.isEmpty()) {
      return HostResourceDiff.between(List.of(), desired);
    }
    var devices = commands.call(DeviceCounters::read);
    devices.put(SHAPER_DEVICE, DeviceCounters.ZERO);
    var possible = new TreeMap<>(desired);
    possible.values().removeIf(each -> !devices.containsKey(each.resource().device()));
    return HostResourceDiff.between(observe(), possible);
  }

  /** Removes first, so that packets pass unshaped during a change and after a failure. */
  @Override
  public void apply(HostResourceDiff<Script> diff) throws IOException {
    absent = false;
    var added = diff.added(Script.class);
    for (var stale : diff.remove().reversed()) {
      var device = stale.key().split(" ", -1)[0];
      if (!device.equals(SHAPER_DEVICE)) {
        tc(filter("del", device)); // Other programs may use the qdisc clsact too.
      } else if (added.stream().noneMatch(each -> each.device().equals(device))) {
        commands.run("", "ip", "link", "del", device);
      }
    }
    for (var script : added) {
      var lines = script.lines();
      if (script.device().equals(SHAPER_DEVICE)) {
        var _ = attemptTc("qdisc del dev " + SHAPER_DEVICE + " root");
        if (diff.remove().stream().noneMatch(each -> each.key().startsWith(SHAPER_DEVICE))) {
          commands.run("", "ip", "link", "add", SHAPER_DEVICE, "type", "ifb");
          var _ = commands.attempt("ip", "link", "set", SHAPER_DEVICE, "addrgenmode", "none");
        }
        commands.run("", "ip", "link", "set", SHAPER_DEVICE, "up");
        if (attemptTc("qdisc add dev " + SHAPER_DEVICE + " root fq_codel").exit() == 0) {
          tc("qdisc del dev " + SHAPER_DEVICE + " root");
          lines = lines.replaceAll("bfifo.*", "fq_codel flows 128 limit 500 target 10ms");
        }
      }
      // The last filter matches no packet, and stores the fingerprint in the kernel.
      tc(
          "%s%su32 match u32 0x%s 0xffffffff at 9000"
              .formatted(lines, filter("add", script.device()), script.fingerprint()));
    }
  }

  /** The burst of 2 ms compensates for late timers. */
  private static String limit(long rate) {
    return "parent 1:1 handle 2: tbf rate %dbit overhead %d burst %d limit 1m"
        .formatted(rate, OVERHEAD, 2_400 + rate / 4_000);
  }

  private static String filter(String verb, String device) {
    return "filter %s dev %s %s protocol all prio 24094 "
        .formatted(verb, device, device.equals(SHAPER_DEVICE) ? "parent 5e1e:" : "egress");
  }

  private static String match(String side, Cidr prefix) {
    return (prefix.isV6()
            ? "match u8 0x60 0xf0 at 0 match ip6 "
            : "match u8 0x40 0xf0 at 0 match ip ")
        + side
        + " "
        + prefix;
  }

  private static String udp(IpAddress source, int port) {
    return "%s match u16 %d 0xffff at %d"
        .formatted(from(source, 17), port, source.isV6() ? 42 : 22);
  }

  private static String from(IpAddress source, int protocol) {
    return "%s match u8 %d 0xff at %d"
        .formatted(match("src", source.asCidr()), protocol, source.isV6() ? 6 : 9);
  }

  private void tc(String lines) throws IOException {
    commands.run(lines + "\n", "tc", "-batch", "-");
  }

  private CommandRunner.Output attemptTc(String line) throws IOException {
    return commands.attempt(("tc " + line).split(" "));
  }
}

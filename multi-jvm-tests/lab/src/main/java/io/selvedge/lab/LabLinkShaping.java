// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import io.selvedge.cli.support.ExitCode;
import io.selvedge.disk.AtomicFile;
import io.selvedge.sim.link.LinkProfile;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * Shapes the links of a lab without netem. A link is named {@code SITE} for the site's connection
 * to the WAN, {@code NODE} for the node's connection to its LAN, or {@code NODE/DEVICE} for another
 * veth device that leads to a gateway. At each end, an nftables rule diverts the outgoing IP
 * packets through a {@link LinkShaper}.
 */
public final class LabLinkShaping {
  private static final String DEFAULT_DEVICE = "eth0";

  /** The mark of packets that have passed the shaper. The veth device clears it. */
  private static final String SHAPED = "0x5a9e0000";

  /** Matches the index and the name of a veth device, and the index and namespace of its peer. */
  private static final Pattern VETH =
      Pattern.compile("(?m)^(\\d+): ([^:@]+)@if(\\d+):.* link-netns (\\S+)");

  private final LabPaths paths;
  private final LabTopology topology;

  private record End(Netns netns, String device) {
    /** Returns the name of the TAP device and of the nftables table. */
    String tap() {
      return "shape%08x".formatted(device.hashCode());
    }

    boolean isShaperRunning() {
      return netns.run("ip", "link", "show", tap()).out().contains("LOWER_UP");
    }
  }

  LabLinkShaping(LabPaths paths, LabTopology topology) {
    this.paths = paths;
    this.topology = topology;
  }

  /** Returns the profile of each shaped link by name. */
  public SortedMap<String, LinkProfile> profiles() {
    var profiles = new TreeMap<String, LinkProfile>();
    var files = paths.links().toFile().listFiles((_, name) -> name.endsWith(".link"));
    try {
      for (var file : files == null ? new File[0] : files) {
        profiles.put(
            file.getName().replace(".link", "").replace('@', '/'),
            LinkProfile.parse(Files.readString(file.toPath())));
      }
    } catch (IOException unreadable) {
      throw new LabException("failed to read " + paths.links(), unreadable);
    }
    return profiles;
  }

  /**
   * Sets the profile of a link, and returns when it is in effect. {@link LinkProfile#NONE} removes
   * the shapers, and drops the packets that wait in them.
   *
   * @throws LabException if there is no such link
   */
  public void shape(String link, LinkProfile profile) {
    var name = link.replaceFirst("/" + DEFAULT_DEVICE + "$", "");
    var ends = ends(link);
    // A node that is named like its site is the site's only node, but has its own link.
    var file = file(topology.hasSite(name) ? link : name);
    try {
      if (profile.equals(LinkProfile.NONE)) {
        ends.forEach(LabLinkShaping::stop);
        Files.deleteIfExists(file);
        return;
      }
      Files.createDirectories(paths.links());
      AtomicFile.write(file, profile.toString());
      for (var end : ends) {
        if (!end.isShaperRunning()) {
          start(end, file);
        }
      }
    } catch (IOException failed) {
      throw new LabException("failed to shape the link of %s: %s".formatted(link, failed), failed);
    }
    Await.sleep(Duration.ofMillis(LinkShaper.REREAD_MILLIS));
  }

  /** Shapes the link of a rebooted node again, and forgets the devices that it has lost. */
  void restore(String node) {
    profiles()
        .forEach((link, profile) -> {
          if (link.equals(node) || link.equals(node + "/" + DEFAULT_DEVICE)) {
            ends(link).stream().filter(_ -> !topology.hasSite(link)).forEach(LabLinkShaping::stop);
            shape(link, profile);
          } else if (link.startsWith(node + "/")) {
            Lab.delete(file(link));
          }
        });
  }

  /** Removes the shapers of a node that leaves the lab. */
  void remove(String node) {
    profiles().keySet().stream()
        .filter(link -> (link + "/").startsWith(node + "/") && !topology.hasSite(link))
        .forEach(link -> shape(link, LinkProfile.NONE));
  }

  private Path file(String link) {
    return paths.links().resolve(link.replace('/', '@') + ".link");
  }

  private List<End> ends(String link) {
    if (topology.hasSite(link)) {
      var site = topology.site(link);
      var whole = paths.isCluster() ? MultiClusterLab.open(paths.whole()).topology() : topology;
      return List.of(
          new End(paths.netns(site.gatewayName()), LabTopology.UPLINK),
          new End(
              paths.netns(LabTopology.WAN), whole.wanInterface(whole.site(paths.qualify(link)))));
    }
    var parts = link.split("/", 2);
    NetworkPartitionRules.requireKnown(topology, parts[0]);
    var device = parts.length == 1 ? DEFAULT_DEVICE : parts[1];
    if (topology.hasNode(parts[0])) {
      var node = paths.netns(parts[0]);
      for (var own : veths(node)) {
        if (own.group(2).equals(device)) {
          var other = new Netns(own.group(4));
          for (var peer : veths(other)) {
            if (peer.group(1).equals(own.group(3))) {
              return List.of(new End(node, device), new End(other, peer.group(2)));
            }
          }
        }
      }
    }
    throw new LabException(
        ExitCode.NOT_FOUND,
        "link '%s' not found; use SITE, NODE, or NODE/DEVICE with a veth device that leads to a site's gateway"
            .formatted(link));
  }

  private static List<MatchResult> veths(Netns netns) {
    return VETH.matcher(netns.runOrThrow("ip", "-o", "link", "show")).results().toList();
  }

  private static void start(End end, Path file) throws IOException {
    stop(end);
    end.netns()
        .ip(
            List.of(
                "tuntap add %s mode tap".formatted(end.tap()),
                "link set %s addrgenmode none".formatted(end.tap()),
                "link set %s txqueuelen 10000 up".formatted(end.tap())));
    var command =
        new ArrayList<>(
            JvmCommand.of(LinkShaper.class.getName(), List.of(end.tap(), file.toString())));
    command.addAll(1, List.of("--enable-native-access=ALL-UNNAMED", "-Xms8m"));
    command.addFirst("setsid");
    var log = file.resolveSibling("shapers.log");
    new ProcessBuilder(end.netns().enter(command))
        .redirectInput(new File("/dev/null"))
        .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
        .redirectErrorStream(true)
        .start();
    if (!Await.until(Duration.ofSeconds(20), end::isShaperRunning)) {
      throw new IOException("the shaper did not start; see " + log);
    }
    // ARP and neighbour discovery bypass the shaper, so that they never time out.
    end.netns()
        .nft(
            """
            table netdev %1$s {
              chain shaped {
                type filter hook ingress device "%1$s" priority 0;
                meta mark set %3$s fwd to "%2$s"
              }
              chain outgoing {
                type filter hook egress device "%2$s" priority 0;
                meta mark %3$s accept
                icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert } accept
                meta protocol { ip, ip6 } fwd to "%1$s"
              }
            }
            """
                .formatted(end.tap(), end.device(), SHAPED));
  }

  private static void stop(End end) {
    end.netns().nft("add table netdev %1$s\ndelete table netdev %1$s\n".formatted(end.tap()));
    end.netns().run("ip", "link", "delete", end.tap());
  }
}

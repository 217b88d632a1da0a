// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import com.fasterxml.jackson.jr.ob.JSON;
import io.selvedge.disk.AtomicFile;
import io.selvedge.lab.cni.CniChain;
import io.selvedge.model.IpAddress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Creates and removes the test pods of a lab. A test pod is a network namespace attached by its
 * node's CNI plugins. Each pod replies with its name on TCP port 8080 and UDP port 8053.
 */
record LabPods(LabPaths paths, LabTopology topology) {
  private static final String CNI_STATE = "/var/lib/cni";

  /** The time limit of a CNI plugin on a booted host, which may be emulated. */
  private static final Duration BOOTED_CNI_TIMEOUT = Duration.ofMinutes(3);

  /**
   * A Perl script that sends the pod's name on each TCP connection. It starts no processes, which
   * can take longer on an overloaded host than clients wait.
   */
  private static final String TCP_SERVER_SCRIPT =
      "$SIG{PIPE} = 'IGNORE'; $s = IO::Socket::IP->new(LocalHost => '::', LocalPort => 8080, Listen"
          + " => 128, ReuseAddr => 1, V6Only => 0) or die; while (1) { accept($c, $s) or next;"
          + " syswrite $c, \"$ARGV[0]\\n\"; close $c }";

  /**
   * A Perl script that replies to each UDP datagram with the pod's name. socat is not used because
   * its child processes consume each other's datagrams and then hang.
   */
  private static final String UDP_SERVER_SCRIPT =
      "$s = IO::Socket::IP->new(LocalHost => '::', LocalPort => 8053, Proto => 'udp', V6Only => 0);"
          + " $s->send(\"$ARGV[0]\\n\") while defined $s->recv($_, 9)";

  /**
   * The resolv.conf of a pod, as a kubelet would write it on a host whose own search domain is
   * {@code lan}.
   */
  private static final String RESOLV_CONF =
"""
search default.svc.cluster.local svc.cluster.local cluster.local lan
nameserver 169.254.25.10
options ndots:5
""";

  /**
   * Returns the node's CNI conflist, or null if the node has not written one yet. Like a container
   * runtime, this method picks the first file by name.
   */
  private @Nullable Path conflist(String node) {
    var booted = booted(node);
    if (booted != null) {
      return copyConflist(booted, paths.bootedHost(node).resolve("conflist"));
    }
    try (var files = Files.list(paths.conflists(node))) {
      return files
          .filter(file -> file.toString().endsWith(".conflist"))
          .sorted()
          .findFirst()
          .orElse(null);
    } catch (IOException notYet) {
      return null;
    }
  }

  private static @Nullable Path copyConflist(BootedHost host, Path copy) {
    var first = host.run("sh", "-c", "set -- /etc/cni/net.d/*.conflist; cat \"$1\"");
    if (first.code() != 0) {
      Await.sleep(Duration.ofSeconds(1)); // Each attempt starts processes on the host.
      return null;
    }
    try {
      AtomicFile.write(copy, first.out());
      return copy;
    } catch (IOException failed) {
      throw new LabException("failed to write " + copy, failed);
    }
  }

  private @Nullable BootedHost booted(String node) {
    return BootedHost.find(paths, topology.node(node));
  }

  Netns netns(LabTopology.Pod pod) {
    var booted = booted(pod.node());
    return booted == null ? paths.netns(pod.name()) : booted.netns(pod.name());
  }

  private String describeLog(String node) {
    return new LabNodeProcess(paths, topology.node(node)).describeLog();
  }

  /** Creates the pods of a node as soon as the node has written its CNI conflist. */
  void createOn(String node, Duration timeout) {
    if (!Await.until(timeout, () -> conflist(node) != null)) {
      throw new LabException(
          "%s did not write a CNI conflist within %d s; check %s"
              .formatted(node, timeout.toSeconds(), describeLog(node)));
    }
    topology.podsOf(node).forEach(this::add);
  }

  void add(LabTopology.Pod pod) {
    var booted = booted(pod.node());
    if (booted == null) {
      createNamespace(pod);
    } else {
      booted.shell(
          """
          ip netns add %1$s; ip -n %1$s link set lo up
          mkdir -p /etc/netns/%1$s; echo -n '%2$s' >/etc/netns/%1$s/resolv.conf
          """
              .formatted(pod.name(), RESOLV_CONF));
    }
    attach(pod);
    startServers(pod);
  }

  private void createNamespace(LabTopology.Pod pod) {
    var netns = paths.netns(pod.name());
    ProcessRunner.runOrThrow("ip", "netns", "add", netns.name());
    netns.ip(List.of("link set lo up"));
    try {
      Files.createDirectories(paths.podsEtc());
      Files.writeString(paths.podsEtc().resolve("resolv.conf"), RESOLV_CONF);
      Files.createDirectories(netns.etc().getParent());
      Files.deleteIfExists(netns.etc());
      Files.createSymbolicLink(netns.etc(), paths.podsEtc());
    } catch (IOException failed) {
      throw new LabException("failed to write the resolv.conf of pod " + pod.name(), failed);
    }
  }

  /** Runs the node's CNI plugins on the pod's network namespace, and returns its addresses. */
  List<IpAddress> attach(LabTopology.Pod pod) {
    try {
      var addresses = chain(pod).add(sandbox(pod)).addresses();
      var booted = booted(pod.node());
      if (booted != null) {
        try (var results = Files.newDirectoryStream(paths.cniResults(pod.node()), results(pod))) {
          results.forEach(file -> booted.copy(file, CNI_STATE + "/results/" + file.getFileName()));
        }
      }
      return addresses;
    } catch (IOException failed) {
      throw new LabException(
          "CNI failed to attach pod %s: %s".formatted(pod.name(), failed.getMessage()), failed);
    }
  }

  /** Starts the TCP and UDP servers that reply with the pod's name. */
  void startServers(LabTopology.Pod pod) {
    startDetached(pod, "perl", "-MIO::Socket::IP", "-e", TCP_SERVER_SCRIPT, pod.name());
    startDetached(pod, "perl", "-MIO::Socket::IP", "-e", UDP_SERVER_SCRIPT, pod.name());
  }

  private void startDetached(LabTopology.Pod pod, String... command) {
    var arguments =
        new ArrayList<>(List.of("sh", "-c", "setsid \"$@\" </dev/null >/dev/null 2>&1 &", "sh"));
    arguments.addAll(List.of(command));
    var netns = netns(pod);
    ProcessRunner.runOrThrow(
        netns.isInBootedHost() ? netns.command(arguments) : netns.enter(arguments), "");
  }

  void remove(LabTopology.Pod pod) {
    detach(pod);
    var booted = booted(pod.node());
    if (booted == null) {
      LabNetwork.destroy(List.of(paths.netns(pod.name())));
    } else {
      booted.shell(
          "ip netns pids %1$s | xargs -r kill -9; ip netns del %1$s".formatted(pod.name()));
    }
  }

  void detach(LabTopology.Pod pod) {
    try {
      chain(pod).del(sandbox(pod));
      var booted = booted(pod.node());
      if (booted != null) {
        booted.shell("rm -f %s/results/%s".formatted(CNI_STATE, results(pod)));
      }
    } catch (IOException failed) {
      throw new LabException(
          "CNI failed to detach pod %s: %s".formatted(pod.name(), failed.getMessage()), failed);
    }
  }

  /** Returns a glob that matches the name of a pod's cached CNI result. */
  private String results(LabTopology.Pod pod) {
    return "*-" + sandbox(pod).id() + "-eth0";
  }

  /** Deletes the node's record of a pod's previous addresses, so that the pod gets new ones. */
  void clearPreviousAddresses(LabTopology.Pod pod) {
    var booted = booted(pod.node());
    var leases = booted == null ? paths.addressLeases(pod.node()) : Path.of(CNI_STATE, "networks");
    var command =
        List.of(
            "sh",
            "-c",
            "rm -f $(grep -lsxF -- \"$1\" \"$0\"/*)",
            leases.resolve("selvedge.released").toString(),
            pod.id());
    ProcessRunner.runOrThrow(booted == null ? command : booted.command(command), "");
  }

  private CniChain chain(LabTopology.Pod pod) {
    var conflist = conflist(pod.node());
    if (conflist == null) {
      throw new LabException(pod.node() + " has no CNI conflist; check " + describeLog(pod.node()));
    }
    var booted = booted(pod.node());
    if (booted != null) {
      return new CniChain(
          conflist,
          CniChain.DEBIAN_PLUGIN_DIR,
          paths.cniResults(pod.node()),
          booted.command(List.of()),
          BOOTED_CNI_TIMEOUT);
    }
    return new CniChain(
        conflist,
        paths.plugins(pod.node()),
        paths.cniResults(pod.node()),
        paths.netns(pod.node()).command(List.of()));
  }

  private CniChain.Sandbox sandbox(LabTopology.Pod pod) {
    var id = paths.netns(pod.name()).name();
    return new CniChain.Sandbox(
        pod.namespace(),
        pod.name(),
        new LabPodManifests(paths).uid(pod),
        id,
        Path.of("/run/netns", netns(pod).name()));
  }

  /** Returns the IP addresses of a pod with IPv4 first, or an empty list if it has none yet. */
  static List<String> addresses(Netns pod) {
    var result = pod.run("ip", "-j", "address", "show", "dev", "eth0", "scope", "global");
    if (result.code() != 0) {
      return List.of();
    }
    try {
      var all = new ArrayList<String>();
      for (var link : JSON.std.listFrom(result.out())) {
        if (link instanceof Map<?, ?> one && one.get("addr_info") instanceof List<?> addresses) {
          for (var address : addresses) {
            if (address instanceof Map<?, ?> fields
                && fields.get("local") instanceof String local) {
              all.add(local);
            }
          }
        }
      }
      return all;
    } catch (IOException e) {
      throw new LabException("failed to parse the JSON output of ip: " + e.getMessage(), e);
    }
  }
}

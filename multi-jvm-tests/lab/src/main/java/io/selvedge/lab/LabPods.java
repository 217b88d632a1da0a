// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import com.fasterxml.jackson.jr.ob.JSON;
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
record LabPods(LabPaths paths) {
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

  /** Creates the pods of a node as soon as the node has written its CNI conflist. */
  void createOn(String node, LabTopology topology, Duration timeout) {
    if (!Await.until(timeout, () -> conflist(node) != null)) {
      throw new LabException(
          "%s did not write a CNI conflist within %d s; check the node log %s"
              .formatted(node, timeout.toSeconds(), paths.log(node)));
    }
    topology.podsOf(node).forEach(this::add);
  }

  void add(LabTopology.Pod pod) {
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
    attach(pod);
    startServers(pod.name());
  }

  /** Runs the node's CNI plugins on the pod's network namespace, and returns its addresses. */
  List<IpAddress> attach(LabTopology.Pod pod) {
    try {
      return chain(pod).add(sandbox(pod)).addresses();
    } catch (IOException failed) {
      throw new LabException(
          "CNI failed to attach pod %s: %s".formatted(pod.name(), failed.getMessage()), failed);
    }
  }

  /** Starts the TCP and UDP servers that reply with the pod's name. */
  void startServers(String pod) {
    startDetached(pod, "perl", "-MIO::Socket::IP", "-e", TCP_SERVER_SCRIPT, pod);
    startDetached(pod, "perl", "-MIO::Socket::IP", "-e", UDP_SERVER_SCRIPT, pod);
  }

  private void startDetached(String pod, String... command) {
    var arguments =
        new ArrayList<>(List.of("sh", "-c", "setsid \"$@\" </dev/null >/dev/null 2>&1 &", "sh"));
    arguments.addAll(List.of(command));
    ProcessRunner.runOrThrow(paths.netns(pod).enter(arguments), "");
  }

  void remove(LabTopology.Pod pod) {
    detach(pod);
    LabNetwork.destroy(List.of(paths.netns(pod.name())));
  }

  void detach(LabTopology.Pod pod) {
    try {
      chain(pod).del(sandbox(pod));
    } catch (IOException failed) {
      throw new LabException(
          "CNI failed to detach pod %s: %s".formatted(pod.name(), failed.getMessage()), failed);
    }
  }

  /** Deletes the node's record of a pod's previous addresses, so that the pod gets new ones. */
  void clearPreviousAddresses(LabTopology.Pod pod) {
    ProcessRunner.runOrThrow(
        "sh",
        "-c",
        "rm -f $(grep -lsxF -- \"$1\" \"$0\"/*)",
        paths.addressLeases(pod.node()).resolve("selvedge.released").toString(),
        pod.id());
  }

  private CniChain chain(LabTopology.Pod pod) {
    var conflist = conflist(pod.node());
    if (conflist == null) {
      throw new LabException(
          pod.node() + " has no CNI conflist; check the node log " + paths.log(pod.node()));
    }
    return new CniChain(
        conflist,
        paths.plugins(pod.node()),
        paths.cniResults(pod.node()),
        paths.netns(pod.node()).command(List.of()));
  }

  private CniChain.Sandbox sandbox(LabTopology.Pod pod) {
    var netns = paths.netns(pod.name());
    return new CniChain.Sandbox(
        pod.namespace(),
        pod.name(),
        new LabPodManifests(paths).uid(pod),
        netns.name(),
        netns.path());
  }

  /**
   * Returns the IP address that CNI assigned to a pod, preferring IPv4, or an empty string if the
   * pod has no address yet.
   */
  String address(String pod) {
    return addresses(pod).stream().findFirst().orElse("");
  }

  /** Returns the IP addresses of a pod with IPv4 first, or an empty list if it has none yet. */
  List<String> addresses(String pod) {
    var netns = paths.netns(pod).name();
    var show =
        List.of("ip", "-n", netns, "-j", "address", "show", "dev", "eth0", "scope", "global");
    var result = ProcessRunner.run(show, "");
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

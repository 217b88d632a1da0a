// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import io.selvedge.lab.LabTopology.HostKind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A lab host that boots Debian with systemd from its own disk, in a container or in QEMU. The
 * script {@code multi-jvm-tests/lab/host} runs it.
 */
public final class BootedHost {
  private static final String SETTINGS = "settings";

  private final LabPaths paths;
  private final LabTopology.Node node;

  BootedHost(LabPaths paths, LabTopology.Node node) {
    this.paths = paths;
    this.node = node;
  }

  /** Returns the booted host of a node, or null if the node is only a network namespace. */
  static @Nullable BootedHost find(LabPaths paths, LabTopology.Node node) {
    return node.isBooted() ? new BootedHost(paths, node) : null;
  }

  /** Creates the disk, and boots it in a container, where a package installs much faster. */
  void create(LabTopology.Site site) {
    var host = node.host();
    try {
      Files.createDirectories(paths.bootedHost(node.name()));
      Files.createDirectories(paths.data(node.name())); // for the control socket
      Files.writeString(
          paths.bootedHost(node.name()).resolve(SETTINGS),
          "name=%s kind=%s release=%s extras='%s' netns=%s address=%s/%d gateway=%s mac=02:01:%s\n"
              .formatted(
                  node.name(),
                  host.kind(),
                  host.release(),
                  String.join(" ", host.packages()),
                  paths.netns(node.name()).name(),
                  node.address(),
                  site.subnet().length(),
                  site.gateway(),
                  HexFormat.ofDelimiter(":").formatHex(node.address().bytes().toArray())));
    } catch (IOException failed) {
      throw new LabException("failed to write " + paths.bootedHost(node.name()), failed);
    }
    control("create");
    control("boot", HostKind.CONTAINER.toString());
  }

  /** Returns the Debian package of this build, which is built first if necessary. */
  public Path debianPackage() {
    return Path.of(control("package").strip());
  }

  /** Installs or upgrades Selvedge from a package file on the real host, and returns the output. */
  public String installPackage(Path file) {
    copy(file, "/root/selvedge.deb");
    return shell("DEBIAN_FRONTEND=noninteractive apt-get install -y /root/selvedge.deb 2>&1");
  }

  /** Installs the package, joins the fabric and starts the node, as docs/how-to/hosts.md does. */
  void install(String authority) {
    if (run("test", "-e", "/usr/bin/selvedge").code() != 0) {
      installPackage(debianPackage());
    }
    if (isEmulated()) {
      shell("sync");
      powerOff();
      powerOn();
      shell("modprobe br_netfilter && echo br_netfilter >/etc/modules-load.d/br_netfilter.conf");
    }
    new LabHostJoiner(paths, authority, node.name())
        .join(command(List.of("selvedge", "join", "-")));
    shell(
        """
        selvedge node install --config /etc/selvedge/node.conf
        systemctl daemon-reload
        systemctl start selvedge-filter selvedge
        """);
  }

  /** Boots the host, and returns when systemd has started all units. */
  void powerOn() {
    control("boot", node.host().kind().toString());
  }

  /** Cuts the power, so that the host loses all data that it has not written to its disk. */
  void powerOff() {
    control("off");
  }

  /** Switches off the host in this directory, and deletes its disk. Does nothing without a host. */
  static void remove(Path directory) {
    if (Files.exists(directory.resolve(SETTINGS))) {
      ProcessRunner.runOrThrow(script(), "remove", directory.toString());
    }
  }

  boolean isEmulated() {
    return node.host().kind() == HostKind.QEMU;
  }

  /** Runs a Bash script as root, and returns its output. Throws as soon as a command fails. */
  public String shell(String script) {
    return ProcessRunner.runOrThrow(command(List.of("bash", "-ec", script)), "");
  }

  /** Runs a command as root and returns its result, whatever the exit code is. */
  public ProcessRunner.Result run(String... command) {
    return ProcessRunner.run(command(List.of(command)), "");
  }

  /** Copies a file of the real host to this host. */
  public void copy(Path from, String to) {
    var copy = command(List.of("sh", "-c", "mkdir -p \"${0%/*}\" && cat >\"$0\"", to));
    ProcessRunner.runOrThrow(
        concat(List.of("sh", "-c", "\"$@\" <\"$0\"", from.toString()), copy), "");
  }

  /** Returns the host's own network namespace. */
  Netns netns() {
    return new Netns(node.name(), command(List.of()));
  }

  /** Returns the network namespace of a pod on this host. */
  Netns netns(String pod) {
    return new Netns(pod, command(List.of("ip", "netns", "exec", pod)));
  }

  List<String> command(List<String> command) {
    return concat(List.of(script(), "run", paths.bootedHost(node.name()).toString()), command);
  }

  private String control(String verb, String... arguments) {
    var command = List.of(script(), verb, paths.bootedHost(node.name()).toString());
    return ProcessRunner.runOrThrow(concat(command, List.of(arguments)), "");
  }

  private static List<String> concat(List<String> first, List<String> second) {
    return Stream.concat(first.stream(), second.stream()).toList();
  }

  private static String script() {
    var script = LabKubernetes.checkout().resolve("multi-jvm-tests/lab/host");
    return script.toAbsolutePath().normalize().toString();
  }
}

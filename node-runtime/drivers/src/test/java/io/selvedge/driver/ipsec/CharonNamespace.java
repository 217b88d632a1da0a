// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ipsec;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A network namespace that belongs to this test run. Closing this object deletes the namespace. */
record CharonNamespace(String name) implements AutoCloseable {

  static CharonNamespace create(String role) throws IOException {
    var namespace = new CharonNamespace("ipsec-" + role + "-" + ProcessHandle.current().pid());
    run(List.of("ip", "netns", "add", namespace.name), "");
    namespace.ip("link", "set", "lo", "up");
    return namespace;
  }

  /** Connects two namespaces with a veth pair. Both ends are named {@code wan}. */
  static void connect(CharonNamespace first, CharonNamespace second) throws IOException {
    first.ip("link", "add", "wan", "type", "veth", "peer", "name", "wan", "netns", second.name);
  }

  List<String> prefix() {
    return List.of("ip", "netns", "exec", name);
  }

  String ip(String... arguments) throws IOException {
    var command = new ArrayList<>(List.of("ip", "-n", name));
    command.addAll(List.of(arguments));
    return run(command, "");
  }

  String exec(String input, String... command) throws IOException {
    var fullCommand = new ArrayList<>(prefix());
    fullCommand.addAll(List.of(command));
    return run(fullCommand, input);
  }

  /** Sends random data over TCP to another namespace and back, and compares it. */
  void assertEchoes(CharonNamespace server, String address, int megabytes, Path directory)
      throws IOException {
    exec(
        """
        cd %s
        head -c %dM /dev/urandom >sent
        ip netns exec %s sh -ec '
          listen="TCP6-LISTEN:7,reuseaddr,ipv6only=0"
          timeout 30 socat -u $listen CREATE:received; timeout 30 socat -u OPEN:received $listen' &
        server="TCP:%s:7,retry=500,interval=0.02"
        timeout 30 socat -u OPEN:sent $server
        until [ $(wc -c <received) = $(wc -c <sent) ]; do kill -0 $!; sleep 0.02; done
        timeout 30 socat -u $server CREATE:echoed
        cmp sent echoed
        """
            .formatted(directory, megabytes, server.name, address),
        "sh",
        "-e");
  }

  @Override
  public void close() throws IOException {
    run(List.of("ip", "netns", "delete", name), "");
  }

  static String run(List<String> command, String input) throws IOException {
    var process = new ProcessBuilder(command).redirectErrorStream(true).start();
    try (var stdin = process.getOutputStream()) {
      stdin.write(input.getBytes(StandardCharsets.UTF_8));
    }
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    try {
      if (process.waitFor() != 0) {
        throw new IOException(String.join(" ", command) + ": " + output);
      }
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
      throw new IOException(stopped);
    }
    return output;
  }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.server;

import io.selvedge.model.FabricDnsSettings;
import io.selvedge.plan.service.NodeDnsServerAddresses;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Reads the name servers from the host's resolv.conf(5), and parses and formats name server
 * addresses. The file is never modified.
 */
public final class ResolvConfReader {
  public static final int PORT = FabricDnsSettings.PORT;

  /** The address of the stub resolver of systemd-resolved. */
  static final InetSocketAddress STUB =
      new InetSocketAddress(NodeDnsServerAddresses.STUB_RESOLVER.toInetAddress(), PORT);

  /** The file in which systemd-resolved lists its own upstream servers. */
  static final Path STUB_UPSTREAMS = Path.of("/run/systemd/resolve/resolv.conf");

  private static final int SIZE_MAX = 64 << 10;

  /** The maximum number of symbolic links in a path, as in path_resolution(7). */
  private static final int MAX_LINKS = 40;

  private ResolvConfReader() {}

  /**
   * Returns the name servers listed in the file, or null if it cannot be read, for example while it
   * is being replaced.
   *
   * @param root the path at which this process sees the host's root directory; if it is not
   *     accessible, the process reads its own file
   * @param file the path of the file on the host
   */
  static @Nullable List<InetSocketAddress> read(Path root, Path file) {
    try (var in = Files.newInputStream(Files.isDirectory(root) ? locate(root, file) : file)) {
      var servers = new ArrayList<InetSocketAddress>();
      for (var line :
          new String(in.readNBytes(SIZE_MAX), StandardCharsets.ISO_8859_1).lines().toList()) {
        var words = line.strip().split("[\\s;#]+", -1);
        if (words.length > 1 && words[0].equals("nameserver")) {
          try {
            servers.add(new InetSocketAddress(InetAddress.ofLiteral(words[1]), PORT));
          } catch (IllegalArgumentException noAddress) { // libc also ignores an invalid address
          }
        }
      }
      return servers;
    } catch (IOException unreadable) {
      return null;
    }
  }

  /**
   * Follows the symbolic links of a path as the host would. The kernel would resolve an absolute
   * link target in the root directory of this process, which in a pod is the container image.
   */
  private static Path locate(Path root, Path file) throws IOException {
    var pending = new ArrayList<Path>();
    file.toAbsolutePath().forEach(pending::add);
    var current = root;
    int links = 0;
    while (!pending.isEmpty()) {
      var name = pending.removeFirst();
      var next = current.resolve(name);
      if (name.toString().equals("..")) {
        current = current.equals(root) ? root : Objects.requireNonNull(current.getParent());
      } else if (Files.isSymbolicLink(next)) {
        if (++links > MAX_LINKS) {
          throw new IOException("too many symbolic links in " + file);
        }
        var target = Files.readSymbolicLink(next);
        var names = new ArrayList<Path>();
        target.forEach(names::add);
        pending.addAll(0, names);
        current = target.isAbsolute() ? root : current;
      } else if (!name.toString().equals(".")) {
        current = next;
      }
    }
    return current;
  }

  /**
   * Parses an address such as {@code 10.0.0.1}, {@code 10.0.0.1:5353} or {@code [fd00::1]:5353}.
   * The default port is 53.
   *
   * @throws IllegalArgumentException if the text is not a valid address
   */
  public static InetSocketAddress parse(String text) {
    var server = FabricDnsSettings.parseServer(text);
    return new InetSocketAddress(server.address().toInetAddress(), server.port());
  }

  /** Formats an address in the syntax that {@link #parse} accepts. */
  public static String text(InetSocketAddress server) {
    var host = server.getAddress().getHostAddress();
    return (host.contains(":") ? "[" + host + "]" : host) + ":" + server.getPort();
  }
}

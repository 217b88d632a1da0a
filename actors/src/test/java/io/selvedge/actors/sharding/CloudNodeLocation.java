// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.sharding;

import io.selvedge.actors.persistence.CloudNodeCountCheck;
import io.selvedge.membership.TlsStores;
import io.selvedge.model.IpAddress;
import io.selvedge.pki.CertificateAuthority;
import io.selvedge.pki.IkeKeys;
import io.selvedge.pki.TlsIdentity;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.IntStream;

/**
 * The address, port and TLS stores of a cloud node in a test.
 *
 * @param all the addresses of all cloud nodes of the cluster, which use the same port
 */
public record CloudNodeLocation(
    IpAddress address, List<IpAddress> all, int port, TlsStores stores) {
  private static final Instant TODAY = Instant.parse("2026-11-22T12:00:00Z");

  /**
   * Returns {@code count} locations on loopback addresses, with a common free port and a separate
   * TLS key for each node.
   */
  public static List<CloudNodeLocation> onLoopback(String prefix, int count, Path directory)
      throws IOException {
    var random = new SecureRandom();
    var authority = CertificateAuthority.create("test", TODAY, random);
    var all =
        IntStream.rangeClosed(1, count)
            .mapToObj(number -> IpAddress.parse(prefix + number))
            .toList();
    int port;
    try (var socket = new ServerSocket(0, 1, InetAddress.ofLiteral(prefix + 1))) {
      port = socket.getLocalPort();
    }
    var locations = new ArrayList<CloudNodeLocation>();
    for (var address : all) {
      var stores = stores(authority, address, directory, random);
      locations.add(new CloudNodeLocation(address, all, port, stores));
    }
    return locations;
  }

  /** Returns the mode check with which this node shares a journal with the other nodes. */
  public CloudNodeCountCheck modeCheck() {
    var names = all.stream().map(IpAddress::toString).toList();
    return new CloudNodeCountCheck("fabric-1", address.toString(), new TreeSet<>(names));
  }

  private static TlsStores stores(
      CertificateAuthority authority, IpAddress address, Path directory, SecureRandom random)
      throws IOException {
    var keys = IkeKeys.generate(random);
    var holder = new CertificateAuthority.CertificateSubject("test", address.toString(), address);
    var certificate = authority.issue(holder, keys.ikeKey(), TODAY, random);
    var identity = new TlsIdentity(keys.privateKey(), certificate, authority.certificate());
    var nodeDirectory = Files.createDirectory(directory.resolve(address.toString()));
    return TlsStores.write(nodeDirectory, identity, random);
  }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.pods;

import io.selvedge.driver.netlink.Libc;
import io.selvedge.driver.netlink.Netlink;
import io.selvedge.file.BoundedFileReader;
import io.selvedge.model.IpAddress;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the leases of the host-local plugin, and releases those whose pod is gone. A runtime that
 * has lost its state never releases them. Not thread-safe.
 */
public final class HostLocalIpamLeases {
  /** The time for which a lease must have no pod. A runtime may list a new pod late. */
  public static final long GRACE_MILLIS = 60_000;

  private static final Logger LOG = LoggerFactory.getLogger(HostLocalIpamLeases.class);
  private static final int LOCK_EXCLUSIVE_NOW = 2 | 4;

  private final Path directory;
  private final List<CriPodLister> runtimes;
  private final CniCachePodLister results;
  private final Set<CriPodLister> responded = new HashSet<>();
  private final Map<Lease, Long> orphanedAt = new HashMap<>();

  /** A file of host-local, which is named after the address and starts with the sandbox ID. */
  public record Lease(Path file, IpAddress address, String sandbox) {}

  /** Creates an instance for the lease directory of one network. */
  public HostLocalIpamLeases(Path directory, List<Path> runtimes, Path results) {
    this.directory = directory;
    this.runtimes = runtimes.stream().map(CriPodLister::new).toList();
    this.results = new CniCachePodLister(results);
  }

  /** Returns the leases in a directory. */
  public static Set<Lease> read(Path directory) throws IOException {
    var leases = new HashSet<Lease>();
    try (var files = Files.newDirectoryStream(directory, "[0-9a-f]*")) {
      for (var file : files) {
        try {
          for (var address : PodSandboxes.address(file.toFile().getName()).toList()) {
            var lines = BoundedFileReader.head(file, 1_024).lines();
            leases.add(new Lease(file, address, lines.findFirst().orElse("")));
          }
        } catch (NoSuchFileException released) {
          // The pod has just stopped.
        }
      }
    }
    return leases;
  }

  /** Returns whether a lease without a pod waits for the end of its grace period. */
  public boolean hasOrphans() {
    return !orphanedAt.isEmpty();
  }

  /**
   * Releases the leases that have been without a pod for the grace period, and returns the others.
   *
   * @param now a monotonic time in milliseconds
   */
  public Set<Lease> collect(String bridge, long now) throws IOException {
    var leases = Files.isDirectory(directory) ? read(directory) : new HashSet<Lease>();
    var orphans = orphans(leases, bridge);
    orphanedAt.keySet().retainAll(orphans);
    orphans.removeIf(lease -> now - orphanedAt.computeIfAbsent(lease, _ -> now) < GRACE_MILLIS);
    if (!orphans.isEmpty() && release(orphans)) {
      leases.removeAll(orphans);
      orphanedAt.keySet().removeAll(orphans);
    }
    return leases;
  }

  /** Returns the leases that no runtime knows, and whose address is behind no bridge port. */
  private Set<Lease> orphans(Set<Lease> leases, String bridge) throws IOException {
    var orphans = new HashSet<>(leases);
    for (var runtime : leases.isEmpty() ? List.<CriPodLister>of() : runtimes) {
      try {
        var known = Set.copyOf(runtime.sandboxIds());
        orphans.removeIf(lease -> known.contains(lease.sandbox()));
        responded.add(runtime);
      } catch (IOException unavailable) {
        if (responded.contains(runtime)) {
          orphans.clear();
        }
      }
    }
    if (responded.isEmpty() || orphans.isEmpty()) {
      return new HashSet<>();
    }
    results.running().forEach(pod -> orphans.removeIf(lease -> lease.sandbox().equals(pod.id())));
    try (var netlink = Netlink.routing()) {
      var ports = new BridgePortClient(netlink);
      for (int namespace : ports.ports(bridge, Set.of()).values()) {
        var used =
            namespace == BridgePortClient.NO_NAMESPACE ? List.of() : ports.addresses(namespace);
        orphans.removeIf(lease -> used.contains(lease.address()));
      }
    }
    return orphans;
  }

  /** Deletes unchanged leases under host-local's flock(2) lock. Returns false if that is held. */
  private boolean release(Set<Lease> orphans) throws IOException {
    int lock;
    try (var arena = Arena.ofConfined()) {
      lock =
          Libc.call(
              "open",
              arena.allocateFrom(directory.resolve("lock").toString()).address(),
              Libc.CLOEXEC);
    }
    try {
      if (lock >= 0 && Libc.call("flock", lock, LOCK_EXCLUSIVE_NOW) != 0) {
        return false;
      }
      for (var lease : read(directory)) {
        if (orphans.contains(lease)) {
          Files.delete(lease.file());
          LOG.atInfo().log(
              "released the address {}, because its pod sandbox {} no longer exists",
              lease.address(),
              lease.sandbox());
        }
      }
      return true;
    } finally {
      Libc.close(lock);
    }
  }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.manifest;

import io.selvedge.model.IpAddress;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * Resolves DNS host names to IP addresses. Calls block, and implementations must be thread-safe.
 */
@FunctionalInterface
public interface HostnameResolver {
  Duration TIMEOUT = Duration.ofSeconds(10);
  int PARALLELISM = 8;

  /** Returns the addresses of a host name, in any order. */
  List<IpAddress> resolve(String host) throws UnknownHostException;

  /** Returns a resolver that uses this host's system resolver. */
  static HostnameResolver system() {
    return host -> {
      var addresses = new ArrayList<IpAddress>();
      for (var address : InetAddress.getAllByName(host)) {
        addresses.add(IpAddress.of(address));
      }
      return addresses;
    };
  }

  /**
   * Resolves all host names in parallel and returns their sorted addresses, excluding those that
   * other hosts cannot reach. A name that does not resolve retains its previous addresses, or is
   * omitted if it has none.
   */
  default SortedMap<String, List<IpAddress>> resolveAll(
      Collection<String> hosts, SortedMap<String, List<IpAddress>> previous) {
    var found = new TreeMap<>(previous);
    found.keySet().retainAll(hosts);
    if (hosts.isEmpty()) {
      return found;
    }
    // System resolver calls cannot be interrupted, so their threads are abandoned after the
    // timeout.
    var threads =
        Executors.newFixedThreadPool(
            PARALLELISM, Thread.ofPlatform().daemon().name("host-names-", 1).factory());
    try {
      var names = List.copyOf(new TreeSet<>(hosts));
      var lookups = new ArrayList<Callable<List<IpAddress>>>();
      names.forEach(name -> lookups.add(() -> resolve(name)));
      var answers = threads.invokeAll(lookups, TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
      for (int i = 0; i < names.size(); i++) {
        var addresses = reachableAddresses(answers.get(i));
        if (!addresses.isEmpty()) {
          found.put(names.get(i), addresses);
        }
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    } finally {
      threads.shutdownNow();
    }
    return found;
  }

  private static List<IpAddress> reachableAddresses(Future<List<IpAddress>> answer)
      throws InterruptedException {
    try {
      return answer.isCancelled()
          ? List.of()
          : answer.get().stream().filter(IpAddress::isRoutable).distinct().sorted().toList();
    } catch (ExecutionException unresolved) {
      return List.of();
    }
  }
}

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

/** Gives the addresses of host names, and waits for them. Thread-safe. */
@FunctionalInterface
public interface HostResolver {
    Duration PATIENCE = Duration.ofSeconds(10);
    int AT_ONCE = 8;

    /** The addresses of a name, in any order. */
    List<IpAddress> resolve(String host) throws UnknownHostException;

    /** As this machine resolves names. */
    static HostResolver ofThisMachine() {
        return host -> {
            var addresses = new ArrayList<IpAddress>();
            for (var address : InetAddress.getAllByName(host)) {
                addresses.add(IpAddress.of(address.getAddress()));
            }
            return addresses;
        };
    }

    /**
     * The addresses of all names, sorted, as far as other machines could reach them. A name that
     * gives none now keeps those that it had, and without any it is left out.
     */
    default SortedMap<String, List<IpAddress>> resolveAll(
            Collection<String> hosts, SortedMap<String, List<IpAddress>> before) {
        var found = new TreeMap<>(before);
        found.keySet().retainAll(hosts);
        if (hosts.isEmpty()) {
            return found;
        }
        // A resolver of the system can be interrupted by nobody: its threads are left to it.
        var threads =
                Executors.newFixedThreadPool(
                        AT_ONCE, Thread.ofPlatform().daemon().name("host-names-", 1).factory());
        try {
            var names = List.copyOf(new TreeSet<>(hosts));
            var questions = new ArrayList<Callable<List<IpAddress>>>();
            names.forEach(name -> questions.add(() -> resolve(name)));
            var answers = threads.invokeAll(questions, PATIENCE.toMillis(), TimeUnit.MILLISECONDS);
            for (int i = 0; i < names.size(); i++) {
                var addresses = useful(answers.get(i));
                if (!addresses.isEmpty()) {
                    found.put(names.get(i), addresses);
                }
            }
        } catch (InterruptedException asked) {
            Thread.currentThread().interrupt();
        } finally {
            threads.shutdownNow();
        }
        return found;
    }

    private static List<IpAddress> useful(Future<List<IpAddress>> answer)
            throws InterruptedException {
        try {
            return answer.isCancelled()
                    ? List.of()
                    : answer.get().stream()
                            .filter(IpAddress::isOfUseToOthers)
                            .distinct()
                            .sorted()
                            .toList();
        } catch (ExecutionException unresolved) {
            return List.of();
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths;

import io.selvedge.model.IpAddress;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Finds a connector that answers for itself and forwards nothing, as when a firewall of its host is
 * in the way: probes of its pods are lost, and those of another's are not. Owned by one thread;
 * connectors are known by their fabric addresses.
 */
final class ForwardingWatch {
    /**
     * In a row: half of what one alert sends, and twice what may be under way when a tunnel comes
     * to stand.
     */
    static final int MISSES = 12;

    private final Map<IpAddress, Integer> missed = new HashMap<>();

    /** Those that have missed one since any was answered: what stops all is on this machine. */
    private final Set<IpAddress> unwitnessed = new HashSet<>();

    /**
     * @param sound whether the connector itself answers
     */
    void probed(IpAddress connector, boolean answered, boolean sound) {
        if (answered) {
            missed.put(connector, 0);
            unwitnessed.clear();
        } else if (unwitnessed.add(connector) && sound) {
            missed.merge(connector, 1, Integer::sum);
        }
    }

    /**
     * Whether it forwards nothing while one of the others does; so it stays, whatever becomes of
     * its tunnel.
     */
    boolean isBlocked(IpAddress connector, Collection<IpAddress> others) {
        return missed.getOrDefault(connector, 0) >= MISSES
                && others.stream().anyMatch(other -> missed.getOrDefault(other, MISSES) < MISSES);
    }

    void retain(Collection<IpAddress> connectors) {
        missed.keySet().retainAll(connectors);
        unwitnessed.retainAll(connectors);
    }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.liveness;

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
public final class BlackholeDetector {
    /**
     * In a row: half of what one alert sends, and twice what may be under way when a tunnel comes
     * to stand.
     */
    static final int MISSES = 12;

    /** In a row, to be believed again: one that forwards now and then is no better. */
    private static final int ANSWERS = 5;

    /** Misses that count against it. */
    private final Map<IpAddress, Integer> missed = new HashMap<>();

    /** Its last answers in a row, or below zero all its last misses. */
    private final Map<IpAddress, Integer> streaks = new HashMap<>();

    /** Those that have missed one since any was answered: what stops all is on this machine. */
    private final Set<IpAddress> unwitnessed = new HashSet<>();

    /**
     * @param sound whether the connector itself answers
     */
    public void probed(IpAddress connector, boolean answered, boolean sound) {
        int before = streaks.getOrDefault(connector, 0);
        int streak =
                answered
                        ? Math.clamp(before + 1L, 1, ANSWERS)
                        : Math.clamp(before - 1L, -MISSES, -1);
        streaks.put(connector, streak);
        if (answered) {
            if (streak == ANSWERS || !isAtFault(connector)) {
                missed.put(connector, 0);
            }
            unwitnessed.clear();
        } else if (unwitnessed.add(connector) && sound) {
            missed.merge(connector, 1, Integer::sum);
        }
    }

    /**
     * Whether it forwards nothing while one of the others does; so it stays, whatever becomes of
     * its tunnel.
     */
    public boolean isBlocked(IpAddress connector, Collection<IpAddress> others) {
        return isAtFault(connector) && others.stream().anyMatch(this::forwards);
    }

    private boolean isAtFault(IpAddress connector) {
        return missed.getOrDefault(connector, 0) >= MISSES;
    }

    private boolean forwards(IpAddress connector) {
        return missed.getOrDefault(connector, MISSES) < MISSES
                && streaks.getOrDefault(connector, 0) > -MISSES;
    }

    public void retain(Collection<IpAddress> connectors) {
        missed.keySet().retainAll(connectors);
        streaks.keySet().retainAll(connectors);
        unwitnessed.retainAll(connectors);
    }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import io.selvedge.driver.Commands;
import io.selvedge.model.EnumNames;
import io.selvedge.model.IpAddress;
import io.selvedge.node.health.UnreachablePeer.Kind;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks whether TCP and UDP reach the peers that respond to ping, because a firewall may treat the protocols differently. The checks use a closed port, so the peer's kernel rejects them immediately, and any response counts as success. Not thread-safe. Times are milliseconds on a monotonic clock.
 */
final class TcpUdpProbe {
    /**
     * The interval between two checks of one peer. Checks run in batches of {@link #BATCH_SIZE}, because a connector has thousands of peers.
     */
    private static final long AGAIN_MILLIS = 120_000;

    private static final int AT_ONCE = 16;

    /**
     * The interval between checks of a peer that has failed repeatedly, so that a fix is noticed soon. This is also the minimum interval between batches.
     */
    private static final long SOON_MILLIS = 5_000;

    /**
     * The number of consecutive failed checks required to report a fault. A single check can time out on a busy host.
     */
    private static final int NO_CHANCE = 2;

    /**
     * The timeout of a check, which allows for one SYN retransmission (RFC 6298).
     */
    private static final int PATIENCE_SECONDS = 2;

    /**
     * The discard port (RFC 863), on which normally no service listens.
     */
    private static final int PORT = 9;

    private static final String TRY =
            """
            echo tried
            for to; do
              (: </dev/tcp/$to/%1$d && echo "/dev/tcp/$to/%1$d: answered") 2>&1 &
              (exec 3<>/dev/udp/$to/%1$d
               echo "/dev/udp/$to/%1$d: $(exec 2>&1; echo >&3; read -t 1 -u 3; [ $? -le 128 ] || { echo >&3 && read -t 0.9 -u 3; })") &
            done
            wait
            """
                    .formatted(PORT);

    private static final Pattern ANSWERED =
            Pattern.compile("/dev/(\\w+)/(\\S+)/\\d+: (?:answered|.*Connection refused)");

    private final Map<IpAddress, Tried> tried = new HashMap<>();
    private long latest = DiagnosisQueue.NEVER;
    private long doubtedAt = DiagnosisQueue.NEVER;

    /**
     * The last check of a peer: the number of consecutive failures, the protocol that failed, and the time of the check.
     */
    private record Tried(int inVain, @Nullable Kind by, long at) {
        static final Tried NEVER = new Tried(0, null, DiagnosisQueue.NEVER);

        boolean isOutdated(long now) {
            return isDoubtful() || now - at > (inVain == 0 ? AGAIN_MILLIS : SOON_MILLIS);
        }

        /**
         * Returns whether the check has failed but not often enough to report a fault, in which case it is repeated immediately.
         */
        boolean isDoubtful() {
            return inVain > 0 && inVain < NO_CHANCE;
        }
    }

    /**
     * Checks the addresses and returns the first protocol that got no response, for each address that failed. Blocks for up to two seconds. Returns an empty map if the host has no bash(1).
     */
    static Map<IpAddress, Kind> unanswered(Commands from, Collection<IpAddress> to)
            throws IOException {
        var patience = Integer.toString(PATIENCE_SECONDS);
        var command =
                new ArrayList<>(List.of("timeout", patience, "bash", "-c", TRY, "connections"));
        to.forEach(address -> command.add(address.toString()));
        var said = from.attempt(Map.of(), "", command).stdout();
        var answered =
                ANSWERED.matcher(said)
                        .results()
                        .map(answer -> answer.group(1) + " " + answer.group(2))
                        .collect(Collectors.toSet());
        var unanswered = new HashMap<IpAddress, Kind>();
        for (var address : said.startsWith("tried") ? to : List.<IpAddress>of()) {
            for (var protocol : List.of(Kind.TCP, Kind.UDP)) {
                if (!answered.contains(EnumNames.lower(protocol) + " " + address)) {
                    unanswered.putIfAbsent(address, protocol);
                }
            }
        }
        return unanswered;
    }

    /**
     * Returns the addresses to check now, among those that respond to ping, and discards the results for all other addresses. Addresses that failed before get priority, so that they do not wait for thousands of other checks.
     */
    List<IpAddress> due(Set<IpAddress> pinged, long now) {
        tried.keySet().retainAll(pinged);
        if (now - latest < SOON_MILLIS && tried.values().stream().noneMatch(Tried::isDoubtful)) {
            return List.of();
        }
        var due =
                pinged.stream()
                        .filter(each -> isOutdated(tried.getOrDefault(each, Tried.NEVER), now))
                        .sorted(Comparator.comparingLong(this::triedAt))
                        .toList();
        var again = due.stream().filter(this::wasInVain).limit(AT_ONCE / 2).toList();
        var others = due.stream().filter(each -> !again.contains(each));
        return Stream.concat(again.stream(), others).limit(AT_ONCE).toList();
    }

    private boolean isOutdated(Tried last, long now) {
        return last.isOutdated(now) || last.at() <= doubtedAt;
    }

    /**
     * Returns whether the last check of the address failed or was invalidated. An urgent check runs soon even on an overloaded host.
     */
    boolean isUrgent(IpAddress address) {
        return triedAt(address) <= doubtedAt || wasInVain(address);
    }

    private boolean wasInVain(IpAddress address) {
        return tried.getOrDefault(address, Tried.NEVER).inVain() > 0;
    }

    /**
     * Returns the time of the last check of the address, or {@link DiagnosisQueue#NEVER}.
     */
    long triedAt(IpAddress address) {
        return tried.getOrDefault(address, Tried.NEVER).at();
    }

    void found(Collection<IpAddress> asked, Map<IpAddress, Kind> unanswered, long now) {
        latest = now;
        for (var each : asked) {
            int before = tried.getOrDefault(each, Tried.NEVER).inVain();
            var by = unanswered.get(each);
            tried.put(each, new Tried(by == null ? 0 : before + 1, by, now));
        }
    }

    /**
     * Returns the protocol that has repeatedly failed for the address, or null if there is none.
     */
    @Nullable Kind lost(IpAddress address) {
        var last = tried.getOrDefault(address, Tried.NEVER);
        return last.inVain() < NO_CHANCE ? null : last.by();
    }

    /**
     * Invalidates all results, so that all addresses are checked again, starting with the oldest result.
     */
    void doubt(long now) {
        latest = DiagnosisQueue.NEVER;
        doubtedAt = now;
    }
}

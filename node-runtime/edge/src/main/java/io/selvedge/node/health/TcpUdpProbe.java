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
 * Whether TCP and UDP are answered where pings are: a firewall may drop the one and pass the other.
 * Nobody listens where they are tried, so that the peer's kernel refuses at once, and any answer
 * will do. Owned by one thread; times are milliseconds of a clock that never jumps.
 */
final class TcpUdpProbe {
    /** Between two tries with one peer, and with how many at a time: a connector has thousands. */
    private static final long AGAIN_MILLIS = 120_000;

    private static final int AT_ONCE = 16;

    /** The same after several in vain, for that it is mended is told soon; and between any two. */
    private static final long SOON_MILLIS = 5_000;

    /** In vain so often in a row, it is no chance: a busy machine may be late once. */
    private static final int NO_CHANCE = 2;

    /** Long enough for the second SYN, should the first be lost (RFC 6298). */
    private static final int PATIENCE_SECONDS = 2;

    /** Discard (RFC 863), which nobody serves. */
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

    /** How often in a row it was in vain, by what, and when it was tried last. */
    private record Tried(int inVain, @Nullable Kind by, long at) {
        static final Tried NEVER = new Tried(0, null, DiagnosisQueue.NEVER);

        boolean isOutdated(long now) {
            return isDoubtful() || now - at > (inVain == 0 ? AGAIN_MILLIS : SOON_MILLIS);
        }

        /** What was in vain once is tried again at once. */
        boolean isDoubtful() {
            return inVain > 0 && inVain < NO_CHANCE;
        }
    }

    /** Who has not answered what, after two seconds; on a machine without bash(1), nobody. */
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
     * With whom it is to be tried now, of those that answer pings; others are forgotten. Who did
     * not answer does not wait until thousands of others were tried.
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

    /** Whether there is a sign that it is in vain: then it is tried soon, also by a busy node. */
    boolean isUrgent(IpAddress address) {
        return triedAt(address) <= doubtedAt || wasInVain(address);
    }

    private boolean wasInVain(IpAddress address) {
        return tried.getOrDefault(address, Tried.NEVER).inVain() > 0;
    }

    /** When it was tried last, or {@link DiagnosisQueue#NEVER}. */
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

    /** What was in vain by no chance; null for nothing. */
    @Nullable Kind lost(IpAddress address) {
        var last = tried.getOrDefault(address, Tried.NEVER);
        return last.inVain() < NO_CHANCE ? null : last.by();
    }

    /** Has it tried with all again, and first with whom it was longest ago. */
    void doubt(long now) {
        latest = DiagnosisQueue.NEVER;
        doubtedAt = now;
    }
}

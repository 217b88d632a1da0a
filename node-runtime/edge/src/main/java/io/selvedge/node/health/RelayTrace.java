// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import io.selvedge.driver.Commands;
import io.selvedge.driver.nft.NftQuotaAlarm;
import io.selvedge.driver.nft.PacketTrace;
import io.selvedge.node.status.Faults;
import io.selvedge.plan.HostConfig;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Names the chain of another that drops what a connector relays, which none of its own probes
 * shows. Runs after {@link NftQuotaAlarm#UNRELAYED}, which has the edges' probes traced, for as
 * long as these are dropped.
 */
public record RelayTrace(Commands host, Faults faults) implements Runnable {
    private static final Logger LOG = LoggerFactory.getLogger(RelayTrace.class);
    private static final String PART = "relay";

    /** An edge that has just missed a probe sends many. */
    private static final Duration AT_FIRST = Duration.ofSeconds(2);

    /** A little more than from one probe to the next. */
    private static final Duration LATER = Duration.ofSeconds(17);

    @Override
    public void run() {
        try {
            var first = culprit(AT_FIRST);
            for (var words = first == null ? culprit(LATER) : first;
                    words != null;
                    words = culprit(LATER)) {
                faults.say(PART, words);
            }
        } catch (IOException failed) {
            LOG.atWarn().setCause(failed).log("what is relayed could not be followed");
        } finally {
            faults.clear(PART);
        }
    }

    private @Nullable String culprit(Duration time) throws IOException {
        return new PacketTrace(host)
                .listen(time).flows().values().stream()
                        .filter(trail -> isTunnel(trail.entry()) && isTunnel(trail.device()))
                        .filter(trail -> trail.dropped() != null && !trail.dropped().isOurs())
                        .map(trail ->
                                "packets from edge to edge are dropped here by %s: insert a rule there that accepts those from %s to %2$s"
                                        .formatted(trail.dropped(), devices(trail)))
                        .min(Comparator.naturalOrder())
                        .orElse(null);
    }

    /** A worker's stands for all. */
    private static String devices(PacketTrace.Trail trail) {
        return Stream.of(trail.entry(), trail.device()).allMatch(HostConfig.RELAY_DEVICE::equals)
                ? HostConfig.RELAY_DEVICE
                : "ipsec*";
    }

    private static boolean isTunnel(@Nullable String device) {
        return device != null && HostConfig.TUNNEL_DEVICES.contains(device);
    }
}

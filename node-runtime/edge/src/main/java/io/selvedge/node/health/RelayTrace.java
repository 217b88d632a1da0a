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
 * Finds the foreign firewall chain that drops the traffic that a connector relays between edges, which the connector's own probes cannot detect. Starts when {@link NftQuotaAlarm#UNRELAYED} enables tracing of the edges' probes, and runs for as long as those probes are dropped.
 */
public record RelayTrace(Commands host, Faults faults) implements Runnable {
    private static final Logger LOG = LoggerFactory.getLogger(RelayTrace.class);
    private static final String PART = "relay";

    /**
     * The duration of the first trace. It is short because an edge that has just lost a probe sends many more.
     */
    private static final Duration AT_FIRST = Duration.ofSeconds(2);

    /**
     * The duration of later traces, which is slightly longer than the health probe interval.
     */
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
            LOG.atWarn().setCause(failed).log("failed to trace relayed packets");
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
                                ("packets relayed between edges are dropped on this" + " host by %s; add a rule to that chain that accepts" + " packets from interface %s to %2$s")
                                        .formatted(trail.dropped(), devices(trail)))
                        .min(Comparator.naturalOrder())
                        .orElse(null);
    }

    /**
     * Returns the interface pattern for the suggested firewall rule. If an IKE worker's device is involved, the pattern matches all tunnel devices.
     */
    private static String devices(PacketTrace.Trail trail) {
        return Stream.of(trail.entry(), trail.device()).allMatch(HostConfig.RELAY_DEVICE::equals)
                ? HostConfig.RELAY_DEVICE
                : "ipsec*";
    }

    private static boolean isTunnel(@Nullable String device) {
        return device != null && HostConfig.TUNNEL_DEVICES.contains(device);
    }
}

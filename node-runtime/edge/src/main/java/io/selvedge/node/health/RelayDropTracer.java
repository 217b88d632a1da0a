// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import io.selvedge.driver.CommandRunner;
import io.selvedge.driver.nft.NftPacketLossAlarm;
import io.selvedge.driver.nft.NftPacketTracer;
import io.selvedge.node.status.ActiveFaults;
import io.selvedge.plan.HostNetworkSettings;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the firewall chain of another program that drops the traffic that a connector relays
 * between edges. The connector's own probes cannot detect these drops, because they are not
 * relayed. The trace starts when the {@link NftPacketLossAlarm#UNRELAYED} alarm fires, and runs for
 * as long as the edges' probes are dropped.
 */
public record RelayDropTracer(CommandRunner host, ActiveFaults faults) implements Runnable {
    private static final Logger LOG = LoggerFactory.getLogger(RelayDropTracer.class);
    private static final String FAULT_KEY = "relay";

    /**
     * The duration of the first packet trace. A short trace is enough, because an edge that has
     * just lost a probe switches to a fast probe rate.
     */
    private static final Duration INITIAL_TRACE = Duration.ofSeconds(2);

    /** The duration of later traces, which is slightly longer than the health probe interval. */
    private static final Duration FOLLOW_UP_TRACE = Duration.ofSeconds(17);

    @Override
    public void run() {
        try {
            var first = findDrop(INITIAL_TRACE);
            for (var message = first == null ? findDrop(FOLLOW_UP_TRACE) : first;
                    message != null;
                    message = findDrop(FOLLOW_UP_TRACE)) {
                faults.raise(FAULT_KEY, message);
            }
        } catch (IOException failed) {
            LOG.atWarn().setCause(failed).log("failed to trace relayed packets");
        } finally {
            faults.clear(FAULT_KEY);
        }
    }

    private @Nullable String findDrop(Duration time) throws IOException {
        return new NftPacketTracer(host)
                .listen(time).flows().values().stream()
                        .filter(trail -> isTunnel(trail.inputDevice()) && isTunnel(trail.device()))
                        .filter(trail -> trail.dropped() != null && !trail.dropped().isManaged())
                        .map(trail ->
                                ("packets relayed between edges are dropped on this"
                                                + " host by %s; add a rule to that chain that accepts"
                                                + " packets from interface %s to %2$s")
                                        .formatted(trail.dropped(), devices(trail)))
                        .min(Comparator.naturalOrder())
                        .orElse(null);
    }

    /**
     * Returns the interface pattern for the suggested firewall rule. If an IKE worker's device is
     * involved, the pattern matches all tunnel devices.
     */
    private static String devices(NftPacketTracer.FlowResult trail) {
        return Stream.of(trail.inputDevice(), trail.device())
                        .allMatch(HostNetworkSettings.RELAY_DEVICE::equals)
                ? HostNetworkSettings.RELAY_DEVICE
                : "ipsec*";
    }

    private static boolean isTunnel(@Nullable String device) {
        return device != null && HostNetworkSettings.TUNNEL_DEVICES.contains(device);
    }
}

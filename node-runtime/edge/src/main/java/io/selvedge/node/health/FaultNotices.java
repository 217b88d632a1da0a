// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import io.selvedge.driver.CommandRunner;
import io.selvedge.model.Bytes;
import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Subject;
import io.selvedge.node.status.StatusRegistry;
import io.selvedge.plan.Plan;
import io.selvedge.ratelimit.Throttle;
import io.selvedge.ratelimit.TokenBucketRate;
import io.selvedge.replication.record.SignatureVerifier;
import io.selvedge.replication.record.Signer;
import io.selvedge.replication.trust.View;
import io.selvedge.socket.DatagramListener;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.DatagramChannel;
import java.nio.channels.UnsupportedAddressTypeException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.LongSupplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends two faults to the node's cloud peers through the pod network, because these faults can
 * block all traffic between fabric addresses, including diagnostic queries.
 *
 * <ul>
 *   <li>A cloud node shows a peer's {@code replication} fault as a warning.
 *   <li>A cloud agent uses a connector's {@code relay} fault to distinguish dropped probes from
 *       edges that are switched off.
 * </ul>
 *
 * <p>A notice is one UDP datagram of the form "FABRIC-ADDRESS SIGNATURE COMPONENT MESSAGE". It is
 * repeated while the fault is active, and a healthy node sends nothing. The signature prevents pods
 * from forging notices. {@link #tick} and {@link #close} must be called from one thread.
 */
public final class FaultNotices implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(FaultNotices.class);

    static final String WARNING = "peer-replication";
    static final long EXPIRY_MILLIS = 12_000;

    private static final List<String> COMPONENTS =
            List.of(GossipCheck.COMPONENT, RelayDropTracer.FAULT_KEY);

    /** The prefix of the signed text, which ensures that it is not a valid record. */
    private static final String SIGNATURE_CONTEXT = "selvedge fault notice\n";

    private static final Pattern NOTICE =
            Pattern.compile("([0-9a-f.:]+) ([0-9a-f]{128}) (([a-z]+) ([ -~]+))");

    private static final long SEND_INTERVAL_MILLIS = 4_000;
    private static final int MAX_MESSAGE_CHARS = 900;
    private static final int MAX_DATAGRAM_BYTES = 1_200;
    private static final int MAX_LISTED_NODES = 4;

    private final CommandRunner pod;
    private final Signer signer;
    private final SignatureVerifier verifier;
    private final StatusRegistry status;
    private final LongSupplier millis;
    private final Map<IpAddress, DatagramChannel> listeners = new HashMap<>();
    private final Map<String, Notice> received = new ConcurrentSkipListMap<>();

    /** Limits the signature checks for each sending node. Guarded by this. */
    private final Map<Subject, Throttle> limits = new HashMap<>();

    private long sentAt = DiagnosisQueue.NEVER;

    private record Notice(String component, String text, long at) {}

    FaultNotices(
            CommandRunner pod,
            Signer signer,
            SignatureVerifier verifier,
            StatusRegistry status,
            LongSupplier millis) {
        this.verifier = verifier;
        this.pod = pod;
        this.signer = signer;
        this.status = status;
        this.millis = millis;
    }

    /** Returns a connector's current report that its firewall drops relayed traffic. */
    Optional<String> relayFault() {
        return current(RelayDropTracer.FAULT_KEY).findFirst();
    }

    /**
     * Extracts the replication fault of a node from a cloud node's warning.
     *
     * @param warning a warning in the form "COMPONENT: MESSAGE"
     */
    public static Optional<String> replicationFault(String warning, String node) {
        var prefix = WARNING + ": ";
        var sender = node + " reports: ";
        return warning.startsWith(prefix)
                ? Stream.of(warning.substring(prefix.length()).split(" \\| ", -1))
                        .filter(each -> each.startsWith(sender))
                        .map(each -> GossipCheck.COMPONENT + ": " + each.substring(sender.length()))
                        .findFirst()
                : Optional.empty();
    }

    private Stream<String> current(String component) {
        return received.values().stream()
                .filter(notice -> notice.component().equals(component))
                .map(Notice::text);
    }

    /** Sends the notices that are due, and publishes the received notices. Does not block. */
    void tick(Plan plan) {
        publish();
        var state = status.viewAndPlan();
        var own = state == null ? null : state.view().grant(plan.self());
        var address = plan.ownAddress();
        if (state == null || own == null || address == null) {
            return;
        }
        var faults = new TreeMap<>(status.faults().active());
        faults.keySet().retainAll(COMPONENTS);
        if (millis.getAsLong() - sentAt < SEND_INTERVAL_MILLIS
                || (faults.isEmpty() && own.payload().isEdge())) {
            return;
        }
        sentAt = millis.getAsLong();
        int port = gatewayPort(plan);
        if (!own.payload().isEdge()) {
            var addresses = new HashSet<>(plan.cloud().hosts().localGateways().keySet());
            own.payload().podCidrs().forEach(cidr -> addresses.add(cidr.gateway()));
            listen(addresses, port);
        }
        faults.forEach((component, message) ->
                Thread.ofVirtual()
                        .name("fault-notice")
                        .start(() ->
                                send(
                                        encode(address, component, message),
                                        plan,
                                        state.view(),
                                        port)));
    }

    /** Discards expired notices and updates the warning. */
    void publish() {
        received.values().removeIf(notice -> millis.getAsLong() - notice.at() > EXPIRY_MILLIS);
        var blocked = current(GossipCheck.COMPONENT).limit(MAX_LISTED_NODES).toList();
        if (blocked.isEmpty()) {
            status.warnings().clear(WARNING);
        } else {
            status.warnings().raise(WARNING, String.join(" | ", blocked));
        }
    }

    private static int gatewayPort(Plan plan) {
        var rules = PlanFacts.fixedRules(plan);
        return rules == null ? 0 : rules.gatewayPort();
    }

    String encode(IpAddress own, String component, String message) {
        var text =
                component
                        + " "
                        + message.substring(0, Math.min(message.length(), MAX_MESSAGE_CHARS))
                                .replaceAll("[^ -~]", " ");
        return own + " " + signer.sign(signed(text)).hex() + " " + text;
    }

    private static Bytes signed(String text) {
        return Bytes.of((SIGNATURE_CONTEXT + text).getBytes(StandardCharsets.US_ASCII));
    }

    private void send(String notice, Plan plan, View view, int port) {
        var probe = PlanFacts.probePod(plan);
        var sources =
                probe == null
                        ? plan.cloud().gateways()
                        : probe.podCidrs().stream().map(Cidr::gateway).toList();
        if (sources.isEmpty()) {
            return;
        }
        var source = sources.getFirst();
        var targets =
                plan.peers().keySet().stream()
                        .flatMap(peer -> Stream.ofNullable(view.grant(peer)))
                        .filter(grant -> !grant.payload().isEdge())
                        .flatMap(grant ->
                                Cidr.gatewayFor(source, grant.payload().podCidrs()).stream())
                        .toList();
        try {
            if (probe == null) {
                sendFromHost(notice, source, targets, port);
            } else {
                // The probe pod's packets do not pass this host's output chains.
                var script = "for to; do printf %s \"$0\" >/dev/udp/$to/" + port + "; done";
                var command = new ArrayList<>(List.of("bash", "-c", script, notice));
                targets.forEach(target -> command.add(target.toString()));
                pod.attempt(Map.of(), "", command);
            }
        } catch (IOException unsent) {
            LOG.debug("failed to send a fault notice", unsent);
        }
    }

    private static void sendFromHost(
            String notice, IpAddress source, List<IpAddress> targets, int port) throws IOException {
        try (var channel = DatagramChannel.open()) {
            channel.bind(new InetSocketAddress(source.toInetAddress(), 0));
            for (var target : targets) {
                try {
                    channel.send(
                            StandardCharsets.US_ASCII.encode(notice),
                            new InetSocketAddress(target.toInetAddress(), port));
                } catch (IOException unreachable) {
                    LOG.debug("failed to send a fault notice to {}", target, unreachable);
                }
            }
        }
    }

    /** Listens on exactly the given addresses. A failed bind is retried by the next call. */
    private void listen(Set<IpAddress> addresses, int port) {
        for (var address : List.copyOf(listeners.keySet())) {
            if (!addresses.contains(address)) {
                closeQuietly(listeners.remove(address));
            }
        }
        for (var address : addresses) {
            DatagramChannel channel = null;
            try {
                if (!listeners.containsKey(address)) {
                    channel = DatagramChannel.open();
                    channel.bind(new InetSocketAddress(address.toInetAddress(), port));
                    DatagramListener.start(
                            channel,
                            "fault-notices",
                            MAX_DATAGRAM_BYTES,
                            (from, datagram) ->
                                    receive(
                                            IpAddress.of(from.getAddress().getAddress()),
                                            datagram));
                    listeners.put(address, channel);
                }
            } catch (IOException | UnsupportedAddressTypeException unbound) {
                closeQuietly(channel);
                LOG.debug("failed to listen for fault notices on {}", address, unbound);
            }
        }
    }

    /** Stores a notice if it is signed by the node whose pod network it comes from. */
    synchronized void receive(IpAddress from, Bytes datagram) {
        var notice = NOTICE.matcher(new String(datagram.toArray(), StandardCharsets.US_ASCII));
        var state = status.viewAndPlan();
        if (state == null || !notice.matches() || !COMPONENTS.contains(notice.group(4))) {
            return;
        }
        Subject node;
        try {
            node = state.view().nodeAt(IpAddress.parse(notice.group(1)));
        } catch (IllegalArgumentException malformed) {
            return;
        }
        var grant = node == null ? null : state.view().grant(node);
        if (node == null || grant == null) {
            return;
        }
        var sender = grant.payload();
        var component = notice.group(4);
        if (sender.podCidrs().stream()
                        .noneMatch(cidr ->
                                from.equals(cidr.gateway()) || from.equals(cidr.probeAddress()))
                || (component.equals(RelayDropTracer.FAULT_KEY) && !sender.isConnector())) {
            return;
        }
        long now = millis.getAsLong();
        var rate = new TokenBucketRate(1, 1, 4);
        var limit = limits.computeIfAbsent(node, _ -> new Throttle(rate, rate));
        if (limit.left(Instant.ofEpochMilli(now)) > 0) {
            limit.take();
            if (verifier.verify(
                    sender.recordKey(), signed(notice.group(3)), Bytes.ofHex(notice.group(2)))) {
                // The bar separates the notices in a warning, so a node must not be able to add it.
                var message = notice.group(5).replace('|', '/');
                received.put(
                        sender.name() + " " + component,
                        new Notice(component, sender.name() + " reports: " + message, now));
            }
        }
    }

    private static void closeQuietly(@Nullable DatagramChannel channel) {
        try {
            if (channel != null) {
                channel.close();
            }
        } catch (IOException unclosed) {
            LOG.debug("failed to close a socket", unclosed);
        }
    }

    @Override
    public void close() {
        listen(Set.of(), 0);
    }
}

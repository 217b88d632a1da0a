// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.driver.ipsec.CharonSettings;
import io.selvedge.jvici.ViciClient;
import io.selvedge.jvici.ViciMessage;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.pki.IkeKeys;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.HexFormat;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.LockSupport;

/**
 * Creates the senders with which a {@link FloodGenerator} floods a connector with IKE, STUN and
 * ICMP traffic. The benchmark first kills the node agent on the attacking node, and the senders
 * then use that node's IKE daemon.
 */
final class TunnelFlooder {
    private static final Duration TIMEOUT = Duration.ofSeconds(15);
    private static final int POINT_SIZE = 64;

    private final NodeSettings settings;
    private final NodeGrant connector;
    private final ViciClient daemon;
    private final String connection;
    private final ViciMessage connectionConfig;

    TunnelFlooder(NodeSettings settings, NodeGrant connector) throws IOException {
        this.settings = settings;
        this.connector = connector;
        daemon =
                new ViciClient(
                        CharonSettings.relay(settings.dataDir(), settings.charon()).socket(),
                        TIMEOUT);
        var found =
                daemon.stream("list-conns", "list-conn", ViciMessage.EMPTY).stream()
                        .flatMap(event -> event.sections().entrySet().stream())
                        .filter(each -> each.getKey().contains(connector.name().toString()))
                        .findFirst()
                        .orElseThrow(() ->
                                new IOException(
                                        "the IKE daemon has no connection configured for "
                                                + connector.name()));
        connection = found.getKey();
        connectionConfig = found.getValue();
        if (daemon.stream("list-sas", "list-sa", ikeRequest().build()).stream()
                .allMatch(each -> "DELETING".equals(each.section(connection).text("state")))) {
            initiate(); // Re-create the tunnel, because an earlier flood process may have been
            // killed just after it deleted the tunnel.
        }
        awaitNewerSa(0);
    }

    FloodGenerator.Sender of(FloodGenerator.Kind kind, int rate) throws IOException {
        return switch (kind) {
            case ECHO -> echoes(rate);
            case STUN -> datagrams(settings.stunPort(), 8, "0001 0000 2112a442" + "00".repeat(12));
            case IKE_PROBE -> datagrams(500, 0, "00".repeat(16) + "00 30 22 08 00000000 0000001c");
            case INIT -> datagrams(500, 0, ikeSaInitHex());
            case REKEY -> _ -> rekey();
            case TUNNEL -> _ -> reconnect();
            default -> throw new IllegalArgumentException(kind + " is not a tunnel message kind");
        };
    }

    /**
     * Returns a sender that floods with ICMP echo requests. The fping process controls the rate and
     * prints one line per request.
     */
    private FloodGenerator.Sender echoes(int rate) throws IOException {
        // The kernel kills fping when this thread exits.
        var fping =
                new ProcessBuilder(
                                "setpriv",
                                "--pdeathsig=KILL",
                                "fping",
                                "--loop",
                                "--interval=0",
                                "--timeout=10",
                                "--period=" + 1_000.0 / rate,
                                connector.fabricAddress().toString())
                        .redirectErrorStream(true)
                        .start()
                        .inputReader(StandardCharsets.UTF_8);
        return _ -> {
            if (fping.readLine() == null) {
                throw new IOException("fping exited unexpectedly");
            }
        };
    }

    /**
     * Returns an IKE_SA_INIT request in hex, as the node's IKE daemon would send it: header,
     * proposal, key exchange and nonce (RFC 7296, section 1.2).
     */
    private static String ikeSaInitHex() {
        var key = IkeKeys.generate(new SecureRandom()).ikeKey().spki().toArray();
        return "00".repeat(16)
                + "21 20 22 08 00000000 000000b0"
                + "22000028 00000024 01010003 0300000c01000014800e0100 0300000802000005 0000000804000013"
                + "28000048 00130000"
                + HexFormat.of().formatHex(key, key.length - POINT_SIZE, key.length)
                + "00000024"
                + "5e".repeat(32);
    }

    /**
     * Returns a sender that repeats a UDP datagram, given in hex, with a new random ID each time.
     *
     * @param idOffset the offset of the eight-byte ID in the datagram
     */
    private FloodGenerator.Sender datagrams(int port, int idOffset, String hex) throws IOException {
        var message = ByteBuffer.wrap(HexFormat.of().parseHex(hex.replace(" ", "")));
        var to = new InetSocketAddress(connectionConfig.texts("remote_addrs").getFirst(), port);
        var socket = DatagramChannel.open();
        return _ ->
                socket.send(
                        message.rewind().putLong(idOffset, ThreadLocalRandom.current().nextLong()),
                        to);
    }

    /**
     * Rekeys the IKE SA with the connector and waits until the new SA is established. Because each
     * call waits, a rekey flood may not reach the requested rate.
     */
    private void rekey() throws IOException {
        long previousId = awaitNewerSa(0);
        daemon.call(
                "rekey", ViciMessage.builder().put("ike-id", Long.toString(previousId)).build());
        awaitNewerSa(previousId);
    }

    private long awaitNewerSa(long previousId) throws IOException {
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        while (System.nanoTime() < deadline) {
            for (var event : daemon.stream("list-sas", "list-sa", ikeRequest().build())) {
                var ikeSa = event.section(connection);
                if ("ESTABLISHED".equals(ikeSa.text("state"))
                        && ikeSa.number("uniqueid") > previousId) {
                    return ikeSa.number("uniqueid");
                }
            }
            LockSupport.parkNanos(Duration.ofMillis(2).toNanos());
        }
        throw new IOException(
                "timed out waiting for an established IKE SA with " + connector.name());
    }

    private void reconnect() throws IOException {
        daemon.call("terminate", ikeRequest().build());
        initiate();
    }

    private void initiate() throws IOException {
        var child = connectionConfig.section("children").sections().keySet().iterator().next();
        daemon.call("initiate", ikeRequest().put("child", child).build());
    }

    private ViciMessage.Builder ikeRequest() {
        return ViciMessage.builder().put("ike", connection);
    }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ipsec;

import io.selvedge.jvici.Message;
import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.IpsecResource.Connection;
import io.selvedge.plan.IpsecResource.Selectors;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.zip.CRC32;

/** A planned connection in the words of VICI's {@code load-conn}. */
final class ConnectionMessage {
    private static final String IKE_PROPOSAL = "aes256gcm16-prfsha256-ecp256";
    private static final String ESP_PROPOSAL = "aes128gcm16-ecp256";
    private static final int REKEY_SECONDS = 4 * 3600;

    /** The parts of a reqid in userspace, above 16 bits for the peer. */
    private static final int OWN = 0x8000_0000;

    private static final int RELAYED = 0xc000_0000;
    private static final int CHECKSUM = 0x3fff_0000;

    private ConnectionMessage() {}

    /**
     * @param esp where the daemon that runs encrypts
     * @param loaded how many connections it holds already
     */
    static Message of(Connection connection, CharonSettings daemon, Esp esp, int loaded) {
        return Message.builder()
                .section(
                        connection.name(),
                        settings(
                                connection,
                                daemon.natPort(),
                                WildcardAddress.after(loaded),
                                children(connection, daemon, esp)))
                .build();
    }

    private static Message settings(
            Connection connection, int natPort, WildcardAddress any, Message children) {
        boolean anywhere = connection.remoteAddresses().isEmpty();
        var remote =
                anywhere
                        ? any.remote()
                        : connection.remoteAddresses().stream().map(IpAddress::toString).toList();
        var settings =
                Message.builder()
                        .put("version", "2")
                        .list("remote_addrs", remote)
                        .list("proposals", List.of(IKE_PROPOSAL))
                        .put("encap", "yes")
                        .put("mobike", "no")
                        .put("dpd_delay", "4s")
                        .put("keyingtries", "0")
                        .put("unique", "never")
                        .put("rekey_time", Integer.toString(rekeySeconds(connection.name())))
                        .section("local", auth(connection.localId(), connection.localKey()))
                        .section("remote", auth(connection.remoteId(), connection.remoteKey()))
                        .section("children", children);
        if (connection.localAddress() != null) {
            settings.list("local_addrs", List.of(connection.localAddress().toString()));
        } else if (anywhere) {
            settings.list("local_addrs", any.local());
        } else if (connection.remoteAddresses().getFirst().toInetAddress().isLoopbackAddress()) {
            settings.list("local_addrs", List.of("127.0.0.1")); // It finds no source for loopback.
        }
        if (!anywhere) {
            settings.put("remote_port", Integer.toString(connection.remotePort()));
            if (connection.remotePort() != Connection.IKE_PORT && natPort != 0) {
                // From port 500 it would leave out the marker that any other port expects (RFC
                // 3948, 2.2).
                settings.put("local_port", Integer.toString(natPort));
            }
        }
        return settings.build();
    }

    /**
     * Four hours, and up to 30 minutes more by the connection's name: charon takes an IKE SA whose
     * settings are equal for its own, so a connection that differs in its selectors alone would get
     * its child inside the old one's IKE SA, and go with it.
     */
    static int rekeySeconds(String name) {
        return REKEY_SECONDS + Math.floorMod(name.hashCode(), 1800);
    }

    private static Message auth(String id, io.selvedge.model.IkeKey key) {
        return Message.builder()
                .put("auth", "pubkey")
                .put("id", id)
                .listBytes("pubkeys", List.of(key.spki().toArray()))
                .build();
    }

    /** The second child is not restarted by the daemon: as the newest it would take all packets. */
    private static Message children(Connection connection, CharonSettings daemon, Esp esp) {
        var all = new TreeMap<String, Selectors>();
        all.put(
                connection.child(),
                new Selectors(connection.localSelectors(), connection.remoteSelectors()));
        if (connection.transit() != null) {
            all.put(connection.transitChild(), connection.transit());
        }
        var children = Message.builder();
        all.forEach((name, selectors) -> {
            var child = child(selectors, connection.initiator() && name.equals(connection.child()));
            if (esp == Esp.KERNEL) {
                XfrmChildConfig.add(child, connection, selectors.remote(), daemon.interfaceId());
            } else {
                child.put("reqid", Integer.toUnsignedString(reqid(selectors)));
            }
            children.section(name, child.build());
        });
        return children.build();
    }

    /**
     * What leads from a packet's policy to its SA. The numbers that strongSwan before 5.9.12 gives
     * by itself are not always one child's alone (its issue 1855), so all are ours: equal where the
     * selectors are, and with the peer's number in them, for a checksum alone would meet another
     * among thousands.
     */
    private static int reqid(Selectors selectors) {
        var sum = new CRC32();
        sum.update(
                (selectors(selectors.local()) + " " + selectors(selectors.remote()))
                        .getBytes(StandardCharsets.UTF_8));
        int kind = selectors.local().stream().anyMatch(XfrmChildConfig::isAddress) ? OWN : RELAYED;
        int peer =
                selectors.remote().stream()
                        .filter(XfrmChildConfig::isAddress)
                        .findFirst()
                        .map(XfrmChildConfig::end)
                        .orElse(0);
        return kind | ((int) sum.getValue() & CHECKSUM) | peer;
    }

    private static Message.Builder child(Selectors selectors, boolean restarts) {
        return Message.builder()
                .list("local_ts", selectors(selectors.local()))
                .list("remote_ts", selectors(selectors.remote()))
                .list("esp_proposals", List.of(ESP_PROPOSAL))
                .put("rekey_time", "1h")
                .put("start_action", "none")
                .put("close_action", "none")
                .put("dpd_action", restarts ? "restart" : "clear");
    }

    private static List<String> selectors(SortedSet<Cidr> cidrs) {
        return cidrs.stream().map(Cidr::toString).toList();
    }
}

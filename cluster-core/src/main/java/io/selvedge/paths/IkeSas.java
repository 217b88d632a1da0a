// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.IpsecResource.Connection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Questions to a list of associations. */
public final class IkeSas {
    /**
     * What {@link io.selvedge.plan.IpsecResource.Connection#name} puts behind a peer's name: of the
     * keys, and of everything.
     */
    private static final int HASH_LENGTH = 8 + 16;

    private static final int REST_LENGTH = 16;

    private IkeSas() {}

    public static List<IkeSa> of(String connection, List<IkeSa> associations) {
        return associations.stream().filter(a -> a.connection().equals(connection)).toList();
    }

    public static boolean carries(IkeSa association) {
        return association.state() == IkeSa.State.ESTABLISHED && !association.children().isEmpty();
    }

    public static boolean isConnecting(IkeSa association) {
        return association.state() == IkeSa.State.CONNECTING;
    }

    public static long packetsIn(IkeSa association) {
        return association.children().stream().mapToLong(IkeSa.Child::packetsIn).sum();
    }

    /** The peer that a connection's name starts with; null when the connection is not ours. */
    public static @Nullable String peerOf(String connection) {
        int dash = connection.length() - HASH_LENGTH - 1;
        if (dash < 1 || connection.charAt(dash) != '-') {
            return null;
        }
        for (int i = dash + 1; i < connection.length(); i++) {
            if ("0123456789abcdef".indexOf(connection.charAt(i)) < 0) {
                return null;
            }
        }
        return connection.substring(0, dash);
    }

    /**
     * Whether an association carries what a connection would, by the same keys, and to where it
     * would go: then another one wins nothing.
     */
    static boolean isAsPlanned(IkeSa association, Connection connection) {
        return carries(association)
                && haveSameKeys(association.connection(), connection.name())
                && isAccepted(association, connection)
                && hasTransit(association, connection)
                && (!connection.initiator() || goesAsPlanned(association, connection));
    }

    private static boolean goesAsPlanned(IkeSa association, Connection connection) {
        var to = association.remoteAddress();
        return connection.remoteAddresses().contains(to)
                && connection.remoteAddresses().getFirst().isV6() == to.isV6()
                && connection.remotePorts().contains(association.remotePort())
                && (connection.localAddress() == null
                        || connection.localAddress().equals(association.localAddress()));
    }

    /** Whether it has the second child that a connection wants, or none where that wants none. */
    public static boolean hasTransit(IkeSa association, Connection connection) {
        var wanted = connection.transit();
        return wanted == null
                ? association.transit().isEmpty()
                : association.transit().stream()
                        .anyMatch(child -> wanted.accepts(child.local(), child.remote()));
    }

    /**
     * Whether what is wanted goes by it: all, or one family of two where the peer has no other. One
     * whose peer's plan is another carries what both plans have in common.
     */
    public static boolean isAccepted(IkeSa association, Connection connection) {
        return association.children().stream()
                .allMatch(child -> connection.accepts(child.local(), child.remote()));
    }

    /** Whether all that is wanted goes by it, of either family. */
    public static boolean isWhole(IkeSa association, Connection connection) {
        return association.children().stream()
                .anyMatch(child -> connection.isFor(child.local(), child.remote()));
    }

    /** Whether packets from an address to a prefix go by any of them. */
    public static boolean take(List<IkeSa> associations, IpAddress source, Cidr to) {
        return associations.stream()
                .flatMap(each -> each.children().stream())
                .anyMatch(child -> child.takes(source, to));
    }

    /** Whether two connections with one peer authenticate both ends by the same keys. */
    public static boolean haveSameKeys(String connection, String other) {
        return keysOf(connection).equals(keysOf(other));
    }

    private static String keysOf(String connection) {
        return connection.substring(0, connection.length() - REST_LENGTH);
    }
}

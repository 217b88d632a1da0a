// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.Cidr;
import io.selvedge.model.Digests;
import io.selvedge.model.IkeKey;
import io.selvedge.model.IpAddress;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** What Selvedge keeps loaded in the IKE daemon. Security associations are not among it. */
public sealed interface IpsecResource extends Resource {

    /** The private half of the node's own IKE key, named by its public half. */
    record OwnKey(IkeKey publicKey) implements IpsecResource {
        @Override
        public String key() {
            return "key " + digest(publicKey);
        }
    }

    /**
     * How to speak IKE with one peer, with one child or two. Its name hashes all of it, so a
     * changed connection is another connection: added beside the old one, which goes when the new
     * stands.
     *
     * @param localId the IKE identity (FQDN) of this node: its name
     * @param remoteAddresses where to initiate to, in order; empty: the peer comes to us, from
     *     anywhere
     * @param localAddress where to initiate from, or to wait at; null: as the host routes
     * @param initiator whether this end initiates, and restarts what ends
     * @param localSelectors each must hold an address of this node (userspace ESP)
     * @param transit the second child, for what the peer or this node relays; null where the first
     *     is for that too, or nothing is relayed
     * @param name in the IKE daemon: the peer's, a hash of both keys, and one of everything
     */
    record Connection(
            String localId,
            IkeKey localKey,
            String remoteId,
            IkeKey remoteKey,
            List<IpAddress> remoteAddresses,
            int remotePort,
            boolean initiator,
            SortedSet<Cidr> localSelectors,
            SortedSet<Cidr> remoteSelectors,
            @Nullable Selectors transit,
            @Nullable IpAddress localAddress,
            String name)
            implements IpsecResource {
        public Connection {
            remoteAddresses = List.copyOf(remoteAddresses);
            localSelectors = Collections.unmodifiableSortedSet(new TreeSet<>(localSelectors));
            remoteSelectors = Collections.unmodifiableSortedSet(new TreeSet<>(remoteSelectors));
        }

        /** A connection with one child, named by what it says. */
        public Connection(
                String localId,
                IkeKey localKey,
                String remoteId,
                IkeKey remoteKey,
                List<IpAddress> remoteAddresses,
                int remotePort,
                boolean initiator,
                SortedSet<Cidr> localSelectors,
                SortedSet<Cidr> remoteSelectors) {
            this(
                    localId,
                    localKey,
                    remoteId,
                    remoteKey,
                    remoteAddresses,
                    remotePort,
                    initiator,
                    localSelectors,
                    remoteSelectors,
                    null,
                    null,
                    remoteId
                            + "-"
                            + digest(localKey, remoteKey).substring(0, 8)
                            + digest(
                                    localId,
                                    localKey,
                                    remoteId,
                                    remoteKey,
                                    remoteAddresses,
                                    remotePort,
                                    initiator,
                                    localSelectors,
                                    remoteSelectors));
        }

        /** IKE's port; {@link #NAT_PORT} follows from it for NAT traversal (RFC 7296, 2.23). */
        public static final int IKE_PORT = 500;

        public static final int NAT_PORT = 4500;

        /** This one, which has none yet, with a second child. */
        public Connection with(@Nullable Selectors second) {
            if (second == null) {
                return this;
            }
            return new Connection(
                    localId,
                    localKey,
                    remoteId,
                    remoteKey,
                    remoteAddresses,
                    remotePort,
                    initiator,
                    localSelectors,
                    remoteSelectors,
                    second,
                    localAddress,
                    renamed(second.local(), second.remote()));
        }

        /** The same by another way. */
        public Connection between(@Nullable IpAddress from, List<IpAddress> to) {
            return Objects.equals(from, localAddress) && to.equals(remoteAddresses)
                    ? this
                    : new Connection(
                            localId,
                            localKey,
                            remoteId,
                            remoteKey,
                            to,
                            remotePort,
                            initiator,
                            localSelectors,
                            remoteSelectors,
                            transit,
                            from,
                            renamed(String.valueOf(from), to));
        }

        private String renamed(Object one, Object other) {
            var rest = digest(name, one, other);
            return name.substring(0, name.length() - rest.length()) + rest;
        }

        /** The same, begun at another place. */
        Connection at(List<IpAddress> addresses, int port) {
            return new Connection(
                            localId,
                            localKey,
                            remoteId,
                            remoteKey,
                            addresses,
                            port,
                            initiator,
                            localSelectors,
                            remoteSelectors)
                    .with(transit);
        }

        /** The UDP ports that have to answer at {@link #remoteAddresses}. */
        public List<Integer> remotePorts() {
            return remotePort == IKE_PORT ? List.of(IKE_PORT, NAT_PORT) : List.of(remotePort);
        }

        @Override
        public String key() {
            return "connection " + name();
        }

        /** The name of its first child: a hash of the traffic selectors. */
        public String child() {
            return "net-" + digest(localSelectors, remoteSelectors);
        }

        /** The name of its second. */
        public String transitChild() {
            return "transit-" + digest(name);
        }

        /** Whether a child with these selectors carries all that its first is for. */
        public boolean isFor(SortedSet<Cidr> local, SortedSet<Cidr> remote) {
            return local.equals(localSelectors) && remote.equals(remoteSelectors);
        }

        /** The same, or all of one family, as where the peer's machine has no other. */
        public boolean accepts(SortedSet<Cidr> local, SortedSet<Cidr> remote) {
            return isFor(local, remote)
                    || new Selectors(localSelectors, remoteSelectors).accepts(local, remote);
        }
    }

    /** What a child is for: packets from any prefix here to any there, and back (RFC 7296, 2.9). */
    record Selectors(SortedSet<Cidr> local, SortedSet<Cidr> remote) {
        public Selectors {
            local = Collections.unmodifiableSortedSet(new TreeSet<>(local));
            remote = Collections.unmodifiableSortedSet(new TreeSet<>(remote));
        }

        /** Of what both ends have a family in common for: nothing else could pass. */
        static Selectors meeting(SortedSet<Cidr> local, SortedSet<Cidr> remote) {
            return new Selectors(ofFamilies(local, remote), ofFamilies(remote, local));
        }

        /** Whether a child with these is for the same, or for all of one family of it. */
        public boolean accepts(SortedSet<Cidr> here, SortedSet<Cidr> there) {
            return !here.isEmpty()
                    && here.equals(ofFamilies(local, here))
                    && there.equals(ofFamilies(remote, here));
        }

        private static SortedSet<Cidr> ofFamilies(SortedSet<Cidr> some, SortedSet<Cidr> others) {
            return some.stream()
                    .filter(each -> others.stream().anyMatch(other -> other.isV6() == each.isV6()))
                    .collect(Collectors.toCollection(TreeSet::new));
        }
    }

    /** The first 8 bytes, in hex, of the SHA-256 of the parts' texts, each ended by a newline. */
    private static String digest(Object... parts) {
        var text = new StringBuilder();
        for (Object part : parts) {
            text.append(part).append('\n');
        }
        return Digests.shortHex(text.toString());
    }
}

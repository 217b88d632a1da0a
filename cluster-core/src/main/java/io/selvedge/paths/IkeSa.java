// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.IkeWorker;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An IKE association as the daemon reports it.
 *
 * @param id the daemon's own unique number of it; grows with every new one. Its upper half, as that
 *     of its children's, is the number of a connector's worker
 * @param connection the name of the connection it came from
 * @param age since it was established; zero before
 * @param children the installed child SAs
 * @param transit those for what is relayed, where others are for the two ends alone; once {@link
 *     ObservedPaths#adoptedBy} has told them apart
 */
public record IkeSa(
        long id,
        String connection,
        String remoteId,
        State state,
        boolean initiator,
        IpAddress localAddress,
        IpAddress remoteAddress,
        int remotePort,
        Duration age,
        List<Child> children,
        List<Child> transit) {
    public IkeSa {
        children = List.copyOf(children);
        transit = List.copyOf(transit);
    }

    /** As a daemon tells it. */
    public IkeSa(
            long id,
            String connection,
            String remoteId,
            State state,
            boolean initiator,
            IpAddress localAddress,
            IpAddress remoteAddress,
            int remotePort,
            Duration age,
            List<Child> children) {
        this(
                id,
                connection,
                remoteId,
                state,
                initiator,
                localAddress,
                remoteAddress,
                remotePort,
                age,
                children,
                List.of());
    }

    /**
     * The children that select more of the fabric than the two ends; {@code own} is this end's
     * address in it.
     */
    public List<Child> wide(@Nullable IpAddress own) {
        return !transit.isEmpty()
                ? transit
                : children.stream().filter(child -> own != null && child.isWide(own)).toList();
    }

    /** The same, with the wide children apart where it has others too. */
    IkeSa split(@Nullable IpAddress own) {
        var wide = children.size() < 2 || !transit.isEmpty() ? List.<Child>of() : wide(own);
        if (wide.isEmpty() || wide.size() == children.size()) {
            return this;
        }
        var narrow = children.stream().filter(child -> !wide.contains(child)).toList();
        return new IkeSa(
                id,
                connection,
                remoteId,
                state,
                initiator,
                localAddress,
                remoteAddress,
                remotePort,
                age,
                narrow,
                wide);
    }

    /** How many packets went out by it. */
    public long packetsOut() {
        return children.stream().mapToLong(Child::packetsOut).sum();
    }

    /**
     * The newest child's number; 0 without any. Of several that fit a packet the newest child takes
     * it, and that need not be of the association that was begun last: one may take long.
     */
    public long newestChild() {
        return children.stream().mapToLong(Child::id).max().orElse(0);
    }

    IkeSa named(String other) {
        return new IkeSa(
                id,
                other,
                remoteId,
                state,
                initiator,
                localAddress,
                remoteAddress,
                remotePort,
                age,
                children,
                transit);
    }

    /** The same as a connector knows it, among those of its other daemons. */
    public IkeSa in(IkeWorker worker) {
        long above = (long) worker.number() << Integer.SIZE;
        return new IkeSa(
                above + id,
                connection,
                remoteId,
                state,
                initiator,
                localAddress,
                remoteAddress,
                remotePort,
                age,
                children.stream().map(child -> child.numbered(above + child.id())).toList());
    }

    /** Whose an association or a child is, by its id; null for the main daemon's. */
    public static @Nullable IkeWorker workerOf(long id) {
        int number = (int) (id >>> Integer.SIZE);
        return number == 0 ? null : new IkeWorker(number);
    }

    /** Of two daemons' the ages tell, for each counts by itself. */
    public boolean isNewerThan(IkeSa other) {
        return (Objects.equals(workerOf(id), workerOf(other.id)) || age.equals(other.age))
                ? id > other.id
                : age.compareTo(other.age) < 0;
    }

    public IkeSa newer(IkeSa other) {
        return other.isNewerThan(this) ? other : this;
    }

    /** The stages of an IKE SA's life that matter here. */
    public enum State {
        CONNECTING,
        ESTABLISHED,
        ENDING
    }

    /**
     * An installed child SA (ESP, RFC 4303).
     *
     * @param id the daemon's unique number of it
     * @param local the prefixes whose packets it takes here, which may be fewer than were proposed
     *     (RFC 7296, 2.9)
     * @param remote those that they may go to
     * @param spiIn the inbound SPI, in hex
     */
    public record Child(
            long id,
            SortedSet<Cidr> local,
            SortedSet<Cidr> remote,
            String spiIn,
            String spiOut,
            long packetsIn,
            long packetsOut) {
        public Child {
            local = Collections.unmodifiableSortedSet(new TreeSet<>(local));
            remote = Collections.unmodifiableSortedSet(new TreeSet<>(remote));
        }

        private Child numbered(long other) {
            return new Child(other, local, remote, spiIn, spiOut, packetsIn, packetsOut);
        }

        private boolean isWide(IpAddress own) {
            return Stream.concat(local.stream(), remote.stream())
                    .anyMatch(cidr -> cidr.contains(own) && cidr.length() < own.bits());
        }

        /** Whether it takes packets from an address to all of a prefix. */
        boolean takes(IpAddress source, Cidr to) {
            return local.stream().anyMatch(each -> each.contains(source))
                    && remote.stream().anyMatch(each -> each.contains(to));
        }
    }
}

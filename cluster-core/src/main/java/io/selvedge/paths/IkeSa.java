// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths;

import io.selvedge.model.Cidr;
import io.selvedge.model.ImmutableCopies;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.IkeWorkerDaemon;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.SortedSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An IKE SA as reported by an IKE daemon.
 *
 * @param id the daemon's unique id of the SA, which increases with each new SA. On a connector, the
 *     upper 32 bits of this id and of the CHILD_SA ids are the number of the IKE worker.
 * @param connection the name of the connection from which the SA was created
 * @param remoteId the name of the peer, or {@code %any} until it has identified itself
 * @param age the time since the SA was established; zero until then
 * @param postQuantum whether the key exchange included ML-KEM (RFC 9370)
 * @param children the installed CHILD_SAs
 * @param transit the CHILD_SAs for relayed traffic, if the SA also has CHILD_SAs for traffic
 *     between its two ends; empty until {@link IkeSaAndRouteSnapshot#matchedTo} has separated the
 *     two kinds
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
    boolean postQuantum,
    List<ChildSa> children,
    List<ChildSa> transit) {
  public IkeSa {
    children = List.copyOf(children);
    transit = List.copyOf(transit);
  }

  /**
   * Creates an IKE SA as a daemon reports it. All CHILD_SAs, including those for relayed traffic,
   * are still in {@code children}.
   */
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
      boolean postQuantum,
      List<ChildSa> children) {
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
        postQuantum,
        children,
        List.of());
  }

  /**
   * Returns the CHILD_SAs for relayed traffic. Their traffic selectors cover the whole fabric
   * rather than only the two nodes at the ends of the tunnel.
   *
   * @param own this node's fabric address
   */
  public List<ChildSa> wide(@Nullable IpAddress own) {
    return !transit.isEmpty()
        ? transit
        : children.stream().filter(child -> own != null && child.isWide(own)).toList();
  }

  /**
   * Returns a copy in which the CHILD_SAs for relayed traffic are moved to {@code transit},
   * provided that the SA also has other CHILD_SAs.
   */
  IkeSa withTransitSplit(@Nullable IpAddress own) {
    var wide = children.size() < 2 || !transit.isEmpty() ? List.<ChildSa>of() : wide(own);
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
        postQuantum,
        narrow,
        wide);
  }

  /** Returns the number of packets sent through the CHILD_SAs in {@code children}. */
  public long packetsOut() {
    return children.stream().mapToLong(ChildSa::packetsOut).sum();
  }

  /**
   * Returns the id of the newest CHILD_SA, or 0 if there is none. If several CHILD_SAs match a
   * packet, the one with the highest id encrypts it. After a slow negotiation, that CHILD_SA can
   * belong to an older IKE SA.
   */
  public long newestChildId() {
    return children.stream().mapToLong(ChildSa::id).max().orElse(0);
  }

  IkeSa withConnection(String other) {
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
        postQuantum,
        children,
        transit);
  }

  /**
   * Returns a copy whose ids include the worker number, which makes them unique across all IKE
   * daemons of a connector.
   */
  public IkeSa withWorker(IkeWorkerDaemon worker) {
    long offset = (long) worker.number() << Integer.SIZE;
    return new IkeSa(
        offset + id,
        connection,
        remoteId,
        state,
        initiator,
        localAddress,
        remoteAddress,
        remotePort,
        age,
        postQuantum,
        children.stream().map(child -> child.withId(offset + child.id())).toList());
  }

  /**
   * Returns the IKE worker that owns the IKE SA or CHILD_SA with the given id, or null if the main
   * daemon owns it.
   */
  public static @Nullable IkeWorkerDaemon workerOf(long id) {
    int number = (int) (id >>> Integer.SIZE);
    return number == 0 ? null : new IkeWorkerDaemon(number);
  }

  /**
   * Returns whether this SA is newer than {@code other}. SAs of different daemons are compared by
   * age, because each daemon assigns its own ids.
   */
  public boolean isNewerThan(IkeSa other) {
    return (Objects.equals(workerOf(id), workerOf(other.id)) || age.equals(other.age))
        ? id > other.id
        : age.compareTo(other.age) < 0;
  }

  public IkeSa newer(IkeSa other) {
    return other.isNewerThan(this) ? other : this;
  }

  /**
   * Returns the one of two SAs with equal traffic selectors through which this end sends. Within
   * one daemon that is the SA with the newest CHILD_SA, which after a rekey can be the older SA.
   */
  public IkeSa preferredForSending(IkeSa other) {
    if (!Objects.equals(workerOf(id), workerOf(other.id))) {
      return newer(other);
    }
    return other.newestChildId() > newestChildId() ? other : this;
  }

  /** The IKE SA states that are relevant to path selection. */
  public enum State {
    CONNECTING,
    ESTABLISHED,
    ENDING
  }

  /**
   * An installed CHILD_SA (ESP, RFC 4303).
   *
   * @param id the daemon's unique id of the CHILD_SA
   * @param local the local traffic selectors, which may be narrower than proposed (RFC 7296, 2.9)
   * @param remote the remote traffic selectors
   * @param spiIn the inbound SPI, in hexadecimal
   */
  public record ChildSa(
      long id,
      SortedSet<Cidr> local,
      SortedSet<Cidr> remote,
      String spiIn,
      String spiOut,
      long packetsIn,
      long packetsOut) {
    public ChildSa {
      local = ImmutableCopies.sortedSet(local);
      remote = ImmutableCopies.sortedSet(remote);
    }

    private ChildSa withId(long other) {
      return new ChildSa(other, local, remote, spiIn, spiOut, packetsIn, packetsOut);
    }

    private boolean isWide(IpAddress own) {
      return Stream.concat(local.stream(), remote.stream())
          .anyMatch(cidr -> cidr.contains(own) && cidr.length() < own.bits());
    }

    /**
     * Returns whether the traffic selectors cover packets from {@code source} to the whole prefix
     * {@code to}.
     */
    boolean covers(IpAddress source, Cidr to) {
      return source.isWithin(local) && to.isWithin(remote);
    }
  }
}

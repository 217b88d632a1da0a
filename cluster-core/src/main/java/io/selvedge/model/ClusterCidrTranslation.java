// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.NavigableSet;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The prefixes that the connectors of one cluster translate one to one, so that the cluster can be
 * in a cluster set although its address ranges overlap those of other clusters. Immutable.
 *
 * <p>An address has two forms. The <em>exposed</em> form is unique in the cluster set, and is the
 * only form in records that span clusters and in packets between clusters. The <em>local</em> form
 * works inside this cluster. Both forms have the same host bits, and they are equal for an address
 * outside the translated prefixes.
 *
 * <p>The two prefixes of a pair differ, and have the same IP family and length. No two prefixes of
 * the same form overlap, and none overlaps {@link ClusterSetAdmission#CONTROL_RANGE}. The
 * constructor throws {@link IllegalArgumentException} otherwise. The local prefix of one pair may
 * overlap the exposed prefix of another, which is the usual case for equal pod CIDRs, so an address
 * must never be converted twice.
 *
 * @param own the exposed prefix of each translated pod CIDR of this cluster
 * @param aliases the exposed prefix of another cluster for each alias. An alias is the local form
 *     of a prefix that overlaps an address range of this cluster.
 */
public record ClusterCidrTranslation(SortedMap<Cidr, Cidr> own, SortedMap<Cidr, Cidr> aliases) {
  /** The field of a Cluster object that permits translation. */
  public static final String FIELD = "spec.translateCIDRs";

  /** The limit on the aliases of a cluster, each of which needs rules on its connectors. */
  public static final int MAX_ALIASES = 64;

  public static final ClusterCidrTranslation NONE =
      new ClusterCidrTranslation(new TreeMap<>(), new TreeMap<>());

  public ClusterCidrTranslation {
    if (own.size() > ClusterSetAdmission.MAX_POD_CIDRS || aliases.size() > MAX_ALIASES) {
      throw new IllegalArgumentException(
          "a cluster can have at most %d translated pod CIDRs and %d aliases"
              .formatted(ClusterSetAdmission.MAX_POD_CIDRS, MAX_ALIASES));
    }
    own = ImmutableCopies.sortedMap(own);
    aliases = ImmutableCopies.sortedMap(aliases);
    var locals = new TreeSet<>(List.of(ClusterSetAdmission.CONTROL_RANGE));
    var exposed = new TreeSet<>(locals);
    for (var pair : pairs(own, aliases)) {
      if (pair.local().isV6() != pair.exposed().isV6()
          || pair.local().length() != pair.exposed().length()
          || pair.local().equals(pair.exposed())) {
        throw new IllegalArgumentException(
            "%s cannot be translated to %s; it needs another prefix of the same IP family and length"
                .formatted(pair.local(), pair.exposed()));
      }
      addDisjoint(locals, pair.local());
      addDisjoint(exposed, pair.exposed());
    }
  }

  private static void addDisjoint(NavigableSet<Cidr> used, Cidr prefix) {
    var other = prefix.overlapIn(used);
    if (other != null) {
      throw new IllegalArgumentException(
          "the translated prefix %s overlaps %s".formatted(prefix, other));
    }
    used.add(prefix);
  }

  /** The two forms of a translated prefix. */
  public record PrefixPair(Cidr local, Cidr exposed) {}

  /** Returns whether any address has two different forms. */
  public boolean translates() {
    return !own.isEmpty() || !aliases.isEmpty();
  }

  /** Returns the pairs of {@link #own}, followed by those of {@link #aliases}. */
  public List<PrefixPair> pairs() {
    return pairs(own, aliases);
  }

  private static List<PrefixPair> pairs(SortedMap<Cidr, Cidr> own, SortedMap<Cidr, Cidr> aliases) {
    var pairs = new ArrayList<PrefixPair>();
    own.forEach((local, exposed) -> pairs.add(new PrefixPair(local, exposed)));
    aliases.forEach((local, exposed) -> pairs.add(new PrefixPair(local, exposed)));
    return pairs;
  }

  public IpAddress toLocal(IpAddress exposed) {
    for (var pair : pairs()) {
      if (pair.exposed().contains(exposed)) {
        return withPrefix(exposed, pair.local());
      }
    }
    return exposed;
  }

  /** Returns the local form of prefixes. A prefix that is translated only in part is split. */
  public SortedSet<Cidr> toLocal(Collection<Cidr> exposed) {
    return convert(exposed, pairs().stream().map(PrefixPair::exposed).toList(), this::toLocal);
  }

  /** Returns a Service with the local form of its endpoints' addresses. */
  public ServiceSpec toLocal(ServiceSpec exposed) {
    return convert(exposed, this::toLocal);
  }

  public IpAddress toExposed(IpAddress local) {
    for (var pair : pairs()) {
      if (pair.local().contains(local)) {
        return withPrefix(local, pair.exposed());
      }
    }
    return local;
  }

  /** Returns the exposed form of prefixes. A prefix that is translated only in part is split. */
  public SortedSet<Cidr> toExposed(Collection<Cidr> local) {
    return convert(local, pairs().stream().map(PrefixPair::local).toList(), this::toExposed);
  }

  /** Returns a Service with the exposed form of its endpoints' addresses. */
  public ServiceSpec toExposed(ServiceSpec local) {
    return convert(local, this::toExposed);
  }

  /** Returns whether any address of a prefix in the local form has another exposed form. */
  public boolean translatesLocal(Cidr local) {
    return pairs().stream().anyMatch(pair -> pair.local().overlaps(local));
  }

  /** Returns whether a prefix in the exposed form is entirely within one that has an alias. */
  public boolean hasAlias(Cidr exposed) {
    return exposed.isWithin(aliases.values());
  }

  /**
   * Returns the pair because of which an address of a pod CIDR would have two meanings in this
   * cluster, or null if there is none.
   *
   * @param exposed the pod CIDR in the exposed form
   * @param remote whether it belongs to another cluster
   */
  public @Nullable PrefixPair conflictWith(Cidr exposed, boolean remote) {
    if (exposed.isWithin((remote ? aliases : own).values())) {
      return null;
    }
    return pairs().stream()
        .filter(pair -> pair.exposed().overlaps(exposed) || pair.local().overlaps(exposed))
        .findFirst()
        .orElse(null);
  }

  private ServiceSpec convert(ServiceSpec service, UnaryOperator<IpAddress> convert) {
    if (!translates()) {
      return service;
    }
    var pods = new ArrayList<ServiceSpec.Pod>();
    for (var pod : service.pods()) {
      var address = pod.address();
      pods.add(
          address == null
              ? pod
              : new ServiceSpec.Pod(
                  pod.node(), pod.name(), convert.apply(address), pod.attributes()));
    }
    return service.withPods(pods);
  }

  private static SortedSet<Cidr> convert(
      Collection<Cidr> prefixes, List<Cidr> translated, UnaryOperator<IpAddress> convert) {
    var converted = new TreeSet<Cidr>();
    var pending = new ArrayList<>(prefixes);
    while (!pending.isEmpty()) {
      var prefix = pending.removeLast();
      if (translated.stream().anyMatch(each -> prefix.contains(each) && !prefix.equals(each))) {
        pending.add(prefix.block(prefix.length() + 1, 0));
        pending.add(prefix.block(prefix.length() + 1, 1));
      } else {
        converted.add(new Cidr(convert.apply(prefix.base()), prefix.length()));
      }
    }
    return converted;
  }

  private static IpAddress withPrefix(IpAddress address, Cidr prefix) {
    byte[] bytes = address.bytes().toArray();
    byte[] network = prefix.base().bytes().toArray();
    for (int i = 0; i < bytes.length; i++) {
      int hostMask = 0xff >> Math.clamp(prefix.length() - i * 8L, 0, 8);
      bytes[i] = (byte) (network[i] | (bytes[i] & hostMask));
    }
    return IpAddress.of(bytes);
  }
}

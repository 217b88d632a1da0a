// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.authority;

import io.selvedge.actors.authority.AuthorityEvent.FabricCreated;
import io.selvedge.actors.authority.AuthorityState.Created;
import io.selvedge.actors.authority.AuthorityState.Empty;
import io.selvedge.model.Cidr;
import io.selvedge.model.Intent;
import io.selvedge.model.IpAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A reference implementation of the authority that derives all events from the desired state in one
 * pure function. Deciding again after the events were applied yields no further events. If only a
 * prefix of the events was applied, the next decision completes the work.
 */
public final class ReferenceAuthority {
  private static final int FABRIC_PREFIX_LENGTH = 16;
  private static final long FIRST_EPOCH = 1;

  private ReferenceAuthority() {}

  /**
   * The desired state that the reference authority decides on.
   *
   * @param registrations the registered keys, by node name
   * @param localRoutes the prefixes that the authority's host already has routes to. They are only
   *     read when the fabric is created, and default routes are ignored.
   */
  public record DesiredState(
      Intent intent, SortedMap<String, Registration> registrations, SortedSet<Cidr> localRoutes) {
    public DesiredState {
      registrations = Collections.unmodifiableSortedMap(new TreeMap<>(registrations));
      localRoutes = Collections.unmodifiableSortedSet(new TreeSet<>(localRoutes));
    }
  }

  /**
   * The result of one run of the reference authority: the events to persist, in order, and the
   * problems to show to the operator.
   *
   * @param problems messages that describe each problem and its fix
   */
  public record Decision(List<AuthorityEvent> events, List<String> problems) {
    public Decision {
      events = List.copyOf(events);
      problems = List.copyOf(problems);
    }
  }

  public static Decision decide(
      AuthorityState state, DesiredState desired, RandomGenerator random) {
    return switch (state) {
      case Empty _ -> createFabric(desired, random);
      case Created created -> {
        String validationError = validationError(created, desired.intent());
        yield validationError == null
            ? new ReferencePublisher(created, desired, random).decide()
            : new Decision(List.of(), List.of(validationError));
      }
    };
  }

  private static Decision createFabric(DesiredState desired, RandomGenerator random) {
    var free = new ArrayList<Cidr>();
    var taken = new TreeSet<>(desired.localRoutes());
    taken.removeIf(route -> route.length() == 0);
    taken.addAll(desired.intent().fabric().clusterCidrs());
    taken.addAll(desired.intent().fabric().serviceCidrs());
    for (int second = 64; second < 128; second++) {
      var base = IpAddress.of(new byte[] {100, (byte) second, 0, 0});
      var candidate = new Cidr(base, FABRIC_PREFIX_LENGTH);
      if (!overlapsAny(candidate, taken)) {
        free.add(candidate);
      }
    }
    if (free.isEmpty()) {
      return new Decision(
          List.of(),
          List.of(
              "every /16 of 100.64.0.0/10 overlaps a cluster CIDR, a"
                  + " service CIDR or a local route; free one /16 for the"
                  + " fabric addresses"));
    }
    var created =
        new FabricCreated(
            desired.intent().fabric().cluster(),
            FIRST_EPOCH,
            free.get(random.nextInt(free.size())));
    var rest = decide(new Empty().evolve(created), desired, random);
    var events = new ArrayList<AuthorityEvent>();
    events.add(created);
    events.addAll(rest.events());
    return new Decision(events, rest.problems());
  }

  private static @Nullable String validationError(Created state, Intent intent) {
    var fabric = intent.fabric();
    if (!fabric.cluster().equals(state.cluster())) {
      return ("the Fabric is named %s, but this authority publishes for %s; restore"
              + " the name, or start a new authority with a new state directory")
          .formatted(fabric.cluster(), state.cluster());
    }
    if (overlapsAny(state.fabricCidr(), fabric.clusterCidrs())
        || overlapsAny(state.fabricCidr(), fabric.serviceCidrs())) {
      return ("a cluster or service CIDR overlaps the fabric address range %s; choose"
              + " a different CIDR")
          .formatted(state.fabricCidr());
    }
    return null;
  }

  private static boolean overlapsAny(Cidr cidr, Collection<Cidr> others) {
    return others.stream().anyMatch(cidr::overlaps);
  }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.authority;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.actors.authority.AuthorityEvent.AddressAllocated;
import io.selvedge.actors.authority.AuthorityEvent.NodeNamed;
import io.selvedge.actors.authority.AuthorityEvent.Published;
import io.selvedge.actors.authority.AuthorityState.Created;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.Payload.Revocation;
import io.selvedge.model.RecordHeader;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSlotKey;
import io.selvedge.model.RecordVersion;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.trust.TrustedFabricView;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/** Checks the invariants of the reference authority over random sequences of desired states. */
class ReferenceAuthorityProperties {
  private static final int STEPS = 12;
  private static final RecordPublicKey AUTHORITY = FabricFixture.keys(99, 0).recordKey();

  @Property(tries = 200)
  void decidesNothingWhenDesiredStateIsUnchanged(@ForAll long seed) {
    var random = new Random(seed);
    AuthorityState state = new AuthorityState.Empty();
    for (int step = 0; step < STEPS; step++) {
      var desired = FabricFixture.generate(random).desiredState();
      var decision = ReferenceAuthority.decide(state, desired, random);
      state = applyAll(state, decision.events());
      var again = ReferenceAuthority.decide(state, desired, random);
      assertThat(again.events()).isEmpty();
      assertThat(again.problems()).isEqualTo(decision.problems());
    }
  }

  @Property(tries = 200)
  void allocatesUniqueValuesAndIncreasingVersions(@ForAll long seed) {
    var addresses = new ArrayList<>();
    var names = new ArrayList<>();
    var uids = new ArrayList<>();
    var versions = new ArrayList<RecordVersion>();
    for (var event : history(new Random(seed))) {
      switch (event) {
        case AuthorityEvent.FabricCreated _ -> assertThat(names).isEmpty();
        case NodeNamed(var name, var uid) -> {
          names.add(name);
          uids.add(uid);
        }
        case AddressAllocated(_, var address) -> addresses.add(address);
        case Published published -> versions.add(published.version());
      }
    }
    assertThat(addresses).doesNotHaveDuplicates();
    assertThat(names).doesNotHaveDuplicates();
    assertThat(uids).doesNotHaveDuplicates();
    assertThat(versions).isSorted().doesNotHaveDuplicates();
  }

  @Property(tries = 200)
  void neverGrantsRevokedKey(@ForAll long seed) {
    var revoked = new TreeSet<RecordPublicKey>();
    for (var event : history(new Random(seed))) {
      if (event instanceof Published published) {
        switch (published.payload()) {
          case Revocation(var key, _, _) -> assertThat(revoked.add(key)).isTrue();
          case NodeGrant grant -> assertThat(revoked).doesNotContain(grant.recordKey());
          default -> {}
        }
      }
    }
  }

  @Property(tries = 200)
  void recoversFromCrashAfterAnyEvent(@ForAll long seed) {
    var random = new Random(seed);
    var before = applyAll(new AuthorityState.Empty(), history(random));
    var desired = FabricFixture.generate(random).desiredState();
    long decisionSeed = random.nextLong();
    var events = ReferenceAuthority.decide(before, desired, new Random(decisionSeed)).events();
    var uninterrupted = applyAll(before, events);
    for (int cut = 0; cut <= events.size(); cut++) {
      var crashed = applyAll(before, events.subList(0, cut));
      var rest = ReferenceAuthority.decide(crashed, desired, new Random(decisionSeed)).events();
      var recovered = (Created) applyAll(crashed, rest);
      assertThat(recovered.published().values().stream().map(Object::toString).toList())
          .hasSameSizeAs(((Created) uninterrupted).published().values());
      assertThat(recovered.revoked()).isEqualTo(((Created) uninterrupted).revoked());
      assertThat(recovered.addresses()).hasSameSizeAs(((Created) uninterrupted).addresses());
    }
  }

  /**
   * The rosters alone must show that a record was deleted, even on a node that received no
   * revocation.
   */
  @Property(tries = 200)
  void deletesUndeclaredObjectsThroughRostersAlone(@ForAll long seed) {
    var random = new Random(seed);
    var desired = FabricFixture.generate(random).desiredState();
    var events = new ArrayList<>(history(random));
    var state = applyAll(new AuthorityState.Empty(), events);
    events.addAll(ReferenceAuthority.decide(state, desired, random).events());
    var latest = new TreeMap<RecordSlotKey, DecodedRecord>();
    for (var event : events) {
      if (event instanceof Published recordEvent
          && !(recordEvent.payload() instanceof Revocation)) {
        var decoded = decoded(recordEvent);
        latest.put(decoded.header().slot(), decoded);
      }
    }

    var view = TrustedFabricView.of(latest.values(), AUTHORITY);

    assertThat(desired.intent().nodes().keySet())
        .containsAll(view.grants().values().stream().map(grant -> grant.payload().name()).toList());
    assertThat(view.communities().keySet()).isEqualTo(desired.intent().communities().keySet());
    assertThat(view.settings()).isNotNull();
  }

  private static DecodedRecord decoded(Published recordEvent) {
    return new DecodedRecord(
        new RecordHeader(
            recordEvent.payload().type(),
            recordEvent.subject(),
            AUTHORITY,
            recordEvent.scope(),
            recordEvent.version(),
            recordEvent.publication()),
        recordEvent.payload());
  }

  private static List<AuthorityEvent> history(Random random) {
    var events = new ArrayList<AuthorityEvent>();
    AuthorityState state = new AuthorityState.Empty();
    for (int step = 0; step < STEPS; step++) {
      var decided =
          ReferenceAuthority.decide(state, FabricFixture.generate(random).desiredState(), random)
              .events();
      state = applyAll(state, decided);
      events.addAll(decided);
    }
    return events;
  }

  private static AuthorityState applyAll(AuthorityState state, List<AuthorityEvent> events) {
    for (var event : events) {
      state = state.evolve(event);
    }
    return state;
  }
}

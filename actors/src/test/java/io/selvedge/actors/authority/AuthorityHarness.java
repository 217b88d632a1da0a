// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.authority;

import io.selvedge.actors.allocation.NodeKeys;
import io.selvedge.actors.authority.InMemoryAuthority.Faults;
import io.selvedge.actors.authority.InMemoryAuthority.JournaledEvent;
import io.selvedge.actors.authority.ReferenceAuthority.DesiredState;
import io.selvedge.actors.entity.CommandEnvelope;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.entity.MessageChunks;
import io.selvedge.actors.fabric.FabricEvent;
import io.selvedge.actors.fabric.FabricInventorySnapshot;
import io.selvedge.actors.fabric.KeyOwnerIndex;
import io.selvedge.actors.node.NodeEvent;
import io.selvedge.actors.publication.RecordOwnerResolver;
import io.selvedge.actors.resource.ResourceEvent;
import io.selvedge.model.Bytes;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.record.Signer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Drives an in-memory authority in tests. Like an intent source, the harness resends the desired
 * state until the entities produce no more events.
 */
final class AuthorityHarness {
  private static final int MAX_PASSES = 20;

  final InMemoryAuthority authority;
  private final Random random;
  private final List<CommandEnvelope> sent = new ArrayList<>();

  public AuthorityHarness(Random random) {
    this(random, new CheapSigner(FabricFixture.keys(99, 0).recordKey()));
  }

  AuthorityHarness(Random random, Signer signer) {
    this.random = random;
    this.authority = new InMemoryAuthority("beijing", signer, random);
  }

  /**
   * Applies the desired state. The first two passes run with the given faults and with replays of
   * old commands. Further passes run without faults until no new events result.
   */
  void reconcile(DesiredState desired, Faults faults) {
    var router = router(desired);
    authority.injectFaults(faults);
    for (int pass = 0; pass < 2; pass++) {
      for (int late = 0; late < Math.min(3, sent.size()); late++) {
        authority.send(sent.get(random.nextInt(sent.size())));
      }
      pass(router, desired);
    }
    authority.injectFaults(Faults.NONE);
    int before;
    int passes = 0;
    do {
      before = events();
      pass(router, desired);
      if (passes++ > MAX_PASSES) {
        throw new AssertionError("the entities did not converge");
      }
    } while (events() > before);
  }

  /**
   * Restores all entities from the given journals, and discards the commands that were saved for
   * replay.
   */
  void restore(Map<EntityId, List<Object>> journals) {
    var backup = new ArrayList<JournaledEvent>();
    journals.forEach(
        (id, events) -> events.forEach(event -> backup.add(new JournaledEvent(id, event))));
    restore(backup);
  }

  /** Restores all entities from a backup, and discards the commands that were saved for replay. */
  void restore(List<JournaledEvent> backup) {
    authority.restore(backup);
    sent.clear();
  }

  /**
   * Feeds the records stored on the nodes back to the entities that own them, first with faults and
   * then without. Call this method before applying a desired state.
   */
  void recoverRecords(RecordOwnerResolver owners, Collection<SignedRecord> stored, Faults faults) {
    for (var now : List.of(faults, Faults.NONE, Faults.NONE)) {
      authority.injectFaults(now);
      IntentToCommandsTranslator.recoveryCommands(owners, stored).forEach(authority::send);
      authority.settle();
    }
  }

  int events() {
    return authority.journals().values().stream().mapToInt(List::size).sum();
  }

  /**
   * Returns a router that sends the intent either in chunks of the default size or in small chunks
   * of random size.
   */
  private IntentToCommandsTranslator router(DesiredState desired) {
    var keys = new TreeMap<String, NodeKeys>();
    desired
        .registrations()
        .forEach((name, pair) -> keys.put(name, new NodeKeys(pair.recordKey(), pair.ikeKey())));
    return new IntentToCommandsTranslator(
        desired.intent(),
        keys,
        new TreeSet<>(),
        random.nextBoolean() ? MessageChunks.MAX_BYTES : 1 + random.nextInt(200));
  }

  private void pass(IntentToCommandsTranslator router, DesiredState desired) {
    var randomBytes = new byte[32];
    random.nextBytes(randomBytes);
    var known = authority.directory().orElse(FabricInventorySnapshot.EMPTY);
    router
        .fabricCommands(known, desired.localRoutes(), Bytes.of(randomBytes))
        .outgoing()
        .forEach(this::send);
    authority.settle();
    authority
        .directory()
        .map(directory -> router.route(directory, new AckedDesiredStateCache()))
        .ifPresent(routes -> routes.outgoing().forEach(this::send));
    authority.settle();
  }

  private void send(CommandEnvelope envelope) {
    sent.add(envelope);
    authority.send(envelope);
  }

  /** Returns all records that were ever published, grouped by the publishing entity. */
  static Map<EntityId, List<SignedRecord>> published(Map<EntityId, List<Object>> journals) {
    var published = new TreeMap<EntityId, List<SignedRecord>>();
    journals.forEach((id, events) ->
        published.put(
            id, events.stream().map(AuthorityHarness::record).flatMap(Optional::stream).toList()));
    return published;
  }

  static List<SignedRecord> records(List<JournaledEvent> history) {
    return history.stream()
        .map(JournaledEvent::event)
        .map(AuthorityHarness::record)
        .flatMap(Optional::stream)
        .toList();
  }

  static List<SignedRecord> records(Map<EntityId, List<Object>> journals) {
    return published(journals).values().stream().flatMap(List::stream).toList();
  }

  static List<DecodedRecord> decode(List<SignedRecord> records) {
    return records.stream().map(record -> record.decode().orElseThrow()).toList();
  }

  private static Optional<SignedRecord> record(Object event) {
    return switch (event) {
      case FabricEvent.Published(var record) -> Optional.of(record);
      case NodeEvent.Published(var record) -> Optional.of(record);
      case ResourceEvent.Published(var record) -> Optional.of(record);
      default -> Optional.empty();
    };
  }

  /** Returns which entity publishes each record, according to the Fabric entity's state. */
  RecordOwnerResolver slotOwners() {
    var fabric = new EntityId(EntityKind.FABRIC, "beijing");
    return new RecordOwnerResolver(
        "beijing",
        key -> {
          var query = new KeyOwnerIndex.OwnerQuery(new TreeSet<>(List.of(key)));
          return Optional.ofNullable(authority.query(fabric, query).uids().get(key))
              .map(uid -> new RecordSubjectId("beijing", uid));
        });
  }
}

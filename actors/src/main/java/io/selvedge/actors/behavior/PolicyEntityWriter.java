// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.behavior;

import static io.selvedge.actors.behavior.IntentReconciler.await;

import io.selvedge.actors.behavior.EntityMessage.CommandReply;
import io.selvedge.actors.behavior.IntentReconciler.NoReplyException;
import io.selvedge.actors.entity.CommandEnvelope;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.MessageChunks;
import io.selvedge.actors.entity.PolicyEntityIds;
import io.selvedge.actors.policy.PolicyCommand;
import io.selvedge.actors.policy.PolicyDigests;
import io.selvedge.actors.policy.UnsignedRecord;
import io.selvedge.model.Bytes;
import io.selvedge.model.Problem;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Sends the entities for network policies the difference between their state and a desired state.
 * Methods block until the entities reply.
 *
 * @param epoch the fabric's current epoch
 */
record PolicyEntityWriter(EntityClient entities, long epoch) {
  /** The number of times that a change is computed while other senders change the entity. */
  private static final int MAX_ATTEMPTS = 4;

  /** The most records whose digests fit into a message. A larger change needs several commits. */
  private static final int MAX_COMMIT_RECORDS = 1_200;

  /**
   * The records that an entity should have.
   *
   * @param records the records, in the order in which they must be published
   * @param retained matches the keys of other records that must not be withdrawn
   * @param resigned the keys of the records to sign again even if they did not change
   */
  record DesiredRecords(
      List<UnsignedRecord> records, Predicate<String> retained, Set<String> resigned) {
    static final DesiredRecords UNCHANGED = new DesiredRecords(List.of(), _ -> true, Set.of());
  }

  /** Starts entities concurrently, so that {@link #write} does not wait for each recovery. */
  void start(Collection<EntityId> ids) throws NoReplyException, InterruptedException {
    var last = PolicyDigests.PageQuery.EMPTY_PAGE;
    for (var reply : ids.stream().map(id -> entities.ask(id, last)).toList()) {
      await(reply);
    }
  }

  /**
   * Makes an entity publish the desired records, and returns whether it has done so.
   *
   * @param desired computes the records from the keys of those that the entity has
   */
  boolean write(EntityId id, Function<Set<String>, DesiredRecords> desired, Set<Problem> problems)
      throws NoReplyException, InterruptedException {
    for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      var current = read(id);
      var target = desired.apply(current.digests().keySet());
      var keys = new HashSet<String>();
      var changed = new ArrayList<UnsignedRecord>();
      for (var record : target.records()) {
        keys.add(record.key());
        if (!Objects.equals(record.digest(), current.digests().get(record.key()))
            || target.resigned().contains(record.key())) {
          changed.add(record);
        }
      }
      var obsolete =
          current.digests().keySet().stream()
              .filter(key -> !keys.contains(key) && !target.retained().test(key))
              .toList();
      if (changed.isEmpty() && obsolete.isEmpty()) {
        return true;
      }
      if (changed.size() > MAX_COMMIT_RECORDS) {
        var outcome =
            commit(id, current.revision(), changed.subList(0, MAX_COMMIT_RECORDS), List.of());
        attempt -= outcome.decided() > 0 ? 1 : 0;
        problems.addAll(outcome.problems());
        continue;
      }
      // A long list of obsolete records is withdrawn over several attempts.
      var withdrawn =
          MessageChunks.first(obsolete.iterator(), MessageChunks::size, MessageChunks.MAX_BYTES);
      var outcome = commit(id, current.revision(), changed, withdrawn);
      if (!outcome.problems().isEmpty()) {
        problems.addAll(outcome.problems());
        return false;
      }
      if (outcome.decided() > 0 && withdrawn.size() == obsolete.size()) {
        return true;
      }
    }
    return false;
  }

  private CommandReply commit(
      EntityId id, long revision, List<UnsignedRecord> changed, List<String> withdrawn)
      throws NoReplyException, InterruptedException {
    var chunks = MessageChunks.of(changed, PolicyEntityWriter::size, MessageChunks.MAX_BYTES);
    if (chunks.size() <= 1) {
      return send(id, new PolicyCommand.Commit(epoch, revision, List.of(), changed, withdrawn));
    }
    for (var chunk : chunks) {
      send(id, new PolicyCommand.StageRecords(revision, chunk));
    }
    var staged = changed.stream().map(UnsignedRecord::digest).toList();
    return send(id, new PolicyCommand.Commit(epoch, revision, staged, List.of(), withdrawn));
  }

  /** Estimates the size of a record in a message, where its payload is hexadecimal. */
  private static int size(UnsignedRecord record) {
    return 2 * (record.payload().size() + MessageChunks.size(record.key()));
  }

  /**
   * Journals the policies that were added, changed or deleted.
   *
   * @param digests the digests by title; an empty digest states that the policy does not exist
   * @param complete whether the policies without an entry were deleted
   */
  void audit(Map<String, Bytes> digests, boolean complete)
      throws NoReplyException, InterruptedException {
    var known = read(PolicyEntityIds.HISTORY).digests();
    var desired = new TreeMap<>(digests);
    if (complete) {
      known.keySet().forEach(title -> desired.putIfAbsent(title, Bytes.EMPTY));
    }
    var entries = new ArrayList<PolicyCommand.JournalPolicyChanges.AuditedPolicyState>();
    desired.forEach((title, digest) -> {
      if (!digest.equals(known.getOrDefault(title, Bytes.EMPTY))) {
        entries.add(new PolicyCommand.JournalPolicyChanges.AuditedPolicyState(title, digest));
      }
    });
    for (var chunk :
        MessageChunks.of(
            entries,
            entry -> MessageChunks.size(entry.title(), entry.digest().hex()),
            MessageChunks.MAX_BYTES)) {
      send(PolicyEntityIds.HISTORY, new PolicyCommand.JournalPolicyChanges(chunk));
    }
  }

  /** Reads all digests of one revision. Starts again if the revision changes between pages. */
  private PolicyDigests read(EntityId id) throws NoReplyException, InterruptedException {
    var all = new TreeMap<String, Bytes>();
    long revision = 0;
    while (true) {
      var query = new PolicyDigests.PageQuery(epoch, all.isEmpty() ? "" : all.lastKey());
      var page = await(entities.ask(id, query));
      if (!all.isEmpty() && (page.revision() != revision || page.digests().isEmpty())) {
        all.clear();
        continue;
      }
      revision = page.revision();
      all.putAll(page.digests());
      if (all.size() >= page.size()) {
        return new PolicyDigests(revision, all.size(), all);
      }
    }
  }

  private CommandReply send(EntityId id, PolicyCommand command)
      throws NoReplyException, InterruptedException {
    return await(entities.send(new CommandEnvelope(id, command)));
  }
}

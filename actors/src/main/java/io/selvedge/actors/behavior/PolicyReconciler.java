// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.behavior;

import io.selvedge.actors.behavior.IntentReconciler.DesiredState;
import io.selvedge.actors.behavior.IntentReconciler.NoReplyException;
import io.selvedge.actors.behavior.PolicyEntityWriter.DesiredRecords;
import io.selvedge.actors.behavior.PolicyPodRecordSharder.Group;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.IntentVersion;
import io.selvedge.actors.entity.PolicyEntityIds;
import io.selvedge.actors.fabric.FabricInventorySnapshot;
import io.selvedge.actors.policy.PolicyEntity;
import io.selvedge.actors.policy.UnsignedRecord;
import io.selvedge.model.Bytes;
import io.selvedge.model.Intent.NodeIntent;
import io.selvedge.model.NetworkPolicy;
import io.selvedge.model.NodeRole;
import io.selvedge.model.PersistentSortedMap;
import io.selvedge.model.PolicyIntent;
import io.selvedge.model.PolicySnapshotBucket;
import io.selvedge.model.Problem;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.ReplicationScope;
import io.selvedge.ratelimit.TokenBucket;
import io.selvedge.ratelimit.TokenBucketRate;
import io.selvedge.replication.policy.PolicyRecordPacker;
import io.selvedge.replication.record.Sha256;
import io.selvedge.wire.PolicyRecordCodec;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Publishes the policy snapshot and then the pods of each node, and journals the changes of
 * policies for the audit log. Not thread-safe.
 *
 * <p>Snapshots are rate-limited, so that a slow node can receive all parts of a snapshot before the
 * next snapshot replaces them. A deferred snapshot is never queued: the caller calls again with its
 * latest desired state.
 *
 * <p>Several cloud nodes may run a reconciler. Each writes when its own desired state changes, and
 * compares the entities with that state once per {@link #VERIFY_INTERVAL}.
 */
public final class PolicyReconciler {
  /** The rate of snapshots that change policies, namespaces or the switch. */
  private static final TokenBucketRate RULE_RATE = new TokenBucketRate(1, 1, 20);

  /** The rate of snapshots that change only cloud pods. */
  private static final TokenBucketRate POD_RATE = new TokenBucketRate(1, 2, 5);

  /** Slightly less than the minute after which the authority reconciles without a change. */
  private static final Duration VERIFY_INTERVAL = Duration.ofSeconds(55);

  private static final Duration RETRY_DELAY = Duration.ofSeconds(1);
  private static final Bytes ENABLED = Bytes.ofLongs(1);

  private final EntityClient entities;
  private final PublishedPolicyMerger merger;
  private final PolicyRecordPacker packer = new PolicyRecordPacker();
  private final TokenBucket ruleChanges = new TokenBucket(RULE_RATE, Instant.EPOCH);
  private final TokenBucket podChanges = new TokenBucket(POD_RATE, Instant.EPOCH);
  private final Map<EntityId, WrittenPodGroup> writtenGroups = new HashMap<>();
  private PolicyRecordPacker.@Nullable PackedSnapshot writtenSnapshot;
  private @Nullable PolicyPartsNeededByPods writtenRules;
  private @Nullable PolicyPartsNeededByPods auditedRules;
  private @Nullable PackedPolicySnapshot lastPacked;
  private long epoch;
  private Instant verifiedAt = Instant.EPOCH;

  private final PolicyPodRecordSharder groups = new PolicyPodRecordSharder();

  /** The nodes whose pods must be signed again; see {@link PolicyPodRecordSharder#takeReturned}. */
  private final Set<RecordSubjectId> resigned = new HashSet<>();

  /**
   * The result of one reconciliation.
   *
   * @param delivered whether the policies of the desired state are published
   * @param retryAfter the time after which the caller must reconcile again, or null if no work
   *     remains
   */
  public record Result(
      SortedSet<Problem> problems, boolean delivered, @Nullable Duration retryAfter) {}

  /** The parts of a snapshot that a node must know before it learns of a new pod. */
  private record PolicyPartsNeededByPods(
      boolean enabled,
      boolean listsAllPods,
      Map<String, NetworkPolicy> policies,
      Map<String, SortedMap<String, String>> namespaces) {}

  /** A packed snapshot and its inputs. */
  private record PackedPolicySnapshot(
      PolicyIntent policies,
      PersistentSortedMap<String, NodeIntent> nodes,
      PolicyRecordPacker.PackedSnapshot packed) {}

  private record WrittenPodGroup(Group group, Set<Problem> problems) {}

  PolicyReconciler(EntityClient entities) {
    this.entities = entities;
    this.merger = new PublishedPolicyMerger(entities);
  }

  Result reconcile(
      DesiredState desired,
      FabricInventorySnapshot directory,
      boolean outdated,
      Set<String> unconfirmed,
      Instant now)
      throws NoReplyException, InterruptedException {
    var problems = new TreeSet<Problem>();
    if (desired.intent().policies().unknown()
        || directory.intentVersion().equals(IntentVersion.NONE)) {
      return new Result(problems, true, null);
    }
    var intent = merger.merge(desired.intent().policies(), unconfirmed);
    if (epoch != directory.intentVersion().epoch()
        || Duration.between(verifiedAt, now).abs().compareTo(VERIFY_INTERVAL) >= 0) {
      epoch = directory.intentVersion().epoch();
      verifiedAt = now;
      resigned.addAll(groups.takeReturned());
      forgetWritten();
    }
    var writer = new PolicyEntityWriter(entities, epoch);
    var rules =
        new PolicyPartsNeededByPods(
            intent.enabled(), intent.listsAllPods(), intent.policies(), intent.namespaces());
    var packed = pack(intent, PersistentSortedMap.copyOf(desired.intent().nodes()));
    Duration retryAfter = null;
    if (!packed.equals(writtenSnapshot)) {
      boolean onlyPods = rules.equals(writtenRules);
      var limit = onlyPods ? podChanges : ruleChanges;
      if (outdated || limit.tryTakeWhole(now)) {
        writtenSnapshot = null;
        writtenRules = null;
        var snapshot = snapshot(directory.cluster(), packed, now);
        if (!writer.write(
            PolicyEntityIds.SNAPSHOT,
            keys -> outdated && !keys.isEmpty() ? DesiredRecords.UNCHANGED : snapshot,
            problems)) {
          return new Result(problems, false, RETRY_DELAY);
        }
        writtenSnapshot = packed;
        writtenRules = rules;
        if (unconfirmed.isEmpty()) {
          merger.forgetDeletions();
        }
      } else {
        retryAfter = Duration.ofMillis(limit.millisUntil(1, now));
        if (!onlyPods) {
          return new Result(problems, false, retryAfter);
        }
      }
    }
    try {
      if (!writeGroups(writer, groups.update(desired, directory), outdated, problems)) {
        retryAfter = RETRY_DELAY;
      }
      if (!outdated && !rules.equals(auditedRules)) {
        auditedRules = null;
        writer.audit(auditDigests(intent), intent.enabled());
        auditedRules = rules;
      }
    } finally {
      if (outdated) {
        forgetWritten();
      }
    }
    return new Result(problems, true, retryAfter);
  }

  /** Makes the next reconciliation compare all entities with the desired state. */
  void forgetWritten() {
    writtenSnapshot = null;
    auditedRules = null;
    writtenGroups.clear();
  }

  /** Returns the snapshot, which is packed again only if a change can affect it. */
  private PolicyRecordPacker.PackedSnapshot pack(
      PolicyIntent intent, PersistentSortedMap<String, NodeIntent> nodes) {
    var last = lastPacked;
    var withPods = intent.podsByNode().keySet();
    PolicyRecordPacker.PackedSnapshot packed;
    if (last != null
        && last.policies().equals(intent)
        && nodes.changedKeys(last.nodes()).stream()
            .filter(withPods::contains)
            .allMatch(name ->
                isCloudNode(nodes.get(name), intent)
                    == isCloudNode(last.nodes().get(name), intent))) {
      packed = last.packed();
    } else {
      var cloudNodes = new HashSet<>(withPods);
      cloudNodes.removeIf(name -> !isCloudNode(nodes.get(name), intent));
      packed = packer.pack(intent, cloudNodes);
    }
    lastPacked = new PackedPolicySnapshot(intent, nodes, packed);
    return packed;
  }

  /**
   * Returns whether a node's pods have the addresses that the intent states. A manifest directory
   * need not declare such a node. In Kubernetes, an undeclared node may be a revoked edge, whose
   * kubelet chooses the addresses.
   */
  private static boolean isCloudNode(@Nullable NodeIntent node, PolicyIntent intent) {
    return node == null ? !intent.listsAllPods() : !node.roles().contains(NodeRole.EDGE);
  }

  private static DesiredRecords snapshot(
      String cluster, PolicyRecordPacker.PackedSnapshot packed, Instant now) {
    var records = new ArrayList<UnsignedRecord>();
    for (var bucket : packed.buckets().values()) {
      records.add(UnsignedRecord.of(bucket.scope(), bucket.subject(cluster), bucket));
    }
    // The cluster's index comes last, because it lists the namespaces.
    for (var index : packed.indexes().reversed().values()) {
      records.add(
          UnsignedRecord.of(index.scope(), index.subject(cluster), index)
              .stamped(index.at(now.getEpochSecond())));
    }
    return new DesiredRecords(records, _ -> false, Set.of());
  }

  /** Returns whether all entities have the desired records. */
  private boolean writeGroups(
      PolicyEntityWriter writer,
      SortedMap<EntityId, Group> groups,
      boolean outdated,
      Set<Problem> problems)
      throws NoReplyException, InterruptedException {
    if (writtenGroups.isEmpty()) {
      writer.start(groups.keySet());
    }
    boolean complete = true;
    for (var entry : groups.entrySet()) {
      var group = entry.getValue();
      var written = writtenGroups.remove(entry.getKey());
      if (written == null || !written.group().equals(group)) {
        var own = new TreeSet<Problem>();
        written = new WrittenPodGroup(group, own);
        if (!writer.write(entry.getKey(), keys -> pods(group, keys, outdated, own), own)) {
          problems.addAll(own);
          complete = false;
          continue;
        }
        resigned.removeIf(node -> group.pods().containsKey(node));
      }
      writtenGroups.put(entry.getKey(), written);
      problems.addAll(written.problems());
    }
    return complete;
  }

  private DesiredRecords pods(
      Group group, Set<String> keys, boolean outdated, Set<Problem> problems) {
    var records = new ArrayList<UnsignedRecord>();
    var again = new HashSet<String>();
    group
        .pods()
        .forEach((node, pods) -> {
          if (outdated && keys.contains(PolicyPodRecordSharder.key(node))) {
            return;
          }
          // The first part is published last, because it states the number of parts.
          for (var part :
              PolicyRecordPacker.nodePods(pods, message -> problems.add(Problem.error(message)))
                  .reversed()) {
            records.add(
                UnsignedRecord.of(new ReplicationScope.OfNode(node), part.subject(node), part));
            if (resigned.contains(node)) {
              again.add(records.getLast().key());
            }
          }
        });
    return new DesiredRecords(
        records,
        key -> outdated || group.undecided().contains(key.replaceFirst("#\\d+$", "")),
        again);
  }

  /** Returns the digests of the switch and, while it is on, of the policies, by title. */
  private static Map<String, Bytes> auditDigests(PolicyIntent intent) {
    var digests = new HashMap<String, Bytes>();
    digests.put(PolicyEntity.ENFORCEMENT, intent.enabled() ? ENABLED : Bytes.EMPTY);
    if (intent.enabled()) {
      intent
          .policies()
          .forEach((id, policy) -> {
            var content =
                new PolicySnapshotBucket.Content(Map.of(id, policy), Map.of(), Map.of(), Set.of());
            digests.put(policy.title(), Sha256.of(Bytes.of(PolicyRecordCodec.encode(content))));
          });
    }
    return digests;
  }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.authority;

import io.selvedge.actors.authority.InMemoryAuthority.JournaledEvent;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.publication.RecordOwnerResolver;
import io.selvedge.model.Bytes;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.record.SignedRecordFilters;
import io.selvedge.replication.record.Signer;
import io.selvedge.replication.trust.TrustedFabricView;
import java.util.Collection;
import java.util.List;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A replacement for a lost authority journal, rebuilt from the signed records that nodes store.
 *
 * <p>The journal contains each node's name, uid, fabric address, pod CIDRs and keys, the revoked
 * keys and the published records. Rebuilding signs nothing. Data that was never published cannot be
 * recovered: node reports are lost, and pod pools and other settings must be read from the
 * manifests again.
 *
 * @param history the rebuilt events, in a valid order
 * @param nodes the names of the nodes whose grants were found
 * @param named the Community and service entities
 * @param epoch the new epoch (the major part of a record version), which is higher than the epoch
 *     of any collected record
 * @param narrow the name of an edge that replicates all of the collected records, or null if there
 *     is no such edge; an edge stores only part of the fabric's records, so if they all came from
 *     that edge, other records may be missing
 */
public record RebuiltJournal(
    List<JournaledEvent> history,
    SortedSet<String> nodes,
    SortedSet<EntityId> named,
    long epoch,
    @Nullable String narrow) {
  public RebuiltJournal {
    history = List.copyOf(history);
  }

  /**
   * Rebuilds an authority's journal from records that were collected from nodes.
   *
   * @param root the root key under which grants are trusted
   * @param authority the public key of the authority whose records are recovered; the private key
   *     is not needed
   * @param signedRecords verified records from any writers, possibly with several versions of the
   *     same record
   * @throws IllegalArgumentException if the records do not include the fabric settings
   */
  public static RebuiltJournal of(
      String cluster,
      RecordPublicKey root,
      RecordPublicKey authority,
      Collection<SignedRecord> signedRecords) {
    var newest = SignedRecordFilters.newest(signedRecords);
    var view = TrustedFabricView.of(SignedRecordFilters.decoded(newest), root);
    var host =
        new InMemoryAuthority(cluster, new FailingSigner(authority), new SplittableRandom(0));
    var own = newest.stream().filter(record -> record.writer().equals(authority)).toList();
    IntentToCommandsTranslator.recoveryCommands(new RecordOwnerResolver(cluster), own)
        .forEach(host::send);
    host.settle();
    var directory =
        host.directory()
            .orElseThrow(() ->
                new IllegalArgumentException(
                    ("cannot rebuild the journal: the records do not include the settings of fabric"
                            + " %s signed by authority %s")
                        .formatted(cluster, authority)));
    return new RebuiltJournal(
        host.history(),
        new TreeSet<>(directory.members().keySet()),
        new TreeSet<>(directory.resources().values()),
        directory.intentVersion().epoch(),
        narrow(view, own));
  }

  private static @Nullable String narrow(TrustedFabricView view, List<SignedRecord> own) {
    var scopes = own.stream().map(SignedRecord::scope).collect(Collectors.toSet());
    for (var grant : view.grants().entrySet()) {
      var subscriptions = view.subscriptions(grant.getKey());
      if (grant.getValue().payload().isEdge() && scopes.stream().allMatch(subscriptions::covers)) {
        return grant.getValue().payload().name();
      }
    }
    return null;
  }

  /**
   * A signer that always throws, used while a journal is rebuilt without the authority's private
   * key. It is never expected to be called, because entities sign records only after they have
   * received a desired state.
   */
  private record FailingSigner(RecordPublicKey key) implements Signer {
    @Override
    public Bytes sign(Bytes bytes) {
      throw new IllegalStateException(
          "unexpected attempt to sign a record while rebuilding the journal");
    }
  }
}

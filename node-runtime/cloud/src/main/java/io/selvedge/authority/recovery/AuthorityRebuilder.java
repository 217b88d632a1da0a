// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority.recovery;

import akka.actor.ActorSystem;
import io.selvedge.actors.allocation.NodeKeys;
import io.selvedge.actors.authority.RebuiltJournal;
import io.selvedge.actors.backup.BackupRow;
import io.selvedge.actors.backup.BackupRowSource;
import io.selvedge.actors.serialization.EventRowCodec;
import io.selvedge.authority.OfflineAuthorityRunner;
import io.selvedge.authority.files.AuthorityDirectories;
import io.selvedge.authority.files.OfflineRootKey;
import io.selvedge.authority.files.RecordSigningKeyFile;
import io.selvedge.model.Payload.FabricSettings;
import io.selvedge.model.Payload.Revocation;
import io.selvedge.model.Payload.TrustBundle;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordType;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.model.TextFormatting;
import io.selvedge.node.store.FileRecordStore;
import io.selvedge.node.store.RecordBundleFile;
import io.selvedge.pki.RecordKeyPair;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.record.RecordSigner;
import io.selvedge.replication.record.RecordVerifier;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.record.SignedRecordFilters;
import io.selvedge.replication.trust.TrustedFabricView;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Rebuilds an authority whose journal, and possibly its key, is lost, from the signed records that
 * nodes store on disk.
 *
 * @param storedRecords the verified records of all writers
 */
public record AuthorityRebuilder(AuthorityStorage location, List<SignedRecord> storedRecords) {
  private static final String RECORDS_DIR = "records";

  public AuthorityRebuilder {
    storedRecords = List.copyOf(storedRecords);
  }

  /**
   * Reads and verifies the records in the data directories of the given nodes. The nodes may be
   * running.
   */
  public static AuthorityRebuilder read(AuthorityStorage location, Collection<Path> dataDirs)
      throws IOException {
    var verifier = new RecordVerifier();
    var storedRecords = new ArrayList<>(location.enrollmentRecords());
    for (var dataDir : dataDirs) {
      storedRecords.addAll(FileRecordStore.peek(dataDir.resolve(RECORDS_DIR), verifier));
    }
    storedRecords.removeIf(record -> !verifier.test(record));
    return new AuthorityRebuilder(location, storedRecords);
  }

  /** Reads and verifies the records that the authority's own cloud node stores. */
  public static AuthorityRebuilder read(AuthorityStorage location) throws IOException {
    boolean hasRun = Files.isDirectory(location.dataDir().resolve(RECORDS_DIR));
    return read(location, hasRun ? List.of(location.dataDir()) : List.of());
  }

  /**
   * Reconstructs the journal in memory from the records.
   *
   * @param authorityKey the public key of the lost authority, or null to infer it from the trust
   *     bundle
   */
  public RebuiltJournal rebuild(@Nullable RecordPublicKey authorityKey) throws IOException {
    var authority = authorityKey == null ? authority() : authorityKey;
    try {
      return RebuiltJournal.of(location.cluster(), location.root(), authority, storedRecords);
    } catch (IllegalArgumentException incomplete) {
      throw new IOException(
          incomplete.getMessage() + "; use --from with the data-dir of a connector", incomplete);
    }
  }

  /**
   * Fails unless nodes trust the local private key as an authority. Nodes would ignore all records
   * signed with an untrusted key.
   */
  public void requireTrustedKey() throws IOException {
    var key = RecordSigningKeyFile.read(location.key()).key();
    if (!activeAuthorities(view()).contains(key)) {
      throw new IOException(
          ("%s contains key %.8s, which nodes do not trust as an authority. Replace it with the"
                  + " private key of %s or, if that key is lost, move the file away and add"
                  + " --new-key and --root-key FILE")
              .formatted(location.key(), key, shortened(activeAuthorities(view()))));
    }
  }

  /**
   * Returns the public keys of each node, by node name, as listed in the node's currently trusted
   * grant.
   */
  public SortedMap<String, NodeKeys> registered() {
    var registered = new TreeMap<String, NodeKeys>();
    for (var trusted : view().grants().values()) {
      var grant = trusted.payload();
      registered.put(grant.name(), new NodeKeys(grant.recordKey(), grant.ikeKey()));
    }
    return registered;
  }

  /**
   * Returns the revoked keys by node name. Includes the keys of nodes that were deleted from the
   * manifests, because deletion also revokes a node's keys.
   */
  public SortedMap<String, SortedSet<RecordPublicKey>> revoked() {
    var view = view();
    var revoked = new TreeMap<String, SortedSet<RecordPublicKey>>();
    for (var decoded : SignedRecordFilters.decoded(storedRecords)) {
      if (decoded.payload() instanceof Revocation revocation
          && revocation.holder() != null
          && view.trust().mayRevoke(decoded.writer())
          && view.isRevoked(revocation.revoked())) {
        revoked
            .computeIfAbsent(revocation.holder().name(), _ -> new TreeSet<>())
            .add(revocation.revoked());
      }
    }
    return revoked;
  }

  /** Returns the latest trust bundle signed by the root. */
  public SignedRecord trust() throws IOException {
    return storedRecords.stream()
        .filter(record -> record.type().equals(RecordType.TRUST_BUNDLE))
        .filter(record -> record.writer().equals(location.root()))
        .max(Comparator.comparing(SignedRecord::version))
        .orElseThrow(() ->
            new IOException(
                "the records contain no trust bundle signed by the root key (the"
                    + " bundle lists the fabric's authorities)"));
  }

  /** Writes the rebuilt events to the journal, which must be empty, and returns their number. */
  public long fill(RebuiltJournal rebuilt) throws IOException {
    var system = ActorSystem.create("rebuild", EventRowCodec.settings());
    try {
      var rows =
          new EventRowCodec(system).rows(rebuilt.history(), Instant.now(), "rebuild").iterator();
      return location.importRows(rows(rows));
    } finally {
      system.terminate();
    }
  }

  /**
   * A new authority key that replaces a lost key.
   *
   * @param trustBundle the root-signed trust bundle that lists both the lost key and the new key
   */
  public record ReplacementKey(RecordKeyPair keys, SignedRecord trustBundle) {
    public RecordPublicKey key() {
      return keys.recordKey();
    }
  }

  /**
   * Generates a new authority key, and signs a trust bundle that lists it in addition to the
   * existing authorities. Writes nothing to disk.
   */
  public ReplacementKey createSuccessor(RecordSigner root) throws IOException {
    requireRoot(root);
    var keys = RecordKeyPair.generate(new SecureRandom());
    var authorities = new ArrayList<>(listedAuthorities());
    authorities.add(keys.recordKey());
    long number = trust().version().sequence() + 1;
    return new ReplacementKey(
        keys, new OfflineRootKey(root, location.cluster()).trust(number, authorities));
  }

  /**
   * Saves the new key, and adds the new trust bundle to this node's enrollment records, from where
   * the node distributes it. Returns a rebuilder that includes the new bundle.
   */
  public AuthorityRebuilder install(ReplacementKey successor) throws IOException {
    saveTrust(successor.trustBundle());
    location.secrets().put(successor.keys().toPem());
    var trust = location.key().resolveSibling(AuthorityDirectories.TRUST_FILE);
    if (Files.exists(trust)) {
      RecordBundleFile.write(trust, List.of(successor.trustBundle()));
    }
    return with(List.of(successor.trustBundle()));
  }

  /** Puts a trust bundle in this node's enrollment records, from where the node distributes it. */
  public void saveTrust(SignedRecord bundle) throws IOException {
    var records = new ArrayList<>(RecordBundleFile.read(location.recordsFile()));
    records.removeIf(record -> record.type().equals(RecordType.TRUST_BUNDLE));
    records.add(bundle);
    RecordBundleFile.write(location.recordsFile(), records);
  }

  public AuthorityRebuilder with(List<SignedRecord> more) {
    var updated = new ArrayList<>(storedRecords);
    updated.addAll(more);
    return new AuthorityRebuilder(location, updated);
  }

  /**
   * The revocation of an authority's key, with its effect on the fabric.
   *
   * @param revocation the root-signed revocation; revocations that the retired authority issued
   *     stay in effect
   * @param orphanedNodes the names of the nodes that have no grant from another authority
   * @param isLast whether the fabric would have no authority left to issue grants and revocations
   */
  public record AuthorityKeyRevocation(
      SignedRecord revocation, SortedSet<String> orphanedNodes, boolean isLast) {
    public AuthorityKeyRevocation {
      orphanedNodes = new TreeSet<>(orphanedNodes);
    }
  }

  /**
   * Returns the public key of the previous authority: the only active authority in the trust bundle
   * other than this node's own. Fails if there is no such authority, or more than one.
   */
  public RecordPublicKey replacedAuthority() throws IOException {
    var own = RecordSigningKeyFile.read(location.key()).key();
    var others = activeAuthorities(view()).stream().filter(key -> !key.equals(own)).toList();
    if (others.size() != 1) {
      throw new IOException(
          ("cannot determine the authority to retire: apart from the key in %s, the trust bundle"
                  + " lists %d authorities %s; select one with --authority")
              .formatted(location.key(), others.size(), others));
    }
    return others.getFirst();
  }

  /** Signs the revocation of an authority's key with the root key. Writes nothing to disk. */
  public AuthorityKeyRevocation retire(RecordSigner root, RecordPublicKey authority)
      throws IOException {
    requireRoot(root);
    var before = view();
    if (!listedAuthorities().contains(authority)) {
      throw new IOException(
          "key %.8s is not an authority of fabric %s; specify one of %s"
              .formatted(authority, location.cluster(), activeAuthorities(before)));
    }
    var revocation =
        root.sign(
            new RecordSubjectId(location.cluster(), "key:" + authority.hex()),
            new ReplicationScope.Fabric(),
            new RecordVersion(1, 1),
            new Revocation(authority, "this authority is replaced by another"));
    var after = before.with(revocation);
    var orphanedNodes = new TreeSet<String>();
    before
        .grants()
        .forEach((node, grant) -> {
          if (after.grant(node) == null) {
            orphanedNodes.add(grant.payload().name());
          }
        });
    return new AuthorityKeyRevocation(
        revocation, orphanedNodes, activeAuthorities(after).isEmpty());
  }

  /**
   * Saves the revocation of an authority in this node's enrollment records, from where the node
   * distributes it. The revocation also invalidates the grant that the retired authority issued to
   * this node, and the node cannot start without a grant. The retired authority's records are
   * therefore replaced with those of the remaining authorities.
   */
  public void saveRetirement(List<SignedRecord> revocations) throws IOException {
    var updated = with(revocations);
    var trust = updated.view().trust();
    var newest =
        SignedRecordFilters.newest(
            updated.storedRecords.stream()
                .filter(record -> trust.isActiveAuthority(record.writer()))
                .toList());
    RecordBundleFile.write(
        location.recordsFile(), OfflineAuthorityRunner.recordsFor(location.node(), newest));
  }

  /**
   * Infers the public key of the lost authority. Uses the local key if it has signed the fabric
   * settings. Otherwise the trust bundle must list exactly one active authority, or exactly one
   * that has signed the fabric settings.
   */
  private RecordPublicKey authority() throws IOException {
    var activeAuthorities = activeAuthorities(view());
    var writers =
        SignedRecordFilters.decoded(storedRecords).stream()
            .filter(decoded -> decoded.payload() instanceof FabricSettings)
            .map(DecodedRecord::writer)
            .collect(Collectors.toSet());
    var known = activeAuthorities.stream().filter(writers::contains).toList();
    if (Files.exists(location.key())) {
      var own = RecordSigningKeyFile.read(location.key()).key();
      if (known.contains(own)) {
        return own;
      }
    }
    var candidates = known.isEmpty() ? activeAuthorities : known;
    if (candidates.size() != 1) {
      throw new IOException(
          ("cannot determine which authority's key was lost: the trust bundle lists %d"
                  + " candidates %s; select one with --authority")
              .formatted(candidates.size(), candidates));
    }
    return candidates.getFirst();
  }

  /** Returns the keys of the authorities in the root-signed trust bundle that are not revoked. */
  private List<RecordPublicKey> activeAuthorities(TrustedFabricView view) throws IOException {
    return listedAuthorities().stream().filter(key -> !view.isRevoked(key)).toList();
  }

  private static String shortened(List<RecordPublicKey> keys) {
    return TextFormatting.join(" or ", keys, "%.8s"::formatted);
  }

  private List<RecordPublicKey> listedAuthorities() throws IOException {
    return trust()
        .decode()
        .map(decoded -> decoded.payload() instanceof TrustBundle bundle ? bundle : null)
        .map(TrustBundle::authorities)
        .orElse(List.of());
  }

  public TrustedFabricView view() {
    return TrustedFabricView.of(SignedRecordFilters.decoded(storedRecords), location.root());
  }

  private void requireRoot(RecordSigner root) throws IOException {
    if (!root.key().equals(location.root())) {
      throw new IOException(
          ("wrong root key: the given key is %.8s, but the root key of"
                  + " this fabric is %.8s; specify the matching private key")
              .formatted(root.key(), location.root()));
    }
  }

  private static BackupRowSource rows(Iterator<BackupRow> rows) {
    return () -> rows.hasNext() ? rows.next() : null;
  }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority.recovery;

import akka.actor.ActorSystem;
import io.selvedge.actors.allocation.NodeKeys;
import io.selvedge.actors.authority.RebuiltJournal;
import io.selvedge.actors.backup.Row;
import io.selvedge.actors.backup.Rows;
import io.selvedge.actors.serialization.EventRows;
import io.selvedge.authority.Enrolment;
import io.selvedge.authority.files.AuthorityFolders;
import io.selvedge.authority.files.OfflineRoot;
import io.selvedge.authority.files.RecordKeyFile;
import io.selvedge.model.AuthorityConstraints;
import io.selvedge.model.Bytes;
import io.selvedge.model.Payload.FabricSettings;
import io.selvedge.model.Payload.Revocation;
import io.selvedge.model.Payload.TrustBundle;
import io.selvedge.model.Payload.TrustBundle.Authority;
import io.selvedge.model.RecordKey;
import io.selvedge.model.RecordType;
import io.selvedge.model.Scope;
import io.selvedge.model.Subject;
import io.selvedge.model.Version;
import io.selvedge.node.store.RecordBundleFile;
import io.selvedge.node.store.RecordFile;
import io.selvedge.pki.RecordKeys;
import io.selvedge.replication.record.RecordSigner;
import io.selvedge.replication.record.RecordVerifier;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.record.SignedRecords;
import io.selvedge.replication.trust.View;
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
 * Rebuilds an authority whose journal, and possibly its key, is lost, from the signed records that nodes store on disk.
 * @param held the verified records of all writers
 */
public record AuthorityRebuilder(AuthorityLocation place, List<SignedRecord> held) {
    private static final String RECORDS = "records";

    public AuthorityRebuilder {
        held = List.copyOf(held);
    }

    /**
     * Reads and verifies the records in the data directories of the given nodes. The nodes may be running.
     */
    public static AuthorityRebuilder read(AuthorityLocation place, Collection<Path> dataDirs)
            throws IOException {
        var verifier = new RecordVerifier();
        var held = new ArrayList<>(place.enrolled());
        for (var dataDir : dataDirs) {
            held.addAll(RecordFile.peek(dataDir.resolve(RECORDS), verifier));
        }
        held.removeIf(record -> !verifier.test(record));
        return new AuthorityRebuilder(place, held);
    }

    /**
     * Reads and verifies the records that the authority's own cloud node stores.
     */
    public static AuthorityRebuilder read(AuthorityLocation place) throws IOException {
        boolean hasRun = Files.isDirectory(place.dataDir().resolve(RECORDS));
        return read(place, hasRun ? List.of(place.dataDir()) : List.of());
    }

    /**
     * Reconstructs the journal in memory from the records.
     * @param named the public key of the lost authority, or null to infer it from the trust bundle
     */
    public RebuiltJournal rebuild(@Nullable RecordKey named) throws IOException {
        var authority = named == null ? authority() : named;
        try {
            return RebuiltJournal.of(place.cluster(), place.root(), authority, held);
        } catch (IllegalArgumentException incomplete) {
            throw new IOException(
                    incomplete.getMessage() + "; use --from with the data-dir of a connector",
                    incomplete);
        }
    }

    /**
     * Fails unless nodes trust the local private key as an authority. Nodes would ignore all records signed with an untrusted key.
     */
    public void requireObeyedKey() throws IOException {
        var key = RecordKeyFile.read(place.key()).key();
        if (!rulers(view()).contains(key)) {
            throw new IOException(
                    ("%s contains key %.8s, which nodes do not trust as an" + " authority. Replace it with the private key of %s or, if that" + " key is lost, move the file away and add --new-key and" + " --root-key FILE")
                            .formatted(place.key(), key, shortened(rulers(view()))));
        }
    }

    /**
     * Returns the keys in the current grants, by node name.
     */
    public SortedMap<String, NodeKeys> registered() throws IOException {
        var authority = RecordKeyFile.read(place.key()).key();
        var view = view();
        var registered = new TreeMap<String, NodeKeys>();
        for (var said : SignedRecords.decoded(held)) {
            var believed = view.grant(said.header().subject());
            if (believed != null && believed.payload().equals(said.payload())) {
                var grant = believed.payload();
                // A proof of possession is bound to one authority, so a proof for another authority
                // is useless here.
                boolean isOurs = said.header().writer().equals(authority);
                var proof = isOurs ? grant.possession() : Bytes.EMPTY;
                registered.put(
                        grant.name(), new NodeKeys(grant.recordKey(), grant.ikeKey(), proof));
            }
        }
        return registered;
    }

    /**
     * Returns the revoked keys by node name. Includes the keys of nodes that were deleted from the manifests, because deletion also revokes a node's keys.
     */
    public SortedMap<String, SortedSet<RecordKey>> revoked() {
        var view = view();
        var revoked = new TreeMap<String, SortedSet<RecordKey>>();
        for (var said : SignedRecords.decoded(held)) {
            if (said.payload() instanceof Revocation word
                    && view.isAuthority(said.header().writer())
                    && view.isRevoked(word.revoked())) {
                word.node()
                        .ifPresent(name ->
                                revoked.computeIfAbsent(name, _ -> new TreeSet<>())
                                        .add(word.revoked()));
            }
        }
        return revoked;
    }

    /**
     * Returns the latest trust bundle signed by the root.
     */
    public SignedRecord trust() throws IOException {
        return held.stream()
                .filter(record -> record.header().type().equals(RecordType.TRUST_BUNDLE))
                .filter(record -> record.header().writer().equals(place.root()))
                .max(Comparator.comparing(SignedRecord::version))
                .orElseThrow(() -> new IOException("the records contain no trust bundle signed by the root key"));
    }

    /**
     * Writes the rebuilt events to the journal, which must be empty, and returns their number.
     */
    public long fill(RebuiltJournal rebuilt) throws IOException {
        var system = ActorSystem.create("rebuild", EventRows.settings());
        try {
            var rows =
                    new EventRows(system)
                            .rows(rebuilt.history(), Instant.now(), "rebuild")
                            .iterator();
            return place.fill(rows(rows));
        } finally {
            system.terminate();
        }
    }

    /**
     * A new authority key that replaces a lost key.
     * @param word the root-signed trust bundle that lists both the lost key and the new key
     */
    public record Successor(RecordKeys keys, SignedRecord word) {
        public RecordKey key() {
            return keys.recordKey();
        }
    }

    /**
     * Generates a new authority key, and signs a trust bundle that lists it in addition to the existing authorities. Writes nothing to disk.
     */
    public Successor succeed(RecordSigner root) throws IOException {
        requireRoot(root);
        var keys = RecordKeys.generate(new SecureRandom());
        var authorities = new ArrayList<>(listed());
        authorities.add(new Authority(keys.recordKey(), new AuthorityConstraints.Everything()));
        long number = trust().version().sequence() + 1;
        return new Successor(
                keys, new OfflineRoot(root, place.cluster()).trust(number, authorities));
    }

    /**
     * Saves the new key, and adds the new trust bundle to this node's enrollment records, from where the node distributes it. Returns a rebuilder that includes the new bundle.
     */
    public AuthorityRebuilder install(Successor successor) throws IOException {
        var records = new ArrayList<>(RecordBundleFile.read(place.enrolment()));
        records.removeIf(record -> record.header().type().equals(RecordType.TRUST_BUNDLE));
        records.add(successor.word());
        RecordBundleFile.write(place.enrolment(), records);
        place.secrets().put(successor.keys().toPem());
        var trust = place.key().resolveSibling(AuthorityFolders.TRUST_FILE);
        if (Files.exists(trust)) {
            RecordBundleFile.write(trust, List.of(successor.word()));
        }
        var now = new ArrayList<>(held);
        now.add(successor.word());
        return new AuthorityRebuilder(place, now);
    }

    /**
     * The revocation of an authority's key, with its consequences.
     * @param word the root-signed revocation; revocations that the retired authority issued stay in effect
     * @param lost the names of the nodes that have no grant from another authority
     * @param isLast whether no authority would be left to grant or revoke
     */
    public record Retirement(SignedRecord word, SortedSet<String> lost, boolean isLast) {
        public Retirement {
            lost = new TreeSet<>(lost);
        }
    }

    /**
     * Returns the key of the authority that the local private key replaced. Fails unless the root lists exactly one other authority.
     */
    public RecordKey replaced() throws IOException {
        var own = RecordKeyFile.read(place.key()).key();
        var others = rulers(view()).stream().filter(key -> !key.equals(own)).toList();
        if (others.size() != 1) {
            throw new IOException(
                    ("cannot determine the authority to retire: apart from the key" + " in %s, the root lists %d authorities %s; select one with" + " --authority")
                            .formatted(place.key(), others.size(), others));
        }
        return others.getFirst();
    }

    /**
     * Signs the revocation of an authority's key with the root key. Writes nothing to disk.
     */
    public Retirement retire(RecordSigner root, RecordKey authority) throws IOException {
        requireRoot(root);
        var now = view();
        if (listed().stream().noneMatch(one -> one.key().equals(authority))) {
            throw new IOException(
                    "key %.8s is not an authority of fabric %s; specify one of %s"
                            .formatted(authority, place.cluster(), rulers(now)));
        }
        var word =
                root.sign(
                        new Subject(place.cluster(), "key:" + authority.hex()),
                        new Scope.Fabric(),
                        new Version(1, 1),
                        new Revocation(authority, "this authority is replaced by another"));
        var then = now.with(word);
        var lost = new TreeSet<String>();
        now.grants()
                .forEach((node, grant) -> {
                    if (then.grant(node) == null) {
                        lost.add(grant.payload().name());
                    }
                });
        return new Retirement(word, lost, rulers(then).isEmpty());
    }

    /**
     * Adds the revocation to this node's enrollment records, from where the node distributes it. Also replaces the retired authority's records with those of the remaining authorities, because the node could not start without a valid grant.
     */
    public void enrol(Retirement retirement) throws IOException {
        var then = view().with(retirement.word());
        var trusted = new ArrayList<>(held);
        trusted.removeIf(record -> {
            var writer = record.header().writer();
            return !then.isAuthority(writer) || then.isRevoked(writer);
        });
        var newest = SignedRecords.newest(trusted);
        var records = new ArrayList<>(Enrolment.recordsFor(place.node(), newest));
        newest.stream()
                .filter(record -> record.header().type().equals(RecordType.REVOCATION))
                .filter(record -> record.header().writer().equals(place.root()))
                .filter(record -> !record.slot().equals(retirement.word().slot()))
                .forEach(records::add);
        records.add(retirement.word());
        RecordBundleFile.write(place.enrolment(), records);
    }

    /**
     * Infers the public key of the lost authority: the local key if it has published the fabric settings, otherwise the only candidate.
     */
    private RecordKey authority() throws IOException {
        var rulers = rulers(view());
        var writers =
                SignedRecords.decoded(held).stream()
                        .filter(said -> said.payload() instanceof FabricSettings)
                        .map(said -> said.header().writer())
                        .collect(Collectors.toSet());
        var known = rulers.stream().filter(writers::contains).toList();
        if (Files.exists(place.key())) {
            var own = RecordKeyFile.read(place.key()).key();
            if (known.contains(own)) {
                return own;
            }
        }
        var candidates = known.isEmpty() ? rulers : known;
        if (candidates.size() != 1) {
            throw new IOException(
                    ("cannot determine the lost authority: the root lists %d" + " candidates %s; select one with --authority")
                            .formatted(candidates.size(), candidates));
        }
        return candidates.getFirst();
    }

    /**
     * Returns the keys of the unconstrained authorities that the root lists and that are not revoked.
     */
    private List<RecordKey> rulers(View view) throws IOException {
        return listed().stream()
                .filter(one -> one.limits() instanceof AuthorityConstraints.Everything)
                .map(Authority::key)
                .filter(key -> !view.isRevoked(key))
                .toList();
    }

    private static String shortened(List<RecordKey> keys) {
        return keys.stream().map("%.8s"::formatted).collect(Collectors.joining(" or "));
    }

    private List<Authority> listed() throws IOException {
        return trust().statement()
                .map(said -> said.payload() instanceof TrustBundle bundle ? bundle : null)
                .map(TrustBundle::authorities)
                .orElse(List.of());
    }

    private View view() {
        return View.of(SignedRecords.decoded(held), place.root());
    }

    private void requireRoot(RecordSigner root) throws IOException {
        if (!root.key().equals(place.root())) {
            throw new IOException(
                    ("wrong root key: the given key is %.8s, but the root key of" + " this fabric is %.8s; specify the matching private key")
                            .formatted(root.key(), place.root()));
        }
    }

    private static Rows rows(Iterator<Row> rows) {
        return () -> rows.hasNext() ? rows.next() : null;
    }
}

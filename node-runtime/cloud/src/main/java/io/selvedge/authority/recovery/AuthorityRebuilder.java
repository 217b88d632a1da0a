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
 * An authority whose journal is gone, and perhaps its key: built anew from the records that nodes
 * keep on their disks.
 *
 * @param held verified records of all writers
 */
public record AuthorityRebuilder(AuthorityLocation place, List<SignedRecord> held) {
    private static final String RECORDS = "records";

    public AuthorityRebuilder {
        held = List.copyOf(held);
    }

    /** Reads the records of nodes, by their data directories; the nodes may run. */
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

    /** Reads what the node of this place holds. */
    public static AuthorityRebuilder read(AuthorityLocation place) throws IOException {
        boolean hasRun = Files.isDirectory(place.dataDir().resolve(RECORDS));
        return read(place, hasRun ? List.of(place.dataDir()) : List.of());
    }

    /**
     * What can be rebuilt.
     *
     * @param named the authority's public key; null where the root's word leaves no choice
     */
    public RebuiltJournal rebuild(@Nullable RecordKey named) throws IOException {
        var authority = named == null ? authority() : named;
        try {
            return RebuiltJournal.of(place.cluster(), place.root(), authority, held);
        } catch (IllegalArgumentException incomplete) {
            throw new IOException(
                    incomplete.getMessage() + ": name the data-dir of a connector with --from",
                    incomplete);
        }
    }

    /** Refuses a private key that no node obeys: whatever it signed would be for nobody. */
    public void requireObeyedKey() throws IOException {
        var key = RecordKeyFile.read(place.key()).key();
        if (!rulers(view()).contains(key)) {
            throw new IOException(
                    "%s holds the key of %.8s, which no node obeys: put that of %s there, or, if it is lost, move this one away and add --new-key and --root-key FILE"
                            .formatted(place.key(), key, shortened(rulers(view()))));
        }
    }

    /** The keys that nodes are granted with, by the names of the nodes. */
    public SortedMap<String, NodeKeys> registered() throws IOException {
        var authority = RecordKeyFile.read(place.key()).key();
        var view = view();
        var registered = new TreeMap<String, NodeKeys>();
        for (var said : SignedRecords.decoded(held)) {
            var believed = view.grant(said.header().subject());
            if (believed != null && believed.payload().equals(said.payload())) {
                var grant = believed.payload();
                // What proves consent to another authority proves nothing to this one.
                boolean isOurs = said.header().writer().equals(authority);
                var proof = isOurs ? grant.possession() : Bytes.EMPTY;
                registered.put(
                        grant.name(), new NodeKeys(grant.recordKey(), grant.ikeKey(), proof));
            }
        }
        return registered;
    }

    /**
     * The keys that were revoked as their nodes ended, by the names of these: also of nodes whose
     * manifest had gone, whose keys count no more either.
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

    /** The root's newest word on whom to trust. */
    public SignedRecord trust() throws IOException {
        return held.stream()
                .filter(record -> record.header().type().equals(RecordType.TRUST_BUNDLE))
                .filter(record -> record.header().writer().equals(place.root()))
                .max(Comparator.comparing(SignedRecord::version))
                .orElseThrow(() -> new IOException("no trust bundle of the root is held"));
    }

    /** Fills the empty journal with what was rebuilt; gives the number of events. */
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
     * A key that is to follow a lost one.
     *
     * @param word of the root, that both count
     */
    public record Successor(RecordKeys keys, SignedRecord word) {
        public RecordKey key() {
            return keys.recordKey();
        }
    }

    /** Makes a new key, and has the root name it beside the lost one; writes nothing yet. */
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
     * Puts the key in its place, and the root's word where this node tells all others of it; gives
     * what is held since.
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
     * An authority's end.
     *
     * @param word of the root, that its key counts no more; what it revoked itself goes on counting
     * @param lost the names of nodes that nobody else has granted anything
     * @param isLast whether nobody could grant or revoke any more
     */
    public record Retirement(SignedRecord word, SortedSet<String> lost, boolean isLast) {
        public Retirement {
            lost = new TreeSet<>(lost);
        }
    }

    /** The one other authority than that of the private key here. */
    public RecordKey replaced() throws IOException {
        var own = RecordKeyFile.read(place.key()).key();
        var others = rulers(view()).stream().filter(key -> !key.equals(own)).toList();
        if (others.size() != 1) {
            throw new IOException(
                    "beside that of %s the root lists %d authorities %s: name one with --authority"
                            .formatted(place.key(), others.size(), others));
        }
        return others.getFirst();
    }

    /** Has the root revoke an authority's key; writes nothing yet. */
    public Retirement retire(RecordSigner root, RecordKey authority) throws IOException {
        requireRoot(root);
        var now = view();
        if (listed().stream().noneMatch(one -> one.key().equals(authority))) {
            throw new IOException(
                    "%.8s is no authority of %s: name one of %s"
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
     * Puts the root's word where this node tells all others of it, and what the others have granted
     * in the place of what counts no more, or this node itself could not start.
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

    /** The one that the private key here is of, or the only one that it can be. */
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
                    "the root lists %d authorities that may be the lost one, %s: name its public key with --authority"
                            .formatted(candidates.size(), candidates));
        }
        return candidates.getFirst();
    }

    /** The authorities without limits that the root lists and nobody revoked. */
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
                    "this is the root key %.8s, and the fabric's is %.8s: name the private key of that"
                            .formatted(root.key(), place.root()));
        }
    }

    private static Rows rows(Iterator<Row> rows) {
        return () -> rows.hasNext() ? rows.next() : null;
    }
}

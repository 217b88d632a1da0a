// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import io.selvedge.actors.allocation.NodeKeys;
import io.selvedge.authority.files.RegistrationsFolder;
import io.selvedge.disk.SecretFolder;
import io.selvedge.intent.IntentResult;
import io.selvedge.intent.directory.FolderIntent;
import io.selvedge.model.Intent;
import io.selvedge.model.Payload;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.Payload.Revocation;
import io.selvedge.model.Payload.TrustBundle;
import io.selvedge.model.RecordKey;
import io.selvedge.model.RecordType;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.record.SignedRecord;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Makes the folders that nodes start from: mints their keys, registers them, and has the authority
 * decide. Whatever interrupts it, the same again goes on where it ended.
 *
 * @param manifests say which nodes there are; the authority's own folder where Kubernetes does
 */
public record NodeEnrolment(AuthorityFolder authority, Path manifests, GrantIssuer decisions) {
    /**
     * What came of it.
     *
     * @param published all that the authority has published, for these nodes and others
     * @param problems sentences that name what else is wrong and what to do
     */
    public record Enrolled(
            List<NodeGrant> grants, List<SignedRecord> published, List<String> problems) {
        public Enrolled {
            grants = List.copyOf(grants);
            published = List.copyOf(published);
            problems = List.copyOf(problems);
        }
    }

    /** Whether a node's folder was begun, and is not whole yet. */
    public static boolean isBegun(Path folder) {
        return new SecretFolder(folder).isBegun();
    }

    /** What the manifests want, of this authority's fabric. */
    public Intent intent() throws IOException {
        var intent =
                switch (new FolderIntent(manifests).read()) {
                    case IntentResult.Loaded(var loaded, _, _) -> loaded;
                    case IntentResult.Unreadable(var reason) -> throw new IOException(reason);
                    case IntentResult.Refused(var errors) -> throw OfflineAuthority.refused(errors);
                };
        var fabric = intent.fabric().cluster();
        if (!fabric.equals(authority.fabric())) {
            throw new IOException(
                    "the Fabric in %s is named %s, and %s is an authority of %s: name the manifests of that, or make an authority for %s"
                            .formatted(
                                    manifests,
                                    fabric,
                                    authority.folder(),
                                    authority.fabric(),
                                    fabric));
        }
        return intent;
    }

    /**
     * The same as a running authority has it: what is wrong in the manifests is as it last was, and
     * keeps nobody else from joining.
     */
    public Intent standing() throws IOException {
        var folder = new FolderIntent(manifests);
        var reading =
                manifests.equals(authority.folder())
                        ? authority.standing().kept(folder.name())
                        : authority.standing().look(folder.name(), folder.declared());
        return switch (reading) {
            case IntentResult.Loaded(var loaded, _, _) -> loaded;
            case IntentResult.Unreadable(var reason) -> throw new IOException(reason);
            case IntentResult.Refused _ when manifests.equals(authority.folder()) ->
                    throw new IOException(
                            "nothing of the cluster counts yet, as its Fabric, Nodes and Communities have to be good once: 'selvedge status' says what is wrong");
            case IntentResult.Refused(var errors) -> throw OfflineAuthority.refused(errors);
        };
    }

    /**
     * Enrols nodes of the manifests.
     *
     * @param folders by the names of the nodes; none of them is there yet
     */
    public Enrolled enrol(SortedMap<String, Path> folders) throws IOException {
        requireDeclared(intent(), folders.keySet());
        try (var _ = authority.take()) {
            var nodes = new ArrayList<NewNode>();
            var random = new SecureRandom();
            for (var each : folders.entrySet()) {
                nodes.add(NewNode.begin(each.getKey(), each.getValue(), authority, random));
            }
            return finish(nodes);
        }
    }

    /** Only who is among the manifests can be granted anything. */
    void requireDeclared(Intent intent, Set<String> nodes) throws IOException {
        var declared = intent.nodes().keySet();
        var unknown = new TreeSet<>(nodes);
        unknown.removeAll(declared);
        if (!unknown.isEmpty()) {
            throw new IOException(
                    "%s declares no node %s, but %s: correct the name, or add the node"
                            .formatted(
                                    manifests,
                                    String.join(", ", unknown),
                                    String.join(", ", declared)));
        }
    }

    private Enrolled finish(List<NewNode> nodes) throws IOException {
        var names = new TreeMap<RecordKey, String>();
        nodes.forEach(node -> names.put(node.recordKey(), node.name()));
        var enrolled = decide(names);
        for (int i = 0; i < nodes.size(); i++) {
            nodes.get(i).finish(enrolled.grants().get(i), enrolled.published(), authority);
        }
        return enrolled;
    }

    /**
     * Has the authority decide about nodes that are registered.
     *
     * @param registered their names by their keys; the grants are in the order of the names
     */
    Enrolled decide(SortedMap<RecordKey, String> registered) throws IOException {
        var decided =
                decisions.await(
                        authority.with(manifests),
                        records -> grants(records).keySet().containsAll(registered.keySet()));
        var published = new ArrayList<>(decided.records());
        if (published.stream().noneMatch(record -> payload(record) instanceof TrustBundle)) {
            published.add(authority.trust());
        }
        var granted = grants(published);
        var grants = new ArrayList<NodeGrant>();
        for (var node : registered.entrySet()) {
            var grant = granted.get(node.getKey());
            if (grant == null) {
                throw new IOException(
                        "the authority does not grant %s what it needs: %s"
                                .formatted(node.getValue(), String.join("; ", decided.problems())));
            }
            grants.add(grant);
        }
        grants.sort(Comparator.comparing(NodeGrant::name));
        return new Enrolled(grants, published, decided.problems());
    }

    /**
     * Ends the keys of a node for good, and the invitation that it may have; its name, its place
     * and its addresses stay, for when it joins with new keys.
     *
     * @return the record key that is revoked now; null when the node had none
     */
    public @Nullable RecordKey revoke(String node) throws IOException {
        var registrations = new RegistrationsFolder(authority.registrations());

        NodeKeys keys;
        try (var _ = authority.take()) {
            TokenPolicy.NONE.write(authority, node);
            authority.invitations().end(node);
            var revoked = registrations.of(node).withoutTrust();
            keys = revoked.keys();
            if (keys == null) {
                return null;
            }
            registrations.put(node, revoked);
        }
        awaitRevoked(node, keys.recordKey());
        return keys.recordKey();
    }

    /** Waits until the authority has said so, and makes room for other keys. */
    void awaitRevoked(String node, RecordKey key) throws IOException {
        decisions.await(authority.with(manifests), records -> isOut(key, records));
        var registrations = new RegistrationsFolder(authority.registrations());
        try (var _ = authority.take()) {
            var now = registrations.of(node);
            if (now.keys() != null && now.keys().recordKey().equals(key)) {
                registrations.put(node, now.withoutKeys());
            }
        }
    }

    /** Also when nobody was ever told of the key. */
    private static boolean isOut(RecordKey key, List<SignedRecord> published) {
        return !grants(published).containsKey(key)
                || published.stream()
                        .anyMatch(record ->
                                payload(record) instanceof Revocation(var revoked, _, _)
                                        && revoked.equals(key));
    }

    private static Map<RecordKey, NodeGrant> grants(List<SignedRecord> published) {
        return published.stream()
                .filter(record -> record.slot().type().equals(RecordType.NODE_GRANT))
                .map(NodeEnrolment::payload)
                .filter(NodeGrant.class::isInstance)
                .map(NodeGrant.class::cast)
                .collect(
                        Collectors.toMap(
                                NodeGrant::recordKey, Function.identity(), (one, _) -> one));
    }

    private static @Nullable Payload payload(SignedRecord record) {
        return record.statement().map(DecodedRecord::payload).orElse(null);
    }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import io.selvedge.actors.allocation.NodeKeys;
import io.selvedge.authority.files.RegistrationsFolder;
import io.selvedge.enrollment.ListedNode.Stage;
import io.selvedge.model.Intent;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.View;
import java.io.IOException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Lists the current, future and revoked nodes of a fabric with their enrollment state.
 * @param registered the registered keys of the nodes
 * @param invited the names of the nodes that have a pending invitation
 * @param believed the view derived from all stored records
 * @param certificates the certificate that this authority most recently issued to each node
 */
public record NodeInventory(
        Intent intent,
        RegistrationsFolder.Reading registered,
        Collection<String> invited,
        View believed,
        SortedMap<String, X509Certificate> certificates) {
    public NodeInventory {
        invited = List.copyOf(invited);
        certificates = Collections.unmodifiableSortedMap(new TreeMap<>(certificates));
    }

    /**
     * Reads the inventory from the authority directory.
     * @param held the records stored on the authority's cloud node
     */
    public static NodeInventory read(
            NodeEnrolment enrolment, Collection<SignedRecord> held, Instant now)
            throws IOException {
        var authority = enrolment.authority();
        var registered = new RegistrationsFolder(authority.registrations()).read();
        var invited = new TreeSet<String>();
        authority
                .invitations()
                .all()
                .forEach((node, invitation) -> {
                    if (invitation.stands(now)) {
                        invited.add(node);
                    }
                });
        var certificates = new TreeMap<String, X509Certificate>();
        for (var node : registered.byNode().keySet()) {
            authority.certificateOf(node).ifPresent(one -> certificates.put(node, one));
        }
        var said = held.stream().flatMap(record -> record.statement().stream()).toList();
        return new NodeInventory(
                enrolment.standing(),
                registered,
                invited,
                View.of(said, authority.root()),
                certificates);
    }

    /**
     * Returns all nodes, sorted by name.
     */
    public List<ListedNode> nodes() {
        var names = new TreeSet<>(intent.nodes().keySet());
        names.addAll(registered.byNode().keySet());
        names.addAll(registered.revoked());
        names.addAll(invited);
        return names.stream().map(this::listed).toList();
    }

    private ListedNode listed(String name) {
        var keys = registered.byNode().get(name);
        var grant = keys == null ? unrevoked(name) : grant(keys);
        var wanted = intent.nodes().get(name);
        var certificate = certificates.get(name);
        return new ListedNode(
                name,
                grant != null ? grant.roles() : wanted != null ? wanted.roles() : new TreeSet<>(),
                grant != null ? grant.site() : wanted != null ? wanted.site() : "",
                grant == null ? null : grant.fabricAddress(),
                stage(name, keys, grant),
                certificate == null ? null : certificate.getNotAfter().toInstant(),
                keys == null ? null : keys.recordKey(),
                keys == null ? null : keys.ikeKey());
    }

    private Stage stage(String name, @Nullable NodeKeys keys, @Nullable NodeGrant grant) {
        if (grant != null) {
            return Stage.GRANTED;
        }
        if (keys != null) {
            return believed.isRevoked(keys.recordKey()) ? Stage.REVOKED : Stage.ENROLLED;
        }
        if (invited.contains(name)) {
            return Stage.INVITED;
        }
        return registered.revoked().contains(name) ? Stage.REVOKED : Stage.WANTED;
    }

    private @Nullable NodeGrant grant(NodeKeys keys) {
        var self = believed.writerOf(keys.recordKey());
        var grant = self == null ? null : believed.grant(self);
        return grant == null ? null : grant.payload();
    }

    /**
     * Returns the node's grant if it is still trusted, or null. A requested revocation has no effect until it is published.
     */
    private @Nullable NodeGrant unrevoked(String name) {
        return believed.grants().values().stream()
                .map(grant -> grant.payload())
                .filter(grant -> grant.name().equals(name))
                .findFirst()
                .orElse(null);
    }
}

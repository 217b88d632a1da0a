// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import io.selvedge.actors.allocation.NodeKeys;
import io.selvedge.authority.Enrolment;
import io.selvedge.authority.files.AuthorityFolders;
import io.selvedge.authority.files.RegistrationsFolder;
import io.selvedge.join.NodeFolder;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.RecordKey;
import io.selvedge.model.Role;
import io.selvedge.replication.record.SignedRecord;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.List;

/** A node whose folder is made here, to be carried over to its machine. */
record NewNode(String name, NodeFolder folder) {
    /** Mints its keys and registers them, or goes on where a crash ended that. */
    static NewNode begin(String name, Path target, AuthorityFolder authority, SecureRandom random)
            throws IOException {
        var registrations = new RegistrationsFolder(authority.registrations());
        var standing = registrations.of(name).standing();
        if (standing != null && !NodeFolder.hasKeys(target)) {
            throw registered(name);
        }
        var node = new NewNode(name, NodeFolder.begin(target, random));
        if (standing == null) {
            registrations.register(name, node.keys(authority.signer().key()));
        } else if (!standing.recordKey().equals(node.recordKey())) {
            throw registered(name);
        }
        return node;
    }

    RecordKey recordKey() {
        return folder.record().recordKey();
    }

    /** Gives it all that it starts from, sees that a node can start from that, and names it. */
    void finish(NodeGrant grant, List<SignedRecord> published, AuthorityFolder authority)
            throws IOException {
        if (grant.roles().contains(Role.CLOUD)) {
            folder.files().put(AuthorityFolders.KEY_FILE, authority.keyPem());
        }
        try {
            folder.fill(
                    authority.certificate(grant),
                    authority.issuer().certificate(),
                    authority.root(),
                    Enrolment.recordsFor(name, published));
        } catch (IllegalArgumentException notBelieved) {
            throw new IOException(
                    "no node would believe what %s says of %s: does the root's word in its file '%s' name this authority?"
                            .formatted(authority.folder(), name, AuthorityFolders.TRUST_FILE),
                    notBelieved);
        }
        folder.files().finish();
    }

    private NodeKeys keys(RecordKey authority) {
        return new NodeKeys(recordKey(), folder.ike().ikeKey(), folder.possession(authority));
    }

    private static IOException registered(String name) {
        return new IOException(
                "%s is registered, so it has a folder: use that; if it is lost, or others saw it, end its keys with 'selvedge revoke %s', and enrol it again"
                        .formatted(name, name));
    }
}

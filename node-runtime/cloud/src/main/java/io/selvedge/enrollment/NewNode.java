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

/**
 * A node whose enrollment directory is being created on this host, to be copied to the node's own host afterwards.
 */
record NewNode(String name, NodeFolder folder) {
    /**
     * Generates and registers the node's keys, or resumes an enrollment that was interrupted.
     */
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

    /**
     * Writes the certificate and records that the node needs in order to start, verifies them, and renames the directory to its final name.
     */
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
                    ("nodes would not trust the grant that authority %s issued for" + " %s; check that the trust bundle in its file '%s' lists this" + " authority")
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
                ("%s is already registered; use its existing enrollment directory." + " If that directory is lost or compromised, run 'selvedge revoke" + " %s' and enroll the node again")
                        .formatted(name, name));
    }
}

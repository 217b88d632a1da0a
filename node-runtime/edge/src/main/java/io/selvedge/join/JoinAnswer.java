// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.join;

import io.selvedge.model.IkeKey;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.RecordKey;
import io.selvedge.node.store.RecordBundleFile;
import io.selvedge.pki.Certificates;
import io.selvedge.pki.IkeKeys;
import io.selvedge.replication.record.RecordVerifier;
import io.selvedge.replication.record.Sha256;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.View;
import java.io.IOException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;

/**
 * What a node starts from, as the authority gives it to one that was invited.
 *
 * @param certificate of the node's IKE key
 * @param authority that of the fabric's CA
 */
public record JoinAnswer(
        X509Certificate certificate, X509Certificate authority, List<SignedRecord> records) {
    /** Hundreds of cloud nodes and connectors. */
    public static final int SIZE_MAX = 4 * 1024 * 1024;

    public JoinAnswer {
        records = List.copyOf(records);
    }

    /** Reads {@link #text}, and believes none of it yet. */
    public static JoinAnswer parse(String text) throws IOException {
        try {
            var fields = Fields.parse(text);
            return new JoinAnswer(
                    Certificates.of(fields.bytes("certificate")),
                    Certificates.of(fields.bytes("authority")),
                    RecordBundleFile.records("the answer", fields.bytes("records")));
        } catch (IllegalArgumentException wrong) {
            throw new IOException(
                    "the answer cannot be read (%s): is there another version of Selvedge?"
                            .formatted(wrong.getMessage()),
                    wrong);
        }
    }

    public String text() {
        return Fields.none()
                .with("certificate", Certificates.der(certificate))
                .with("authority", Certificates.der(authority))
                .with("records", RecordBundleFile.content(records))
                .text();
    }

    /** By a clock that is days behind, all that the node tells was before it was one. */
    void requireStarted(Instant now) throws IOException {
        var start = certificate.getNotBefore().toInstant();
        if (now.isBefore(start)) {
            throw new IOException(
                    "this machine's clock says %s, and its certificate counts from %s: set the clock, and do the same again"
                            .formatted(now, start));
        }
    }

    /** The grant in it, once all of it holds under the invitation's root, for these keys. */
    NodeGrant proven(Invitation invitation, RecordKey recordKey, IkeKey ikeKey) throws IOException {
        require(Sha256.of(Certificates.der(authority)).equals(invitation.ca()), "another CA");
        require(isCertified(ikeKey), "a certificate of another key");
        require(records.stream().allMatch(new RecordVerifier()), "a record that nobody signed");
        var said = records.stream().flatMap(record -> record.statement().stream()).toList();
        var believed = View.of(said, invitation.root());
        var self = believed.writerOf(recordKey);
        var grant = self == null ? null : believed.grant(self);
        if (self == null || grant == null) {
            throw doubtful("no grant that its root stands behind");
        }
        require(
                self.cluster().equals(invitation.fabric())
                        && grant.payload().name().equals(invitation.node())
                        && grant.payload().ikeKey().equals(ikeKey),
                "a grant of another node");
        return grant.payload();
    }

    private boolean isCertified(IkeKey ikeKey) {
        return Certificates.isOf(certificate, authority)
                && IkeKeys.ikeKey(certificate.getPublicKey()).equals(ikeKey);
    }

    private static void require(boolean holds, String otherwise) throws IOException {
        if (!holds) {
            throw doubtful(otherwise);
        }
    }

    private static IOException doubtful(String what) {
        return new IOException(
                "the answer has %s, so nothing of it was taken: see on the cloud node that invites whether its authority's folder is this fabric's"
                        .formatted(what));
    }
}

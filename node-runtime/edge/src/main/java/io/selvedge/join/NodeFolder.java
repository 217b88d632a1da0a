// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.join;

import io.selvedge.disk.AtomicFile;
import io.selvedge.disk.SecretFolder;
import io.selvedge.file.SecretFile;
import io.selvedge.membership.TlsStores;
import io.selvedge.model.Bytes;
import io.selvedge.model.RecordKey;
import io.selvedge.node.renewal.OwnCertificate;
import io.selvedge.node.settings.Identity;
import io.selvedge.node.store.RecordBundleFile;
import io.selvedge.pki.IkeKeys;
import io.selvedge.pki.RecordKeys;
import io.selvedge.pki.TlsIdentity;
import io.selvedge.replication.record.ProofOfPossession;
import io.selvedge.replication.record.RecordSigner;
import io.selvedge.replication.record.SignedRecord;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.util.Collection;

/**
 * The folder that a node starts from, in the making. Its keys are on disk before anybody is told of
 * them, so whatever ends the making, it goes on with the same ones.
 */
public record NodeFolder(SecretFolder files, RecordKeys record, IkeKeys ike) {
    private static final String RECORD_KEY = "record.key";
    private static final String IKE_KEY = "ike.key";

    /** Whether keys were made for it, and it is not whole yet. */
    public static boolean hasKeys(Path target) throws IOException {
        return !new SecretFolder(target).text(IKE_KEY, "").isEmpty();
    }

    /** Makes its keys, or goes on with those that there are. */
    public static NodeFolder begin(Path target, SecureRandom random) throws IOException {
        var files = SecretFolder.begin(target);
        if (!hasKeys(target)) {
            files.put(RECORD_KEY, RecordKeys.generate(random).toPem());
            files.put(IKE_KEY, IkeKeys.generate(random).toPem());
        }
        return new NodeFolder(
                files,
                RecordKeys.fromPem(files.text(RECORD_KEY, "")),
                IkeKeys.fromPem(files.text(IKE_KEY, "")));
    }

    /** Has the next {@link #begin} make new keys. */
    static void forgetKeys(SecretFolder files) throws IOException {
        files.remove(IKE_KEY);
    }

    /** Gives a node that has its folder another certificate for the key that it has. */
    public static void certify(
            Path enrolment, X509Certificate certificate, X509Certificate authority)
            throws IOException {
        var ike = IkeKeys.fromPem(SecretFile.text(enrolment.resolve(IKE_KEY)));
        AtomicFile.delete(enrolment.resolve(OwnCertificate.FILE));
        TlsStores.write(
                enrolment,
                new TlsIdentity(ike.privateKey(), certificate, authority),
                new SecureRandom());
    }

    /** The proof of both keys for an authority. */
    public Bytes possession(RecordKey authority) {
        return ProofOfPossession.prove(
                new RecordSigner(record.privateKey(), record.recordKey()),
                ike.ikeKey(),
                ike.privateKey(),
                authority);
    }

    /**
     * Puts in what others gave it, and sees that a node can start from all of it.
     *
     * @throws IllegalArgumentException when it would believe none of it
     */
    public void fill(
            X509Certificate certificate,
            X509Certificate authority,
            RecordKey root,
            Collection<SignedRecord> records)
            throws IOException {
        var tls = new TlsIdentity(ike.privateKey(), certificate, authority);
        TlsStores.write(files.half(), tls, new SecureRandom());
        files.put("root.pub", root.hex() + "\n");
        RecordBundleFile.write(files.half().resolve("records"), records);
        Identity.load(files.half());
    }
}

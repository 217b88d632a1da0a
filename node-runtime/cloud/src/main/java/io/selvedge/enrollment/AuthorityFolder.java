// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import io.selvedge.authority.files.AuthorityFolders;
import io.selvedge.authority.files.OfflineRoot;
import io.selvedge.authority.files.RecordKeyFile;
import io.selvedge.authority.files.RegisteredNode;
import io.selvedge.authority.files.RegistrationsFolder;
import io.selvedge.authority.recovery.AuthorityRebuilder;
import io.selvedge.disk.AtomicFile;
import io.selvedge.disk.SecretFolder;
import io.selvedge.file.BoundedFile;
import io.selvedge.file.SecretFile;
import io.selvedge.intent.manifest.EffectiveIntent;
import io.selvedge.intent.manifest.HostResolver;
import io.selvedge.join.NodeFolder;
import io.selvedge.model.AuthorityConstraints;
import io.selvedge.model.Bytes;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.Payload.TrustBundle.Authority;
import io.selvedge.model.RecordKey;
import io.selvedge.node.store.RecordBundleFile;
import io.selvedge.pki.CertificateAuthority;
import io.selvedge.pki.Certificates;
import io.selvedge.pki.IkeKeys;
import io.selvedge.pki.RecordKeys;
import io.selvedge.replication.record.RecordSigner;
import io.selvedge.replication.record.Sha256;
import io.selvedge.replication.record.SignedRecord;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;

/**
 * The state directory of an authority. It contains the record signing key, the CA for node certificates, the root-signed trust bundle, the node registrations and, if it is file-based, the journal. The cloud node that reads the manifests configures it as {@code intent.state}.
 */
public record AuthorityFolder(Path folder) {
    private static final String CA_KEY = AuthorityFolders.CA_KEY;
    private static final String CA_CERTIFICATE = AuthorityFolders.CA_CERTIFICATE;
    private static final String ROOT = "root.pub";

    /**
     * The subject alternative name type for an IP address (RFC 5280, section 4.2.1.6).
     */
    private static final Integer ADDRESS = 7;

    private static final String NOT_MADE = "specify the directory created by 'selvedge enroll authority'";

    /**
     * Returns the authority directory that a node's settings specify.
     * @throws IllegalArgumentException if the settings read registrations from a different location than enrollment writes them to
     */
    public static AuthorityFolder of(AuthorityFolders folders) {
        var authority = new AuthorityFolder(folders.state());
        if (!authority.registrations().equals(folders.registrations())) {
            throw new IllegalArgumentException(
                    ("selvedge.node.intent.registrations is %s, but enrollment" + " registers nodes in %s; set it to that directory")
                            .formatted(folders.registrations(), authority.registrations()));
        }
        return authority;
    }

    /**
     * Creates the first authority of a fabric, and signs its trust bundle with the root key.
     */
    public static AuthorityFolder make(
            Path folder, RecordSigner root, String fabric, SecureRandom random) throws IOException {
        var made = SecretFolder.begin(folder);
        var keys = RecordKeys.generate(random);
        var issuer = CertificateAuthority.create(fabric, Instant.now(), random);
        made.put(AuthorityFolders.KEY_FILE, keys.toPem());
        made.put(CA_KEY, issuer.keyPem());
        made.put(CA_CERTIFICATE, issuer.certificatePem());
        made.put(ROOT, root.key().hex() + "\n");
        var trusted = new Authority(keys.recordKey(), new AuthorityConstraints.Everything());
        RecordBundleFile.write(
                made.half().resolve(AuthorityFolders.TRUST_FILE),
                List.of(new OfflineRoot(root, fabric).trust(1, List.of(trusted))));
        made.finish();
        return new AuthorityFolder(folder);
    }

    /**
     * Restores the missing files of a lost directory, so that the authority can enroll nodes again. The trust bundle and the node registrations are recovered from the records that nodes store. Existing files are not changed.
     * @return a warning if the CA was lost and a new one had to be created
     */
    public List<String> complete(AuthorityRebuilder lost, SecureRandom random) throws IOException {
        var place = lost.place();
        if (Files.notExists(folder.resolve(ROOT))) {
            AtomicFile.writeSecret(folder.resolve(ROOT), place.root().hex() + "\n");
        }
        if (Files.notExists(folder.resolve(AuthorityFolders.TRUST_FILE))) {
            RecordBundleFile.write(
                    folder.resolve(AuthorityFolders.TRUST_FILE), List.of(lost.trust()));
        }
        var folders = place.folders();
        var registrations =
                new RegistrationsFolder(
                        folders == null ? registrations() : folders.registrations());
        Files.createDirectories(registrations.folder());
        var registered = lost.registered();
        var revoked = lost.revoked();
        var names = new TreeSet<>(registered.keySet());
        names.addAll(revoked.keySet());
        for (var name : names) {
            if (!registrations.has(name)) {
                var former = revoked.getOrDefault(name, new TreeSet<>());
                registrations.put(name, new RegisteredNode(registered.get(name), former));
            }
        }
        if (Files.exists(folder.resolve(CA_KEY))) {
            return List.of();
        }
        var issuer = CertificateAuthority.create(place.cluster(), Instant.now(), random);
        AtomicFile.writeSecret(folder.resolve(CA_CERTIFICATE), issuer.certificatePem());
        AtomicFile.writeSecret(folder.resolve(CA_KEY), issuer.keyPem());
        return List.of(
                ("the CA for node certificates was lost, so a new CA was created." + " Existing nodes cannot query nodes that join under the new CA. If" + " you have copies of %s and %s, put them in %s before you start the" + " node; see docs/authority-backup.md")
                        .formatted(CA_KEY, CA_CERTIFICATE, folder));
    }

    /**
     * Returns the authority's directories, with the given directory as the source of manifests.
     */
    public AuthorityFolders with(Path manifests) {
        return new AuthorityFolders(manifests, registrations(), folder);
    }

    /**
     * Returns the effective intent, based on the last valid manifests that this authority saved.
     */
    EffectiveIntent standing() {
        return new EffectiveIntent(with(folder).lastGood(), HostResolver.ofThisMachine());
    }

    /**
     * Returns the directory in which the public keys of nodes are registered.
     */
    public Path registrations() {
        return folder.resolve("registrations");
    }

    /**
     * Returns the store of this authority's invitations.
     */
    public InvitationsFolder invitations() {
        return new InvitationsFolder(folder.resolve("invitations"));
    }

    /**
     * Acquires the lock for changing registrations. Waits a few seconds if another process has the lock.
     */
    AuthorityLock take() throws IOException {
        return AuthorityLock.take(folder);
    }

    /**
     * Returns the name of the fabric that this authority belongs to.
     */
    public String fabric() throws IOException {
        return trust().header().subject().cluster();
    }

    /**
     * Returns the authority's private key in PEM format. Every cloud node needs a copy.
     */
    String keyPem() throws IOException {
        return secret(AuthorityFolders.KEY_FILE);
    }

    RecordSigner signer() throws IOException {
        return RecordKeyFile.read(folder.resolve(AuthorityFolders.KEY_FILE), NOT_MADE);
    }

    CertificateAuthority issuer() throws IOException {
        try {
            var next = new CaRollover(this).unsettled();
            return next != null
                    ? next
                    : CertificateAuthority.fromPem(secret(CA_KEY), text(CA_CERTIFICATE));
        } catch (IllegalArgumentException damaged) {
            throw new IOException(
                    "invalid CA in %s: %s; restore %s and %s from your backup"
                            .formatted(folder, damaged.getMessage(), CA_KEY, CA_CERTIFICATE),
                    damaged);
        }
    }

    /**
     * Returns the certificate for a node's IKE key and fabric address. Reuses the stored certificate if it still matches, so that repeated requests get the same result. Otherwise issues and stores a new certificate.
     */
    X509Certificate certificate(NodeGrant grant) throws IOException {
        var kept = certificateOf(grant.name()).orElse(null);
        if (kept != null
                && Certificates.isOf(kept, issuer().certificate())
                && IkeKeys.ikeKey(kept.getPublicKey()).equals(grant.ikeKey())
                && isFor(kept, grant.fabricAddress())) {
            return kept;
        }
        var certificate =
                issue(grant, new CertificateAuthority.Validity(Instant.now(), Certificates.NEVER));
        keep(grant.name(), certificate);
        return certificate;
    }

    X509Certificate issue(NodeGrant grant, CertificateAuthority.Validity validity)
            throws IOException {
        var holder = new CertificateAuthority.Holder(fabric(), grant.name(), grant.fabricAddress());
        return issuer().issue(holder, grant.ikeKey(), validity, new SecureRandom());
    }

    /**
     * Stores a certificate as the node's current certificate.
     */
    void keep(String node, X509Certificate certificate) throws IOException {
        AtomicFile.write(certificateFile(node), Certificates.toPem(certificate));
    }

    /**
     * Installs a certificate from this CA in the enrollment directory of a local node, and makes the node trust this CA instead of a lost one.
     */
    public void certify(Path enrolment, NodeGrant grant) throws IOException {
        if (new CaRollover(this).step() != CaRollover.Step.NONE) {
            throw new IOException(
                    "a CA rollover is in progress and will issue this node's" + " certificate; run 'selvedge authority rollover' to see its" + " progress");
        }
        NodeFolder.certify(enrolment, certificate(grant), issuer().certificate());
    }

    /**
     * Returns the certificate that was most recently issued to a node, if it is stored here.
     */
    Optional<X509Certificate> certificateOf(String node) throws IOException {
        var file = certificateFile(node);
        return Files.exists(file)
                ? Optional.of(Certificates.fromPem(BoundedFile.text(file, SecretFile.KEY_MAX)))
                : Optional.empty();
    }

    private Path certificateFile(String node) {
        return folder.resolve("certificates").resolve(node + ".crt");
    }

    private static boolean isFor(X509Certificate certificate, IpAddress address) {
        try {
            return certificate.getSubjectAlternativeNames().stream()
                    .anyMatch(name ->
                            name.get(1) instanceof String text
                                    && Objects.equals(name.get(0), ADDRESS)
                                    && IpAddress.parse(text).equals(address));
        } catch (CertificateParsingException damaged) {
            return false;
        }
    }

    Bytes caFingerprint() throws IOException {
        return Sha256.of(Certificates.der(issuer().certificate()));
    }

    RecordKey root() throws IOException {
        return RecordKey.ofHex(text(ROOT).strip());
    }

    /**
     * Returns the root-signed trust bundle that is stored in this directory.
     */
    SignedRecord trust() throws IOException {
        return RecordBundleFile.read(file(AuthorityFolders.TRUST_FILE)).getFirst();
    }

    private String secret(String name) throws IOException {
        return SecretFile.text(file(name), SecretFile.KEY_MAX);
    }

    private String text(String name) throws IOException {
        return BoundedFile.text(file(name), SecretFile.KEY_MAX);
    }

    private Path file(String name) throws IOException {
        var file = folder.resolve(name);
        if (!Files.isRegularFile(file)) {
            throw new IOException("%s is missing: %s".formatted(file, NOT_MADE));
        }
        return file;
    }
}

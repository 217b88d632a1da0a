// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import io.selvedge.authority.files.AuthorityFolders;
import io.selvedge.disk.AtomicFile;
import io.selvedge.disk.SecretFolder;
import io.selvedge.file.SecretFile;
import io.selvedge.membership.TlsContexts;
import io.selvedge.membership.TlsStores;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.pki.CertificateAuthority;
import io.selvedge.pki.Certificates;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the replacement of the CA for node certificates. The state is stored in the {@code rollover} subdirectory of the authority directory. Each step ends with a single atomic file change, and only after all nodes have completed the step.
 */
public record CaRollover(AuthorityFolder authority) {
    private static final String NEXT_KEY = "next.key";
    private static final String NEXT = "next.crt";
    private static final String FORMER = "former.crt";

    /**
     * The steps of a rollover, in order.
     */
    public enum Step {
        /**
         * Nodes add the new CA to the CAs that they trust.
         */
        ADD,
        /**
         * Nodes receive certificates from the new CA.
         */
        REISSUE,
        /**
         * Nodes stop trusting the old CA.
         */
        DROP,
        /**
         * No rollover is in progress.
         */
        NONE
    }

    public Step step() {
        if (has(FORMER)) {
            return Step.REISSUE;
        }
        if (has(NEXT)) {
            return Step.ADD;
        }
        return Files.exists(folder()) ? Step.DROP : Step.NONE;
    }

    /**
     * Creates the new CA, unless a rollover is already in progress. The running authority performs the remaining steps.
     */
    public void begin(Instant now) throws IOException {
        try (var _ = authority.take()) {
            if (step() == Step.NONE) {
                var next = CertificateAuthority.create(authority.fabric(), now, new SecureRandom());
                var made = SecretFolder.begin(folder());
                made.put(NEXT_KEY, next.keyPem());
                made.put(NEXT, next.certificatePem());
                made.finish();
            }
        }
    }

    /**
     * Completes the current step and moves to the next one.
     */
    void advance() throws IOException {
        switch (step()) {
            case ADD ->
                    AtomicFile.writeSecret(
                            folder().resolve(FORMER), authority.issuer().certificatePem());
            case REISSUE -> {
                settle();
                AtomicFile.delete(folder().resolve(FORMER));
            }
            case DROP -> {
                try (var files = Files.list(folder())) {
                    for (var file : files.toList()) {
                        Files.delete(file);
                    }
                }
                AtomicFile.delete(folder());
            }
            case NONE -> {}
        }
    }

    /**
     * Moves the new CA to the regular CA files, where backups include it, once it has started to issue certificates.
     */
    void settle() throws IOException {
        var next = unsettled();
        if (next != null) {
            AtomicFile.writeSecret(
                    authority.folder().resolve(AuthorityFolders.CA_KEY), next.keyPem());
            AtomicFile.writeSecret(
                    authority.folder().resolve(AuthorityFolders.CA_CERTIFICATE),
                    next.certificatePem());
            AtomicFile.delete(folder().resolve(NEXT));
        }
    }

    /**
     * Returns the new CA if it already issues certificates but may not be completely moved to the regular CA files. Returns null otherwise.
     */
    @Nullable CertificateAuthority unsettled() throws IOException {
        return has(FORMER) && has(NEXT)
                ? CertificateAuthority.fromPem(text(NEXT_KEY), text(NEXT))
                : null;
    }

    /**
     * Returns the CA certificates that nodes must trust in the current step. The issuing CA comes first.
     */
    List<X509Certificate> trusted() throws IOException {
        var issuer = authority.issuer().certificate();
        return switch (step()) {
            case ADD -> List.of(issuer, Certificates.fromPem(text(NEXT)));
            case REISSUE -> List.of(issuer, Certificates.fromPem(text(FORMER)));
            case DROP, NONE -> List.of(issuer);
        };
    }

    /**
     * Fails unless the authority's CAs match those that a node's enrollment directory trusts. Distributing a CA that replaced a lost one, or that predates a rollover, would stop nodes from authenticating each other.
     */
    public void requireBelievedBy(Path enrolment) throws IOException {
        var own = TlsContexts.trusted(TlsStores.in(enrolment));
        var trusted = trusted();
        if (!own.contains(trusted.getFirst())
                || (step() != Step.DROP && !trusted.containsAll(own))) {
            throw new IOException(
                    ("the CAs in %s do not match the CAs that this node trusts; see" + " the section about a lost CA in docs/authority-backup.md")
                            .formatted(authority.folder()));
        }
    }

    /**
     * Returns whether a node has not yet completed the step. A node with new keys is treated as a different node.
     */
    public boolean waitsFor(NodeGrant node, Step step) {
        return step != Step.NONE && !has(mark(node, step));
    }

    void made(NodeGrant node, Step step) throws IOException {
        if (step != Step.NONE) {
            AtomicFile.write(folder().resolve(mark(node, step)), node.name() + "\n");
        }
    }

    private static String mark(NodeGrant node, Step step) {
        return step + "." + node.recordKey().hex();
    }

    private boolean has(String file) {
        return Files.exists(folder().resolve(file));
    }

    private String text(String file) throws IOException {
        return SecretFile.text(folder().resolve(file));
    }

    private Path folder() {
        return authority.folder().resolve("rollover");
    }
}

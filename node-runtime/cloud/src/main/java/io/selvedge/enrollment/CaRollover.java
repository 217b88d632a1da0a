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
 * How far a new CA has taken the place of an authority's, as the folder {@code rollover} in that
 * authority's says. Each step ends by one change of one file, and only when all nodes have made it.
 */
public record CaRollover(AuthorityFolder authority) {
    private static final String NEXT_KEY = "next.key";
    private static final String NEXT = "next.crt";
    private static final String FORMER = "former.crt";

    /** In their order. */
    public enum Step {
        /** Nodes come to believe the new CA, too. */
        ADD,
        /** They get certificates of it. */
        REISSUE,
        /** They cease to believe the former. */
        DROP,
        /** No rollover is under way. */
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

    /** Makes the new CA, unless one is on its way; the running authority does the rest. */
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

    /** Ends the step that is under way. */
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

    /** Puts the new CA where backups find it, once it issues. */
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

    /** The new CA while it issues, and may not be whole in its place. */
    @Nullable CertificateAuthority unsettled() throws IOException {
        return has(FORMER) && has(NEXT)
                ? CertificateAuthority.fromPem(text(NEXT_KEY), text(NEXT))
                : null;
    }

    /** Whom nodes are to believe in this step; who issues comes first. */
    List<X509Certificate> trusted() throws IOException {
        var issuer = authority.issuer().certificate();
        return switch (step()) {
            case ADD -> List.of(issuer, Certificates.fromPem(text(NEXT)));
            case REISSUE -> List.of(issuer, Certificates.fromPem(text(FORMER)));
            case DROP, NONE -> List.of(issuer);
        };
    }

    /**
     * Holds the CAs against those in a node's folder: some that replace lost ones, or are older
     * than a rollover, would part nodes from each other.
     */
    public void requireBelievedBy(Path enrolment) throws IOException {
        var own = TlsContexts.trusted(TlsStores.in(enrolment));
        var trusted = trusted();
        if (!own.contains(trusted.getFirst())
                || (step() != Step.DROP && !trusted.containsAll(own))) {
            throw new IOException(
                    "%s has other CAs than this node believes: see 'The CA is lost' in docs/authority-backup.md"
                            .formatted(authority.folder()));
        }
    }

    /** Whether a node has yet to make a step; one with new keys is another. */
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

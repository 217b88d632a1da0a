// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.renewal;

import io.selvedge.disk.AtomicFile;
import io.selvedge.file.SecretFile;
import io.selvedge.membership.TlsContexts;
import io.selvedge.membership.TlsStores;
import io.selvedge.model.RecordKey;
import io.selvedge.node.status.Faults;
import io.selvedge.pki.Certificates;
import io.selvedge.pki.IkeKeys;
import io.selvedge.pki.TlsIdentity;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * Manages a node's certificate. Installs each {@link Renewal} in the enrollment directory, and raises a fault when the certificate has expired. Thread-safe.
 */
public final class OwnCertificate {
    /**
     * The name of the PEM copy of the certificate, which is written at each renewal because opening the key stores is slow on an edge node.
     */
    public static final String FILE = "node.crt";

    private static final String PART = "certificate";

    /**
     * The maximum interval between expiry checks, which is needed because the clock may be changed.
     */
    private static final Duration LOOK_MAX = Duration.ofHours(1);

    private final Path enrolment;
    private final Predicate<RecordKey> obeyed;
    private final Faults faults;
    private CompletableFuture<Void> nextLook = new CompletableFuture<>();

    public OwnCertificate(Path enrolment, Predicate<RecordKey> obeyed, Faults faults) {
        this.enrolment = enrolment;
        this.obeyed = obeyed;
        this.faults = faults;
    }

    /**
     * Verifies and installs a renewal. Returns the {@linkplain Renewal#receipt receipt}, or an error message if the renewal was rejected.
     */
    public synchronized String take(String line) {
        try {
            write(Renewal.read(line, obeyed, this::believed));
            watch();
            return Renewal.receipt(line);
        } catch (IOException | UncheckedIOException | IllegalArgumentException refused) {
            return "the node rejected the renewed certificate: " + refused.getMessage();
        }
    }

    /**
     * Writes the trust store, the key store and the PEM copy. A crash between two writes is harmless, because no step of a CA rollover changes both the trusted CAs and the issuer.
     */
    private void write(Renewal renewal) throws IOException {
        var keys = IkeKeys.fromPem(SecretFile.text(enrolment.resolve("ike.key")));
        if (!IkeKeys.ikeKey(renewal.certificate().getPublicKey()).equals(keys.ikeKey())) {
            throw new IllegalArgumentException("the certificate is not for this node's key");
        }
        var stores = TlsStores.in(enrolment);
        var password = stores.password();
        var trusted = renewal.trusted();
        var identity =
                new TlsIdentity(keys.privateKey(), renewal.certificate(), trusted.getFirst());
        AtomicFile.writeSecret(
                stores.trustStore(),
                trusted.size() == 1
                        ? identity.trustStore(password)
                        : identity.trustStore(password, trusted.getLast()));
        AtomicFile.writeSecret(stores.keyStore(), identity.keyStore(password));
        AtomicFile.writeSecret(enrolment.resolve(FILE), Certificates.toPem(renewal.certificate()));
    }

    /**
     * Checks now whether the certificate has expired, and schedules the next check for its expiry or within an hour.
     */
    public synchronized void watch() {
        nextLook.cancel(false);
        var file = enrolment.resolve(FILE);
        if (Files.notExists(file)) {
            return;
        }
        var pause = LOOK_MAX;
        try {
            var end = Certificates.fromPem(SecretFile.text(file)).getNotAfter().toInstant();
            var left = Duration.between(Instant.now(), end);
            if (left.isPositive()) {
                faults.clear(PART);
                pause = left.compareTo(pause) < 0 ? left : pause;
            } else {
                faults.say(
                        PART,
                        ("this node's certificate expired at %s: tunnels are not" + " affected, and the certificate is renewed as soon as the" + " authority can reach the node; if the authority can reach" + " it, check this host's clock")
                                .formatted(end));
            }
        } catch (IOException | IllegalArgumentException damaged) {
            faults.say(
                    PART,
                    "cannot read %s (%s): delete the file".formatted(file, damaged.getMessage()));
        }
        nextLook =
                CompletableFuture.runAsync(
                        this::watch,
                        CompletableFuture.delayedExecutor(
                                pause.toMillis() + 1, TimeUnit.MILLISECONDS));
    }

    private Set<X509Certificate> believed() {
        try {
            return TlsContexts.trusted(TlsStores.in(enrolment));
        } catch (IOException unreadable) {
            throw new UncheckedIOException(unreadable);
        }
    }
}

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
 * A node's certificate: takes {@link Renewal}s into its folder, and says when the last has run out.
 * Thread-safe.
 */
public final class OwnCertificate {
    /** Beside the stores, once there was a renewal: those take an edge long to open. */
    public static final String FILE = "node.crt";

    private static final String PART = "certificate";

    /** Clocks are set. */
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

    /** Gives the {@linkplain Renewal#receipt receipt}, or why there is none. */
    public synchronized String take(String line) {
        try {
            write(Renewal.read(line, obeyed, this::believed));
            watch();
            return Renewal.receipt(line);
        } catch (IOException | UncheckedIOException | IllegalArgumentException refused) {
            return "it does not take its certificate: " + refused.getMessage();
        }
    }

    /** A crash between two files does no harm: no step of a rollover changes both CA and issuer. */
    private void write(Renewal renewal) throws IOException {
        var keys = IkeKeys.fromPem(SecretFile.text(enrolment.resolve("ike.key")));
        if (!IkeKeys.ikeKey(renewal.certificate().getPublicKey()).equals(keys.ikeKey())) {
            throw new IllegalArgumentException("it is of another key");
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

    /** Looks now, and again when it ends. */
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
                        "this node's certificate ran out at %s: its tunnels stay, and it is renewed as soon as the authority reaches it; if that does, see to this machine's clock"
                                .formatted(end));
            }
        } catch (IOException | IllegalArgumentException damaged) {
            faults.say(
                    PART,
                    "%s cannot be read (%s): remove it".formatted(file, damaged.getMessage()));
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

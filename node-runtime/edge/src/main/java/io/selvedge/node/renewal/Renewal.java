// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.renewal;

import io.selvedge.model.Bytes;
import io.selvedge.model.RecordKey;
import io.selvedge.pki.CertificateAuthority;
import io.selvedge.pki.Certificates;
import io.selvedge.replication.record.RecordVerifier;
import io.selvedge.replication.record.Sha256;
import io.selvedge.replication.record.Signer;
import java.nio.charset.StandardCharsets;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * A new certificate for the key that a node has, and the CAs that it is to believe. It travels as
 * one line, signed by an authority and by a CA that the node believes already: who stole one of the
 * two keys can replace neither.
 *
 * @param trusted who issued it, and in a rollover the other CA
 */
public record Renewal(X509Certificate certificate, List<X509Certificate> trusted) {
    /** Begins the line, and keeps its signature from being any other. */
    public static final String START = "renewal ";

    public Renewal {
        trusted = List.copyOf(trusted);
        if (trusted.isEmpty()
                || trusted.size() > 2
                || !Certificates.isOf(certificate, trusted.getFirst())) {
            throw new IllegalArgumentException(
                    "a certificate comes with its CA, and one more at most");
        }
    }

    public String line(Signer authority, CertificateAuthority issuer) {
        var said = new StringBuilder(START).append(authority.key().hex());
        said.append(' ').append(Certificates.der(certificate).hex());
        trusted.forEach(ca -> said.append(' ').append(Certificates.der(ca).hex()));
        var byIssuer = issuer.vouch(bytes(said.toString()));
        said.append(' ').append(byIssuer.hex());
        return said + " " + authority.sign(bytes(said.toString())).hex();
    }

    /**
     * Reads a {@link #line} once its signature holds.
     *
     * @throws IllegalArgumentException when it is none, or not of somebody who is obeyed
     */
    static Renewal read(
            String line, Predicate<RecordKey> obeyed, Supplier<Set<X509Certificate>> believed) {
        var words = List.of(line.split(" ", -1));
        var writer =
                words.size() < 6 || !line.startsWith(START) ? null : RecordKey.ofHex(words.get(1));
        if (writer == null
                || !obeyed.test(writer)
                || !new RecordVerifier()
                        .verify(
                                writer,
                                bytes(line.substring(0, line.lastIndexOf(' '))),
                                Bytes.ofHex(words.getLast()))) {
            throw new IllegalArgumentException("no authority has signed it");
        }
        var signed = words.subList(0, words.size() - 2);
        var all =
                signed.subList(2, signed.size()).stream()
                        .map(Bytes::ofHex)
                        .map(Certificates::of)
                        .toList();
        var issuer = all.get(1);
        if (!believed.get().contains(issuer)
                || !Certificates.vouches(
                        issuer,
                        bytes(String.join(" ", signed)),
                        Bytes.ofHex(words.get(signed.size())))) {
            throw new IllegalArgumentException("no CA that it believes has signed it");
        }
        return new Renewal(all.getFirst(), all.subList(1, all.size()));
    }

    /** What a node answers who has a line on its disk; nobody else has seen that. */
    public static String receipt(String line) {
        return Sha256.of(bytes(line)).hex();
    }

    private static Bytes bytes(String text) {
        return Bytes.of(text.getBytes(StandardCharsets.UTF_8));
    }
}

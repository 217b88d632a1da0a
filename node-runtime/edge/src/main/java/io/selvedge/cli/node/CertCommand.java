// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.node;

import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.CommandGroup;
import io.selvedge.cli.support.CommandSummary;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.JsonView;
import io.selvedge.cli.support.OutputOption;
import io.selvedge.cli.support.Table;
import io.selvedge.file.BoundedFile;
import io.selvedge.file.SecretFile;
import io.selvedge.membership.TlsStores;
import io.selvedge.model.IpAddress;
import io.selvedge.node.settings.Identity;
import io.selvedge.pki.Certificates;
import io.selvedge.pki.IkeKeys;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code selvedge cert}: the certificates of a node's cluster plane (O2). */
@Command(
        name = "cert",
        description = "Look at the certificates of this machine's node; no tunnel rests on them.",
        footer = {"  selvedge cert view", "  selvedge cert verify"})
final class CertCommand extends CommandGroup {
    private static final Integer ADDRESS = 7;

    @Spec private CommandSpec spec = CommandSpec.create();

    @Command(
            description =
                    "Tell what the node's certificate says, and those of the CAs that it believes.",
            footer = {"  selvedge cert view", "  selvedge cert view edge1.crt -o json"})
    int view(
            @Mixin InstalledNode node,
            @Mixin OutputOption output,
            @Parameters(arity = "0..1", paramLabel = "FILE", description = "Another, in PEM.")
                    @Nullable Path file)
            throws IOException, GeneralSecurityException {
        var certificates = new ArrayList<>(List.of(certificate(node, file)));
        if (file == null) {
            certificates.addAll(believed(node));
        }
        var all = new ArrayList<Map<String, Object>>();
        var table = new Table("SUBJECT", "ISSUER", "CA", "NAMES", "KEY", "FROM", "UNTIL");
        for (var certificate : certificates) {
            all.add(fields(certificate));
            var shown = new JsonView(all.getLast());
            table.row(
                    shown.text("subject"),
                    shown.text("issuer"),
                    shown.flag("ca") ? "yes" : "",
                    shown.list("names"),
                    shown.text("key"),
                    shown.time("notBefore"),
                    certificate.getNotAfter().toInstant().equals(Certificates.NEVER)
                            ? "no end"
                            : shown.time("notAfter"));
        }
        output.print(
                spec.commandLine().getOut(), table::toString, () -> Map.of("certificates", all));
        return ExitCode.DONE.code();
    }

    @Command(
            description = {
                "Check that a CA which this node believes has signed its certificate, that it is in its time, and of",
                "its key and fabric address. Ends with 1 when not."
            },
            footer = {"  selvedge cert verify", "  selvedge cert verify edge1.crt"})
    int verify(
            @Mixin InstalledNode node,
            @Parameters(
                            arity = "0..1",
                            paramLabel = "FILE",
                            description = "Another node's, in PEM: its CA and its time.")
                    @Nullable Path file)
            throws IOException, GeneralSecurityException {
        var certificate = certificate(node, file);
        var wrong = new ArrayList<String>();
        if (believed(node).stream().noneMatch(issuer -> Certificates.isOf(certificate, issuer))) {
            wrong.add("no CA that this node believes has signed it");
        }
        var now = Instant.now();
        if (now.isAfter(certificate.getNotAfter().toInstant())) {
            wrong.add("it has run out, and is renewed when the authority reaches its node");
        } else if (now.isBefore(certificate.getNotBefore().toInstant())) {
            wrong.add("it is not in its time yet: see to this machine's clock");
        }
        if (file == null) {
            var grant = Identity.load(node.settings().enrolment()).grant();
            if (!IkeKeys.ikeKey(certificate.getPublicKey()).equals(grant.ikeKey())
                    || !isFor(certificate, grant.fabricAddress())) {
                wrong.add(
                        "it is not of the key and the address in this node's grant: have the node join again");
            }
        }
        var subject = certificate.getSubjectX500Principal().getName();
        if (!wrong.isEmpty()) {
            throw new CommandException(
                    ExitCode.FAILED, subject + " is not valid: " + String.join("; ", wrong));
        }
        CommandSummary.print(spec.commandLine().getOut(), subject + " is valid");
        return ExitCode.DONE.code();
    }

    private static Map<String, Object> fields(X509Certificate certificate)
            throws GeneralSecurityException {
        var fields = new LinkedHashMap<String, Object>();
        fields.put("subject", certificate.getSubjectX500Principal().getName());
        fields.put("issuer", certificate.getIssuerX500Principal().getName());
        fields.put("ca", certificate.getBasicConstraints() >= 0);
        fields.put("names", names(certificate).map(name -> String.valueOf(name.get(1))).toList());
        fields.put("key", certificate.getPublicKey().getAlgorithm());
        fields.put("signature", certificate.getSigAlgName());
        fields.put("notBefore", certificate.getNotBefore().toInstant().toString());
        fields.put("notAfter", certificate.getNotAfter().toInstant().toString());
        return fields;
    }

    private static boolean isFor(X509Certificate certificate, IpAddress address)
            throws GeneralSecurityException {
        return names(certificate)
                .anyMatch(name ->
                        ADDRESS.equals(name.get(0))
                                && IpAddress.parse(String.valueOf(name.get(1))).equals(address));
    }

    private static Stream<List<?>> names(X509Certificate certificate)
            throws GeneralSecurityException {
        return Stream.ofNullable(certificate.getSubjectAlternativeNames())
                .flatMap(Collection::stream);
    }

    private static X509Certificate certificate(InstalledNode node, @Nullable Path file)
            throws IOException, GeneralSecurityException {
        if (file != null) {
            return Certificates.fromPem(BoundedFile.text(file, SecretFile.KEY_MAX));
        }
        var stores = TlsStores.in(node.settings().enrolment());
        return in(stores.keyStore(), stores).getFirst();
    }

    private static List<X509Certificate> believed(InstalledNode node)
            throws IOException, GeneralSecurityException {
        var stores = TlsStores.in(node.settings().enrolment());
        return in(stores.trustStore(), stores);
    }

    private static List<X509Certificate> in(Path file, TlsStores stores)
            throws IOException, GeneralSecurityException {
        var store = KeyStore.getInstance(file.toFile(), stores.password().toCharArray());
        var certificates = new ArrayList<X509Certificate>();
        for (var alias : Collections.list(store.aliases())) {
            certificates.add((X509Certificate) store.getCertificate(alias));
        }
        return certificates;
    }
}

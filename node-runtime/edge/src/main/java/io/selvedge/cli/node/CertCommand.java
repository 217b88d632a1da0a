// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.node;

import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.CommandGroup;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.OutputOption;
import io.selvedge.cli.support.Terminal;
import io.selvedge.cli.support.TextTable;
import io.selvedge.file.BoundedFileReader;
import io.selvedge.file.SecretFile;
import io.selvedge.membership.TlsStores;
import io.selvedge.model.IpAddress;
import io.selvedge.node.settings.NodeIdentity;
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
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/**
 * Implements {@code selvedge cert}, which shows and verifies the TLS certificates that a node uses
 * in the Akka cluster.
 */
@Command(
    name = "cert",
    description =
        "Inspect the TLS certificates of the local node. IPsec tunnels do not"
            + " depend on these certificates.",
    footer = {"  selvedge cert view", "  selvedge cert verify"})
final class CertCommand extends CommandGroup {
  private static final Integer SAN_IP_ADDRESS = 7;

  /**
   * The output of {@code selvedge cert view}: the node's certificate, followed by its trusted CAs.
   */
  record Output(List<CertificateSummary> certificates) {}

  /**
   * An X.509 certificate.
   *
   * @param names the subject alternative names
   * @param key the algorithm of the public key
   * @param signature the algorithm of the signature
   */
  record CertificateSummary(
      String subject,
      String issuer,
      boolean ca,
      List<String> names,
      String key,
      String signature,
      Instant notBefore,
      Instant notAfter) {}

  @Command(
      description = "Show the node's certificate and the certificates of the CAs that it trusts.",
      footer = {"  selvedge cert view", "  selvedge cert view edge1.crt -o json"})
  int view(
      @Mixin NodeConfigOption node,
      @Mixin OutputOption output,
      @Parameters(
              arity = "0..1",
              paramLabel = "FILE",
              description = "PEM certificate to show instead of the node's certificates.")
          @Nullable Path file)
      throws IOException, GeneralSecurityException {
    var certificates = new ArrayList<>(List.of(certificate(node, file)));
    if (file == null) {
      certificates.addAll(trustedCas(node));
    }
    var all = new ArrayList<CertificateSummary>();
    var table = new TextTable("SUBJECT", "ISSUER", "CA", "NAMES", "KEY", "NOT BEFORE", "NOT AFTER");
    for (var certificate : certificates) {
      var each = summary(certificate);
      all.add(each);
      table.row(
          each.subject(),
          each.issuer(),
          each.ca() ? "yes" : "",
          String.join(",", each.names()),
          each.key(),
          Terminal.time(each.notBefore()),
          each.notAfter().equals(Certificates.NO_EXPIRY)
              ? "never expires"
              : Terminal.time(each.notAfter()));
    }
    output.print(out(), table::toString, () -> new Output(all));
    return ExitCode.DONE.code();
  }

  @Command(
      description = {
        "Verify the node's certificate. Checks that a trusted CA signed it,"
            + " that it is within its validity period,",
        "and that it matches the node's key and fabric address. Exits with 1 if a check fails."
      },
      footer = {"  selvedge cert verify", "  selvedge cert verify edge1.crt"})
  int verify(
      @Mixin NodeConfigOption node,
      @Parameters(
              arity = "0..1",
              paramLabel = "FILE",
              description =
                  "PEM certificate of another node to verify instead."
                      + " Only its CA and validity period are checked.")
          @Nullable Path file)
      throws IOException, GeneralSecurityException {
    var certificate = certificate(node, file);
    var problems = new ArrayList<String>();
    if (trustedCas(node).stream()
        .noneMatch(issuer -> Certificates.isIssuedBy(certificate, issuer))) {
      problems.add("the certificate is not signed by a CA that this node trusts");
    }
    var now = Instant.now();
    if (now.isAfter(certificate.getNotAfter().toInstant())) {
      problems.add(
          "the certificate has expired; it is renewed automatically when the"
              + " authority can reach its node");
    } else if (now.isBefore(certificate.getNotBefore().toInstant())) {
      problems.add(
          "the certificate's validity period has not started yet: check this host's clock");
    }
    if (file == null) {
      var grant = NodeIdentity.load(node.settings().enrollment()).grant();
      if (!IkeKeys.ikeKey(certificate.getPublicKey()).equals(grant.ikeKey())
          || !hasAddress(certificate, grant.fabricAddress())) {
        problems.add(
            "the certificate does not match the key and fabric address in this node's admission"
                + " record (grant): join the node again with 'selvedge join'");
      }
    }
    var subject = certificate.getSubjectX500Principal().getName();
    if (!problems.isEmpty()) {
      throw CommandException.failed(subject + " is not valid: " + String.join("; ", problems));
    }
    return done(subject + " is valid");
  }

  private static CertificateSummary summary(X509Certificate certificate)
      throws GeneralSecurityException {
    return new CertificateSummary(
        certificate.getSubjectX500Principal().getName(),
        certificate.getIssuerX500Principal().getName(),
        certificate.getBasicConstraints() >= 0,
        names(certificate).map(name -> String.valueOf(name.get(1))).toList(),
        certificate.getPublicKey().getAlgorithm(),
        certificate.getSigAlgName(),
        certificate.getNotBefore().toInstant(),
        certificate.getNotAfter().toInstant());
  }

  private static boolean hasAddress(X509Certificate certificate, IpAddress address)
      throws GeneralSecurityException {
    return names(certificate)
        .anyMatch(name ->
            SAN_IP_ADDRESS.equals(name.get(0))
                && IpAddress.parse(String.valueOf(name.get(1))).equals(address));
  }

  private static Stream<List<?>> names(X509Certificate certificate)
      throws GeneralSecurityException {
    return Stream.ofNullable(certificate.getSubjectAlternativeNames()).flatMap(Collection::stream);
  }

  private static X509Certificate certificate(NodeConfigOption node, @Nullable Path file)
      throws IOException, GeneralSecurityException {
    if (file != null) {
      return Certificates.fromPem(BoundedFileReader.text(file, SecretFile.MAX_KEY_BYTES));
    }
    var stores = TlsStores.in(node.settings().enrollment());
    return readStore(stores.keyStore(), stores).getFirst();
  }

  private static List<X509Certificate> trustedCas(NodeConfigOption node)
      throws IOException, GeneralSecurityException {
    var stores = TlsStores.in(node.settings().enrollment());
    return readStore(stores.trustStore(), stores);
  }

  private static List<X509Certificate> readStore(Path file, TlsStores stores)
      throws IOException, GeneralSecurityException {
    var store = KeyStore.getInstance(file.toFile(), stores.password().toCharArray());
    var certificates = new ArrayList<X509Certificate>();
    for (var alias : Collections.list(store.aliases())) {
      certificates.add((X509Certificate) store.getCertificate(alias));
    }
    return certificates;
  }
}

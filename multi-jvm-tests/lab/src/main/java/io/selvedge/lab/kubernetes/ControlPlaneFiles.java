// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab.kubernetes;

import io.selvedge.file.SecretFile;
import io.selvedge.model.IpAddress;
import io.selvedge.pki.CertificateAuthority;
import io.selvedge.pki.CertificateAuthority.CertificateSubject;
import io.selvedge.pki.Certificates;
import io.selvedge.pki.IkeKeys;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.Base64;

/**
 * The directory of keys, certificates and kubeconfigs for a test Kubernetes control plane that
 * listens on the loopback interface.
 */
public record ControlPlaneFiles(Path directory, int port) {
  private static final IpAddress LOOPBACK = IpAddress.parse("127.0.0.1");

  static final String CA = "ca.crt";
  static final String CA_KEY = "ca.key";
  static final String SERVER = "server.crt";
  static final String SERVER_KEY = "server.key";
  static final String TOKENS_KEY = "tokens.key";
  static final String TOKENS_PUBLIC_KEY = "tokens.pub";

  static final String AUDIT_POLICY = "audit.yaml";

  /** The name of the cluster administrator, who is a member of {@code system:masters}. */
  public static final String ADMIN = "admin";

  static final String CONTROLLERS = "system:kube-controller-manager";
  static final String SCHEDULER = "system:kube-scheduler";

  /**
   * An audit policy that logs the requests of service accounts in the namespace {@code selvedge},
   * under which all Selvedge components run.
   */
  private static final String AUDIT_POLICY_YAML =
      """
      apiVersion: audit.k8s.io/v1
      kind: Policy
      omitStages: [RequestReceived]
      rules: [{ level: Metadata, userGroups: ["system:serviceaccounts:selvedge"] }]
      """;

  /**
   * Generates the keys, certificates and kubeconfigs of a control plane. The directory is created
   * if necessary and made accessible only to its owner.
   */
  public static ControlPlaneFiles create(Path directory, int port) throws IOException {
    SecretFile.makePrivate(Files.createDirectories(directory));
    var random = new SecureRandom();
    var authority = CertificateAuthority.create("kubernetes", Instant.now(), random);
    var cluster = new ControlPlaneFiles(directory, port);
    Files.writeString(cluster.path(CA), authority.certificatePem());
    Files.writeString(cluster.path(CA_KEY), authority.keyPem());
    Files.writeString(cluster.path(AUDIT_POLICY), AUDIT_POLICY_YAML);
    var tokens = IkeKeys.generate(random);
    Files.writeString(cluster.path(TOKENS_KEY), tokens.toPem());
    Files.writeString(
        cluster.path(TOKENS_PUBLIC_KEY),
        "-----BEGIN PUBLIC KEY-----\n%s\n-----END PUBLIC KEY-----\n"
            .formatted(Base64.getMimeEncoder().encodeToString(tokens.publicKey().getEncoded())));
    var server = new CertificateSubject("kubernetes", "localhost", LOOPBACK);
    var keys = IkeKeys.generate(random);
    Files.writeString(cluster.path(SERVER_KEY), keys.toPem());
    Files.writeString(cluster.path(SERVER), issue(authority, server, keys, random));
    cluster.writeUser(authority, "system:masters", ADMIN, random);
    cluster.writeUser(authority, "kubernetes", CONTROLLERS, random);
    cluster.writeUser(authority, "kubernetes", SCHEDULER, random);
    return cluster;
  }

  public Path path(String file) {
    return directory.resolve(file);
  }

  public Path kubeconfig(String user) {
    return path(user.replace(':', '-') + ".kubeconfig");
  }

  /** Writes a kubeconfig for a user who authenticates with a bearer token, and returns its path. */
  public Path writeBearer(String user, String token) throws IOException {
    return write(user, "token: " + token);
  }

  /**
   * Writes the kubeconfig for a node's kubelet, which reaches the API server at the given address
   * instead of loopback.
   */
  public void writeKubelet(String node, IpAddress server) throws IOException {
    var user = "system:node:" + node;
    writeUser(
        CertificateAuthority.fromPem(Files.readString(path(CA_KEY)), Files.readString(path(CA))),
        "system:nodes",
        user,
        new SecureRandom());
    Files.writeString(
        kubeconfig(user),
        Files.readString(kubeconfig(user))
            .replace(
                "server: \"https://" + LOOPBACK,
                "tls-server-name: localhost, server: \"https://" + server));
  }

  private void writeUser(
      CertificateAuthority authority, String group, String user, SecureRandom random)
      throws IOException {
    var keys = IkeKeys.generate(random);
    var certificate = issue(authority, new CertificateSubject(group, user, LOOPBACK), keys, random);
    write(
        user,
        "client-certificate-data: %s, client-key-data: %s"
            .formatted(base64(certificate), base64(keys.toPem())));
  }

  private Path write(String user, String credentials) throws IOException {
    return Files.writeString(
        kubeconfig(user),
        """
        apiVersion: v1
        kind: Config
        clusters: [{ name: test, cluster: { server: "https://127.0.0.1:%d", certificate-authority-data: %s } }]
        users: [{ name: user, user: { %s } }]
        contexts: [{ name: test, context: { cluster: test, user: user } }]
        current-context: test
        """
            .formatted(port, base64(Files.readString(path(CA))), credentials));
  }

  private static String issue(
      CertificateAuthority authority,
      CertificateSubject subject,
      IkeKeys keys,
      SecureRandom random) {
    return Certificates.toPem(authority.issue(subject, keys.ikeKey(), Instant.now(), random));
  }

  private static String base64(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
  }
}

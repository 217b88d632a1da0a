// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import io.selvedge.authority.clusterset.ClusterSetState;
import io.selvedge.authority.files.AuthorityDirectories;
import io.selvedge.authority.files.ClusterSetStore;
import io.selvedge.authority.files.NodeKeyRegistrationStore;
import io.selvedge.authority.files.OfflineRootKey;
import io.selvedge.authority.files.RecordSigningKeyFile;
import io.selvedge.authority.files.RegisteredNode;
import io.selvedge.authority.recovery.AuthorityRebuilder;
import io.selvedge.disk.AtomicFile;
import io.selvedge.disk.SecretDirectory;
import io.selvedge.file.BoundedFileReader;
import io.selvedge.file.SecretFile;
import io.selvedge.intent.manifest.EffectiveIntentBuilder;
import io.selvedge.intent.manifest.HostnameResolver;
import io.selvedge.join.EnrollmentDirectoryBuilder;
import io.selvedge.model.Bytes;
import io.selvedge.model.Digests;
import io.selvedge.model.ImmutableCopies;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.PrivilegeLevel;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.node.store.RecordBundleFile;
import io.selvedge.pki.CertificateAuthority;
import io.selvedge.pki.Certificates;
import io.selvedge.pki.IkeKeys;
import io.selvedge.pki.RecordKeyPair;
import io.selvedge.replication.record.RecordSigner;
import io.selvedge.replication.record.Sha256;
import io.selvedge.replication.record.SignedRecord;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.SecureRandom;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;
import java.util.UUID;
import java.util.regex.Pattern;

/**
 * The state directory of an authority. It contains the record signing key, the CA for node
 * certificates, the root-signed trust bundle, the node registrations and, if it is file-based, the
 * journal. The cloud node that reads the manifests configures it as {@code intent.state}.
 */
public record AuthorityDirectory(Path path) {
  private static final String CA_KEY = AuthorityDirectories.CA_KEY;
  private static final String CA_CERTIFICATE = AuthorityDirectories.CA_CERTIFICATE;
  private static final String ROOT_PUBLIC_KEY = "root.pub";
  private static final String ID_FILE = "id";
  public static final Pattern NODE_NAME = Pattern.compile("[a-z0-9][a-z0-9.-]*");

  /** The subject alternative name type for an IP address (RFC 5280, section 4.2.1.6). */
  private static final Integer SAN_IP_ADDRESS = 7;

  private static final String MISSING_FILE_HINT =
      "specify the directory created by 'selvedge enroll authority'";

  /**
   * Returns the authority directory that a node's settings specify.
   *
   * @throws IllegalArgumentException if the settings read registrations from a different location
   *     than enrollment writes them to
   */
  public static AuthorityDirectory of(AuthorityDirectories directories) {
    var authority = new AuthorityDirectory(directories.state());
    if (!authority.registrations().equals(directories.registrations())) {
      throw new IllegalArgumentException(
          ("selvedge.node.intent.registrations is %s, but enrollment"
                  + " registers nodes in %s; set it to that directory")
              .formatted(directories.registrations(), authority.registrations()));
    }
    return authority;
  }

  /** Creates the first authority of a fabric, and signs its trust bundle with the root key. */
  public static AuthorityDirectory create(
      Path path, RecordSigner root, String fabric, SecureRandom random) throws IOException {
    var created = SecretDirectory.begin(path);
    var keys = RecordKeyPair.generate(random);
    var issuer = CertificateAuthority.create(fabric, Instant.now(), random);
    created.put(AuthorityDirectories.KEY_FILE, keys.toPem());
    created.put(CA_KEY, issuer.keyPem());
    created.put(CA_CERTIFICATE, issuer.certificatePem());
    created.put(ROOT_PUBLIC_KEY, root.key().hex() + "\n");
    var trusted = keys.recordKey();
    RecordBundleFile.write(
        created.stagingDir().resolve(AuthorityDirectories.TRUST_FILE),
        List.of(new OfflineRootKey(root, fabric).trust(1, List.of(trusted))));
    created.finish();
    return new AuthorityDirectory(path);
  }

  /**
   * Restores the missing files of a lost directory, so that the authority can enroll nodes again.
   * The trust bundle and the node registrations are recovered from the records that nodes store.
   * Existing files are not changed, except that each node is approved for the role in its grant.
   *
   * @return a warning if the CA was lost and a new one had to be created
   */
  public List<String> restoreMissing(AuthorityRebuilder rebuilder, SecureRandom random)
      throws IOException {
    var location = rebuilder.location();
    if (Files.notExists(path.resolve(ROOT_PUBLIC_KEY))) {
      AtomicFile.writeSecret(path.resolve(ROOT_PUBLIC_KEY), location.root().hex() + "\n");
    }
    if (Files.notExists(path.resolve(AuthorityDirectories.TRUST_FILE))) {
      RecordBundleFile.write(
          path.resolve(AuthorityDirectories.TRUST_FILE), List.of(rebuilder.trust()));
    }
    var directories = location.directories();
    var registrations =
        new NodeKeyRegistrationStore(
            directories == null ? registrations() : directories.registrations());
    Files.createDirectories(registrations.directory());
    var registered = rebuilder.registered();
    var revoked = rebuilder.revoked();
    for (var name : ImmutableCopies.union(registered.keySet(), revoked.keySet())) {
      if (!registrations.has(name)) {
        var revokedKeys = revoked.getOrDefault(name, new TreeSet<>());
        registrations.put(name, new RegisteredNode(registered.get(name), revokedKeys));
      }
    }
    for (var grant : rebuilder.view().nodeGrants().toList()) {
      registrations.approve(grant.name(), PrivilegeLevel.of(grant.roles()));
    }
    if (Files.exists(path.resolve(CA_KEY))) {
      return List.of();
    }
    var issuer = CertificateAuthority.create(location.cluster(), Instant.now(), random);
    AtomicFile.writeSecret(path.resolve(CA_CERTIFICATE), issuer.certificatePem());
    AtomicFile.writeSecret(path.resolve(CA_KEY), issuer.keyPem());
    return List.of(
        ("the CA for node certificates was lost, so a new CA was created. Existing nodes cannot"
                + " query nodes that join under the new CA. If you have copies of %s and %s, put"
                + " them in %s before you start the node; see docs/how-to/back-up-and-restore.md")
            .formatted(CA_KEY, CA_CERTIFICATE, path));
  }

  /**
   * Adapts a restored directory to the cluster.
   *
   * @param from the name of the authority's node in the backup
   * @param to the name of this node, which takes over its keys and role
   * @param revoked the nodes that are revoked now, possibly only since the backup
   */
  public void resume(String from, String to, List<String> revoked) throws IOException {
    var registrations = registrationStore();
    var known = deniedNodes();
    for (var node : revoked) {
      if (NODE_NAME.matcher(node).matches()
          && !known.contains(node)
          && registrations.of(node).keys() != null) {
        registrations.put(node, registrations.of(node).withKeysRevoked());
      }
    }
    deny(revoked);
    if (!from.equals(to)) {
      for (var file :
          List.of("registrations/%s.properties", "registrations/%s.role", "certificates/%s.crt")) {
        Files.move(
            path.resolve(file.formatted(from)),
            path.resolve(file.formatted(to)),
            StandardCopyOption.REPLACE_EXISTING);
      }
    }
    AtomicFile.write(with(path).restored(), from + "\n" + to + "\n");
  }

  /** Returns the authority's directories, with the given directory as the source of manifests. */
  public AuthorityDirectories with(Path manifests) {
    return new AuthorityDirectories(manifests, registrations(), path);
  }

  /**
   * Returns the builder of the desired state, initialized with the last valid manifests that this
   * authority saved.
   */
  EffectiveIntentBuilder effectiveIntent() {
    return new EffectiveIntentBuilder(with(path).lastGood(), HostnameResolver.system());
  }

  /** Returns the directory in which the public keys of nodes are registered. */
  public Path registrations() {
    return path.resolve("registrations");
  }

  public NodeKeyRegistrationStore registrationStore() {
    return new NodeKeyRegistrationStore(registrations());
  }

  /**
   * Returns the random ID of this authority's state, or an empty string if it has none. Two
   * authorities that were created from the same keys have different IDs.
   */
  public String id() throws IOException {
    return Files.exists(path.resolve(ID_FILE)) ? text(ID_FILE).strip() : "";
  }

  /** Gives a new authority its {@linkplain #id ID}. */
  public void assignId() throws IOException {
    AtomicFile.write(path.resolve(ID_FILE), UUID.randomUUID() + "\n");
  }

  /** Returns the names of the nodes that were revoked and may not join automatically, sorted. */
  public List<String> deniedNodes() throws IOException {
    var denied = new ArrayList<String>();
    var policies = TokenReusePolicy.directory(this);
    if (Files.isDirectory(policies)) {
      try (var files = Files.list(policies)) {
        for (var node : files.map(file -> file.getFileName().toString()).sorted().toList()) {
          if (NODE_NAME.matcher(node).matches()
              && TokenReusePolicy.read(this, node).equals(TokenReusePolicy.DENY_ALL)) {
            denied.add(node);
          }
        }
      }
    }
    return denied;
  }

  /** Prevents the named nodes from joining automatically. Invalid names are skipped. */
  public void deny(List<String> nodes) throws IOException {
    for (var node : nodes) {
      if (NODE_NAME.matcher(node).matches()) {
        TokenReusePolicy.DENY_ALL.write(this, node);
      }
    }
  }

  /** Returns the store of the clusters that this cluster has joined or admitted. */
  public ClusterSetStore clusterSet() {
    return ClusterSetStore.in(path);
  }

  /** Reads the current state from the {@link #clusterSet} store. */
  public ClusterSetState clusterSetState() throws IOException {
    return clusterSet().read().state();
  }

  /**
   * Starts to replace all that a thief of this directory has besides the key: the unused
   * invitations and cluster tokens, and the CA.
   *
   * @param trust the bundle that lists the new key
   */
  public void renewSecrets(SignedRecord trust) throws IOException {
    try (var _ = lock()) {
      RecordBundleFile.write(path.resolve(AuthorityDirectories.TRUST_FILE), List.of(trust));
      invitations().deleteUnused();
      new ClusterSetTokenManager(this).store().deleteUnused();
    }
    new CaRollover(this).start(Instant.now());
  }

  /** Returns the store of this authority's invitations. */
  public InvitationStore invitations() {
    return new InvitationStore(path.resolve("invitations"));
  }

  /**
   * Acquires the lock for changing registrations. Waits a few seconds if another process has the
   * lock.
   */
  AuthorityLock lock() throws IOException {
    return AuthorityLock.acquire(path);
  }

  /** Returns the name of the fabric that this authority belongs to. */
  public String fabric() throws IOException {
    return trust().subject().cluster();
  }

  /** Returns the authority's private key in PEM format. Every cloud node needs a copy. */
  String keyPem() throws IOException {
    return secret(AuthorityDirectories.KEY_FILE);
  }

  /**
   * Returns the TLS key of the join server. It is derived from the authority's key, so that it is
   * the same on all authority nodes, and is replaced together with that key.
   */
  IkeKeys joinServerKey() throws IOException {
    var mac = Digests.hmacSha256(keyPem().strip().getBytes(StandardCharsets.UTF_8));
    return IkeKeys.derive(mac.doFinal("join server".getBytes(StandardCharsets.UTF_8)));
  }

  public RecordSigner signer() throws IOException {
    return RecordSigningKeyFile.read(
        path.resolve(AuthorityDirectories.KEY_FILE), MISSING_FILE_HINT);
  }

  CertificateAuthority issuer() throws IOException {
    try {
      var next = new CaRollover(this).unpromotedCa();
      return next != null
          ? next
          : CertificateAuthority.fromPem(secret(CA_KEY), text(CA_CERTIFICATE));
    } catch (IllegalArgumentException damaged) {
      throw new IOException(
          "invalid CA in %s: %s; restore %s and %s from your backup"
              .formatted(path, damaged.getMessage(), CA_KEY, CA_CERTIFICATE),
          damaged);
    }
  }

  /**
   * Returns the certificate for a node's IKE key and fabric address. Reuses the stored certificate
   * if it still matches, so that repeated requests get the same result. Otherwise issues and stores
   * a new certificate.
   */
  X509Certificate certificate(NodeGrant grant) throws IOException {
    var stored = certificateOf(grant.name()).orElse(null);
    if (stored != null
        && Certificates.isIssuedBy(stored, issuer().certificate())
        && IkeKeys.ikeKey(stored.getPublicKey()).equals(grant.ikeKey())
        && isFor(stored, grant.fabricAddress())) {
      return stored;
    }
    var certificate =
        issue(grant, new CertificateAuthority.Validity(Instant.now(), Certificates.NO_EXPIRY));
    saveCertificate(grant.name(), certificate);
    return certificate;
  }

  X509Certificate issue(NodeGrant grant, CertificateAuthority.Validity validity)
      throws IOException {
    var holder =
        new CertificateAuthority.CertificateSubject(fabric(), grant.name(), grant.fabricAddress());
    return issuer().issue(holder, grant.ikeKey(), validity, new SecureRandom());
  }

  /** Stores a certificate as the node's current certificate. */
  void saveCertificate(String node, X509Certificate certificate) throws IOException {
    AtomicFile.write(certificateFile(node), Certificates.toPem(certificate));
  }

  /**
   * Installs a certificate from this CA in the enrollment directory of a local node, and makes the
   * node trust this CA. Used after the fabric's previous CA was lost. Fails while a CA rollover is
   * in progress.
   */
  public void certify(Path enrollmentDir, NodeGrant grant) throws IOException {
    if (new CaRollover(this).step() != CaRollover.RolloverStep.NONE) {
      throw new IOException(
          "a CA rollover is in progress and will issue this node's certificate; run 'selvedge"
              + " authority rollover' to see its progress");
    }
    EnrollmentDirectoryBuilder.replaceCertificate(
        enrollmentDir, certificate(grant), issuer().certificate());
  }

  /** Returns the certificate that was most recently issued to a node, if it is stored here. */
  Optional<X509Certificate> certificateOf(String node) throws IOException {
    var file = certificateFile(node);
    return Files.exists(file)
        ? Optional.of(Certificates.fromPem(BoundedFileReader.text(file, SecretFile.MAX_KEY_BYTES)))
        : Optional.empty();
  }

  private Path certificateFile(String node) {
    return path.resolve("certificates").resolve(node + ".crt");
  }

  private static boolean isFor(X509Certificate certificate, IpAddress address) {
    try {
      return certificate.getSubjectAlternativeNames().stream()
          .anyMatch(name ->
              name.get(1) instanceof String text
                  && Objects.equals(name.get(0), SAN_IP_ADDRESS)
                  && IpAddress.parse(text).equals(address));
    } catch (CertificateParsingException damaged) {
      return false;
    }
  }

  Bytes caFingerprint() throws IOException {
    return Sha256.of(Certificates.der(issuer().certificate()));
  }

  RecordPublicKey root() throws IOException {
    return RecordPublicKey.ofHex(text(ROOT_PUBLIC_KEY).strip());
  }

  /** Returns the root-signed trust bundle that is stored in this directory. */
  SignedRecord trust() throws IOException {
    return RecordBundleFile.read(file(AuthorityDirectories.TRUST_FILE)).getFirst();
  }

  private String secret(String name) throws IOException {
    return SecretFile.text(file(name), SecretFile.MAX_KEY_BYTES);
  }

  private String text(String name) throws IOException {
    return BoundedFileReader.text(file(name), SecretFile.MAX_KEY_BYTES);
  }

  private Path file(String name) throws IOException {
    var file = path.resolve(name);
    if (!Files.isRegularFile(file)) {
      throw new IOException("%s is missing: %s".formatted(file, MISSING_FILE_HINT));
    }
    return file;
  }
}

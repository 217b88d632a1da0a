// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import io.selvedge.actors.allocation.NodeKeys;
import io.selvedge.actors.publication.OfflineRevocationSigner;
import io.selvedge.disk.SecretDirectory;
import io.selvedge.intent.IntentLoadResult;
import io.selvedge.intent.directory.ManifestDirectoryReader;
import io.selvedge.model.Intent;
import io.selvedge.model.Payload.Community;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.Payload.Revocation;
import io.selvedge.model.Payload.TrustBundle;
import io.selvedge.model.PrivilegeLevel;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordType;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.record.SignedRecordFilters;
import io.selvedge.replication.trust.TrustedFabricView;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Enrolls and revokes nodes. Enrollment generates a node's keys, registers them, obtains a grant
 * from the authority and writes the node's enrollment directory. An interrupted operation resumes
 * when it is repeated.
 *
 * @param manifests the directory of manifests that declare the nodes, or the authority directory if
 *     the nodes come from Kubernetes
 */
public record NodeEnrollmentAdmin(
    AuthorityDirectory authority, Path manifests, NodeGrantWaiter grantIssuer) {
  /**
   * The time for which {@link #revoke} waits for the journal. The revocation is already in effect.
   */
  private static final Duration JOURNAL_WAIT = Duration.ofSeconds(5);

  /**
   * The result of enrolling nodes.
   *
   * @param published all records that the authority has published, for these nodes and for others
   * @param problems messages that describe other problems and how to fix them
   */
  public record EnrollmentResult(
      List<NodeGrant> grants, List<SignedRecord> published, List<String> problems) {
    public EnrollmentResult {
      grants = List.copyOf(grants);
      published = List.copyOf(published);
      problems = List.copyOf(problems);
    }
  }

  /**
   * Returns whether the creation of a node's enrollment directory was started but not completed.
   */
  public static boolean isIncomplete(Path directory) {
    return new SecretDirectory(directory).isStarted();
  }

  /**
   * Reads the intent from the manifests. Fails if the manifests are rejected or belong to another
   * fabric.
   */
  public Intent intent() throws IOException {
    var intent =
        switch (new ManifestDirectoryReader(manifests).read()) {
          case IntentLoadResult.Loaded(var loaded, _, _) -> loaded;
          case IntentLoadResult.Unreadable(var reason) -> throw new IOException(reason);
          case IntentLoadResult.Rejected(var errors) ->
              throw OfflineNodeGrantIssuer.manifestError(errors);
        };
    var fabric = intent.fabric().cluster();
    if (!fabric.equals(authority.fabric())) {
      throw new IOException(
          ("the Fabric in %s is named %s, but authority %s belongs to fabric %s; use the manifests"
                  + " of that fabric, or create an authority for %s")
              .formatted(manifests, fabric, authority.path(), authority.fabric(), fabric));
    }
    return intent;
  }

  /**
   * Returns the desired state that a running authority would use. An invalid manifest object is
   * replaced with its last valid version, so one error does not prevent nodes from joining.
   */
  public Intent effectiveIntent() throws IOException {
    var directory = new ManifestDirectoryReader(manifests);
    var result =
        manifests.equals(authority.path())
            ? authority.effectiveIntent().stored(directory.name())
            : authority.effectiveIntent().preview(directory.name(), directory.declared());
    return switch (result) {
      case IntentLoadResult.Loaded(var loaded, _, _) -> loaded;
      case IntentLoadResult.Unreadable(var reason) -> throw new IOException(reason);
      case IntentLoadResult.Rejected _ when manifests.equals(authority.path()) ->
          throw new IOException(
              "the authority has not yet accepted a valid set of Fabric, Node and Community objects"
                  + " from the cluster; run 'selvedge status' to see the errors");
      case IntentLoadResult.Rejected(var errors) ->
          throw OfflineNodeGrantIssuer.manifestError(errors);
    };
  }

  /**
   * Enrolls nodes that the manifests declare.
   *
   * @param directories the enrollment directory to create for each node, by node name; none of them
   *     may exist yet
   */
  public EnrollmentResult enroll(SortedMap<String, Path> directories) throws IOException {
    var intent = intent();
    requireDeclared(intent, directories.keySet());
    for (var node : directories.keySet()) {
      awaitPendingRevocation(node);
      if (authority.registrationStore().of(node).validKeys() == null) {
        approveDeclaredRole(intent, node);
      }
    }
    try (var _ = authority.lock()) {
      var nodes = new ArrayList<StagedEnrollmentDirectory>();
      var random = new SecureRandom();
      for (var each : directories.entrySet()) {
        nodes.add(
            StagedEnrollmentDirectory.start(each.getKey(), each.getValue(), authority, random));
      }
      return finish(nodes);
    }
  }

  /**
   * Fails unless the intent declares all given nodes, because only declared nodes can receive a
   * grant.
   */
  public void requireDeclared(Intent intent, Set<String> nodes) throws IOException {
    var declared = intent.nodes().keySet();
    var unknown = new TreeSet<>(nodes);
    unknown.removeAll(declared);
    if (!unknown.isEmpty()) {
      throw new IOException(
          ("%s does not declare node %s (declared nodes: %s); correct the"
                  + " name, or add the node to the manifests")
              .formatted(manifests, String.join(", ", unknown), String.join(", ", declared)));
    }
  }

  /** Approves the role of a declared node that is about to get new keys. */
  void approveDeclaredRole(Intent intent, String node) throws IOException {
    var roles = Objects.requireNonNull(intent.nodes().get(node)).roles();
    authority.registrationStore().approve(node, PrivilegeLevel.of(roles));
  }

  /** Fails if a host may not join in the role of a declared node. The host will try again. */
  void requireApprovedRole(Intent intent, String node) throws IOException {
    if (PrivilegeLevel.of(Objects.requireNonNull(intent.nodes().get(node)).roles())
        != PrivilegeLevel.EDGE) {
      var problem = authority.registrationStore().read().approvals().joinProblem(node, intent);
      if (problem != null) {
        throw new IOException(problem.toString());
      }
      approveDeclaredRole(intent, node);
    }
  }

  private EnrollmentResult finish(List<StagedEnrollmentDirectory> nodes) throws IOException {
    var names = new TreeMap<RecordPublicKey, String>();
    nodes.forEach(node -> names.put(node.recordKey(), node.name()));
    var enrolled = awaitGrants(names);
    for (int i = 0; i < nodes.size(); i++) {
      nodes.get(i).finish(enrolled.grants().get(i), enrolled.published(), authority);
    }
    return enrolled;
  }

  /**
   * Waits for the authority to issue grants for registered nodes. The returned grants are sorted by
   * node name.
   *
   * @param registered the node names, by record key
   */
  EnrollmentResult awaitGrants(SortedMap<RecordPublicKey, String> registered) throws IOException {
    var issued =
        grantIssuer.await(
            authority.with(manifests), records -> isComplete(registered.keySet(), records));
    var published = new ArrayList<>(issued.records());
    if (published.stream().noneMatch(record -> record.decodePayload() instanceof TrustBundle)) {
      published.add(authority.trust());
    }
    var granted = grants(published);
    var grants = new ArrayList<NodeGrant>();
    for (var node : registered.entrySet()) {
      var grant = granted.get(node.getKey());
      if (grant == null) {
        throw new IOException(
            "the authority did not issue an admission record (grant) for %s: %s"
                .formatted(node.getValue(), String.join("; ", issued.problems())));
      }
      grants.add(grant);
    }
    grants.sort(Comparator.comparing(NodeGrant::name));
    return new EnrollmentResult(grants, published, issued.problems());
  }

  /** Returns whether each key has a grant, and each spare is listed by all its Communities. */
  private static boolean isComplete(Set<RecordPublicKey> keys, List<SignedRecord> published) {
    var missing = new HashSet<>(keys);
    var grants =
        published.stream().filter(record -> record.type().equals(RecordType.NODE_GRANT)).toList();
    for (var record : SignedRecordFilters.decoded(grants)) {
      if (record.payload() instanceof NodeGrant grant
          && missing.contains(grant.recordKey())
          && (!grant.isSpare()
              || SignedRecordFilters.payloads(published, Community.class).stream()
                  .filter(each -> each.members().contains(record.subject()))
                  .map(Community::name)
                  .toList()
                  .containsAll(grant.communities()))) {
        missing.remove(grant.recordKey());
      }
    }
    return missing.isEmpty();
  }

  /**
   * Permanently revokes the keys of a node and deletes its invitation. The node keeps its name, its
   * entry in the manifests and its addresses, so that it can join again with new keys.
   *
   * @return the revoked record key, or null if the node had no keys
   */
  public @Nullable RecordPublicKey revoke(String node) throws IOException {
    return revoke(node, _ -> {});
  }

  /**
   * Revokes the keys of a node like {@link #revoke(String)}.
   *
   * @param onRegistered receives the key as soon as the registration marks it as revoked, and may
   *     publish an {@link OfflineRevocationSigner}
   */
  public @Nullable RecordPublicKey revoke(String node, Consumer<RecordPublicKey> onRegistered)
      throws IOException {
    NodeKeys keys;
    try (var _ = authority.lock()) {
      keys = revokeRegistration(node);
    }
    if (keys == null) {
      return null;
    }
    var key = keys.recordKey();
    onRegistered.accept(key);
    long deadline = System.nanoTime() + JOURNAL_WAIT.toNanos();
    var published =
        grantIssuer.await(
            authority.with(manifests),
            records -> isRevokedOrUnknown(key, records, System.nanoTime() - deadline > 0));
    if (isRevokedOrUnknown(key, published.records(), false)) {
      clearKeys(node, key);
    }
    return key;
  }

  /**
   * Revokes the registrations of the keys that an {@link OfflineRevocationSigner} has revoked, so
   * that the authority journals the revocations. A node that has joined with other keys is not
   * affected.
   *
   * @return the names of the nodes that were still registered
   */
  public List<String> adoptRevocations(TrustedFabricView view) throws IOException {
    var registrations = authority.registrationStore();
    var adopted = new ArrayList<String>();
    for (var record : view.stored(new ReplicationScope.Fabric())) {
      if (OfflineRevocationSigner.matches(record.header())
          && view.trust().mayRevoke(record.writer())
          && record.payload() instanceof Revocation(var key, _, var owner)
          && owner != null) {
        try (var _ = authority.lock()) {
          var keys = registrations.of(owner.name()).validKeys();
          if (keys != null && keys.recordKey().equals(key)) {
            revokeRegistration(owner.name());
            adopted.add(owner.name());
          }
        }
      }
    }
    return adopted;
  }

  /** Denies the node's tokens, and returns its revoked keys. The caller must have the lock. */
  private @Nullable NodeKeys revokeRegistration(String node) throws IOException {
    TokenReusePolicy.DENY_ALL.write(authority, node);
    authority.invitations().delete(node);
    var registrations = authority.registrationStore();
    var revoked = registrations.of(node).withKeysRevoked();
    if (revoked.keys() != null) {
      registrations.put(node, revoked);
    }
    return revoked.keys();
  }

  /** Waits until the authority has journaled the revocation of a node's keys, if one is pending. */
  void awaitPendingRevocation(String node) throws IOException {
    var registered = authority.registrationStore().of(node);
    var keys = registered.keys();
    if (keys != null && registered.isRevocationPending()) {
      awaitRevoked(node, keys.recordKey());
    }
  }

  /**
   * Waits until the authority has journaled the revocation, then clears the registration so that
   * new keys can be registered.
   */
  void awaitRevoked(String node, RecordPublicKey key) throws IOException {
    grantIssuer.await(
        authority.with(manifests), records -> isRevokedOrUnknown(key, records, false));
    clearKeys(node, key);
  }

  private void clearKeys(String node, RecordPublicKey key) throws IOException {
    var registrations = authority.registrationStore();
    try (var _ = authority.lock()) {
      var now = registrations.of(node);
      if (now.keys() != null && now.keys().recordKey().equals(key)) {
        registrations.put(node, now.withoutKeys());
      }
    }
  }

  /**
   * Returns whether the key's revocation is published, or the key never had a published grant.
   *
   * @param provisional whether an {@link OfflineRevocationSigner} is sufficient
   */
  private static boolean isRevokedOrUnknown(
      RecordPublicKey key, List<SignedRecord> published, boolean provisional) {
    return !grants(published).containsKey(key)
        || published.stream()
            .filter(record -> provisional || !OfflineRevocationSigner.matches(record.header()))
            .anyMatch(record ->
                record.decodePayload() instanceof Revocation(var revoked, _, _)
                    && revoked.equals(key));
  }

  private static Map<RecordPublicKey, NodeGrant> grants(List<SignedRecord> published) {
    return published.stream()
        .filter(record -> record.type().equals(RecordType.NODE_GRANT))
        .map(SignedRecord::decodePayload)
        .filter(NodeGrant.class::isInstance)
        .map(NodeGrant.class::cast)
        .collect(Collectors.toMap(NodeGrant::recordKey, Function.identity(), (one, _) -> one));
  }
}

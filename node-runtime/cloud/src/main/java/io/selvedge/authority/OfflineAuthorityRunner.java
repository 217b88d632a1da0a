// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority;

import io.selvedge.actors.authority.EntityFactory;
import io.selvedge.actors.behavior.IntentReconciler;
import io.selvedge.actors.behavior.IntentReconciler.DesiredState;
import io.selvedge.actors.behavior.LocalEntityClient;
import io.selvedge.actors.persistence.CloudNodeCountCheck;
import io.selvedge.actors.persistence.JournalDatabase;
import io.selvedge.actors.persistence.JournalException;
import io.selvedge.actors.persistence.JournalSettings;
import io.selvedge.authority.files.AuthorityDirectories;
import io.selvedge.authority.files.NodeKeyRegistrationStore;
import io.selvedge.authority.files.RecordSigningKeyFile;
import io.selvedge.intent.IntentLoadResult;
import io.selvedge.intent.IntentSourceReadResult;
import io.selvedge.intent.LastGoodManifestObjects;
import io.selvedge.intent.ManifestError;
import io.selvedge.intent.ReservedCidrs;
import io.selvedge.intent.directory.ManifestDirectoryReader;
import io.selvedge.intent.manifest.LastGoodManifestsFile;
import io.selvedge.model.Cidr;
import io.selvedge.model.ImmutableCopies;
import io.selvedge.model.NodePods;
import io.selvedge.model.NodeRole;
import io.selvedge.model.Payload.FabricSettings;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.Payload.Revocation;
import io.selvedge.model.Payload.TrustBundle;
import io.selvedge.model.PodIdentity;
import io.selvedge.model.PolicyIntent;
import io.selvedge.model.Problem;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordType;
import io.selvedge.model.ReplicationScope;
import io.selvedge.model.TextFormatting;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.record.SignedRecordFilters;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Runs the authority once, without a running node, to issue the signed records that nodes need for
 * their first start. The results are stored in the journal, so an authority that starts later does
 * not issue them again.
 */
public final class OfflineAuthorityRunner {
  /** The name under which offline enrollment registers as a user of the journal. */
  private static final String JOURNAL_USER = "enrollment";

  /**
   * The maximum size of the policy records in an enrollment. Above it, a node receives only the
   * index, from which it learns that it must wait for the policies.
   */
  private static final int MAX_POLICY_BYTES = 256 * 1024;

  private OfflineAuthorityRunner() {}

  /** The result of an offline enrollment run. */
  public sealed interface Result {
    /** A successful run, with all records published in this run or earlier. */
    record Enrolled(List<SignedRecord> published, List<String> problems) implements Result {
      public Enrolled {
        published = List.copyOf(published);
        problems = List.copyOf(problems);
      }

      /** Returns the node grants among the published records. */
      public List<NodeGrant> grants() {
        return SignedRecordFilters.payloads(published, NodeGrant.class);
      }
    }

    record Rejected(List<ManifestError> errors) implements Result {}

    record Unreadable(String reason) implements Result {}
  }

  /**
   * Reconciles the journal with the manifests and node registrations once.
   *
   * @param journal the journal of the cloud node; no other process may be using it
   * @param localRoutes the prefixes already in use, which the fabric CIDR must not overlap
   * @param hasPolicies false if the manifests are an excerpt without the fabric's network policies,
   *     which must not be published as an empty set of policies
   */
  public static Result run(
      AuthorityDirectories directories,
      JournalSettings journal,
      SortedSet<Cidr> localRoutes,
      boolean hasPolicies)
      throws IOException {
    var registrations = new NodeKeyRegistrationStore(directories.registrations()).read();
    return switch (new ManifestDirectoryReader(directories.intent()).read()) {
      case IntentLoadResult.Rejected(var errors) -> new Result.Rejected(errors);
      case IntentLoadResult.Unreadable(var reason) -> new Result.Unreadable(reason);
      case IntentLoadResult.Loaded(var intent, _, var good) -> {
        var declared =
            new IntentSourceReadResult.Snapshot(List.copyOf(good.objects().values()), List.of());
        var unapproved =
            registrations.approvals().check(declared, LastGoodManifestObjects.EMPTY).rejections();
        if (!unapproved.isEmpty()) {
          yield new Result.Rejected(List.of(unapproved.getFirst().error()));
        }
        var result =
            run(
                directories,
                journal,
                new DesiredState(
                    registrations.withoutRevoked(
                        hasPolicies ? intent : intent.withPolicies(PolicyIntent.UNKNOWN)),
                    registrations.byNode(),
                    new ReservedCidrs(good).withRoutes(localRoutes)),
                registrations.problems());
        new LastGoodManifestsFile(directories.lastGood()).write(good);
        yield result;
      }
    };
  }

  private static Result run(
      AuthorityDirectories directories,
      JournalSettings settings,
      DesiredState desired,
      List<Problem> problems)
      throws IOException {
    var cluster = desired.intent().fabric().cluster();
    var cores = new EntityFactory(cluster, RecordSigningKeyFile.read(directories.key()));
    var modeCheck =
        new CloudNodeCountCheck(cluster, JOURNAL_USER, new TreeSet<>(List.of(JOURNAL_USER)));
    try (var journal = JournalDatabase.open(settings, modeCheck);
        var entities = new LocalEntityClient(journal, cores)) {
      var reconciler = new IntentReconciler(entities, cluster, new SecureRandom());
      var all = new ArrayList<>(problems);
      all.addAll(reconciler.reconcile(desired));
      all.addAll(reconciler.reconcilePolicies(desired, false, Instant.now()).problems());
      var published =
          ImmutableCopies.concat(reconciler.published(), reconciler.publishedPolicies());
      return new Result.Enrolled(published, TextFormatting.of(all));
    } catch (JournalException | IntentReconciler.NoReplyException failure) {
      throw new IOException(failure.getMessage(), failure);
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
      throw new IOException("enrollment was interrupted; run the command again", stopped);
    }
  }

  /**
   * Selects the records that a node needs for its first start: the trust bundle, the fabric
   * settings, its own grant, the grants of connectors and cloud nodes, and the records with which
   * it enforces network policies before it has reached another node. A spare also gets the records
   * with which it connects to its neighbors.
   */
  public static List<SignedRecord> recordsFor(String node, Collection<SignedRecord> published) {
    var connectors = new TreeSet<RecordSubjectId>();
    for (var settings : SignedRecordFilters.payloads(published, FabricSettings.class)) {
      connectors.addAll(settings.connectors().keySet());
    }
    // These come first, because a node ignores some of them once it has stored its own grant.
    var records = new ArrayList<>(neighborRecords(node, published));
    published.stream().filter(record -> isNeededBy(record, node, connectors)).forEach(records::add);
    var ownScopes =
        SignedRecordFilters.decoded(records).stream()
            .filter(
                record -> record.payload() instanceof NodeGrant grant && grant.name().equals(node))
            .map(record -> record.header().scope())
            .toList();
    var policies =
        new ArrayList<>(
            SignedRecordFilters.newest(
                published.stream()
                    .filter(record -> isPolicyRecordFor(record, ownScopes))
                    .toList()));
    var namespaces =
        SignedRecordFilters.payloads(policies, NodePods.class).stream()
            .flatMap(part -> part.pods().values().stream())
            .map(PodIdentity::namespace)
            .collect(Collectors.toSet());
    policies.removeIf(record ->
        record.scope() instanceof ReplicationScope.OfNamespace scope
            && !namespaces.contains(scope.name()));
    boolean fit = policies.stream().mapToLong(SignedRecord::size).sum() <= MAX_POLICY_BYTES;
    policies.stream()
        .filter(record -> fit || record.type().equals(RecordType.POLICY_INDEX))
        .forEach(records::add);
    return List.copyOf(records);
  }

  private static List<SignedRecord> neighborRecords(
      String node, Collection<SignedRecord> published) {
    var spares =
        SignedRecordFilters.payloads(published, NodeGrant.class).stream()
            .filter(grant -> grant.name().equals(node) && grant.isSpare())
            .toList();
    return SignedRecordFilters.newest(
        published.stream()
            .filter(record -> spares.stream().anyMatch(spare -> isNeededBySpare(record, spare)))
            .toList());
  }

  /**
   * Selects the spare's Communities, the grants of their members at its site, and all revocations.
   */
  private static boolean isNeededBySpare(SignedRecord record, NodeGrant spare) {
    // With a record pattern here, javac 25.0.1 and 25.0.2 generate bytecode that the JVM rejects.
    if (record.scope() instanceof ReplicationScope.OfCommunity community) {
      return spare.communities().contains(community.name());
    }
    return switch (record.decodePayload()) {
      case Revocation _ -> record.scope() instanceof ReplicationScope.Fabric;
      case NodeGrant grant ->
          grant.isEdge()
              && !grant.name().equals(spare.name())
              && grant.site().equals(spare.site())
              && grant.mayReach(spare);
      case null, default -> false;
    };
  }

  private static boolean isPolicyRecordFor(SignedRecord record, List<ReplicationScope> ownScopes) {
    var type = record.type();
    return type.equals(RecordType.POLICY_INDEX)
        || type.equals(RecordType.POLICY_BUCKET)
        || (type.equals(RecordType.NODE_PODS) && ownScopes.contains(record.scope()));
  }

  private static boolean isNeededBy(
      SignedRecord record, String node, SortedSet<RecordSubjectId> connectors) {
    return switch (record.decodePayload()) {
      case TrustBundle _, FabricSettings _ -> true;
      case Revocation revocation -> revocation.holder() == null; // of a replaced authority
      case NodeGrant grant ->
          grant.name().equals(node)
              || grant.roles().contains(NodeRole.CLOUD)
              || connectors.contains(record.subject());
      case null, default -> false;
    };
  }
}

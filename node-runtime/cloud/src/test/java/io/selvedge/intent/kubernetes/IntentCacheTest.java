// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.intent.DeclaredManifestObject;
import io.selvedge.intent.IntentObjectKind;
import io.selvedge.intent.IntentSourceReadResult;
import io.selvedge.intent.RestrictionsFromInvalidManifest;
import io.selvedge.intent.manifest.ManifestReader;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Tests how the desired state follows lists and watch events from the API server, including mass
 * deletions and restores from a backup.
 */
class IntentCacheTest {
  private static final Pattern CONFIRMATION = Pattern.compile("confirm-removal=([0-9a-f]{8})");

  private Instant now = Instant.parse("2026-12-20T12:00:00Z");
  private IntentCache cache = restartedCache(0);

  /** Creates a cache that restarts from the given resource version and the given objects. */
  private static IntentCache restartedCache(long version, CachedKubernetesObject... before) {
    return new IntentCache(
        EnumSet.allOf(IntentObjectKind.class),
        Stream.of(before).flatMap(each -> each.declared().declarations().stream()).toList(),
        version,
        () -> new BulkDeletionLimit(0.1, Duration.ofMinutes(1)));
  }

  @Test
  void hasNoDesiredStateUntilAllKindsAreListed() {
    cache.apply(IntentObjectKind.NODE, list(5, nodes(1, 2)), now);
    cache.apply(IntentObjectKind.FABRIC, list(5), now);

    assertThat(cache.declared()).isInstanceOf(IntentSourceReadResult.Unreadable.class);
  }

  @Test
  void appliesWatchEventsAsTheyArrive() {
    listCluster(10, 3);
    cache.apply(IntentObjectKind.NODE, new KubernetesWatchUpdate.Changed(node(4, 11)), now);
    cache.apply(IntentObjectKind.NODE, new KubernetesWatchUpdate.Deleted("node1", 12), now);
    cache.apply(IntentObjectKind.NODE, new KubernetesWatchUpdate.Bookmark(20), now);
    advance(Duration.ofSeconds(1));

    assertThat(desiredNodes()).containsExactly("node2", "node3", "node4");
    assertThat(errors()).isEmpty();
    assertThat(cache.version(IntentObjectKind.NODE)).isEqualTo(20);
  }

  @Test
  void appliesMissedDeletionFromNextList() {
    listCluster(10, 20);
    cache.apply(IntentObjectKind.NODE, list(90, nodes(2, 20)), now);

    assertThat(desiredNodes()).hasSize(19).doesNotContain("node1");
    assertThat(errors()).isEmpty();
  }

  @Test
  void defersMassDeletionUntilConfirmed() {
    listCluster(10, 20);
    cache.apply(IntentObjectKind.NODE, list(90, nodes(4, 20)), now);

    assertThat(frozenNodes()).containsExactly("node1", "node2", "node3");
    assertThat(errors())
        .singleElement()
        .asString()
        .startsWith(
            "nodes: 3 of 20 objects were deleted at once; these nodes have lost their"
                + " Communities and cloud access, but their keys are not revoked yet: node1,");
    assertThat(whole().unconfirmed())
        .extracting(IntentSourceReadResult.Rejection::restriction)
        .hasSize(3)
        .containsOnly(new RestrictionsFromInvalidManifest.NodeDeleted());

    confirm(errors().getFirst(), 91);
    assertThat(frozenNodes()).isEmpty();
    assertThat(desiredNodes()).hasSize(17);
  }

  @Test
  void ignoresConfirmationOfEarlierDeletion() {
    listCluster(10, 20);
    cache.apply(IntentObjectKind.NODE, list(90, nodes(4, 20)), now);
    var old = errors().getFirst();
    cache.apply(IntentObjectKind.NODE, list(95, nodes(7, 20)), now.plusSeconds(5));
    confirm(old, 96);

    assertThat(frozenNodes()).hasSize(6);
  }

  @Test
  void defersBurstOfIndividualDeletions() {
    listCluster(10, 20);
    for (int i = 1; i <= 5; i++) {
      cache.apply(
          IntentObjectKind.NODE, new KubernetesWatchUpdate.Deleted("node" + i, 10 + i), now);
      advance(Duration.ofMillis(900));
      assertThat(desiredNodes()).hasSize(20);
    }
    advance(Duration.ofMillis(100));
    assertThat(frozenNodes()).containsExactly("node1", "node2", "node3", "node4", "node5");
  }

  @Test
  void defersSlowDeletionsThatExceedTheLimit() {
    listCluster(10, 20);
    for (int i = 1; i <= 5; i++) {
      cache.apply(
          IntentObjectKind.NODE, new KubernetesWatchUpdate.Deleted("node" + i, 10 + i), now);
      advance(Duration.ofSeconds(2));
    }
    assertThat(frozenNodes()).containsExactly("node3", "node4", "node5");

    advance(Duration.ofMinutes(2));
    cache.apply(IntentObjectKind.NODE, new KubernetesWatchUpdate.Deleted("node6", 20), now);
    advance(Duration.ofSeconds(1));
    assertThat(frozenNodes()).hasSize(3);
    assertThat(desiredNodes()).doesNotContain("node6");
  }

  @Test
  void appliesDeletionDespiteConstantChurn() {
    listCluster(10, 20);
    cache.apply(IntentObjectKind.NODE, new KubernetesWatchUpdate.Deleted("node1", 11), now);
    for (int i = 12; i < 36; i += 2) {
      cache.apply(IntentObjectKind.NODE, new KubernetesWatchUpdate.Changed(node(30, i)), now);
      cache.apply(IntentObjectKind.NODE, new KubernetesWatchUpdate.Deleted("node30", i + 1), now);
      advance(Duration.ofMillis(900));
    }
    assertThat(desiredNodes()).doesNotContain("node1");
    assertThat(errors()).isEmpty();
  }

  @Test
  void cancelsDeferredDeletionWhenNodeReappears() {
    listCluster(10, 20);
    cache.apply(IntentObjectKind.NODE, list(90, nodes(4, 20)), now);
    cache.apply(IntentObjectKind.NODE, new KubernetesWatchUpdate.Changed(node(1, 91)), now);

    assertThat(frozenNodes()).containsExactly("node2", "node3");
    assertThat(desiredNodes()).contains("node1");
  }

  @Test
  void emptyListDeletesNothing() {
    listCluster(10, 1);
    cache.apply(IntentObjectKind.NODE, list(90), now);

    assertThat(frozenNodes()).containsExactly("node1");
  }

  @Test
  void keepsDesiredStateWhenServerIsRestoredFromBackup() {
    listCluster(100, 3);
    cache.apply(
        IntentObjectKind.NODE,
        new KubernetesWatchUpdate.Changed(node(2, 150, "10.244.99.0/24")),
        now);
    cache.apply(IntentObjectKind.NODE, new KubernetesWatchUpdate.Changed(node(4, 160)), now);

    var backup = List.of(node(1, 100), node(2, 100), node(3, 100));
    cache.apply(IntentObjectKind.NODE, new KubernetesWatchUpdate.FullList(120, backup), now);
    assertThat(frozenNodes()).containsExactly("node2", "node4");
    assertThat(errors())
        .singleElement()
        .asString()
        .startsWith("nodes: the API server has lost changes");

    // The kubelet updates its Node, which raises the resource version.
    cache.apply(IntentObjectKind.NODE, new KubernetesWatchUpdate.Changed(node(2, 124)), now);
    cache.apply(IntentObjectKind.NODE, new KubernetesWatchUpdate.FullList(125, backup), now);
    assertThat(frozenNodes()).containsExactly("node2", "node4");

    // Kubernetes loses contact with the kubelet, which is no confirmation either.
    cache.apply(
        IntentObjectKind.NODE, new KubernetesWatchUpdate.Changed(unknown(node(2, 126))), now);
    assertThat(frozenNodes()).containsExactly("node2", "node4");

    cache.apply(
        IntentObjectKind.NODE,
        new KubernetesWatchUpdate.Changed(node(2, 130, "10.244.99.0/24")),
        now);
    cache.apply(IntentObjectKind.NODE, new KubernetesWatchUpdate.Changed(node(4, 131)), now);
    assertThat(frozenNodes()).isEmpty();
    assertThat(desiredNodes()).containsExactly("node1", "node2", "node3", "node4");
  }

  /**
   * The restored server's resource versions have already passed the cached version, or the
   * administrator raised them during the restore.
   */
  @Test
  void detectsRestoreByContentWhenVersionIsHigher() {
    for (long version : List.of(155L, 1_000_000_100L)) {
      cache = restartedCache(0);
      listCluster(100, 20);
      cache.apply(IntentObjectKind.NODE, new KubernetesWatchUpdate.Changed(node(21, 150)), now);
      if (version < 1000) {
        cache.apply(IntentObjectKind.NODE, new KubernetesWatchUpdate.Changed(node(1, 151)), now);
      }

      cache.apply(IntentObjectKind.NODE, list(version, nodes(1, 20)), now);
      assertThat(frozenNodes()).contains("node21");
    }
  }

  @Test
  void doesNotResurrectDeletedNodesAfterRestore() {
    for (long version : List.of(12L, 140L, 1_000_000_100L)) {
      cache = restartedCache(0);
      listCluster(10, 20);
      cache.apply(IntentObjectKind.NODE, new KubernetesWatchUpdate.Deleted("node1", 130), now);
      cache.apply(IntentObjectKind.NODE, new KubernetesWatchUpdate.Deleted("node2", 131), now);
      advance(Duration.ofSeconds(1));
      assertThat(desiredNodes()).hasSize(18);

      cache.apply(IntentObjectKind.NODE, list(version, nodes(1, 20)), now);
      cache.apply(IntentObjectKind.NODE, list(version + 1, nodes(1, 20)), now);
      assertThat(frozenNodes()).containsExactly("node1", "node2");
      assertThat(desiredNodes()).hasSize(18);
      var error = errors().getFirst();
      assertThat(error).startsWith("nodes: unexpected objects appeared on the API server");

      cache.apply(
          IntentObjectKind.NODE, new KubernetesWatchUpdate.Deleted("node1", version + 2), now);
      assertThat(frozenNodes()).containsExactly("node2");
      confirm(errors().getFirst(), version + 3);
      assertThat(desiredNodes()).hasSize(19).contains("node2");
    }
  }

  @Test
  void defersMassDeletionDetectedAfterRestart() {
    cache = restartedCache(0, nodes(1, 20));
    listCluster(10, 15);

    assertThat(frozenNodes()).containsExactly("node16", "node17", "node18", "node19", "node20");
  }

  @Test
  void ignoresOldConfirmationAfterRestart() {
    cache = restartedCache(0, nodes(1, 20));
    listCluster(10, 15);
    var old = errors().getFirst();
    cache = restartedCache(0, nodes(1, 20));
    listCluster(90, 15);
    confirm(old, 91);

    assertThat(frozenNodes()).hasSize(5);
  }

  @Test
  void keepsDesiredStateWhenServerWasRestoredDuringDowntime() {
    var before = new ArrayList<>(List.of(nodes(1, 20)));
    before.set(1, node(2, 1, "10.244.99.0/24"));
    before.add(fabric(1, ""));
    cache = restartedCache(100, before.toArray(CachedKubernetesObject[]::new));
    cache.apply(IntentObjectKind.FABRIC, list(50, fabric(1, "")), now);
    cache.apply(IntentObjectKind.NODE, list(50, nodes(2, 21)), now);
    listOthers(50);

    assertThat(frozenNodes()).containsExactly("node1", "node2", "node21");
    assertThat(cache.isFullyAccepted()).isFalse();
  }

  /**
   * Deleting a namespace deletes many Services at once, so that needs no confirmation. An empty
   * list needs confirmation, because every cluster has the Service {@code kubernetes}.
   */
  @Test
  void deletesManyServicesImmediatelyButReportsEmptyList() {
    listCluster(10, 1);
    cache.apply(IntentObjectKind.SERVICE, list(11, services(1, 20)), now);
    for (int i = 1; i <= 9; i++) {
      cache.apply(
          IntentObjectKind.SERVICE,
          new KubernetesWatchUpdate.Deleted("shop/till" + i, 11 + i),
          now);
    }
    assertThat(whole().declarations()).hasSize(2 + 11);

    cache.apply(IntentObjectKind.SERVICE, list(90, services(18, 20)), now);
    assertThat(whole().declarations()).hasSize(2 + 3);
    assertThat(errors()).isEmpty();

    cache.apply(IntentObjectKind.SERVICE, list(91), now);
    assertThat(whole().unconfirmed()).hasSize(3);
    assertThat(errors()).singleElement().asString().contains("may have lost its data");
  }

  @Test
  void appliesEveryObservedDeletionOfCommunitiesImmediately() {
    listCluster(10, 3);
    cache.apply(IntentObjectKind.COMMUNITY, list(20, communities(3)), now);
    for (int i = 1; i <= 3; i++) {
      cache.apply(
          IntentObjectKind.COMMUNITY, new KubernetesWatchUpdate.Deleted("line" + i, 20 + i), now);
      assertThat(whole().declarations()).hasSize(4 + 3 - i);
      assertThat(errors()).isEmpty();
    }
  }

  @Test
  void appliesDeletionsOfCommunitiesDuringDowntime() {
    for (int remaining : List.of(1, 0)) {
      cache = restartedCache(20, communities(3));
      cache.apply(IntentObjectKind.FABRIC, list(30, fabric(5, "")), now);
      cache.apply(IntentObjectKind.NODE, list(30, nodes(1, 3)), now);
      listOthersWith(IntentObjectKind.COMMUNITY, list(30, communities(remaining)));

      assertThat(whole().declarations()).hasSize(4 + remaining);
      assertThat(errors()).isEmpty();
    }
  }

  @Test
  void retainsCommunitiesThatAnEmptiedOrRestoredServerOmits() {
    for (var fabrics : List.of(list(30), list(15, fabric(5, "")))) {
      cache = restartedCache(20, communities(3));
      cache.apply(IntentObjectKind.FABRIC, fabrics, now);
      cache.apply(IntentObjectKind.NODE, list(fabrics.version()), now);
      listOthers(fabrics.version());

      assertThat(whole().unconfirmed())
          .filteredOn(each -> each.restriction() == null)
          .extracting(IntentSourceReadResult.Rejection::key)
          .contains("Community line1", "Community line2", "Community line3");
    }
  }

  @Test
  void appliesAnyNumberOfDeletionsOfIpPools() {
    listCluster(10, 1);
    var pools =
        IntStream.rangeClosed(1, 5)
            .mapToObj(i -> object(IntentObjectKind.POOL, "pool" + i, Map.of("disabled", true)))
            .toArray(CachedKubernetesObject[]::new);
    cache.apply(IntentObjectKind.POOL, list(20, pools), now);
    for (int i = 1; i <= 3; i++) {
      cache.apply(
          IntentObjectKind.POOL, new KubernetesWatchUpdate.Deleted("pool" + i, 20 + i), now);
    }

    assertThat(whole().declarations()).hasSize(2 + 2);
    assertThat(errors()).isEmpty();
  }

  @Test
  void needsNoConfirmationForUnsupportedKindsAfterRestore() {
    listCluster(10, 1);
    cache.apply(
        IntentObjectKind.ADMIN_POLICY,
        list(20, object(IntentObjectKind.ADMIN_POLICY, "deny", Map.of())),
        now);
    assertThat(errors()).singleElement().asString().contains("is not enforced");

    cache.apply(IntentObjectKind.ADMIN_POLICY, list(12), now);
    assertThat(errors()).isEmpty();
  }

  @Test
  void clusterIsAbsentOnlyAfterACertainDeletion() {
    var shanghai = object(IntentObjectKind.CLUSTER, "shanghai", Map.of());
    cache = restartedCache(100, fabric(10, ""), shanghai);
    listCluster(5, 1);
    assertThat(whole().lacks("Cluster", "shanghai")).as("after a restore").isFalse();

    cache = restartedCache(100, fabric(10, ""), shanghai);
    EnumSet.allOf(IntentObjectKind.class).forEach(kind -> cache.apply(kind, list(200), now));
    assertThat(whole().lacks("Cluster", "shanghai")).as("on an emptied server").isFalse();

    cache = restartedCache(100, fabric(10, ""), shanghai);
    listCluster(200, 1);
    assertThat(whole().lacks("Cluster", "shanghai")).isTrue();
  }

  @Test
  void observedPolicyDeletionAppliesAtOnce() {
    listCluster(10, 1);
    cache.apply(
        IntentObjectKind.POLICY,
        new KubernetesWatchUpdate.Changed(policy("a", 11, "Ingress")),
        now);
    assertThat(whole().lacks("NetworkPolicy", "default/a")).isFalse();

    cache.apply(IntentObjectKind.POLICY, new KubernetesWatchUpdate.Deleted("default/a", 12), now);
    assertThat(whole().lacks("NetworkPolicy", "default/a")).isTrue();
  }

  @Test
  void policyThatAListLacksRemainsUntilItsDeletionIsObservedOrConfirmed() {
    var kept = policy("c", 30, "Ingress");
    restartWithPolicies(
        List.of(policy("a", 10, "Ingress"), policy("b", 20, "Ingress"), kept), kept);
    assertThat(unconfirmedKeys())
        .containsExactly("NetworkPolicy default/a", "NetworkPolicy default/b");
    assertThat(cache.replayVersion(IntentObjectKind.POLICY)).isEqualTo(100);
    assertThat(cache.acceptedVersion(IntentObjectKind.POLICY)).isZero();

    cache.apply(
        IntentObjectKind.POLICY, new KubernetesWatchUpdate.DeletedWhileUnwatched("default/a"), now);
    cache.apply(
        IntentObjectKind.POLICY, new KubernetesWatchUpdate.DeletedWhileUnwatched("default/c"), now);
    assertThat(unconfirmedKeys()).containsExactly("NetworkPolicy default/b");
    assertThat(whole().lacks("NetworkPolicy", "default/c")).isFalse();

    confirm(errors().getFirst(), 201);
    assertThat(whole().lacks("NetworkPolicy", "default/b")).isTrue();
    assertThat(cache.acceptedVersion(IntentObjectKind.POLICY)).isEqualTo(200);
  }

  @Test
  void detectsRestoredPoliciesAfterRestartAlthoughTheServerHasCaughtUp() {
    var stored = List.of(policy("a", 90, "Ingress"));
    restartWithPolicies(stored, policy("a", 50, "Egress"));
    assertThat(unconfirmedKeys()).containsExactly("NetworkPolicy default/a");

    restartWithPolicies(stored, policy("a", 90, "Ingress"), policy("b", 50, "Ingress"));
    assertThat(unconfirmedKeys()).containsExactly("NetworkPolicy default/b");

    restartWithPolicies(stored, policy("a", 150, "Egress"), policy("b", 151, "Ingress"));
    assertThat(errors()).as("changes while the authority was down").isEmpty();
  }

  @Test
  void restoredFabricDoesNotDisablePolicies() {
    var manifest =
        new HashMap<>(fabric(1, "").declared().declarations().getFirst().manifest().fields());
    var spec =
        new HashMap<Object, Object>((Map<?, ?>) Objects.requireNonNull(manifest.get("spec")));
    spec.put("networkPolicy", Map.of("enabled", false));
    manifest.put("spec", spec);

    for (long version : List.of(50L, 150L)) {
      cache = restartedCache(5, fabric(90, ""));
      cache.acceptedUpTo(IntentObjectKind.FABRIC, 100);
      cache.apply(
          IntentObjectKind.FABRIC, list(200, cachedObject("beijing", version, "", manifest)), now);
      assertThat(cache.needsPods()).as("at version %d", version).isEqualTo(version < 100);
    }
  }

  /** Restarts with policies that were accepted at version 100, and lists at version 200. */
  private void restartWithPolicies(
      List<CachedKubernetesObject> stored, CachedKubernetesObject... listed) {
    cache = restartedCache(5, stored.toArray(CachedKubernetesObject[]::new));
    cache.acceptedUpTo(IntentObjectKind.POLICY, 100);
    cache.apply(IntentObjectKind.FABRIC, list(200, fabric(1, "")), now);
    cache.apply(IntentObjectKind.NODE, list(200, nodes(1, 1)), now);
    listOthersWith(IntentObjectKind.POLICY, list(200, listed));
  }

  private List<String> unconfirmedKeys() {
    return whole().unconfirmed().stream().map(IntentSourceReadResult.Rejection::key).toList();
  }

  private static CachedKubernetesObject policy(String name, long version, String type) {
    var declared =
        object(IntentObjectKind.POLICY, name, Map.of("policyTypes", List.of(type))).declared();
    return new CachedKubernetesObject("default/" + name, version, declared, "");
  }

  private void listOthersWith(IntentObjectKind kind, KubernetesWatchUpdate.FullList list) {
    EnumSet.complementOf(EnumSet.of(IntentObjectKind.FABRIC, IntentObjectKind.NODE))
        .forEach(each -> cache.apply(each, each == kind ? list : list(list.version()), now));
  }

  private static CachedKubernetesObject[] communities(int count) {
    var spec = Map.of("members", List.of("beijing.node1"));
    return IntStream.rangeClosed(1, count)
        .mapToObj(i -> object(IntentObjectKind.COMMUNITY, "line" + i, spec))
        .toArray(CachedKubernetesObject[]::new);
  }

  private static CachedKubernetesObject object(
      IntentObjectKind kind, String name, Map<String, ?> spec) {
    return cachedObject(
        name,
        11,
        "",
        Map.of(
            "apiVersion", kind.apiVersion(),
            "kind", kind.kindName(),
            "metadata", Map.of("name", name),
            "spec", spec));
  }

  @Test
  void keepsConfirmationCodeWhileServicesChangeAfterRestore() {
    cache.apply(IntentObjectKind.SERVICE, list(90, services(1, 20)), now);
    listCluster(100, 3);
    cache.apply(IntentObjectKind.SERVICE, new KubernetesWatchUpdate.Bookmark(150), now);
    cache.apply(IntentObjectKind.NODE, new KubernetesWatchUpdate.Changed(node(4, 160)), now);

    cache.apply(IntentObjectKind.NODE, list(120, nodes(1, 3)), now);
    cache.apply(IntentObjectKind.SERVICE, list(120, services(3, 22)), now);
    assertThat(errors())
        .anyMatch(error -> error.contains("remains in effect: shop/till1, shop/till2;"))
        .anyMatch(error -> error.contains("are ignored: shop/till21, shop/till22;"));

    var before = errors().getFirst();
    cache.apply(
        IntentObjectKind.SERVICE, new KubernetesWatchUpdate.Deleted("shop/till21", 121), now);
    confirm(before, 122);
    assertThat(errors()).isEmpty();
    assertThat(whole().declarations()).hasSize(1 + 3 + 19);
  }

  @Test
  void keepsObjectsWhenListPermissionIsDenied() {
    listCluster(10, 1);
    cache.apply(IntentObjectKind.SERVICE, list(11, services(1, 2)), now);
    cache.apply(IntentObjectKind.SERVICE, new KubernetesWatchUpdate.ListDenied(), now);
    assertThat(whole().declarations()).hasSize(2 + 2);
    assertThat(errors())
        .containsExactly(
            "services: no permission to list and watch services, so their last known state"
                + " remains in effect; run 'selvedge upgrade', or apply the"
                + " directory rbac of the Helm chart");

    cache.apply(IntentObjectKind.SERVICE, list(12, services(1, 1)), now);
    assertThat(whole().declarations()).hasSize(2 + 1);
    assertThat(errors()).isEmpty();
  }

  private static CachedKubernetesObject[] services(int first, int last) {
    return IntStream.rangeClosed(first, last)
        .mapToObj(i ->
            cachedObject(
                "shop/till" + i,
                11,
                "",
                Map.of(
                    "apiVersion",
                    "v1",
                    "kind",
                    "Service",
                    "metadata",
                    Map.of("name", "till" + i, "namespace", "shop"),
                    "spec",
                    Map.of("clusterIP", "10.96.0." + i))))
        .toArray(CachedKubernetesObject[]::new);
  }

  /** Lists a cluster with a Fabric and the given number of nodes. */
  private void listCluster(long version, int nodes) {
    cache.apply(IntentObjectKind.FABRIC, list(version, fabric(version, "")), now);
    cache.apply(IntentObjectKind.NODE, list(version, nodes(1, nodes)), now);
    listOthers(version);
  }

  private void listOthers(long version) {
    EnumSet.complementOf(EnumSet.of(IntentObjectKind.FABRIC, IntentObjectKind.NODE))
        .forEach(kind -> cache.apply(kind, list(version), now));
  }

  private void advance(Duration time) {
    now = now.plus(time);
    cache.settle(now);
  }

  private void confirm(String error, long version) {
    var number = CONFIRMATION.matcher(error);
    assertThat(number.find()).isTrue();
    cache.apply(
        IntentObjectKind.FABRIC,
        new KubernetesWatchUpdate.Changed(fabric(version, number.group(1))),
        now);
  }

  private IntentSourceReadResult.Snapshot whole() {
    return (IntentSourceReadResult.Snapshot) cache.declared();
  }

  private List<String> desiredNodes() {
    return whole().declarations().stream()
        .filter(DeclaredManifestObject.OfNode.class::isInstance)
        .map(declaration -> ((DeclaredManifestObject.OfNode) declaration).node().name())
        .toList();
  }

  /** Returns the nodes whose change is rejected, so that they keep their previous desired state. */
  private List<String> frozenNodes() {
    return whole().rejections().stream()
        .map(rejection -> rejection.key().replace("Node ", ""))
        .sorted(Comparator.comparingInt(IntentCacheTest::number))
        .toList();
  }

  private static int number(String node) {
    return Integer.parseInt(node.substring("node".length()));
  }

  private List<String> errors() {
    var errors = new TreeSet<String>();
    whole().rejections().forEach(rejection -> errors.add(rejection.error().toString()));
    return new ArrayList<>(errors);
  }

  private static KubernetesWatchUpdate.FullList list(
      long version, CachedKubernetesObject... objects) {
    return new KubernetesWatchUpdate.FullList(version, List.of(objects));
  }

  private static CachedKubernetesObject[] nodes(int first, int last) {
    return IntStream.rangeClosed(first, last)
        .mapToObj(i -> node(i, 1))
        .toArray(CachedKubernetesObject[]::new);
  }

  private static CachedKubernetesObject node(int number, long version) {
    return node(number, version, "10.244.%d.0/24".formatted(number));
  }

  private static CachedKubernetesObject node(int number, long version, String podCidr) {
    var name = "node" + number;
    return cachedObject(
        name,
        version,
        "",
        Map.of(
            "apiVersion",
            "v1",
            "kind",
            "Node",
            "metadata",
            Map.of("name", name),
            "spec",
            Map.of("podCIDRs", List.of(podCidr))));
  }

  private static CachedKubernetesObject unknown(CachedKubernetesObject node) {
    var manifest = new HashMap<>(node.declared().declarations().getFirst().manifest().fields());
    manifest.put(
        "status", Map.of("conditions", List.of(Map.of("type", "Ready", "status", "Unknown"))));
    return cachedObject(node.name(), node.version(), "", manifest);
  }

  private static CachedKubernetesObject fabric(long version, String confirmed) {
    return cachedObject(
        "beijing",
        version,
        confirmed,
        Map.of(
            "apiVersion",
            "selvedge.io/v1alpha1",
            "kind",
            "Fabric",
            "metadata",
            Map.of("name", "beijing"),
            "spec",
            Map.of(
                "clusterCIDRs", List.of("10.244.0.0/16"),
                "serviceCIDRs", List.of("10.96.0.0/16"),
                "connectors",
                    Stream.of("192.0.2.1")
                        .map(
                            address -> Map.of("node", "node1", "publicAddresses", List.of(address)))
                        .toList())));
  }

  private static CachedKubernetesObject cachedObject(
      String name, long version, String confirmed, Map<String, ?> manifest) {
    return new CachedKubernetesObject(
        name, version, ManifestReader.read(name, manifest), confirmed);
  }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.testing;

import static net.jqwik.api.Arbitraries.bytes;
import static net.jqwik.api.Arbitraries.integers;
import static net.jqwik.api.Arbitraries.longs;
import static net.jqwik.api.Arbitraries.maps;
import static net.jqwik.api.Arbitraries.oneOf;
import static net.jqwik.api.Arbitraries.strings;

import io.selvedge.model.ActiveConnectors;
import io.selvedge.model.Bytes;
import io.selvedge.model.Cidr;
import io.selvedge.model.ClusterCidrTranslation;
import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.ClusterSetMembership;
import io.selvedge.model.ExportedEdge;
import io.selvedge.model.ExportedService;
import io.selvedge.model.IkeKey;
import io.selvedge.model.IpAddress;
import io.selvedge.model.IpFamily;
import io.selvedge.model.LocalServicePods;
import io.selvedge.model.MemberClusterProfile;
import io.selvedge.model.NatMapping;
import io.selvedge.model.NodePods;
import io.selvedge.model.NodeRole;
import io.selvedge.model.Payload;
import io.selvedge.model.PeerLatencies;
import io.selvedge.model.PodAddresses;
import io.selvedge.model.PolicySnapshotBucket;
import io.selvedge.model.PolicySnapshotIndex;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.RemoteClusterRoutes;
import io.selvedge.model.RemoteEdgeTunnels;
import io.selvedge.model.ReplicationScope;
import io.selvedge.model.ServiceExportSettings;
import io.selvedge.model.ServiceExposure;
import io.selvedge.model.ServiceSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;

/** Generators of random model values for jqwik property tests. */
public final class Arbitraries {
  private static final Map<Class<?>, Arbitrary<Payload>> PAYLOADS =
      Map.ofEntries(
          Map.entry(Payload.FabricSettings.class, any(fabricSettings())),
          Map.entry(Payload.NodeGrant.class, any(nodeGrants())),
          Map.entry(Payload.Community.class, any(communities())),
          Map.entry(Payload.Endpoint.class, any(endpoints())),
          Map.entry(Payload.ObservedNatEndpoint.class, any(observations())),
          Map.entry(Payload.Revocation.class, any(revocations())),
          Map.entry(Payload.TrustBundle.class, any(trustBundles())),
          Map.entry(Payload.Roster.class, any(rosters())),
          Map.entry(ServiceSpec.class, any(services())),
          Map.entry(LocalServicePods.class, any(localPods())),
          Map.entry(PeerLatencies.class, any(links())),
          Map.entry(ClusterSetMembership.class, any(memberships())),
          Map.entry(ClusterSetAdmission.class, any(admissions())),
          Map.entry(MemberClusterProfile.class, any(profiles())),
          Map.entry(ExportedService.class, any(services().map(ExportedService::new))),
          Map.entry(RemoteClusterRoutes.class, any(clusterRoutes())),
          Map.entry(ExportedEdge.class, any(exportedEdges())),
          Map.entry(
              RemoteEdgeTunnels.class,
              any(
                  subjects()
                      .set()
                      .ofMaxSize(3)
                      .map(each -> new RemoteEdgeTunnels(new TreeSet<>(each))))),
          Map.entry(PolicySnapshotIndex.class, any(PolicyRecordArbitraries.indexes())),
          Map.entry(PolicySnapshotBucket.class, any(PolicyRecordArbitraries.buckets())),
          Map.entry(NodePods.class, any(PolicyRecordArbitraries.nodePods())),
          Map.entry(PodAddresses.class, any(PolicyRecordArbitraries.podAddresses())),
          Map.entry(
              ActiveConnectors.class,
              any(
                  subjects()
                      .list()
                      .ofMaxSize(ActiveConnectors.MAX_CONNECTORS)
                      .map(ActiveConnectors::new))),
          Map.entry(
              NatMapping.class,
              any(
                  observations()
                      .map(observation ->
                          new NatMapping(
                              observation.address(),
                              observation.port(),
                              observation.behindNat())))));

  private Arbitraries() {}

  public static Arbitrary<Bytes> bytesOf(int size) {
    return bytes().array(byte[].class).ofSize(size).map(Bytes::of);
  }

  public static Arbitrary<String> names() {
    return strings().withCharRange('a', 'z').numeric().ofMinLength(1).ofMaxLength(12);
  }

  /** Generates strings, including empty and non-ASCII strings. */
  public static Arbitrary<String> texts() {
    return oneOf(names(), net.jqwik.api.Arbitraries.of("", "größe", "节点-1", "\ud83e\uddf5", " "));
  }

  public static Arbitrary<RecordSubjectId> subjects() {
    return Combinators.combine(net.jqwik.api.Arbitraries.of("beijing", "shanghai"), names())
        .as(RecordSubjectId::new);
  }

  public static Arbitrary<RecordPublicKey> recordKeys() {
    return bytesOf(32).map(RecordPublicKey::new);
  }

  public static Arbitrary<IkeKey> ikeKeys() {
    return bytesOf(91).map(IkeKey::new);
  }

  public static Arbitrary<RecordVersion> versions() {
    return Combinators.combine(longs().greaterOrEqual(0), longs().greaterOrEqual(0))
        .as(RecordVersion::new);
  }

  public static Arbitrary<ReplicationScope> scopes() {
    return oneOf(
        net.jqwik.api.Arbitraries.of(
            new ReplicationScope.Fabric(), new ReplicationScope.ClusterSet()),
        names().map(ReplicationScope.OfMemberCluster::new),
        names().map(ReplicationScope.OfExports::new),
        names().map(ReplicationScope.Site::new),
        names().map(ReplicationScope.OfCommunity::new),
        names().map(ReplicationScope.OfService::new),
        subjects().map(ReplicationScope.OfNode::new));
  }

  /**
   * Generates IPv4 and IPv6 addresses. It never generates IPv4-mapped IPv6 addresses, which are not
   * distinct addresses.
   */
  public static Arbitrary<IpAddress> addresses() {
    var v6 = bytesOf(15).map(rest -> IpAddress.of(prefixed((byte) 0xfd, rest.toArray())));
    return oneOf(bytesOf(4).map(IpAddress::new), v6);
  }

  public static Arbitrary<Cidr> cidrs() {
    return addresses()
        .flatMap(address ->
            integers().between(0, address.bits()).map(length -> masked(address, length)));
  }

  /** Generates payloads of all types. */
  public static Arbitrary<Payload> payloads() {
    return oneOf(List.copyOf(PAYLOADS.values()));
  }

  /**
   * Generates payloads of the given type.
   *
   * @throws AssertionError if the type has no generator yet
   */
  public static Arbitrary<Payload> payloads(Class<?> kind) {
    var arbitrary = PAYLOADS.get(kind);
    if (arbitrary == null) {
      throw new AssertionError("add " + kind + " to Arbitraries");
    }
    return arbitrary;
  }

  public static Arbitrary<Payload.FabricSettings> fabricSettings() {
    var connectors =
        maps(subjects(), addresses().list().ofMaxSize(3)).ofMaxSize(3).map(TreeMap::new);
    return Combinators.combine(names(), sets(cidrs()), sets(cidrs()), cidrs(), connectors, mtus())
        .as(TestPayloads::settings);
  }

  public static Arbitrary<Payload.NodeGrant> nodeGrants() {
    var identity = Combinators.combine(recordKeys(), ikeKeys()).as(Map::entry);
    var locations = Combinators.combine(texts(), texts(), texts()).as(List::of);
    var links = Combinators.combine(sets(names()), sets(subjects())).as(Map::entry);
    return Combinators.combine(
            names(),
            sets(net.jqwik.api.Arbitraries.of(NodeRole.class)),
            locations,
            addresses(),
            sets(cidrs()),
            addresses().list().ofMaxSize(3),
            links,
            identity)
        .as((name, roles, location, fabric, pods, publics, linked, keys) ->
            TestPayloads.grant(
                name,
                roles,
                location.get(0),
                location.get(1),
                location.get(2),
                fabric,
                pods,
                publics,
                linked.getKey(),
                linked.getValue(),
                keys.getKey(),
                keys.getValue()));
  }

  public static Arbitrary<Payload.Community> communities() {
    return Combinators.combine(names(), sets(subjects())).as(Payload.Community::new);
  }

  public static Arbitrary<Payload.Endpoint> endpoints() {
    var addresses = addresses().list().ofMaxSize(Payload.Endpoint.MAX_ADDRESSES);
    return Combinators.combine(addresses, ports(), integers().greaterOrEqual(0))
        .as(Payload.Endpoint::new);
  }

  public static Arbitrary<Payload.ObservedNatEndpoint> observations() {
    return Combinators.combine(addresses(), ports(), net.jqwik.api.Arbitraries.of(true, false))
        .as(Payload.ObservedNatEndpoint::new);
  }

  public static Arbitrary<Payload.Revocation> revocations() {
    return Combinators.combine(recordKeys(), texts()).as(Payload.Revocation::new);
  }

  public static Arbitrary<Payload.TrustBundle> trustBundles() {
    return recordKeys().list().uniqueElements().ofMaxSize(4).map(Payload.TrustBundle::new);
  }

  public static Arbitrary<Payload.Roster> rosters() {
    var slices = integers().between(1, Integer.MAX_VALUE);
    return Combinators.combine(longs().greaterOrEqual(1), slices, sets(bytesOf(16)))
        .as((publication, count, live) -> new Payload.Roster(publication, count - 1, count, live));
  }

  public static Arbitrary<ServiceSpec> services() {
    var port =
        Combinators.combine(names(), names(), ports(), ports(), integers().between(0, 9))
            .as(ServiceSpec.Port::new);
    var targets = net.jqwik.api.Arbitraries.maps(texts(), ports()).ofMaxSize(2).map(TreeMap::new);
    var few = names().list().ofMaxSize(2);
    var attributes =
        Combinators.combine(
                net.jqwik.api.Arbitraries.of(ServiceSpec.EndpointCondition.class),
                texts(),
                texts(),
                few,
                few,
                targets,
                net.jqwik.api.Arbitraries.of(ServiceSpec.EndpointFlag.class)
                    .set()
                    .map(TreeSet::new))
            .as(ServiceSpec.PodAttributes::new);
    var pod =
        Combinators.combine(
                subjects().injectNull(0.2), texts(), addresses().injectNull(0.2), attributes)
            .as(ServiceSpec.Pod::new);
    var flags = net.jqwik.api.Arbitraries.of(false, true);
    var options =
        Combinators.combine(
                net.jqwik.api.Arbitraries.maps(names(), texts()).ofMaxSize(2).map(TreeMap::new),
                net.jqwik.api.Arbitraries.of(ServiceSpec.TopologyLevel.class).list().ofMaxSize(3),
                flags,
                flags,
                flags,
                texts(),
                flags)
            .as((selector, levels, internal, external, notReady, alias, global) ->
                new ServiceSpec.Options(
                    selector,
                    levels,
                    internal,
                    external,
                    notReady,
                    alias,
                    global,
                    false,
                    ServiceExposure.NONE,
                    null));
    return Combinators.combine(
            names(),
            names(),
            addresses().list().ofMaxSize(2),
            sets(port),
            integers().between(0, 86_400),
            net.jqwik.api.Arbitraries.of(ServiceSpec.TrafficDistribution.class),
            sets(pod),
            options)
        .as(ServiceSpec::new)
        .flatMap(spec -> exports().injectNull(0.7).map(spec::withExport));
  }

  private static Arbitrary<ServiceExportSettings> exports() {
    var entries = net.jqwik.api.Arbitraries.maps(names(), texts()).ofMaxSize(2).map(TreeMap::new);
    return Combinators.combine(
            net.jqwik.api.Arbitraries.longs().between(0, ServiceExportSettings.MAX_CREATED_AT),
            entries,
            entries,
            entries,
            net.jqwik.api.Arbitraries.of(IpFamily.class).list().ofMaxSize(2),
            net.jqwik.api.Arbitraries.of(false, true),
            net.jqwik.api.Arbitraries.of("", "PreferClose", "PreferSameNode"))
        .as(ServiceExportSettings::new);
  }

  private static Arbitrary<LocalServicePods> localPods() {
    var entry =
        Combinators.combine(
                names(),
                names(),
                addresses(),
                net.jqwik.api.Arbitraries.of(LocalServicePods.ReportedState.class),
                ports(),
                net.jqwik.api.Arbitraries.of(false, true))
            .as(LocalServicePods.Entry::new);
    return Combinators.combine(sets(entry), net.jqwik.api.Arbitraries.of(false, true))
        .as(LocalServicePods::new);
  }

  private static Arbitrary<PeerLatencies> links() {
    return net.jqwik.api.Arbitraries.maps(
            subjects(), integers().between(1, PeerLatencies.DISTANCE_MAX))
        .ofMaxSize(4)
        .map(distances -> new PeerLatencies(new TreeMap<>(distances)));
  }

  private static Arbitrary<ClusterSetMembership> memberships() {
    return Combinators.combine(
            names(), recordKeys(), flags(), sets(cidrs()), sets(cidrs()), sets(cidrs()), ports())
        .as(ClusterSetMembership::new);
  }

  private static Arbitrary<ClusterSetAdmission> admissions() {
    var control =
        integers()
            .between(0, 1_023)
            .map(index ->
                ClusterSetAdmission.CONTROL_RANGE.block(ClusterSetAdmission.CONTROL_LENGTH, index));
    var communities = maps(names(), sets(names())).ofMaxSize(3).map(TreeMap::new);
    return Combinators.combine(
            labels(),
            recordKeys(),
            sets(cidrs()),
            sets(cidrs()),
            control,
            sets(names()),
            communities,
            flags())
        .flatAs((name, root, pods, reserved, cidr, namespaces, shared, removed) ->
            sets(cidrs())
                .map(retained ->
                    new ClusterSetAdmission(
                        name,
                        root,
                        pods,
                        reserved,
                        cidr,
                        namespaces,
                        shared,
                        removed,
                        retained,
                        false,
                        0,
                        ClusterCidrTranslation.NONE)));
  }

  private static Arbitrary<MemberClusterProfile> profiles() {
    var connectors =
        Combinators.combine(
                labels(),
                recordKeys(),
                ikeKeys(),
                integers().between(1, 0xfffe),
                addresses().list().ofMaxSize(3),
                integers().between(0, 0xffff))
            .as(MemberClusterProfile.Connector::new)
            .list()
            .ofMaxSize(3)
            .uniqueElements(MemberClusterProfile.Connector::name)
            .uniqueElements(MemberClusterProfile.Connector::offset);
    var members = maps(names(), sets(cidrs())).ofMaxSize(3).map(TreeMap::new);
    return Combinators.combine(
            texts(), texts(), bytesOf(40).list().ofMaxSize(2), connectors, members, flags())
        .as(MemberClusterProfile::new);
  }

  private static Arbitrary<ExportedEdge> exportedEdges() {
    return Combinators.combine(names(), names(), ikeKeys(), observations())
        .as((namespace, name, key, seen) ->
            new ExportedEdge(
                name,
                key,
                List.of(seen.address()),
                seen.port(),
                new NatMapping(seen.address(), 4500, seen.behindNat())))
        .flatMap(edge -> net.jqwik.api.Arbitraries.of(edge, edge.withdrawn()));
  }

  private static Arbitrary<RemoteClusterRoutes> clusterRoutes() {
    var routes =
        Combinators.combine(
                net.jqwik.api.Arbitraries.of(RemoteClusterRoutes.State.class),
                texts(),
                longs().greaterOrEqual(0))
            .as(RemoteClusterRoutes.Route::new);
    return maps(names(), routes)
        .ofMaxSize(3)
        .map(each -> new RemoteClusterRoutes(new TreeMap<>(each)));
  }

  private static Arbitrary<String> labels() {
    return strings().withCharRange('a', 'z').ofMinLength(1).ofMaxLength(12);
  }

  private static Arbitrary<Boolean> flags() {
    return net.jqwik.api.Arbitraries.of(true, false);
  }

  private static Arbitrary<Payload> any(Arbitrary<? extends Payload> payloads) {
    return payloads.map(payload -> payload);
  }

  private static Arbitrary<Integer> ports() {
    return integers().between(1, 65_535);
  }

  private static Arbitrary<Integer> mtus() {
    return integers().between(576, 65_535);
  }

  private static <T extends Comparable<? super T>> Arbitrary<SortedSet<T>> sets(
      Arbitrary<T> elements) {
    return elements.list().ofMaxSize(4).map(list -> new TreeSet<>(new ArrayList<>(list)));
  }

  private static byte[] prefixed(byte first, byte[] rest) {
    byte[] bytes = new byte[rest.length + 1];
    bytes[0] = first;
    System.arraycopy(rest, 0, bytes, 1, rest.length);
    return bytes;
  }

  private static Cidr masked(IpAddress address, int length) {
    byte[] bytes = address.bytes().toArray();
    for (int bit = length; bit < address.bits(); bit++) {
      bytes[bit / 8] &= (byte) ~(0x80 >> (bit % 8));
    }
    return new Cidr(IpAddress.of(bytes), length);
  }
}

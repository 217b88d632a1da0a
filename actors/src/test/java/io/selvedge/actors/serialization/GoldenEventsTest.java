// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.serialization;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.serialization.SerializationExtension;
import akka.serialization.SerializerWithStringManifest;
import akka.serialization.jackson.JacksonObjectMapperProvider;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.typesafe.config.ConfigFactory;
import io.selvedge.actors.authority.SampleJournals;
import io.selvedge.actors.command.TunnelEvent;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.fabric.FabricEvent;
import io.selvedge.actors.fabric.FabricState;
import io.selvedge.actors.node.NodeEvent;
import io.selvedge.actors.node.NodeState;
import io.selvedge.actors.policy.PolicyEntityEvent;
import io.selvedge.actors.resource.ResourceEvent;
import io.selvedge.actors.resource.ResourceState;
import io.selvedge.actors.site.SiteEvent;
import io.selvedge.actors.site.SiteState;
import io.selvedge.actors.tunnel.TunnelState;
import io.selvedge.model.Cidr;
import io.selvedge.model.CloudPodNetworkSettings;
import io.selvedge.model.ClusterCidrTranslation;
import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.ConnectorPorts;
import io.selvedge.model.FabricDnsSettings;
import io.selvedge.model.Intent.FabricIntent;
import io.selvedge.model.IpAddress;
import io.selvedge.model.IpFamily;
import io.selvedge.model.Report;
import io.selvedge.model.ServiceExportSettings;
import io.selvedge.model.ServiceExposure;
import io.selvedge.model.ServiceSpec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks that every event is serialized as in its golden file, so that no format changes by
 * accident. Run with {@code -Dselvedge.golden.write=true} to create missing files.
 */
class GoldenEventsTest {
  private static final Path GOLDEN_DIRECTORY = Path.of("src/test/resources/golden");
  private static final ActorTestKit KIT =
      ActorTestKit.create(
          JournalJacksonModule.settings().withFallback(ConfigFactory.load()).resolve());
  private static final ObjectMapper JSON =
      JacksonObjectMapperProvider.get(KIT.system()).getOrCreate("jackson-json", Optional.empty());

  @AfterAll
  static void stop() {
    KIT.shutdownTestKit();
  }

  /** An example event and the name of its golden file. */
  record Golden(String name, Object event) {
    String text() throws IOException {
      return Files.readString(file(), UTF_8);
    }

    Path file() {
      return GOLDEN_DIRECTORY.resolve("events").resolve(name + ".json");
    }
  }

  static Stream<Golden> events() {
    return Stream.concat(
        EventExamples.families().entrySet().stream()
            .flatMap(family -> goldens(family.getKey(), family.getValue())),
        goldens("PolicyEntityEvent", EventExamples.policyEvents()));
  }

  static Stream<Golden> eventsAndReports() {
    return Stream.concat(events(), goldens("Report", EventExamples.reports()));
  }

  private static Stream<Golden> goldens(String family, List<?> events) {
    return events.stream()
        .map(event -> new Golden(family + "." + event.getClass().getSimpleName(), event));
  }

  /** Finds the event families in the serialization bindings, so that a new family is included. */
  static Stream<Class<?>> types() throws ClassNotFoundException {
    var families = new ArrayList<Class<?>>(List.of(Report.class));
    var bindings = KIT.system().settings().config().getObject("akka.actor.serialization-bindings");
    for (var name : bindings.keySet()) {
      if (name.startsWith("io.selvedge.") && name.endsWith("Event")) {
        families.add(Class.forName(name));
      }
    }
    assertThat(families).contains(FabricEvent.class, PolicyEntityEvent.class);
    return families.stream().flatMap(family -> Stream.of(family.getPermittedSubclasses()));
  }

  @ParameterizedTest
  @MethodSource("eventsAndReports")
  void serializesEventsAsInGoldenFiles(Golden golden) throws IOException {
    var event = golden.event();
    createIfRequested(golden.file(), event);

    assertThat(pretty(event)).isEqualTo(golden.text());
    assertThat(JSON.readValue(golden.text(), event.getClass())).isEqualTo(event);
    assertThat(JSON.readValue(golden.text(), event.getClass().getInterfaces()[0])).isEqualTo(event);
  }

  @ParameterizedTest
  @MethodSource("types")
  void hasGoldenFileForEveryEventType(Class<?> type) {
    assertThat(eventsAndReports()).extracting(Golden::event).hasAtLeastOneElementOfType(type);
  }

  /**
   * A journal row names the class of its event or state, so moving the class changes the format.
   */
  @Test
  void keepsTheNamesOfStoredClasses() {
    assertThat(
            Stream.of(
                FabricEvent.class,
                FabricState.class,
                NodeEvent.class,
                NodeState.class,
                TunnelEvent.class,
                TunnelState.class,
                SiteEvent.class,
                SiteState.class,
                ResourceEvent.class,
                ResourceState.class,
                PolicyEntityEvent.class))
        .extracting(type -> type.getName().replace("io.selvedge.actors.", ""))
        .containsExactly(
            "fabric.FabricEvent",
            "fabric.FabricState",
            "node.NodeEvent",
            "node.NodeState",
            "command.TunnelEvent",
            "tunnel.TunnelState",
            "site.SiteEvent",
            "site.SiteState",
            "resource.ResourceEvent",
            "resource.ResourceState",
            "policy.PolicyEntityEvent");
  }

  @ParameterizedTest
  @MethodSource("eventsAndReports")
  void ignoresFieldsAddedByLaterVersions(Golden golden) throws IOException {
    var later = golden.text().replaceFirst("\\{", "{ \"addedLater\" : [ 1 ],");

    assertThat(JSON.readValue(later, golden.event().getClass())).isEqualTo(golden.event());
  }

  @ParameterizedTest
  @MethodSource("events")
  void roundTripsEventsThroughJournalSerializer(Golden golden) {
    assertThat(roundTrip(golden.event())).isEqualTo(golden.event());
  }

  @Test
  void roundTripsAdmissionWithAndWithoutTranslation() throws IOException {
    var plain = (ClusterSetAdmission) SampleJournals.clusterSetPayloads().getFirst();
    var own = new TreeMap<>(Map.of(Cidr.parse("10.42.0.0/16"), plain.podCidrs().getFirst()));
    var translated =
        plain.withAddresses(
            plain.podCidrs(),
            plain.retainedCidrs(),
            new ClusterCidrTranslation(own, new TreeMap<>()));

    for (var admission : List.of(plain, translated)) {
      assertThat(JSON.readValue(JSON.writeValueAsString(admission), ClusterSetAdmission.class))
          .isEqualTo(admission);
    }
  }

  @Test
  void roundTripsExternalAddressesAndApiServers() throws IOException {
    var address = IpAddress.parse("2001:db8::7");
    var one = new TreeSet<>(List.of(address));
    var exposure =
        new ServiceExposure(
            one,
            one,
            one,
            new TreeSet<>(List.of(address.asCidr())),
            31_000,
            new TreeSet<>(List.of("skipped")),
            List.of("note"));
    var options =
        new ServiceSpec.Options(
            new TreeMap<>(), List.of(), false, false, false, "", false, true, exposure, null);
    var cloud =
        new CloudPodNetworkSettings(
            CloudPodNetworkSettings.Cni.CALICO,
            new TreeSet<>(),
            new TreeMap<>(),
            new TreeMap<>(Map.of(address, 6443)));
    for (var value :
        List.of(options, cloud, ServiceSpec.Options.DEFAULT, CloudPodNetworkSettings.NONE)) {
      assertThat(JSON.readValue(JSON.writeValueAsString(value), value.getClass())).isEqualTo(value);
    }
  }

  @Test
  void roundTripsServiceExport() throws IOException {
    var entries = new TreeMap<>(Map.of("a", "b"));
    var export =
        new ServiceExportSettings(
            7, entries, new TreeMap<>(), entries, List.of(IpFamily.IPV6), true, "");
    var spec = ServiceSpec.tombstone("shop", "till").withExport(export);

    assertThat(JSON.readValue(JSON.writeValueAsString(spec), ServiceSpec.class)).isEqualTo(spec);
  }

  @Test
  void roundTripsDnsSettings() throws IOException {
    var dns =
        new FabricDnsSettings(new TreeMap<>(Map.of("corp.example", List.of("10.0.0.53"))), true);
    var fabric =
        new FabricIntent(
            "shop",
            new TreeSet<>(),
            new TreeSet<>(),
            new TreeMap<>(),
            new TreeSet<>(),
            null,
            CloudPodNetworkSettings.NONE,
            ConnectorPorts.DEFAULT,
            dns,
            false);

    assertThat(JSON.readValue(JSON.writeValueAsString(fabric), FabricIntent.class))
        .isEqualTo(fabric);
  }

  @Test
  void serializesPolicySnapshotAsInGoldenFile() throws IOException {
    var state = EventExamples.policyState();
    var file = GOLDEN_DIRECTORY.resolve("snapshots/PolicyEntityState.json");
    createIfRequested(file, state);
    var serialization = SerializationExtension.get(KIT.system());
    int serializer = serialization.findSerializerFor(state).identifier();
    var manifest = "io.selvedge.actors.policy.PolicyEntityState";

    assertThat(pretty(state)).isEqualTo(Files.readString(file, UTF_8));
    assertThat(serialization.deserialize(Files.readAllBytes(file), serializer, manifest).get())
        .isEqualTo(state);
  }

  /** Every entity state of the sample fabric must survive a round trip as a snapshot. */
  @Test
  void roundTripsStatesThroughJournalSerializer() {
    var authority = SampleJournals.populatedAuthority();
    for (var id : authority.journals().keySet()) {
      var state = authority.state(id);
      assertThat(roundTrip(state)).as("%s", id).isEqualTo(state);
    }
    assertThat(authority.journals().keySet())
        .extracting(id -> id.kind())
        .contains(EntityKind.values());
  }

  private static void createIfRequested(Path file, Object value) throws IOException {
    if (Boolean.getBoolean("selvedge.golden.write") && Files.notExists(file)) {
      Files.writeString(file, pretty(value), UTF_8);
    }
  }

  private static Object roundTrip(Object value) {
    var serialization = SerializationExtension.get(KIT.system());
    var serializer = serialization.findSerializerFor(value);
    String manifest = ((SerializerWithStringManifest) serializer).manifest(value);
    var bytes = serialization.serialize(value).get();
    return serialization.deserialize(bytes, serializer.identifier(), manifest).get();
  }

  private static String pretty(Object event) throws JsonProcessingException {
    return JSON.writerWithDefaultPrettyPrinter().writeValueAsString(event) + "\n";
  }
}

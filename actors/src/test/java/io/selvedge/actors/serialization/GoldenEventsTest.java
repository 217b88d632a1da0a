// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.serialization;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.serialization.SerializationExtension;
import akka.serialization.SerializerWithStringManifest;
import akka.serialization.Serializers;
import akka.serialization.jackson.JacksonObjectMapperProvider;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.typesafe.config.ConfigFactory;
import io.selvedge.actors.authority.SampleJournals;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.fabric.FabricEvent;
import io.selvedge.actors.policy.PolicyEntityEvent;
import io.selvedge.actors.resource.ResourceState;
import io.selvedge.model.AddressTranslation;
import io.selvedge.model.Cidr;
import io.selvedge.model.CloudNetwork;
import io.selvedge.model.ClusterAdmission;
import io.selvedge.model.ClusterSetExport;
import io.selvedge.model.FabricDns;
import io.selvedge.model.Intent.FabricIntent;
import io.selvedge.model.IpAddress;
import io.selvedge.model.IpFamily;
import io.selvedge.model.Report;
import io.selvedge.model.ServiceExposure;
import io.selvedge.model.ServiceSpec;
import java.io.IOException;
import java.io.NotSerializableException;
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
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks that every event is serialized exactly as in the first release. The golden files must
 * never change. Run with {@code -Dselvedge.golden.write=true} to create missing files.
 */
class GoldenEventsTest {
    private static final Path GOLDEN_DIRECTORY = Path.of("src/test/resources/golden");
    private static final ActorTestKit KIT =
            ActorTestKit.create(
                    JournalJacksonModule.settings().withFallback(ConfigFactory.load()).resolve());
    private static final ObjectMapper JSON =
            JacksonObjectMapperProvider.get(KIT.system())
                    .getOrCreate("jackson-json", Optional.empty());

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
        var bindings =
                KIT.system().settings().config().getObject("akka.actor.serialization-bindings");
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
        assertThat(JSON.readValue(golden.text(), event.getClass().getInterfaces()[0]))
                .isEqualTo(event);
    }

    @ParameterizedTest
    @MethodSource("types")
    void hasGoldenFileForEveryEventType(Class<?> type) {
        assertThat(eventsAndReports()).extracting(Golden::event).hasAtLeastOneElementOfType(type);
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
    void writesTheTranslationOnlyForAnAdmissionThatHasOne() throws IOException {
        var plain = (ClusterAdmission) SampleJournals.clusterSetPayloads().getFirst();
        var own = new TreeMap<>(Map.of(Cidr.parse("10.42.0.0/16"), plain.podCidrs().getFirst()));
        var translated =
                plain.withAddresses(
                        plain.podCidrs(),
                        plain.retainedCidrs(),
                        new AddressTranslation(own, new TreeMap<>()));

        assertThat(JSON.writeValueAsString(plain) + plain).doesNotContain("translat");
        for (var admission : List.of(plain, translated)) {
            assertThat(JSON.readValue(JSON.writeValueAsString(admission), ClusterAdmission.class))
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
                        new TreeMap<>(),
                        List.of(),
                        false,
                        false,
                        false,
                        "",
                        false,
                        true,
                        exposure,
                        null);
        var cloud =
                new CloudNetwork(
                        CloudNetwork.Cni.CALICO,
                        new TreeSet<>(),
                        new TreeMap<>(),
                        new TreeMap<>(Map.of(address, 6443)));
        for (var value : List.of(options, cloud, ServiceSpec.Options.DEFAULT, CloudNetwork.NONE)) {
            assertThat(JSON.readValue(JSON.writeValueAsString(value), value.getClass()))
                    .isEqualTo(value);
        }
        assertThat(JSON.writeValueAsString(List.of(ServiceSpec.Options.DEFAULT, CloudNetwork.NONE)))
                .doesNotContain("otherProxy", "exposure", "apiServers");
    }

    @Test
    void roundTripsServiceExportAndOmitsItIfAbsent() throws IOException {
        var entries = new TreeMap<>(Map.of("a", "b"));
        var export =
                new ClusterSetExport(
                        7, entries, new TreeMap<>(), entries, List.of(IpFamily.IPV6), true, "");
        var spec = ServiceSpec.tombstone("shop", "till").withExport(export);

        assertThat(JSON.readValue(JSON.writeValueAsString(spec), ServiceSpec.class))
                .isEqualTo(spec);
        assertThat(JSON.writeValueAsString(ServiceSpec.Options.DEFAULT)).doesNotContain("export");
    }

    @Test
    void roundTripsDnsSettings() throws IOException {
        var dns = new FabricDns(new TreeMap<>(Map.of("corp.example", List.of("10.0.0.53"))), true);
        var fabric =
                new FabricIntent(
                        "shop",
                        new TreeSet<>(),
                        new TreeSet<>(),
                        new TreeMap<>(),
                        new TreeSet<>(),
                        null,
                        null,
                        null,
                        dns);

        assertThat(JSON.readValue(JSON.writeValueAsString(fabric), FabricIntent.class))
                .isEqualTo(fabric);
    }

    /**
     * A journal row keeps the class name from the time when it was written, so old names must stay
     * readable.
     */
    @ParameterizedTest
    @MethodSource("manifests")
    void readsEveryHistoricalManifest(String manifest, String name) throws IOException {
        var golden = events().filter(one -> one.name().equals(name)).findFirst().orElseThrow();
        var serialization = SerializationExtension.get(KIT.system());
        int serializer = serialization.findSerializerFor(golden.event()).identifier();

        assertThat(
                        serialization
                                .deserialize(golden.text().getBytes(UTF_8), serializer, manifest)
                                .get())
                .isEqualTo(golden.event());
    }

    @ParameterizedTest
    @MethodSource("events")
    void listsEveryCurrentManifest(Golden golden) throws IOException {
        var serializer = SerializationExtension.get(KIT.system()).findSerializerFor(golden.event());
        var manifest = Serializers.manifestFor(serializer, golden.event());

        assertThat(manifests())
                .as(
                        "add the manifest to manifests.txt; if the class was renamed, add"
                                + " its old name to ManifestMigration")
                .anySatisfy(listed ->
                        assertThat(listed.get()).containsExactly(manifest, golden.name()));
    }

    static Stream<Arguments> manifests() throws IOException {
        return Files.readAllLines(GOLDEN_DIRECTORY.resolve("manifests.txt")).stream()
                .filter(line -> !line.startsWith("#"))
                .map(line -> Arguments.of((Object[]) ("io.selvedge." + line).split(" ", 2)));
    }

    /**
     * The snapshots are in the format of the first release, which writes one after every 100
     * events.
     */
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    io.selvedge.actors.community.CommunityState$Unknown | {"state":"unknown",PUBLISHED}
                    io.selvedge.actors.community.CommunityState$Wanted | {"state":"wanted",INTENT_VERSION,"community":{"name":"line","members":["beijing/uid-1"]},PUBLISHED}
                    io.selvedge.actors.service.ServiceState$Removed | {"state":"removed",INTENT_VERSION,PUBLISHED}
                    io.selvedge.actors.named.NamedState$Unknown | {"state":"unknown",PUBLISHED}
                    io.selvedge.actors.named.NamedState$Wanted | {"state":"wanted",INTENT_VERSION,"community":{"name":"line","members":["beijing/uid-1"]},PUBLISHED}
                    io.selvedge.actors.named.NamedState$Removed | {"state":"removed",INTENT_VERSION,PUBLISHED}
                    io.selvedge.actors.resource.ResourceState$Unknown | {"state":"unknown",PUBLISHED}
                    io.selvedge.actors.resource.ResourceState$Wanted | {"state":"wanted",INTENT_VERSION,"community":{"name":"line","members":["beijing/uid-1"]},PUBLISHED}
                    io.selvedge.actors.resource.ResourceState$Removed | {"state":"removed",INTENT_VERSION,PUBLISHED}
                    """)
    void readsOldCommunityAndServiceSnapshots(String manifest, String text)
            throws NotSerializableException {
        var written =
                text.replace(
                                "PUBLISHED",
                                "\"stand\":{\"epoch\":1,\"sequence\":9,\"found\":0,\"records\":{}}")
                        .replace("INTENT_VERSION", "\"mandate\":{\"epoch\":1,\"revision\":7}");
        var serialization = SerializationExtension.get(KIT.system());
        int serializer = serialization.serializerFor(ResourceState.class).identifier();
        var state = serialization.deserialize(written.getBytes(UTF_8), serializer, manifest).get();

        assertThat(state).isInstanceOf(ResourceState.class);
        assertThat(((ResourceState) state).published().sequence()).isEqualTo(9);
        assertThat(new String(serialization.serialize(state).get(), UTF_8)).isEqualTo(written);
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

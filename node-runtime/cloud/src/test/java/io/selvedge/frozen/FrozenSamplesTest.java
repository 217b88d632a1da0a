// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.frozen;

import static org.assertj.core.api.Assertions.assertThat;

import akka.actor.ActorSystem;
import akka.serialization.SerializationExtension;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.selvedge.actors.backup.BackupReader;
import io.selvedge.actors.backup.BackupRow;
import io.selvedge.actors.backup.BackupRow.SerializedPayload;
import io.selvedge.disk.DirectoryFileStorage;
import io.selvedge.intent.manifest.EffectiveIntentBuilder;
import io.selvedge.model.Bytes;
import io.selvedge.model.HybridTimestamp;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordVersion;
import io.selvedge.node.SettingsTrial;
import io.selvedge.node.install.DataFormatVersionCheck;
import io.selvedge.node.paths.FileUsedPeerStore;
import io.selvedge.node.paths.HostConnectorDiscovery;
import io.selvedge.node.report.OutboxFile;
import io.selvedge.node.settings.HelmSettings;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.node.store.FileRecordStore;
import io.selvedge.node.store.RecordBundleFile;
import io.selvedge.node.store.RecordVersionReservationFile;
import io.selvedge.plan.ConnectorEndpoint;
import io.selvedge.plan.ConnectorEndpoint.Transport;
import io.selvedge.replication.record.RecordVerifier;
import io.selvedge.report.ReportOutboxEntry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Reads the files and messages that version 0.1.0 wrote. */
class FrozenSamplesTest {
  private static final ActorSystem SYSTEM = FrozenFiles.actorSystem();

  @TempDir private Path samples;

  @BeforeEach
  void copySamples() throws IOException {
    FrozenFiles.copySamples(samples);
  }

  @AfterAll
  static void stop() {
    SYSTEM.terminate();
  }

  @Test
  void readsRecordStore() throws IOException {
    var data = samples.resolve("data");
    var expected = RecordBundleFile.read(samples.resolve("records"));
    DataFormatVersionCheck.requireSupported(data);

    try (var store =
        FileRecordStore.open(data.resolve("records"), new Random(1), new RecordVerifier())) {
      var loaded = store.load();
      assertThat(loaded.report().damaged()).isFalse();
      assertThat(loaded.records()).isNotEmpty().containsExactlyInAnyOrderElementsOf(expected);
    }
    assertThat(RecordVersionReservationFile.open(data.resolve("sequence")).reserved())
        .isEqualTo(new RecordVersion(2, 4096));
  }

  /** Without these files, an edge may not reach its connector or its peers after an upgrade. */
  @Test
  void readsWhatAnEdgeRemembers() throws IOException {
    var data = samples.resolve("data");
    assertThat(new HostConnectorDiscovery(data, Set.of(), new NodeStatusRegistry()).load())
        .extractingByKey("cloud1", InstanceOfAssertFactories.LIST)
        .containsExactly(
            new ConnectorEndpoint(Transport.UDP, "10.99.1.2", 500),
            new ConnectorEndpoint(Transport.FORWARDED_UDP, "10.99.1.2", 4500),
            new ConnectorEndpoint(Transport.TCP, "10.99.1.2", 443),
            new ConnectorEndpoint(Transport.TLS, "10.99.1.2", 443),
            new ConnectorEndpoint(Transport.PROXY, "connector.example", 443));
    assertThat(new FileUsedPeerStore(data).load())
        .containsEntry(
            new RecordSubjectId("beijing", "4f5d8c6e0f3b28bb4d361258b1dbc4d7"), 1_799_425_872_000L);

    var _ = new SettingsTrial(data, "[{\"interface\":\"eth1\"}]");
    assertThat(HelmSettings.read(data).getFirst())
        .as("the new settings have failed")
        .contains("eth0");
  }

  @Test
  void readsOutbox() throws IOException {
    try (var disk = DirectoryFileStorage.at(samples.resolve("data/outbox"))) {
      var contents = OutboxFile.open(disk).contents();

      assertThat(contents.damaged()).isFalse();
      assertThat(contents.lines())
          .hasSize(4)
          .startsWith(new ReportOutboxEntry.Header(3, 5, new HybridTimestamp(7, 1)))
          .endsWith(new ReportOutboxEntry.Acknowledged(3, 6));
    }
  }

  @Test
  void readsLastGoodManifests() {
    var stored = new EffectiveIntentBuilder(samples.resolve("last-good-manifests"), _ -> List.of());

    assertThat(stored.hasDamagedFile()).isFalse();
    assertThat(stored.accepted()).hasSize(11);
  }

  /** The backup has a row for every type of event and snapshot, as it is stored in the journal. */
  @Test
  void readsBackupWithEventsAndSnapshots() throws IOException {
    var contents = new ArrayList<SerializedPayload>();
    try (var in = Files.newInputStream(samples.resolve("backup.jsonl"))) {
      var backup = new BackupReader("sample", in);
      var key = Objects.requireNonNull(backup.header().key());
      assertThat(key.decrypt("sample".toCharArray(), Bytes.EMPTY)).contains(Bytes.ofHex("0102"));
      for (var row = backup.next(); row != null; row = backup.next()) {
        contents.add(
            switch (row) {
              case BackupRow.Event event -> event.content();
              case BackupRow.Snapshot snapshot -> snapshot.content();
            });
      }
    }

    assertThat(contents).isNotEmpty();
    var json = new ObjectMapper();
    for (var content : contents) {
      var rewritten = SerializationExtension.get(SYSTEM).serialize(deserialize(content)).get();
      assertContains(
          content.manifest(), json.readTree(rewritten), json.readTree(content.bytes().toArray()));
    }
  }

  @Test
  void readsAkkaMessages() throws IOException {
    var lines = Files.readAllLines(samples.resolve("akka-messages"));

    assertThat(lines).isNotEmpty();
    for (var line : lines) {
      var words = List.of(line.split(" ", -1));
      var message =
          new SerializedPayload(
              Integer.parseInt(words.get(0)), words.get(1), Bytes.ofHex(words.get(2)));
      assertThat(deserialize(message)).isNotNull();
    }
  }

  private static Object deserialize(SerializedPayload content) {
    return SerializationExtension.get(SYSTEM)
        .deserialize(content.bytes().toArray(), content.serializer(), content.manifest())
        .get();
  }

  /** Asserts that no value was lost or changed. Later versions may add fields. */
  private static void assertContains(String path, JsonNode actual, JsonNode sample) {
    if (sample.has("bytes")) { // The other fields of a signed record are only a description.
      assertThat(actual.path("bytes")).as(path).isEqualTo(sample.path("bytes"));
    } else if (sample.isObject()) {
      sample
          .properties()
          .forEach(field ->
              assertContains(
                  path + "." + field.getKey(), actual.path(field.getKey()), field.getValue()));
    } else if (sample.isArray()) {
      assertThat(actual.size()).as(path).isEqualTo(sample.size());
      for (int i = 0; i < sample.size(); i++) {
        assertContains(path, actual.path(i), sample.path(i));
      }
    } else {
      assertThat(actual).as(path).isEqualTo(sample);
    }
  }
}

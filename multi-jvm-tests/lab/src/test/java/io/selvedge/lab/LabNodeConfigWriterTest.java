// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.authority.files.AuthorityDirectories;
import io.selvedge.authority.files.AuthorityDirectories.KubernetesSource;
import io.selvedge.authority.files.AuthoritySettings;
import io.selvedge.intent.IntentObjectKind;
import io.selvedge.kube.client.KubeApiConnectionConfig;
import io.selvedge.lab.LabNodeConfigWriter.IntentMode;
import io.selvedge.node.settings.NodeSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LabNodeConfigWriterTest {
  private static final LabPaths PATHS = new LabPaths("demo");

  @TempDir Path directory;

  @Test
  void generatesConfigurationThatNodeCanLoad() throws IOException {
    var edge = load("edge1", IntentMode.NONE);
    assertThat(edge.name()).isEqualTo("edge1");
    assertThat(edge.dataDir()).isEqualTo(PATHS.data("edge1"));
    assertThat(edge.dataDir().resolve("charon/charon.vici").toString().length()).isLessThan(108);
    assertThat(edge.cniConfDir()).isEqualTo(PATHS.conflists("edge1"));
    assertThat(AuthoritySettings.of(edge).directories()).isNull();
    assertThat(AuthoritySettings.of(load("cloud1", IntentMode.DIRECTORY)).directories())
        .isEqualTo(
            new AuthorityDirectories(
                PATHS.intent(), PATHS.registrations("cloud1"), PATHS.authority("cloud1")));
    assertThat(AuthoritySettings.of(load("cloud1", IntentMode.KUBERNETES)).directories())
        .extracting(AuthorityDirectories::cluster)
        .isEqualTo(
            new KubernetesSource(
                new KubeApiConnectionConfig(PATHS.kubeconfig()),
                EnumSet.allOf(IntentObjectKind.class),
                0.1));
  }

  private NodeSettings load(String node, IntentMode intent) throws IOException {
    var file = directory.resolve(node + ".conf");
    Files.writeString(file, LabNodeConfigWriter.text(PATHS, node, intent));
    return NodeSettings.load(file);
  }
}

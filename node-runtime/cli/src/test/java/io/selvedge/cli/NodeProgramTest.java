// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.apply.DemoCloudNode;
import io.selvedge.driver.CommandRunner;
import io.selvedge.node.settings.NodeIdentity;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.process.NodeLauncher;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.jar.Attributes;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that systemd and the launcher script start a node with the same class path and JVM
 * options.
 */
class NodeProgramTest {
  private static final String DIST = "selvedge.dist";

  @TempDir private static Path home;
  private static DemoCloudNode demo;
  private static Path dist;

  @TempDir private Path directory;
  private final StringWriter out = new StringWriter();
  private final StringWriter err = new StringWriter();

  @BeforeAll
  static void build() throws IOException {
    demo = DemoCloudNode.create(home.resolve("machine"));
    dist = Files.createDirectory(home.resolve("dist"));
    for (var file : List.of("cloud.jar", "node.jvmoptions", "cloud.jvmoptions")) {
      Files.createFile(dist.resolve(file));
    }
    var manifest = new Manifest();
    manifest.getMainAttributes().put(Attributes.Name.MANIFEST_VERSION, "1.0");
    manifest.getMainAttributes().put(Attributes.Name.MAIN_CLASS, "io.selvedge.AnyMain");
    new JarOutputStream(Files.newOutputStream(dist.resolve("edge.jar")), manifest).close();
    System.setProperty(DIST, dist.toString());
  }

  @AfterAll
  static void clearDistProperty() {
    System.clearProperty(DIST);
  }

  @Test
  void installedCloudNodeUsesCloudJarAndOptions() throws IOException {
    assertThat(installedCommand(demo.config()))
        .isEqualTo(printedCommand(demo.config()))
        .contains("-cp %1$s/edge.jar:%1$s/cloud.jar ".formatted(dist))
        .contains(" @%s/cloud.jvmoptions ".formatted(dist));
  }

  @Test
  void installedEdgeUsesOnlyEdgeJar() throws IOException {
    var config = edgeConfig();
    assertThat(installedCommand(config))
        .isEqualTo(printedCommand(config))
        .contains("-cp %s/edge.jar io.selvedge.AnyMain node ".formatted(dist))
        .doesNotContain("cloud");
  }

  @Test
  void installsNothingWhenJarIsMissing() throws IOException {
    var jar = dist.resolve("cloud.jar");
    Files.delete(jar);
    try {
      assertThat(install(demo.config())).isEqualTo(1);
      assertThat(err.toString()).contains(jar + " is missing");
      assertThat(directory.resolve("etc")).doesNotExist();
    } finally {
      Files.createFile(jar);
    }
  }

  @Test
  void keepsCloudArchiveOnlyOnCloudNode() throws IOException {
    var script =
        Files.writeString(
            directory.resolve("archive"), "#!/bin/sh\necho $1 >>\"${0%/*}/$1.jsa\"\n");
    Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwx------"));
    var launcher = new NodeLauncher(directory);
    launcher.updateCloudArchive(identity(demo.config()), CommandRunner.HOST);
    launcher.updateCloudArchive(identity(demo.config()), CommandRunner.HOST);
    assertThat(directory.resolve("cloud.jsa")).as("recorded once").hasContent("cloud");
    launcher.updateCloudArchive(identity(edgeConfig()), CommandRunner.HOST);
    assertThat(directory.resolve("cloud.jsa")).doesNotExist();
  }

  @Test
  void listsFilesToPurgeUnlessTheyIncludeAnAuthority() throws IOException {
    assertThat(run("node", "uninstall", "--list-files", "--config", demo.config().toString()))
        .isNotZero();
    var config =
        Files.writeString(
            directory.resolve("node.conf"),
            "selvedge.node { name = edge1, data-dir = \"%s/data\", enrollment = \"%1$s/keys\" }"
                .formatted(directory));
    assertThat(run("node", "uninstall", "--list-files", "--config", config.toString())).isZero();
    Files.createDirectory(directory.resolve("data/authority"));
    assertThat(run("node", "uninstall", "--list-files", "--config", config.toString())).isNotZero();
    assertThat(out.toString().lines())
        .containsExactly(directory + "/keys", directory + "/data", config.toString());
  }

  private static NodeIdentity identity(Path config) throws IOException {
    return NodeIdentity.load(NodeSettings.load(config).enrollment());
  }

  private static Path edgeConfig() throws IOException {
    return Files.writeString(
        demo.directory().resolve("edge1.conf"),
        Files.readString(demo.config()).replace("cloud1", "edge1"));
  }

  /** Installs the node and returns the {@code ExecStart} command of its systemd unit. */
  private String installedCommand(Path config) throws IOException {
    assertThat(install(config)).as("%s", err).isZero();
    try (var unit = Files.lines(directory.resolve("etc/systemd/system/selvedge.service"))) {
      return unit.filter(line -> line.startsWith("ExecStart="))
          .map(line -> line.substring("ExecStart=".length()))
          .findFirst()
          .orElseThrow();
    }
  }

  /**
   * Installs the node under a temporary root, in which a symlink provides the demo's directory at
   * its original path.
   */
  private int install(Path config) throws IOException {
    var link = directory.resolve(Path.of("/").relativize(demo.directory()));
    Files.createDirectories(link.getParent());
    Files.createSymbolicLink(link, demo.directory());
    return run("node", "install", "--config", config.toString(), "--root", directory.toString());
  }

  private String printedCommand(Path config) {
    out.getBuffer().setLength(0);
    assertThat(run("node", "--config", config.toString(), "--print")).as("%s", err).isZero();
    return String.join(" ", out.toString().lines().toList());
  }

  private int run(String... args) {
    return Selvedge.commandLine(args)
        .setOut(new PrintWriter(out))
        .setErr(new PrintWriter(err))
        .execute(args);
  }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.process;

import io.selvedge.cli.support.CommandException;
import io.selvedge.driver.CommandRunner;
import io.selvedge.model.NodeRole;
import io.selvedge.node.settings.NodeIdentity;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.jar.Attributes;
import java.util.jar.JarFile;

/**
 * Builds the JVM command line that starts the node agent. The launcher script, systemd and labs all
 * use this command line.
 *
 * @param dist the distribution directory, which contains {@code edge.jar} and the other build
 *     outputs
 */
public record NodeLauncher(Path dist) {
  private static final String EDGE_JAR = "edge.jar";

  /**
   * Returns the distribution that this process runs from. The location is not taken from the
   * classes' code source, because classes from a CDS archive report the directory in which the
   * archive was built.
   */
  public static NodeLauncher current() {
    var configured = System.getProperty("selvedge.dist");
    var jar = Path.of(System.getProperty("java.class.path").split(File.pathSeparator, 2)[0]);
    return new NodeLauncher(
        configured == null ? jar.toAbsolutePath().resolveSibling("") : Path.of(configured));
  }

  /**
   * Returns whether the distribution exists. It may not exist when tests run from class
   * directories.
   */
  public boolean exists() {
    return Files.exists(dist.resolve(EDGE_JAR));
  }

  /**
   * Returns the command line that starts the given node. A cloud node gets a longer class path and
   * a larger heap.
   */
  public List<String> command(NodeIdentity node, Path config) throws IOException {
    boolean cloud = node.grant().roles().contains(NodeRole.CLOUD);
    var command = new ArrayList<String>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.add("@" + file("node.jvmoptions"));
    if (cloud) {
      command.add("@" + file("cloud.jvmoptions"));
    } else if (!node.grant().isEdge()) {
      command.add("-XX:ErgoHeapSizeLimit=8g"); // It stores the records of all nodes.
    }
    var archive = dist.resolve(cloud ? "cloud.jsa" : "node.jsa");
    if (Files.exists(archive)) {
      command.add("-XX:SharedArchiveFile=" + archive);
    }
    command.add("-cp");

    command.add(file(EDGE_JAR) + (cloud ? File.pathSeparator + file("cloud.jar") : ""));
    command.addAll(List.of(mainClass(), "node", "--config", config.toString()));
    return command;
  }

  /**
   * Records the class archive of cloud nodes, which is large, on a cloud node that lacks it, and
   * deletes it on other nodes. If the recording fails, the node merely starts more slowly. A source
   * checkout manages its own archives.
   */
  public void updateCloudArchive(NodeIdentity node, CommandRunner host) throws IOException {
    var archive = dist.resolve("cloud.jsa");
    if (Files.exists(dist.resolve("dev")) || !Files.exists(dist.resolve("archive"))) {
      return;
    }
    if (!node.grant().roles().contains(NodeRole.CLOUD)) {
      Files.deleteIfExists(archive);
    } else if (!Files.exists(archive)) {
      host.attempt(
          "env", "JAVA_HOME=" + System.getProperty("java.home"), dist + "/archive", "cloud");
    }
  }

  private String mainClass() throws IOException {
    try (var jar = new JarFile(file(EDGE_JAR).toFile())) {
      var attributes = jar.getManifest().getMainAttributes();
      return Objects.requireNonNull(attributes.getValue(Attributes.Name.MAIN_CLASS));
    }
  }

  private Path file(String name) {
    var file = dist.resolve(name);
    if (!Files.exists(file)) {
      throw CommandException.failed(
          "%s is missing, and the node cannot start without it: use a complete build, such as the package selvedge"
              .formatted(file));
    }
    return file;
  }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.process;

import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.model.Role;
import io.selvedge.node.settings.Identity;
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
 * What a build starts a node with, whoever starts it: the launcher, systemd or a lab.
 *
 * @param dist the folder of {@code edge.jar} and of what lies beside it
 */
public record NodeProgram(Path dist) {
    private static final String EDGE = "edge.jar";

    /**
     * That of this process. Its classes can not tell where it is: they may come from an archive,
     * which names the folder that it was made in.
     */
    public static NodeProgram own() {
        var told = System.getProperty("selvedge.dist");
        var jar = Path.of(System.getProperty("java.class.path").split(File.pathSeparator, 2)[0]);
        return new NodeProgram(
                told == null ? jar.toAbsolutePath().resolveSibling("") : Path.of(told));
    }

    /** Whether there is one: tests may run from folders of classes. */
    public boolean isThere() {
        return Files.exists(dist.resolve(EDGE));
    }

    /** Starts a node: a cloud node has more on its class path, and more room. */
    public List<String> command(Identity node, Path config) throws IOException {
        boolean cloud = node.grant().roles().contains(Role.CLOUD);
        var command = new ArrayList<String>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.add("@" + file("node.jvmoptions"));
        if (cloud) {
            command.add("@" + file("cloud.jvmoptions"));
        } else if (!node.grant().isEdge()) {
            command.add("-Xmx256m"); // A cloud agent holds the records of all nodes.
        }
        var archive = dist.resolve(cloud ? "cloud.jsa" : "node.jsa");
        if (Files.exists(archive)) {
            command.add("-XX:SharedArchiveFile=" + archive);
        }
        command.add("-cp");

        command.add(file(EDGE) + (cloud ? File.pathSeparator + file("cloud.jar") : ""));
        command.addAll(List.of(mainClass(), "node", "--config", config.toString()));
        return command;
    }

    private String mainClass() throws IOException {
        try (var jar = new JarFile(file(EDGE).toFile())) {
            var attributes = jar.getManifest().getMainAttributes();
            return Objects.requireNonNull(attributes.getValue(Attributes.Name.MAIN_CLASS));
        }
    }

    private Path file(String name) {
        var file = dist.resolve(name);
        if (!Files.exists(file)) {
            throw new CommandException(
                    ExitCode.FAILED,
                    "%s is missing, and this node does not start without it: do the same with a whole build"
                            .formatted(file));
        }
        return file;
    }
}

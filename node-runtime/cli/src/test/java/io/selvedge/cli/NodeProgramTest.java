// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.apply.DemoPlace;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.jar.Attributes;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that systemd and the launcher script start a node with the same class path and JVM options.
 */
class NodeProgramTest {
    private static final String DIST = "selvedge.dist";

    @TempDir private static Path home;
    private static DemoPlace demo;
    private static Path dist;

    @TempDir private Path folder;
    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();

    @BeforeAll
    static void build() throws IOException {
        demo = DemoPlace.make(home.resolve("machine"));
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
    static void forget() {
        System.clearProperty(DIST);
    }

    @Test
    void anInstalledCloudNodeHasTheAuthority() throws IOException {
        assertThat(installed(demo.config()))
                .isEqualTo(printed(demo.config()))
                .contains("-cp %1$s/edge.jar:%1$s/cloud.jar ".formatted(dist))
                .contains(" @%s/cloud.jvmoptions ".formatted(dist));
    }

    @Test
    void anInstalledEdgeHasNone() throws IOException {
        var config = demo.folder().resolve("edge1.conf");
        Files.writeString(config, Files.readString(demo.config()).replace("cloud1", "edge1"));
        assertThat(installed(config))
                .isEqualTo(printed(config))
                .contains("-cp %s/edge.jar io.selvedge.AnyMain node ".formatted(dist))
                .doesNotContain("cloud");
    }

    @Test
    void nothingIsInstalledThatWouldNotStart() throws IOException {
        var jar = dist.resolve("cloud.jar");
        Files.delete(jar);
        try {
            assertThat(install(demo.config())).isEqualTo(1);
            assertThat(err.toString()).contains(jar + " is missing");
            assertThat(folder.resolve("etc")).doesNotExist();
        } finally {
            Files.createFile(jar);
        }
    }

    /**
     * Runs the launcher in a checkout in which a shell script replaces the {@code java} binary.
     */
    @Test
    void theLauncherStartsWhatIsPrinted() throws IOException, InterruptedException {
        var launcher = folder.resolve("selvedge");
        Files.copy(Path.of("../../selvedge"), launcher);
        Files.createDirectories(folder.resolve("target/dist"));
        Files.createFile(folder.resolve("target/dist/stamp"));
        Files.createDirectories(folder.resolve("jdk/lib/server"));
        Files.createFile(folder.resolve("jdk/lib/server/libjvm.so"));
        Files.writeString(folder.resolve("jdk/release"), "JAVA_VERSION=\"25\"\n");
        script("jdk/bin/javac", "");
        script("jdk/bin/java", "case \"$*\" in *--print) printf 'echo\\nas\\nprinted\\n';; esac");
        script("bin/dpkg-query", "echo installed");

        var builder =
                new ProcessBuilder(
                        "bash", launcher.toString(), "node", "--config", "/etc/selvedge/node.conf");
        builder.environment().put("JAVA_HOME", folder.resolve("jdk").toString());
        builder.environment()
                .merge("PATH", folder.resolve("bin") + ":", (path, ours) -> ours + path);
        var process = builder.redirectError(folder.resolve("err").toFile()).start();
        var said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as(Files.readString(folder.resolve("err"))).isZero();
        assertThat(said).isEqualTo("as printed\n");
    }

    private void script(String name, String does) throws IOException {
        var file = folder.resolve(name);
        Files.createDirectories(file.getParent());
        Files.writeString(file, "#!/bin/sh\n" + does + "\n");
        assertThat(file.toFile().setExecutable(true)).isTrue();
    }

    /**
     * Installs the node and returns the {@code ExecStart} command of its systemd unit.
     */
    private String installed(Path config) throws IOException {
        assertThat(install(config)).as("%s", err).isZero();
        try (var unit = Files.lines(folder.resolve("etc/systemd/system/selvedge.service"))) {
            return unit.filter(line -> line.startsWith("ExecStart="))
                    .map(line -> line.substring("ExecStart=".length()))
                    .findFirst()
                    .orElseThrow();
        }
    }

    /**
     * Installs the node under a temporary root, in which a symlink provides the demo's directory at its original path.
     */
    private int install(Path config) throws IOException {
        var machine = folder.resolve(Path.of("/").relativize(demo.folder()));
        Files.createDirectories(machine.getParent());
        Files.createSymbolicLink(machine, demo.folder());
        return run("node", "install", "--config", config.toString(), "--root", folder.toString());
    }

    private String printed(Path config) {
        out.getBuffer().setLength(0);
        assertThat(run("node", "--config", config.toString(), "--print")).as("%s", err).isZero();
        return String.join(" ", out.toString().lines().toList());
    }

    private int run(String... args) {
        return Selvedge.commandLine()
                .setOut(new PrintWriter(out))
                .setErr(new PrintWriter(err))
                .execute(args);
    }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.sim.Simulation;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.RecordComponent;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.jar.JarFile;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that the classes in the distribution, which the build rewrites for faster startup, behave
 * like the compiled originals.
 */
@Tag("packaging")
class StagedJarsIT {
    private static final Path DIST = Path.of(System.getProperty("selvedge.dist"));
    private static final Map<Class<?>, List<?>> SAMPLES =
            Map.of(
                    String.class,
                    List.of("a", "b"),
                    int.class,
                    List.of(1_000, 2),
                    long.class,
                    List.of(1L << 40, 2L),
                    boolean.class,
                    List.of(true, false),
                    double.class,
                    List.of(0.0, -0.0),
                    Duration.class,
                    List.of(Duration.ofSeconds(1), Duration.ofSeconds(2)),
                    Path.class,
                    List.of(Path.of("a"), Path.of("b")));

    @Test
    void recordMethodsBehaveAsInCompiledClasses() throws Exception {
        int records = 0;
        try (var staged = staged()) {
            for (var name : selvedgeClassNames()) {
                var type = staged.loadClass(name);
                assertThat(type.getDeclaredMethods()).as("verified").isNotNull();
                if (type.isRecord()
                        && Stream.of(type.getRecordComponents())
                                .allMatch(each -> SAMPLES.containsKey(each.getType()))) {
                    var results = behaviour(type);
                    assertThat(results).as(name).isEqualTo(behaviour(Class.forName(name)));
                    records += results.isEmpty() ? 0 : 1;
                }
            }
        }
        assertThat(records).isGreaterThan(100);
    }

    @Test
    void simulationHasSameOutcomeAsWithCompiledClasses() throws Exception {
        try (var staged = staged()) {
            var outcome =
                    staged.loadClass(Simulation.class.getName())
                            .getMethod("of", long.class)
                            .invoke(null, 7L);
            assertThat(outcome.toString())
                    .startsWith("Passed")
                    .isEqualTo(Simulation.of(7).toString());
        }
    }

    /**
     * Returns the results of {@code toString}, {@code hashCode} and {@code equals} for two equal
     * instances of a record, and for one more instance per differing component.
     */
    private static List<Object> behaviour(Class<?> type) throws ReflectiveOperationException {
        var results = new ArrayList<Object>();
        try {
            var reference = sample(type, -1);
            for (int differing = -1; differing < type.getRecordComponents().length; differing++) {
                var other = sample(type, differing);
                results.addAll(
                        List.of(
                                other.toString(),
                                other.hashCode(),
                                reference.equals(other),
                                other.equals("")));
            }
        } catch (InvocationTargetException rejected) {
            return results;
        }
        return results;
    }

    private static Object sample(Class<?> type, int differing) throws ReflectiveOperationException {
        var parts =
                Stream.of(type.getRecordComponents())
                        .map(RecordComponent::getType)
                        .toArray(Class<?>[]::new);
        var constructor = type.getDeclaredConstructor(parts);
        constructor.setAccessible(true);
        return constructor.newInstance(
                IntStream.range(0, parts.length)
                        .mapToObj(i ->
                                Objects.requireNonNull(SAMPLES.get(parts[i]))
                                        .get(i == differing ? 1 : 0))
                        .toArray());
    }

    private static URLClassLoader staged() throws IOException {
        return new URLClassLoader(
                new URL[] {
                    DIST.resolve("selvedge.jar").toUri().toURL(),
                    DIST.resolve("dev/devtools.jar").toUri().toURL()
                },
                ClassLoader.getPlatformClassLoader());
    }

    private static List<String> selvedgeClassNames() throws IOException {
        var names = new ArrayList<String>();
        try (var jars = Files.newDirectoryStream(DIST.resolve("lib"))) {
            for (var jar : jars) {
                try (var file = new JarFile(jar.toFile())) {
                    file.stream()
                            .map(ZipEntry::getName)
                            .filter(name -> name.matches("io/selvedge/.*\\.class"))
                            .forEach(name ->
                                    names.add(name.replace(".class", "").replace('/', '.')));
                }
            }
        }
        return names;
    }
}

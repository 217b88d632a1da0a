// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.fuzz;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;

/**
 * Has Jazzer search, door by door, for inputs that are neither taken nor refused: it keeps what
 * leads to code that nothing led to before, and goes on from there. Run by {@code ./selvedge fuzz
 * [SECONDS [DOOR]]}, so many seconds for each; ends with 1 when a door broke.
 */
public final class Fuzzing {
    private static final Path KEPT = Path.of("src/test/resources/io/selvedge/fuzz");
    private static final Path FOUND = Path.of("target/fuzz");

    private static Door door = Door.RECORD;

    private Fuzzing() {}

    /** What Jazzer calls first, in a process of its own. */
    public static void fuzzerInitialize(String[] arguments) {
        door = Door.valueOf(arguments[0]);
        door.take(new byte[0]); // Its fixtures are made before the time counts.
    }

    /** What Jazzer calls with each input. */
    public static void fuzzerTestOneInput(byte[] input) {
        door.take(input);
    }

    /** The inputs that are kept for a door. */
    static List<byte[]> kept(Door door) throws IOException {
        var inputs = new ArrayList<byte[]>();
        try (var files = Files.list(folder(door))) {
            for (var file : files.sorted().toList()) {
                inputs.add(Files.readAllBytes(file));
            }
        }
        return inputs;
    }

    private static Path folder(Door door) {
        return KEPT.resolve(door.name().toLowerCase(Locale.ROOT));
    }

    public static void main(String[] arguments) throws IOException, InterruptedException {
        var wanted = Pattern.compile(arguments[1], Pattern.CASE_INSENSITIVE);
        var broken = new ArrayList<Door>();
        for (var each : Door.values()) {
            if (wanted.matcher(each.name()).matches()
                    && jazzer(each, arguments[0]).inheritIO().start().waitFor() != 0) {
                broken.add(each);
            }
        }
        System.out.printf("broken doors: %s; what was found is in %s%n", broken, FOUND);
        System.exit(broken.isEmpty() ? 0 : 1);
    }

    private static ProcessBuilder jazzer(Door door, String seconds) throws IOException {
        return jazzer(Fuzzing.class, door.name(), folder(door), seconds, 0);
    }

    /** Ends with 0 when the target held; a seed of 0 is a new one each time. */
    static ProcessBuilder jazzer(
            Class<?> target, String name, Path corpus, String seconds, int seed)
            throws IOException {
        var found = Files.createDirectories(FOUND.resolve(name.toLowerCase(Locale.ROOT)));
        var command =
                List.of(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:+EnableDynamicAgentLoading",
                        "-Xmx1g",
                        "-XX:+UseSerialGC",
                        "-Xshare:off",
                        "-XX:TieredStopAtLevel=1",
                        "--enable-native-access=ALL-UNNAMED",
                        "--sun-misc-unsafe-memory-access=allow",
                        "-cp",
                        System.getProperty("java.class.path"),
                        "com.code_intelligence.jazzer.Jazzer",
                        "--target_class=" + target.getName(),
                        "--target_args=" + name,
                        "--instrumentation_includes=io.selvedge.**",
                        "--reproducer_path=" + FOUND,
                        "-artifact_prefix=" + found + "-",
                        "-max_total_time=" + seconds,
                        "-print_final_stats=1",
                        "-seed=" + seed,
                        found.toString(),
                        corpus.toString());
        return new ProcessBuilder(command);
    }
}

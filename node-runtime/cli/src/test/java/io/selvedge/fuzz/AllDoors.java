// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.fuzz;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/**
 * Combines all fuzz targets into one Jazzer target, because starting Jazzer takes longer than a short search. The first byte of an input selects the fuzz target that receives the remaining bytes.
 */
public final class AllDoors {
    private static final List<Door> DOORS = List.of(Door.values());
    private static final Map<Door, Integer> TRIED = new EnumMap<>(Door.class);

    private AllDoors() {}

    /**
     * Creates the fixtures before the timed search starts.
     */
    public static void fuzzerInitialize() {
        DOORS.forEach(door -> door.take(new byte[0]));
    }

    public static void fuzzerTestOneInput(byte[] input) {
        if (input.length > 0) {
            var door = DOORS.get(Byte.toUnsignedInt(input[0]) % DOORS.size());
            TRIED.merge(door, 1, Integer::sum);
            door.take(Arrays.copyOfRange(input, 1, input.length));
        }
    }

    @SuppressWarnings("SystemOut")
    public static void fuzzerTearDown() {
        TRIED.forEach((door, inputs) -> System.out.printf("tried %s %d%n", door, inputs));
    }

    /**
     * Writes the corpus of every fuzz target to a directory, prefixing each input with its selector byte.
     */
    static Path corpus(Path folder) throws IOException {
        Files.createDirectories(folder);
        int number = 0;
        for (var door : DOORS) {
            for (var kept : Fuzzing.kept(door)) {
                var input =
                        ByteBuffer.allocate(1 + kept.length)
                                .put((byte) DOORS.indexOf(door))
                                .put(kept);
                Files.write(folder.resolve(door + "-" + number++), input.array());
            }
        }
        return folder;
    }
}

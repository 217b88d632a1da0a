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
 * Every door as one target of Jazzer, whose start takes longer than a short search: the first byte
 * of an input says which door gets the others.
 */
public final class AllDoors {
    private static final List<Door> DOORS = List.of(Door.values());
    private static final Map<Door, Integer> TRIED = new EnumMap<>(Door.class);

    private AllDoors() {}

    /** Makes the fixtures, before the time counts. */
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

    /** Fills a folder with what is kept for each door. */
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

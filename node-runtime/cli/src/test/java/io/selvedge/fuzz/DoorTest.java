// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.fuzz;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.pki.RecordKeys;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Plays the kept inputs of every door, and others near them. */
class DoorTest {
    private static final int NEAR = 20;

    @ParameterizedTest
    @EnumSource(Door.class)
    void whateverComesIsTakenOrRefused(Door door) throws IOException {
        var kept = kept(door);
        assertThat(kept).isNotEmpty();
        var random = new Random(1);
        for (var input : kept) {
            take(door, input);
            for (int i = 0; i < NEAR; i++) {
                take(door, near(input, kept.get(random.nextInt(kept.size())), random));
            }
        }
    }

    private static List<byte[]> kept(Door door) throws IOException {
        var inputs = new ArrayList<>(Fuzzing.kept(door));
        if (door == Door.RECORD_KEY) {
            // The tree keeps no key, not even one that opens nothing.
            inputs.add(RecordKeys.generate(new SecureRandom()).toPem().getBytes(UTF_8));
        }
        return inputs;
    }

    /** The beginning of one and the end of another, with a byte of its own where they meet. */
    private static byte[] near(byte[] one, byte[] other, Random random) {
        int from = random.nextInt(one.length + 1);
        int to = random.nextInt(other.length + 1);
        var joined = new byte[from + 1 + other.length - to];
        System.arraycopy(one, 0, joined, 0, from);
        joined[from] = (byte) random.nextInt();
        System.arraycopy(other, to, joined, from + 1, other.length - to);
        return joined;
    }

    private static void take(Door door, byte[] input) {
        try {
            door.take(input);
        } catch (RuntimeException | Error fault) {
            throw new AssertionError(door + " broke by " + HexFormat.of().formatHex(input), fault);
        }
    }
}

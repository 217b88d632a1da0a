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

/**
 * Runs every fuzz target on its stored corpus and on mutations of that corpus.
 */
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
            // Generate the key, because the repository must not contain private keys, even unused
            // ones.
            inputs.add(RecordKeys.generate(new SecureRandom()).toPem().getBytes(UTF_8));
        }
        return inputs;
    }

    /**
     * Splices a prefix of one input and a suffix of another, with a random byte between them.
     */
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
            throw new AssertionError(door + " failed on input " + HexFormat.of().formatHex(input), fault);
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.fuzz;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.pki.RecordKeyPair;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs every fuzz target on its stored corpus and on mutations of that corpus. */
class FuzzTargetTest {
  private static final int MUTATIONS_PER_INPUT = 20;

  @ParameterizedTest
  @EnumSource(FuzzTarget.class)
  void acceptsOrRejectsCorpusAndMutatedInputs(FuzzTarget target) throws IOException {
    var corpus = corpus(target);
    assertThat(corpus).isNotEmpty();
    var random = new Random(1);
    for (var input : corpus) {
      run(target, input);
      for (int i = 0; i < MUTATIONS_PER_INPUT; i++) {
        run(target, splice(input, corpus.get(random.nextInt(corpus.size())), random));
      }
    }
  }

  private static List<byte[]> corpus(FuzzTarget target) throws IOException {
    var inputs = new ArrayList<>(Fuzzing.corpusInputs(target));
    if (target == FuzzTarget.RECORD_KEY) {
      // Generate the key, because the repository must not contain private keys, even unused
      // ones.
      inputs.add(RecordKeyPair.generate(new SecureRandom()).toPem().getBytes(UTF_8));
    }
    return inputs;
  }

  /** Splices a prefix of one input and a suffix of another, with a random byte between them. */
  private static byte[] splice(byte[] first, byte[] second, Random random) {
    int from = random.nextInt(first.length + 1);
    int to = random.nextInt(second.length + 1);
    var joined = new byte[from + 1 + second.length - to];
    System.arraycopy(first, 0, joined, 0, from);
    joined[from] = (byte) random.nextInt();
    System.arraycopy(second, to, joined, from + 1, second.length - to);
    return joined;
  }

  private static void run(FuzzTarget target, byte[] input) {
    try {
      target.run(input);
    } catch (RuntimeException | Error fault) {
      throw new AssertionError(
          target + " failed on input " + HexFormat.of().formatHex(input), fault);
    }
  }
}

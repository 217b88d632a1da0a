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
 * Combines all fuzz targets into one Jazzer target, because starting Jazzer takes longer than a
 * short search. The first byte of an input selects the fuzz target that receives the remaining
 * bytes.
 */
public final class AllFuzzTargets {
  private static final List<FuzzTarget> TARGETS = List.of(FuzzTarget.values());
  private static final Map<FuzzTarget, Integer> INPUT_COUNTS = new EnumMap<>(FuzzTarget.class);

  private AllFuzzTargets() {}

  /** Creates the fixtures before the timed search starts. */
  public static void fuzzerInitialize() {
    TARGETS.forEach(target -> target.run(new byte[0]));
  }

  public static void fuzzerTestOneInput(byte[] input) {
    if (input.length > 0) {
      var target = TARGETS.get(Byte.toUnsignedInt(input[0]) % TARGETS.size());
      INPUT_COUNTS.merge(target, 1, Integer::sum);
      target.run(Arrays.copyOfRange(input, 1, input.length));
    }
  }

  @SuppressWarnings("SystemOut")
  public static void fuzzerTearDown() {
    INPUT_COUNTS.forEach((target, inputs) -> System.out.printf("tried %s %d%n", target, inputs));
  }

  /**
   * Writes the corpus of every fuzz target to a directory, prefixing each input with its selector
   * byte.
   */
  static Path corpus(Path directory) throws IOException {
    Files.createDirectories(directory);
    int number = 0;
    for (var target : TARGETS) {
      for (var corpusInput : Fuzzing.corpusInputs(target)) {
        var input =
            ByteBuffer.allocate(1 + corpusInput.length)
                .put((byte) TARGETS.indexOf(target))
                .put(corpusInput);
        Files.write(directory.resolve(target + "-" + number++), input.array());
      }
    }
    return directory;
  }
}

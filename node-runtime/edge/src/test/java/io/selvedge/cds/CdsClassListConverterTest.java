// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cds;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.constantpool.InvokeDynamicEntry;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class CdsClassListConverterTest {
  private static final String SAMPLE = Sample.class.getName().replace('.', '/');

  interface Sample {
    Function<String, String> USED = String::strip;
    Predicate<String> UNUSED = String::isBlank;
  }

  @Test
  void linksOnlyTheRecordedLambdas() throws IOException {
    var lines = CdsClassListConverter.resolve(List.of(SAMPLE + " strip removedLambda"));

    assertThat(lines).hasSize(2).startsWith(SAMPLE);
    assertThat(lines.getLast()).startsWith("@cp " + SAMPLE + " ");
    try (var file =
        Objects.requireNonNull(ClassLoader.getSystemResourceAsStream(SAMPLE + ".class"))) {
      var pool = ClassFile.of().parse(file.readAllBytes()).constantPool();
      assertThat(
              Stream.of(lines.getLast().split(" "))
                  .skip(2)
                  .map(index -> pool.entryByIndex(Integer.parseInt(index)))
                  .filter(InvokeDynamicEntry.class::isInstance)
                  .map(call -> ((InvokeDynamicEntry) call).name().stringValue()))
          .containsExactly("apply");
    }
  }

  @Test
  void omitsClassesThatNoLongerExist() throws IOException {
    assertThat(
            CdsClassListConverter.resolve(List.of("# comment", "io/selvedge/Removed lambda$run$0")))
        .containsExactly("# comment");
  }
}

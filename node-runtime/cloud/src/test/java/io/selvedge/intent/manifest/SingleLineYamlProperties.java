// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.manifest;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;

class SingleLineYamlProperties {
    @Property(tries = 2_000)
    void writesTheSameTextAsTheLibrary(
            @ForAll("strings") String key, @ForAll("strings") String text) {
        var value = Map.of(key, List.of(text, -1, true, List.of(), Map.of(), Map.of("name", text)));

        assertThat(SingleLineYaml.of(value)).isEqualTo(SingleLineYaml.fromLibrary(value));
    }

    @Example
    void writesTypicalObjectWithoutTheLibrary() {
        var value =
                List.of("discovery.k8s.io/v1", "10.244.0.0/28", "till-1", "", Map.of("port", 80));

        assertThat(SingleLineYaml.direct(value)).isEqualTo(SingleLineYaml.fromLibrary(value));
    }

    @Provide
    Arbitrary<String> strings() {
        return Arbitraries.oneOf(
                Arbitraries.of(
                        "true",
                        "True",
                        "TRUE",
                        "false",
                        "null",
                        "Null",
                        "NULL",
                        "no",
                        "y",
                        "NaN",
                        "inf",
                        ".inf",
                        "1e3",
                        "0x1f",
                        "0o7",
                        "1.5",
                        "1.2.3",
                        "2001-01-01"),
                Arbitraries.strings().withChars("01e.-/_").ofMaxLength(6),
                Arbitraries.strings().withChars("aZ9.-/_:, #'é").ofMaxLength(4),
                Arbitraries.strings().withChars("a").ofMinLength(90).ofMaxLength(140));
    }
}

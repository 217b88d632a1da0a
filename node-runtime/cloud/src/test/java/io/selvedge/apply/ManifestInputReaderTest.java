// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.apply;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.selvedge.intent.directory.DirectorySnapshot;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ManifestInputReaderTest {
    private DirectorySnapshot.Complete snapshot = ManifestInputReader.EMPTY;

    @Test
    void pipedManifestsNeverOverwriteOtherObjects() throws IOException {
        assertThat(pipe("a")).isEqualTo("stdin.yaml");
        assertThat(pipe("a", "b")).isEqualTo("stdin.yaml");
        assertThat(pipe("c")).isEqualTo("stdin-2.yaml");
        assertThat(pipe("c", "d")).isEqualTo("stdin-2.yaml");
    }

    @Test
    void rejectsEmptyStandardInput() {
        assertThatThrownBy(this::pipe)
                .hasMessageContaining("standard input is empty or not valid UTF-8");
    }

    /**
     * Pipes in Node manifests with the given names, and returns the name of the file that stores
     * them.
     */
    private String pipe(String... nodes) throws IOException {
        var text =
                Stream.of(nodes)
                        .map("{ apiVersion: v1, kind: Node, metadata: { name: %s } }"::formatted)
                        .collect(Collectors.joining("\n---\n"));
        var change =
                ManifestInputReader.piped(new ByteArrayInputStream(text.getBytes(UTF_8)), snapshot);
        snapshot = (DirectorySnapshot.Complete) change.preview(snapshot);
        return change.put().firstKey();
    }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.backup;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

class BackupReaderTest {
    @Test
    void rejectsOutOfRangeNumberAsCorrupt() {
        var text = new ByteArrayInputStream("[1E99999999999]\n".getBytes(StandardCharsets.UTF_8));

        assertThatThrownBy(() -> new BackupReader("backup", text))
                .isInstanceOf(BackupException.class)
                .hasMessageContaining("corrupt at line 1");
    }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ipsec;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;

/**
 * Runs where the kernel has ESP; elsewhere the launcher names it, and the lane that has such a
 * kernel.
 */
@EnabledIf("runsOrSaysNot")
@Tag("kernel")
class KernelIpsecIT extends CharonContract {
    /** Tests run in the folder of their module. */
    private static final Path NOT_HERE = Path.of("../../target/not-here");

    static boolean runsOrSaysNot() throws IOException {
        if (isPossible()) {
            return true;
        }
        Files.writeString(
                NOT_HERE,
                "KernelIpsecIT: this kernel has no ESP; multi-jvm-tests/kernel-esp.sh runs it in an emulator\n",
                StandardOpenOption.CREATE,
                StandardOpenOption.APPEND);
        return false;
    }

    /** Asked in another way than the product does. */
    static boolean isPossible() throws IOException {
        try (var scratch = CharonNamespace.create("scratch")) {
            return scratch.exec(
                            "ip link add x type xfrm if_id 1 && ip xfrm state add src 192.0.2.1 dst 192.0.2.2 proto esp spi 1 enc cipher_null '' && echo possible; true",
                            "sh")
                    .contains("possible");
        }
    }

    @Override
    Esp esp() {
        return Esp.KERNEL;
    }

    @Test
    void n12_whatAKilledDaemonLeftGoesAndWhatIsAnothersStays() throws IOException {
        leftNamespace.ip(
                "xfrm", "policy", "add", "dst", "198.51.100.0/24", "dir", "out", "if_id", "7");
        connect();
        killLeftDaemon();
        assertThat(leftNamespace.ip("xfrm", "state", "list")).contains("10.9.0.2");

        leftCharon.ensureRunning();

        assertThat(leftNamespace.ip("xfrm", "state", "list")).doesNotContain("10.9.0.2");
        assertThat(leftNamespace.ip("xfrm", "policy", "list", "nosock"))
                .contains("198.51.100.0/24")
                .doesNotContain("10.50.");
        leftCharon.stop();
        assertThat(leftNamespace.ip("xfrm", "state", "list")).isBlank();
        assertThat(leftNamespace.ip("link", "show")).doesNotContain("ipsec0");
    }

    @Test
    void n12_aDeviceThatWasDeletedComesBack() throws IOException {
        leftNamespace.ip("link", "delete", "ipsec0");

        assertThat(leftCharon.ensureRunning()).isTrue();
        assertThat(leftNamespace.ip("-d", "link", "show", "ipsec0")).contains("xfrm", "UP");
    }

    @Test
    void n12_aDaemonWhoseTunnelsWereFlushedIsReplaced() throws IOException {
        for (var what : List.of("state", "policy")) {
            assertThat(left().observe()).isEmpty();
            apply(left(), LEFT_KEY.publicKey(), leftToRight());
            leftNamespace.ip("xfrm", what, "flush");
        }
        assertThat(left().observe()).isEmpty();
    }
}

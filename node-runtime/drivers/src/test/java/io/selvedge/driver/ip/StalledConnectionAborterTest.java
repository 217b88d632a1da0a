// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ip;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.driver.CommandRunner;
import io.selvedge.model.IpAddress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StalledConnectionAborterTest {
  /** With the ss(8) of Debian 13, each line ends in two fields that look like addresses. */
  @Test
  void doesNotTakeTheEndOfALineForTheNextPeer(@TempDir Path directory) throws IOException {
    var sockets =
        Files.writeString(
            directory.resolve("sockets"),
            """
            0  0  192.0.2.1:2551  192.0.2.2:40001 cubic lastrcv:9000 snd_wnd:65536 rcv_wnd:65536
            0  0  192.0.2.1:2551  192.0.2.3:40002 cubic lastrcv:9000 snd_wnd:65536 rcv_wnd:65536
            0  0  192.0.2.1:2551  192.0.2.4:40003 cubic lastrcv:10 snd_wnd:65536 rcv_wnd:65536
            """);
    var killed = directory.resolve("killed");
    var ss =
        "if [ \"$3\" = --kill ]; then echo \"$4\" >%s; else cat %s; fi".formatted(killed, sockets);

    new StalledConnectionAborter(new CommandRunner(List.of("sh", "-c", ss, "sh")), 2551)
        .abortIdleInbound(IpAddress.parse("192.0.2.1"), Duration.ofSeconds(5));

    assertThat(killed)
        .hasContent("src [192.0.2.1]:2551 and ( dst 192.0.2.2:40001 or dst 192.0.2.3:40002 )");
  }
}

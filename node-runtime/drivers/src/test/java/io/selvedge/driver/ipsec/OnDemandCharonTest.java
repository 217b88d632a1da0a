// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ipsec;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.driver.IpsecBackend;
import io.selvedge.model.Bytes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a node without direct tunnels, with a script in place of ip(8). */
class OnDemandCharonTest {
  /** Logs each command with its input, and lists one SA and the XFRM interface of the daemon. */
  private static final String IP =
      """
      echo "$*" >>"$0"
      case "$*" in
        *'state list'*) echo 'src 192.0.2.1 dst 192.0.2.2 proto esp spi 0x7 if_id 0x5e1e00dc' ;;
        *'link show'*) echo '9: ipsec0@NONE: xfrm if_id 0x5e1e00dc' ;;
        *-batch*) cat >>"$0" ;;
      esac
      """;

  @TempDir private Path directory;

  @Test
  void removesKernelStateOfKilledDaemonOnce() throws IOException {
    Files.writeString(
        settings().configuration(),
        settings().renderConfig(new ActiveEspBackend(EspBackend.KERNEL, null)));
    var client = newClient();

    assertThat(client.observe()).isEmpty();
    assertThat(client.observe()).isEmpty();

    assertThat(log())
        .content()
        .containsOnlyOnce("xfrm state delete src 192.0.2.1 dst 192.0.2.2 proto esp spi 0x7")
        .containsOnlyOnce("link delete ipsec0");
  }

  @Test
  void startsNoProgramIfDaemonHasNeverRun() throws IOException {
    assertThat(newClient().observe()).isEmpty();
    assertThat(log()).doesNotExist();
  }

  private Path log() {
    return directory.resolve("commands");
  }

  private CharonSettings settings() {
    return new CharonSettings(
        directory, Path.of("/no/charon"), List.of("sh", "-c", IP, log().toString()));
  }

  private IpsecBackend newClient() {
    var key = new LocalIkeKeyPair(CharonSettingsTest.KEY, Bytes.ofHex("cafe"));
    return new OnDemandCharon(new CharonSupervisor(settings(), EspBackend.KERNEL), key).newClient();
  }
}

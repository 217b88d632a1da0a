// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.install;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.driver.ip.ConntrackUsage;
import io.selvedge.driver.testing.NetworkNamespace;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("kernel")
class SysctlBackupNetnsIT {
  private static final String TIMEOUT = "net.netfilter.nf_conntrack_tcp_timeout_";

  @Test
  void restoresConntrackSettingsUnlessAdministratorChangedThem(@TempDir Path data)
      throws IOException {
    try (var node = NetworkNamespace.create("sysctls")) {
      var backup = new SysctlBackup(data);
      node.exec("sysctl -qw %sestablished=600 %1$sclose_wait=60".formatted(TIMEOUT));
      node.commands()
          .call(() -> {
            backup.save();
            ConntrackUsage.tune();
            node.exec("sysctl -qw %sclose_wait=7200".formatted(TIMEOUT));
            assertThat(node.exec("sysctl -n %sestablished".formatted(TIMEOUT))).contains("86400");
            backup.restore();
            return true;
          });
      assertThat(node.exec("sysctl -n %sestablished %1$sclose_wait".formatted(TIMEOUT)).lines())
          .containsExactly("600", "7200");
    }
  }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.security.cert.CertificateException;
import org.junit.jupiter.api.Test;

class KubeApiConnectionConfigTest {
  @Test
  void distinguishesAnotherServerNameFromAnotherCa() {
    assertThat(describe("No subject alternative DNS name matching api.example found."))
        .endsWith("tls-server-name is not supported");
    assertThat(describe("PKIX path building failed")).contains("check the CA");
  }

  private static String describe(String message) {
    return KubeApiConnectionConfig.describe(new CertificateException(message));
  }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.intent.IntentObjectKind;
import io.selvedge.kube.model.ManagedResourceKind;
import org.junit.jupiter.api.Test;

class KubeApiClientTest {
  @Test
  void buildsPathsForCoreGroupedAndNamespacedKinds() {
    assertThat(KubeApiClient.path(IntentObjectKind.SERVICE)).isEqualTo("/api/v1/services");
    assertThat(KubeApiClient.path(IntentObjectKind.COMMUNITY))
        .isEqualTo("/apis/fabedge.io/v1alpha1/communities");
    assertThat(KubeApiClient.path(ManagedResourceKind.DAEMON_SET))
        .isEqualTo("/apis/apps/v1/namespaces/selvedge/daemonsets");
    assertThat(KubeApiClient.path(ManagedResourceKind.IP_POOL))
        .isEqualTo("/apis/crd.projectcalico.org/v1/ippools");
  }
}

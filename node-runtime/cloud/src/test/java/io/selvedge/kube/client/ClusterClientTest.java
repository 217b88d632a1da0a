// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.intent.IntentKind;
import io.selvedge.kube.model.ManagedKind;
import org.junit.jupiter.api.Test;

class ClusterClientTest {
    @Test
    void buildsPathsForCoreGroupedAndNamespacedKinds() {
        assertThat(ClusterClient.path(IntentKind.SERVICE)).isEqualTo("/api/v1/services");
        assertThat(ClusterClient.path(IntentKind.COMMUNITY))
                .isEqualTo("/apis/fabedge.io/v1alpha1/communities");
        assertThat(ClusterClient.path(ManagedKind.DAEMON_SET))
                .isEqualTo("/apis/apps/v1/namespaces/selvedge/daemonsets");
        assertThat(ClusterClient.path(ManagedKind.IP_POOL))
                .isEqualTo("/apis/crd.projectcalico.org/v1/ippools");
    }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.model;

import java.util.Map;

/**
 * The information that agents need to join the fabric.
 *
 * @param root the fabric's root public key, in hexadecimal
 * @param joinEndpoint the join endpoint for agents that have a service account token; empty if
 *     automatic joining is disabled
 * @param audience the audience for which such a token must be issued
 * @param invitations the invitations for nodes that have neither a token nor keys, by node name
 */
public record JoinConfig(
        String root, String joinEndpoint, String audience, Map<String, String> invitations) {
    @Override
    public String toString() {
        return "JoinConfig" + invitations.keySet();
    }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.model;

import java.util.Map;

/**
 * By what agents join.
 *
 * @param root the fabric's public key, in hexadecimal
 * @param entrance for those that have a token; empty where nobody is let in
 * @param audience that such a token is made for
 * @param invitations by node, for those that have neither a token nor keys
 */
public record JoinConfig(
        String root, String entrance, String audience, Map<String, String> invitations) {
    @Override
    public String toString() {
        return "Welcome" + invitations.keySet();
    }
}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.model;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The information that agents need to join the fabric.
 *
 * @param root the fabric's root public key, in hexadecimal
 * @param joinEndpoint the join endpoint for agents that have a service account token; empty if
 *     automatic joining is disabled
 * @param audience the audience for which such a token must be issued
 * @param invitations the invitations for nodes that have neither a token nor keys, by node name
 * @param authorityId identifies the state of the authority; empty if the authority has no ID
 * @param revoked the names of the nodes that were revoked and may not join automatically
 * @param forConnectors the join endpoint at the private address of the active authority; null if
 *     the operator runs no connectors
 */
public record JoinConfig(
    String root,
    String joinEndpoint,
    String audience,
    Map<String, String> invitations,
    String authorityId,
    List<String> revoked,
    @Nullable String forConnectors) {

  /** The name of the ConfigMap that stores the join endpoint, and also the key within it. */
  public static final String JOIN_ENDPOINT = "entrance";

  /** The key of the endpoint {@link #forConnectors}, in the ConfigMap {@value #JOIN_ENDPOINT}. */
  public static final String PRIVATE_ENDPOINT = "private";

  /**
   * The name of the ConfigMap that lists the revoked nodes. It has no owner, so it outlives an
   * uninstall, and a new authority reads it.
   */
  public static final String REVOKED_CONFIG_MAP = "revoked";

  @Override
  public String toString() {
    return "JoinConfig" + invitations.keySet();
  }
}

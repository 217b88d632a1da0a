// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths;

import io.selvedge.model.IpAddress;
import io.selvedge.plan.ConnectorChoice;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The choice of the connectors' endpoints, and the work that the next choice needs.
 *
 * @param choices the input of the planner, by connector name
 * @param ikeProbes the endpoints that get one IKE probe now
 * @param lookups the host names to resolve now, by connector name; a list may be empty
 * @param trialAddress the address to probe through the trial tunnel, or null
 */
public record ConnectorEndpointActions(
    Map<String, ConnectorChoice> choices,
    List<IkeEndpoint> ikeProbes,
    Map<String, List<String>> lookups,
    @Nullable IpAddress trialAddress) {}

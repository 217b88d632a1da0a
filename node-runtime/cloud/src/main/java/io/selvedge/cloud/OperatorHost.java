// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cloud;

import io.selvedge.authority.CloudAuthority;
import io.selvedge.enrollment.InvitationIssuer;
import io.selvedge.enrollment.TokenSettings;
import io.selvedge.kube.model.JoinConfig;
import io.selvedge.kube.operator.Operator;
import io.selvedge.kube.status.NodePollResult;
import io.selvedge.model.Intent;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.node.NodeAuthority;
import io.selvedge.node.diagnostics.DiagnosticsRequest;
import java.io.IOException;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Gives the Kubernetes operator access to the cloud node on which it runs.
 * @param tokens the settings for joining with a token; null if automatic joining is disabled
 */
record OperatorHost(
        CloudAuthority authority, NodeAuthority.Host host, @Nullable TokenSettings tokens)
        implements Operator.Host {

    private static final String PART = "operator";

    @Override
    public boolean isOnDuty() {
        return authority.isOnDuty();
    }

    @Override
    public @Nullable Intent wanted() {
        return authority.wanted();
    }

    @Override
    public Map<String, NodeGrant> grants() {
        var grants = new HashMap<String, NodeGrant>();
        host.believed()
                .get()
                .grants()
                .values()
                .forEach(grant -> grants.put(grant.payload().name(), grant.payload()));
        return grants;
    }

    @Override
    public JoinConfig welcome(List<String> edges) throws IOException {
        var own = host.identity();
        var audience = TokenSettings.audience(own.subject().cluster());
        var hosts = InvitationIssuer.hosts(own.grant().name(), Objects.requireNonNull(wanted()));
        if (tokens == null || hosts.isEmpty()) {
            return new JoinConfig(own.root().hex(), "", audience, Map.of());
        }
        int port = tokens.port();
        var inviting =
                new InvitationIssuer(
                        TokenJoinServer.enrolment(tokens, host),
                        hosts.stream().map(each -> each + ":" + port).toList(),
                        own.grant().ikeKey());
        var invitations = new TreeMap<String, String>();
        inviting.keepInvited(edges, Instant.now())
                .forEach(each -> invitations.put(each.node(), each.token()));
        return new JoinConfig(own.root().hex(), inviting.entrance().text(), audience, invitations);
    }

    @Override
    public Map<String, NodePollResult.Told> ask() {
        return NodePollResult.parse(host.inquiry().apply(new DiagnosticsRequest.Checks(null)))
                .map(NodePollResult::nodes)
                .orElseGet(TreeMap::new);
    }

    @Override
    public void trouble(@Nullable String why) {
        if (why == null) {
            host.faults().clear(PART);
        } else {
            host.faults().say(PART, "failed to reconcile pods and IPPools: " + why);
        }
    }
}

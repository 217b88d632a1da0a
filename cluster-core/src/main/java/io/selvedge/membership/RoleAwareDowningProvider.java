// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.membership;

import akka.actor.ActorSystem;
import akka.actor.Props;
import akka.cluster.DowningProvider;
import akka.cluster.sbr.SplitBrainResolverProvider;
import io.selvedge.model.Role;
import org.jspecify.annotations.Nullable;
import scala.Option;
import scala.concurrent.duration.FiniteDuration;

/**
 * The Akka downing provider for all nodes. Cloud nodes use Akka's split brain resolver. Edges do no
 * downing, so an edge is never downed for being disconnected. One class serves both roles because
 * Akka rejects a joining node whose provider class differs.
 */
public final class RoleAwareDowningProvider extends DowningProvider {
    private final @Nullable DowningProvider cloud;

    /**
     * Selects the downing strategy from the node's roles. Akka calls this constructor by
     * reflection.
     */
    public RoleAwareDowningProvider(ActorSystem system) {
        var roles = system.settings().config().getStringList("akka.cluster.roles");
        cloud =
                roles.contains(Role.CLOUD.toString())
                        ? new SplitBrainResolverProvider(system)
                        : null;
    }

    @Override
    public FiniteDuration downRemovalMargin() {
        return cloud == null ? FiniteDuration.Zero() : cloud.downRemovalMargin();
    }

    @Override
    public Option<Props> downingActorProps() {
        return cloud == null ? Option.empty() : cloud.downingActorProps();
    }
}

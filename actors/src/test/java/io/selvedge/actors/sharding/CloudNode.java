// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.sharding;

import akka.actor.ActorSystem;
import akka.actor.Address;
import akka.actor.ExtendedActorSystem;
import akka.remote.RemoteActorRefProvider;
import akka.remote.testkit.Blackhole$;
import akka.remote.testkit.Direction;
import akka.remote.testkit.SetThrottle;
import akka.remote.testkit.ThrottleMode;
import akka.remote.testkit.Unthrottled$;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.selvedge.actors.persistence.JournalDatabase;
import io.selvedge.membership.AkkaClusterComponent;
import io.selvedge.membership.AkkaClusterManager;
import io.selvedge.membership.AkkaClusterMember;
import io.selvedge.membership.AkkaClusterSettings;
import io.selvedge.membership.AkkaClusterTimings;
import io.selvedge.membership.TlsPeerAuthorizer;
import io.selvedge.model.IpAddress;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A cloud node for tests that uses the production cluster and sharding settings, and that can be
 * partitioned from the other nodes.
 */
public final class CloudNode {
  public final JournalDatabase journal;
  public final AuthoritySharding sharding;
  public final AkkaClusterManager clusterManager;
  private final CloudNodeLocation location;
  private volatile @Nullable ActorSystem system;
  private volatile boolean isPartitioned;

  /** Creates and starts the node. */
  public CloudNode(
      CloudNodeLocation location, JournalDatabase journal, AuthoritySharding sharding) {
    this.location = location;
    this.journal = journal;
    this.sharding = sharding;
    var settings =
        new AkkaClusterSettings(
            location.address(),
            location.port(),
            true,
            location.stores(),
            new TlsPeerAuthorizer((_, _) -> true));
    this.clusterManager =
        AkkaClusterManager.start(
            settings, AkkaClusterTimings.defaults(), new PartitionableSharding());

    clusterManager.update(location.all());
  }

  public ActorSystem system() {
    var current = system;
    if (current == null) {
      throw new IllegalStateException(location.address() + " has not started");
    }
    return current;
  }

  /** Returns the addresses of the members that this node sees as Up and reachable. */
  public SortedSet<String> up() {
    return clusterManager.members().stream()
        .filter(member -> member.status().equals("Up") && member.reachable())
        .map(AkkaClusterMember::address)
        .map(address -> address.substring(0, address.lastIndexOf(':')))
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /**
   * Blocks Akka cluster traffic between this node and all others, in both directions. The partition
   * persists if the actor system restarts.
   */
  public void partition() {
    isPartitioned = true;
    location.all().forEach(other -> throttle(other, Blackhole$.MODULE$));
  }

  public void heal() {
    isPartitioned = false;
    location.all().forEach(other -> throttle(other, Unthrottled$.MODULE$));
  }

  private void throttle(IpAddress other, ThrottleMode mode) {
    var peer = new Address("akka", AkkaClusterManager.SYSTEM, other.toString(), location.port());
    if (system() instanceof ExtendedActorSystem extended
        && extended.provider() instanceof RemoteActorRefProvider remote
        && !other.equals(location.address())) {
      var command = new SetThrottle(peer, Direction.Both$.MODULE$, mode);
      var _ = remote.transport().managementCommand(command);
    }
  }

  /**
   * Wraps the production sharding component and enables Artery's test mode, which allows traffic to
   * be blocked.
   */
  private final class PartitionableSharding implements AkkaClusterComponent {
    @Override
    public Config settings() {
      return ConfigFactory.parseString("akka.remote.artery.advanced.test-mode = on")
          .withFallback(sharding.settings());
    }

    @Override
    public void startOn(akka.actor.typed.ActorSystem<?> started) {
      system = started.classicSystem();
      if (isPartitioned) {
        partition();
      }
      sharding.startOn(started);
    }

    @Override
    public boolean mayForm() {
      return sharding.mayForm();
    }
  }
}

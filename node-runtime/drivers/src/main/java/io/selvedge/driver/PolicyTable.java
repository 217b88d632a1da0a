// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver;

import io.selvedge.model.IpAddress;
import io.selvedge.plan.policy.PolicyChange;
import io.selvedge.plan.policy.PolicyResource;
import java.io.IOException;
import java.util.Collection;
import java.util.Map;

/**
 * Manages the host rules that enforce network policies. The rules remain in effect while the node
 * agent is not running.
 *
 * <p>The methods block and are called by one thread at a time. Methods that modify rules do so
 * atomically and return the number of operations performed. After an {@link IOException}, the
 * caller must resynchronize with {@link #sync}.
 */
public interface PolicyTable extends AutoCloseable {
    /** Makes the host enforce exactly these resources on the pods of the bridge. */
    int sync(String bridge, Collection<PolicyResource> all) throws IOException;

    /** Applies a change without reading the current rules. */
    int change(PolicyChange change) throws IOException;

    /** Removes all policy rules from the host, which opens every bridge port. */
    int remove() throws IOException;

    /** Deletes the connection tracking entries of addresses that a new pod is about to use. */
    void forgetConnections(Collection<IpAddress> addresses) throws IOException;

    /** Returns the number of dropped packets since the rules were installed, by reason. */
    Map<DropReason, Long> droppedPackets() throws IOException;

    /** The reason for which a packet was dropped. */
    enum DropReason {
        INGRESS,
        EGRESS,
        /** The bridge port is not open yet, or the packet used an address of another pod. */
        CLOSED_PORT
    }

    @Override
    void close();
}

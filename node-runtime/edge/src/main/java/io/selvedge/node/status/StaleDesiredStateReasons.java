// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.status;

/**
 * The reasons for which the authority currently uses an earlier desired state than its source has.
 *
 * @param unconfirmedObjects the number of objects whose deletion or change needs confirmation
 * @param unreadable whether the manifest directory or the Kubernetes API cannot be read
 */
public record StaleDesiredStateReasons(int unconfirmedObjects, boolean unreadable) {}

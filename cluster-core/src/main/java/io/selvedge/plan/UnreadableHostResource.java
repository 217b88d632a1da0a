// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

/**
 * A resource on the host whose properties its driver cannot read back, such as a file that another
 * program has changed. It equals the planned resource with the same key, if there is one.
 */
public record UnreadableHostResource(String key) implements HostNetworkResource {}

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * The control loop of the authority. {@link io.selvedge.authority.CloudAuthority} starts the
 * journal, the entities and the API on a cloud node, and {@link
 * io.selvedge.authority.IntentController} sends the intent to the entities. {@link
 * io.selvedge.authority.OfflineAuthorityRunner} runs one pass of the loop without a running node.
 */
@NullMarked
package io.selvedge.authority;

import org.jspecify.annotations.NullMarked;

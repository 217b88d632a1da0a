// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors

/**
 * The entities that publish the records of network policies and journal the changes of policies.
 */
@NullMarked
package io.selvedge.actors.policy;

import org.jspecify.annotations.NullMarked;

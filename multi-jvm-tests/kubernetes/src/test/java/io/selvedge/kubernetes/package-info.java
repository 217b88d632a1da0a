// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Integration tests against a real Kubernetes control plane: released builds of etcd, the API
 * server, the controller manager and the scheduler. These processes never outlive the tests.
 */
@NullMarked
package io.selvedge.kubernetes;

import org.jspecify.annotations.NullMarked;

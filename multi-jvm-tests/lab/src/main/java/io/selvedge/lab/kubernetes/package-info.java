// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Runs a Kubernetes control plane on the loopback interface for labs and tests. The package locates
 * the binaries, generates the keys and builds the command lines ({@link
 * io.selvedge.lab.kubernetes.ControlPlaneCommands}).
 */
@NullMarked
package io.selvedge.lab.kubernetes;

import org.jspecify.annotations.NullMarked;

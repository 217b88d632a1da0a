// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * The lab, which runs a complete fabric on one host. It consists of network namespaces, a WAN
 * router, NAT gateways, one JVM and one IKE daemon per node, and pods attached by the real CNI
 * plugins.
 *
 * <p>{@link io.selvedge.lab.Lab} is the entry point and {@link io.selvedge.lab.LabCommand} is its
 * command line. The lab controls nodes only through the interfaces that an administrator has:
 * files, processes and status sockets.
 */
@NullMarked
package io.selvedge.lab;

import org.jspecify.annotations.NullMarked;

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/** Tests for the storage and delivery of outbox reports, with failing disks and lossy networks. */
@NullMarked
package io.selvedge.node.report;

import org.jspecify.annotations.NullMarked;

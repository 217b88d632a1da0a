// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors

/**
 * Makes OCI archives, and their SBOMs, of the layers that {@code deploy/images/build} has laid out.
 * The way in is {@link io.selvedge.images.ImageBuild}. It knows nothing else of Selvedge.
 */
@NullMarked
package io.selvedge.images;

import org.jspecify.annotations.NullMarked;

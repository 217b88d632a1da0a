// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.cli.support.CommandGroup;
import picocli.CommandLine.Command;

/** {@code selvedge enrol}: from nothing to folders that nodes start from. */
@Command(
        name = "enrol",
        description = {
            "Make a fabric's root and authority, and the folders that nodes start from.",
            "docs/enrolment.md tells the whole way."
        },
        footer = {
            "A new fabric, on a machine that you trust:",
            "  selvedge enrol root --to /media/usb/root",
            "  selvedge enrol authority --fabric beijing --root /media/usb/root --to authority",
            "  selvedge enrol node --authority authority --manifests intent --to enrolled"
        },
        subcommands = {
            EnrolRootCommand.class,
            EnrolAuthorityCommand.class,
            EnrolNodeCommand.class,
            EnrolFirstCommand.class
        })
final class EnrolCommand extends CommandGroup {}

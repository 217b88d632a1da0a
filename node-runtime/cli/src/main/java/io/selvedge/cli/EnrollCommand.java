// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.cli.support.CommandGroup;
import picocli.CommandLine.Command;

/**
 * Implements {@code selvedge enroll}, the command group that creates the keys of a new fabric and
 * the enrollment directories of its nodes.
 */
@Command(
    name = "enroll",
    description = {
      "Create the keys for a new fabric and the credentials that its nodes need to start.",
      "See docs/how-to/hosts.md for the full procedure."
    },
    footer = {
      "To create a new fabric, run these commands on a trusted host:",
      "  selvedge enroll root --to /media/usb/root",
      "  selvedge enroll authority --fabric beijing --root /media/usb/root --to authority",
      "  selvedge enroll node --authority authority --manifests intent --to enrolled"
    },
    subcommands = {
      EnrollRootCommand.class,
      EnrollAuthorityCommand.class,
      EnrollNodeCommand.class,
      EnrollConnectorCommand.class
    })
final class EnrollCommand extends CommandGroup {}

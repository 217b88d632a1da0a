// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.support;

/** How a command ended, for scripts; {@code docs/commands.md} tells people the same. */
public enum ExitCode {
    DONE(0, "It did what was asked."),
    FAILED(1, "It could not, or what it looked at does not hold."),
    USAGE(2, "The call is wrong, or a setting that it names."),
    UNREACHABLE(3, "Nobody answers: a node, the authority, its database."),
    REFUSED(4, "Somebody answered, and will not; or a permission lacks."),
    NOT_FOUND(5, "Nothing has that name, or was at that time."),
    HUNG(70, "A node's threads hung; it ended itself, to be started again.");

    private final int code;
    private final String meaning;

    ExitCode(int code, String meaning) {
        this.code = code;
        this.meaning = meaning;
    }

    public int code() {
        return code;
    }

    /** In a sentence. */
    public String meaning() {
        return meaning;
    }
}

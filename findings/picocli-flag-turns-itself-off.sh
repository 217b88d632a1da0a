#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors
#
# picocli 4.7.7: Passing a flag whose default is true sets it to false.
#
# A flag on the command line gets the opposite of its default instead of "true". Changing the default to true
# therefore inverts the behavior of every script that already passes the flag.
#
# > paint           color=true
# > paint --color   color=false
set -euo pipefail
self=$(realpath "$0") folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
"${self%/*}/../mvnw" -q -Dmaven.repo.local="$folder" \
  org.apache.maven.plugins:maven-dependency-plugin:3.9.0:get -Dartifact=info.picocli:picocli:4.7.7

cat >Paint.java <<'END'
import picocli.CommandLine;

class Paint implements Runnable {
    @CommandLine.Option(names = "--color", defaultValue = "true")
    boolean color;

    public void run() {
        System.out.println("color=" + color);
    }

    public static void main(String[] arguments) {
        new CommandLine(new Paint()).execute(arguments);
    }
}
END
paint() { java -cp "$(find . -name 'picocli*.jar')" Paint.java "$@"; }

{ echo "paint           $(paint)" && echo "paint --color   $(paint --color)"; } |
  diff <(sed -n 's/^# > //p' "$self") -

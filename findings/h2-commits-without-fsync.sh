#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors
#
# H2 2.3.232: Commits are not synced to disk, even with WRITE_DELAY=0.
#
# A commit survives a process crash but not a power failure, because H2 syncs only when it closes the database.
# All 100 commits below could be lost. The only fsync that strace sees is this script's own.
#
# > 100 commits
# > fsync own
set -euo pipefail
self=$(realpath "$0") folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
apt-get -qq -o APT::Sandbox::User=root download strace=6.1* libunwind8
for package in *.deb; do dpkg -x "$package" .; done
"${self%/*}/../mvnw" -q -Dmaven.repo.local="$folder" \
  org.apache.maven.plugins:maven-dependency-plugin:3.9.0:get -Dartifact=com.h2database:h2:2.3.232

cat >Commits.java <<'END'
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.DriverManager;

class Commits {
    public static void main(String[] arguments) throws Exception {
        var database = DriverManager.getConnection("jdbc:h2:./data;WRITE_DELAY=0");
        var statement = database.createStatement();
        statement.execute("CREATE TABLE counted (number INT)");
        for (int i = 0; i < 100; i++) {
            statement.execute("INSERT INTO counted VALUES (" + i + ")"); // and commits
        }
        System.out.println("100 commits");
        try (var own = FileChannel.open(
                Path.of("own"), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            own.write(ByteBuffer.allocate(1));
            own.force(true);
        }
        Runtime.getRuntime().halt(0); // the database is not closed
    }
}
END
LD_LIBRARY_PATH=$(echo "$folder"/usr/lib/*-linux-gnu) \
  usr/bin/strace -f -y -e trace=fsync,fdatasync,msync,sync_file_range -o calls \
  java -cp "$(find . -name 'h2*.jar')" Commits.java >seen
sed -nE 's,^[0-9]+ +(\w+)\(.*/(.*)>.*,\1 \2,p' calls >>seen
diff <(sed -n 's/^# > //p' "$self") seen

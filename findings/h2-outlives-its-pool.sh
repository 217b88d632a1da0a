#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors
#
# H2 2.3.232: Closing a connection pool leaves its transactions open and their rows locked.
#
# HikariCP 4.0.3 aborts the connections that are in use when it closes, and H2 ignores the abort. The
# transaction is then unreachable, and an embedded database lives as long as its process. Every later write to
# the same key waits for the lock until the process restarts.
#
# > the pool is closed: true
# > the same key afterwards: HYT00 Timeout trying to lock table
# > after H2 was told to end the session: 1 row
set -euo pipefail
self=$(realpath "$0") folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
for artifact in com.zaxxer:HikariCP:4.0.3 com.h2database:h2:2.3.232; do
  "${self%/*}/../mvnw" -q -Dmaven.repo.local="$folder" \
    org.apache.maven.plugins:maven-dependency-plugin:3.9.0:get -Dartifact=$artifact
done

cat >Pool.java <<'END'
import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import java.sql.DriverManager;
import java.sql.SQLException;

class Pool {
    public static void main(String[] arguments) throws SQLException {
        var url = "jdbc:h2:mem:orders";
        var insert = "INSERT INTO orders VALUES (1)";
        try (var later = DriverManager.getConnection(url); var statement = later.createStatement()) {
            statement.execute("CREATE TABLE orders (id INT PRIMARY KEY)");
            var settings = new HikariConfig();
            settings.setJdbcUrl(url);
            var pool = new HikariDataSource(settings);
            var inUse = pool.getConnection();
            inUse.setAutoCommit(false);
            inUse.createStatement().execute(insert);
            pool.close();
            System.out.println("the pool is closed: " + pool.isClosed());
            try {
                statement.execute(insert);
            } catch (SQLException locked) {
                var said = locked.getMessage().replaceAll("(lock table).*", "$1").lines().findFirst();
                System.out.println("the same key afterwards: " + locked.getSQLState() + " " + said.get());
            }
            statement.execute("SELECT ABORT_SESSION(SESSION_ID) FROM INFORMATION_SCHEMA.SESSIONS"
                    + " WHERE SESSION_ID <> SESSION_ID()");
            var rows = statement.executeUpdate(insert);
            System.out.println("after H2 was told to end the session: " + rows + " row");
        }
    }
}
END
timeout 60 java -cp "$(find . -name '*.jar' | paste -sd:)" Pool.java 2> >(grep -v SLF4J >&2) |
  diff <(sed -n 's/^# > //p' "$self") -

// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.persistence;

import akka.actor.ActorSystem;
import akka.persistence.jdbc.db.DefaultSlickDatabaseProvider;
import akka.persistence.jdbc.db.SlickDatabase;
import com.typesafe.config.Config;

/**
 * Starts all of Slick's threads before the journal uses them. The first task of a thread bypasses
 * Slick's queue, and is lost if all connections are in use (akka-persistence-jdbc issue 482).
 */
public final class PrestartedDatabaseProvider extends DefaultSlickDatabaseProvider {
  private final int threads;

  public PrestartedDatabaseProvider(ActorSystem system) {
    super(system);
    var config = system.settings().config();
    threads = config.getInt("akka-persistence-jdbc.shared-databases.slick.db.numThreads");
  }

  @Override
  public SlickDatabase database(Config config) {
    var database = super.database(config);
    for (int i = 0; i < threads; i++) {
      database.database().executor().executionContext().execute(() -> {});
    }
    return database;
  }
}

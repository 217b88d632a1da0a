// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.Configurator;
import ch.qos.logback.classic.spi.ConfiguratorRank;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.turbo.MDCFilter;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.encoder.LayoutWrappingEncoder;
import ch.qos.logback.core.spi.ContextAwareBase;

/**
 * Logs to standard error, from the level {@code -Dselvedge.log} on. Found by Logback as a service;
 * a file of settings in XML would cost every node six hundred classes. One that is named by {@code
 * -Dlogback.configurationFile} takes its place.
 */
@ConfiguratorRank(ConfiguratorRank.CUSTOM_HIGH_PRIORITY)
public final class LogToStderr extends ContextAwareBase implements Configurator {
    @Override
    public ExecutionStatus configure(LoggerContext context) {
        if (System.getProperty("logback.configurationFile") != null) {
            return ExecutionStatus.INVOKE_NEXT_IF_ANY;
        }
        var simulated = new MDCFilter();
        simulated.setMDCKey("simulated");
        simulated.setValue("true");
        simulated.setOnMatch("DENY");
        simulated.start();
        context.addTurboFilter(simulated);

        var line = new LogLine();
        line.setContext(context);
        line.start();
        var encoder = new LayoutWrappingEncoder<ILoggingEvent>();
        encoder.setContext(context);
        encoder.setLayout(line);
        encoder.start();
        var stderr = new ConsoleAppender<ILoggingEvent>();
        stderr.setContext(context);
        stderr.setTarget("System.err");
        stderr.setEncoder(encoder);
        stderr.start();
        var root = context.getLogger(Logger.ROOT_LOGGER_NAME);
        root.setLevel(Level.toLevel(System.getProperty("selvedge.log"), Level.WARN));
        root.addAppender(stderr);
        // It warns whenever it makes a driver itself, which is how H2's comes to be made.
        context.getLogger("com.zaxxer.hikari.util.DriverDataSource").setLevel(Level.ERROR);
        // It warns of every H2 that is younger than itself.
        context.getLogger("org.flywaydb.core.internal.database").setLevel(Level.ERROR);
        // It calls each end of a watch an error; whoever asks Kubernetes tells of those that are.
        context.getLogger("io.fabric8").setLevel(Level.OFF);
        // Twice a second for each cloud node that is away; our search tells when that changes.
        context.getLogger("akka.management.cluster.bootstrap.internal").setLevel(Level.OFF);
        context.getLogger("akka.discovery.kubernetes").setLevel(Level.OFF);
        return ExecutionStatus.DO_NOT_INVOKE_NEXT_IF_ANY;
    }
}

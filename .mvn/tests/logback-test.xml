<!-- Logs only errors that no test provokes, so that the tests' own output stays readable. -->
<configuration>
  <appender name="STDOUT" class="ch.qos.logback.core.ConsoleAppender">
    <filter class="ch.qos.logback.classic.filter.ThresholdFilter"><level>ERROR</level></filter>
    <encoder><pattern>%d{HH:mm:ss.SSS} %level %logger{0} %msg%n</pattern></encoder>
  </appender>
  <root level="ERROR"><appender-ref ref="STDOUT"/></root>
  <!-- Tests provoke errors in these components on purpose. -->
  <logger name="akka.actor.typed.Behavior$" level="OFF"/>
  <logger name="io.selvedge.actors.sharding.Counter" level="OFF"/>
  <logger name="io.selvedge.actors.behavior.EntityBehavior" level="OFF"/>
  <logger name="io.selvedge.intent.directory" level="OFF"/>
  <logger name="io.selvedge.intent.manifest" level="OFF"/>
  <logger name="io.selvedge.node.reconcile.HostNetworkReconciler" level="OFF"/>
  <logger name="io.selvedge.socket" level="OFF"/>
  <logger name="io.fabric8" level="OFF"/>
  <logger name="io.selvedge.api.AuthorityHttpsServer" level="OFF"/>
  <logger name="akka.io.TcpListener" level="OFF"/>
  <logger name="akka.management.cluster.bootstrap.internal" level="OFF"/>
  <logger name="akka.projection" level="OFF"/>
  <logger name="akka.persistence.jdbc" level="OFF"/>
</configuration>

<!--
  Makes a node log one JSON object per line to stderr. Copy this file, and start the node with
    CAIRN_JAVA_OPTS=-Dlogback.configurationFile=/etc/cairn/logback-json.xml
  Edits take effect within 5 seconds, without a restart. See https://logback.qos.ch/manual/configuration.html
-->
<configuration scan="true" scanPeriod="5 seconds">
  <appender name="stderr" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder class="ch.qos.logback.classic.encoder.JsonEncoder">
      <withFormattedMessage>true</withFormattedMessage>
      <withMessage>false</withMessage>
      <withArguments>false</withArguments>
      <withSequenceNumber>false</withSequenceNumber>
      <withNanoseconds>false</withNanoseconds>
      <withContext>false</withContext>
      <withMDC>false</withMDC>
    </encoder>
  </appender>

  <!-- The node's level: error, warn, info or debug. -->
  <logger name="io.cairn" level="${CAIRN_LOG:-info}"/>
  <!-- Clears, cluster changes and refused calls, whatever the node's level is. -->
  <logger name="io.cairn.audit" level="info"/>
  <!-- Ratis warns ten times a second while a node cannot be reached. -->
  <logger name="org.apache.ratis.grpc" level="error"/>
  <!-- gRPC warns, with a stack trace, about each answer that comes too late for its client. -->
  <logger name="io.grpc.netty.shaded.io.grpc.netty.NettyServerHandler" level="error"/>

  <root level="warn"><appender-ref ref="stderr"/></root>
</configuration>

<configuration>
  <appender name="STDERR" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder><pattern>%d{HH:mm:ss.SSS} %-5level %logger{20} %msg%n</pattern></encoder>
  </appender>
  <logger name="org.apache.ratis" level="ERROR"/>
  <logger name="org.apache.ratis.util.LifeCycle" level="OFF"/>
  <logger name="org.apache.ratis.grpc.server.GrpcServicesImpl" level="OFF"/>
  <logger name="org.apache.ratis.server.storage.RaftStorageDirectory" level="OFF"/>
  <logger name="io.cairn.replication.metadata.MetadataPublisher" level="OFF"/>
  <root level="WARN"><appender-ref ref="STDERR"/></root>
</configuration>

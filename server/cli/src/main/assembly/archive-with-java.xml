<assembly xmlns="http://maven.apache.org/ASSEMBLY/2.2.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/ASSEMBLY/2.2.0 https://maven.apache.org/xsd/assembly-2.2.0.xsd">
  <!-- The Linux archive: a Java runtime, and only this platform's native libraries. -->
  <id>archive-with-java</id>
  <formats><format>tar.gz</format></formats>
  <baseDirectory>cairn-${project.version}</baseDirectory>
  <componentDescriptors><componentDescriptor>src/main/assembly/application.xml</componentDescriptor></componentDescriptors>
  <fileSets>
    <fileSet>
      <directory>${project.build.directory}/platform-lib</directory>
      <outputDirectory>lib</outputDirectory>
      <fileMode>0644</fileMode>
      <directoryMode>0755</directoryMode>
    </fileSet>
    <fileSet>
      <directory>${project.build.directory}/runtime</directory>
      <outputDirectory>runtime</outputDirectory>
      <directoryMode>0755</directoryMode>
    </fileSet>
  </fileSets>
</assembly>

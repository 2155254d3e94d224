<assembly xmlns="http://maven.apache.org/ASSEMBLY/2.2.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/ASSEMBLY/2.2.0 https://maven.apache.org/xsd/assembly-2.2.0.xsd">
  <!-- The application folder as one file. -->
  <id>archive</id>
  <formats><format>tar.gz</format></formats>
  <baseDirectory>cairn-${project.version}</baseDirectory>
  <componentDescriptors><componentDescriptor>src/main/assembly/application.xml</componentDescriptor></componentDescriptors>
  <fileSets>
    <fileSet>
      <directory>${project.build.directory}/cairn/lib</directory>
      <outputDirectory>lib</outputDirectory>
      <!-- An AOT cache belongs to one machine's Java. -->
      <excludes><exclude>cds/**</exclude></excludes>
      <fileMode>0644</fileMode>
      <directoryMode>0755</directoryMode>
    </fileSet>
  </fileSets>
</assembly>

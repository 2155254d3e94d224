<component xmlns="http://maven.apache.org/ASSEMBLY-COMPONENT/2.2.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/ASSEMBLY-COMPONENT/2.2.0 https://maven.apache.org/xsd/assembly-component-2.2.0.xsd">
  <!-- The application folder, for archives. Each archive adds its own lib/. -->
  <fileSets>
    <fileSet>
      <directory>${project.build.directory}/cairn</directory>
      <outputDirectory>.</outputDirectory>
      <excludes><exclude>bin/**</exclude><exclude>deploy/restart-pods</exclude><exclude>lib/**</exclude></excludes>
      <fileMode>0644</fileMode>
      <directoryMode>0755</directoryMode>
    </fileSet>
    <fileSet>
      <directory>${project.build.directory}/cairn</directory>
      <outputDirectory>.</outputDirectory>
      <includes><include>bin/**</include><include>deploy/restart-pods</include></includes>
      <fileMode>0755</fileMode>
      <directoryMode>0755</directoryMode>
    </fileSet>
  </fileSets>
</component>

<?xml version="1.0" encoding="UTF-8"?>
<!-- Pins the tools that check.sh runs. Not a module of the build. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>io.ostraka</groupId><artifactId>ostraka</artifactId><version>${revision}</version><relativePath>../..</relativePath></parent>
  <artifactId>ostraka-lint</artifactId>
  <packaging>pom</packaging>
  <dependencies>
    <dependency><groupId>com.google.errorprone</groupId><artifactId>error_prone_core</artifactId><version>${errorprone.version}</version></dependency>
    <dependency><groupId>com.uber.nullaway</groupId><artifactId>nullaway</artifactId><version>0.14.4</version></dependency>
    <dependency><groupId>de.thetaphi</groupId><artifactId>forbiddenapis</artifactId><version>3.11</version></dependency>
    <!-- The property tests of core and query compile against this; the acceptance class path lacks it. -->
    <dependency><groupId>net.jqwik</groupId><artifactId>jqwik-api</artifactId><version>${jqwik.version}</version></dependency>
  </dependencies>
</project>

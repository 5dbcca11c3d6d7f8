<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>io.ostraka</groupId><artifactId>ostraka</artifactId><version>${revision}</version><relativePath>../..</relativePath></parent>
  <artifactId>ostraka-script</artifactId>
  <dependencies>
    <dependency><groupId>io.ostraka</groupId><artifactId>ostraka-query</artifactId></dependency>
    <!-- Only the compiled interpreter is used. Without the WASI library it has no way to reach a file. -->
    <dependency>
      <groupId>io.roastedroot</groupId><artifactId>quickjs4j</artifactId><version>${quickjs4j.version}</version>
      <exclusions>
        <exclusion><groupId>com.fasterxml.jackson.core</groupId><artifactId>*</artifactId></exclusion>
        <exclusion><groupId>run.endive</groupId><artifactId>wasi</artifactId></exclusion>
      </exclusions>
    </dependency>
  </dependencies>
</project>

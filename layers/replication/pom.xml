<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>io.ostraka</groupId><artifactId>ostraka</artifactId><version>${revision}</version><relativePath>../..</relativePath></parent>
  <artifactId>ostraka-replication</artifactId>
  <properties>
    <!-- The emulated disk of the tests. The JDK reads this option only at startup. -->
    <test.opens>-Djava.nio.file.spi.DefaultFileSystemProvider=io.ostraka.replication.disk.InterceptingProvider</test.opens>
  </properties>
  <dependencies>
    <dependency><groupId>io.ostraka</groupId><artifactId>ostraka-core</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
    <dependency><groupId>org.apache.ratis</groupId><artifactId>ratis-server</artifactId><version>${ratis.version}</version></dependency>
  </dependencies>
</project>

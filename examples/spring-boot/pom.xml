<?xml version="1.0" encoding="UTF-8"?>
<!-- A standalone project. docs/start/junit.md shows how to run it. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>org.springframework.boot</groupId>
    <artifactId>spring-boot-starter-parent</artifactId>
    <version>4.2.1</version>
    <relativePath/>
  </parent>
  <groupId>com.example</groupId>
  <artifactId>shop</artifactId>
  <version>1.0</version>
  <properties>
    <java.version>17</java.version>
    <ostraka.version>0.9.0</ostraka.version>
  </properties>
  <dependencies>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-data-mongodb</artifactId></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-test</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.ostraka</groupId><artifactId>ostraka-junit</artifactId><version>${ostraka.version}</version><scope>test</scope></dependency>
  </dependencies>
  <profiles>
    <profile>
      <!-- On Java 25 the cluster can run in the test JVM. Older versions need OSTRAKA_HOME. -->
      <id>embedded</id>
      <activation><jdk>[25,)</jdk></activation>
      <properties><argLine>--enable-native-access=ALL-UNNAMED</argLine></properties>
      <dependencies>
        <dependency><groupId>io.ostraka</groupId><artifactId>ostraka-server</artifactId><version>${ostraka.version}</version><scope>test</scope></dependency>
      </dependencies>
    </profile>
  </profiles>
</project>

<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>io.ostraka</groupId><artifactId>ostraka</artifactId><version>${revision}</version><relativePath>../..</relativePath></parent>
  <artifactId>ostraka-query</artifactId>
  <properties>
    <!-- Every property gets more tries in the long suite, so its part runs all tests, whatever their tags. -->
    <test.groups></test.groups>
  </properties>
  <dependencies>
    <dependency><groupId>io.ostraka</groupId><artifactId>ostraka-core</artifactId></dependency>
    <dependency><groupId>com.ibm.icu</groupId><artifactId>icu4j</artifactId><version>${icu.version}</version></dependency>
    <dependency><groupId>ch.obermuhlner</groupId><artifactId>big-math</artifactId><version>${big-math.version}</version></dependency>
    <dependency>
      <groupId>com.google.geometry</groupId><artifactId>s2-geometry</artifactId><version>${s2.version}</version>
      <exclusions><exclusion><groupId>com.google.guava</groupId><artifactId>guava</artifactId></exclusion></exclusions>
    </dependency>
    <dependency><groupId>org.apache.lucene</groupId><artifactId>lucene-analysis-common</artifactId><version>${lucene.version}</version></dependency>
    <!-- What s2-geometry runs on, newer than the one it names. -->
    <dependency>
      <groupId>com.google.guava</groupId><artifactId>guava</artifactId><version>${guava.version}</version><scope>runtime</scope>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
    <dependency><groupId>net.jqwik</groupId><artifactId>jqwik</artifactId><scope>test</scope></dependency>
  </dependencies>
</project>

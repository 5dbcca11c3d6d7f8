<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <groupId>io.ostraka</groupId>
  <artifactId>ostraka</artifactId>
  <version>${revision}</version>
  <packaging>pom</packaging>
  <name>Ostraka</name>
  <description>A sharded document database that speaks the MongoDB wire protocol</description>
  <licenses>
    <license>
      <name>Apache-2.0</name>
      <url>https://www.apache.org/licenses/LICENSE-2.0.txt</url>
    </license>
  </licenses>

  <modules>
    <module>tests/support</module>
    <module>layers/core</module>
    <module>layers/query</module>
    <module>layers/script</module>
    <module>layers/wire</module>
    <module>layers/command</module>
    <module>layers/security</module>
    <module>layers/storage</module>
    <module>layers/replication</module>
    <module>layers/replica-set</module>
    <module>layers/node</module>
    <module>layers/search</module>
    <module>layers/sharding</module>
    <module>layers/router</module>
    <module>layers/lab-core</module>
    <module>layers/console</module>
    <module>server</module>
    <module>tools/lab</module>
    <module>tools/backup</module>
    <module>tools/sync</module>
    <module>tools/undo</module>
    <module>tools/junit</module>
    <module>packaging</module>
    <module>tests/workload</module>
    <module>tests/acceptance</module>
  </modules>

  <properties>
    <!-- The release. It equals Version.PROGRAM. -->
    <revision>0.9.0</revision>
    <maven.compiler.release>25</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <project.build.outputTimestamp>2026-01-01T00:00:00Z</project.build.outputTimestamp>
    <!-- Held modules: each of these appears in one module's pom and nowhere else. -->
    <bson.version>5.17.0</bson.version>
    <driver.version>5.17.0</driver.version>
    <rocksdb.version>11.14.0</rocksdb.version>
    <ratis.version>3.3.1</ratis.version>
    <big-math.version>2.3.2</big-math.version>
    <icu.version>79.1</icu.version>
    <lucene.version>10.6.1</lucene.version>
    <quickjs4j.version>0.1.1</quickjs4j.version>
    <s2.version>2.0.0</s2.version>
    <guava.version>33.8.0-jre</guava.version>
    <slf4j.version>2.0.20</slf4j.version>
    <logback.version>1.6.10</logback.version>
    <picocli.version>4.7.7</picocli.version>
    <snakeyaml.version>3.2</snakeyaml.version>
    <snappy.version>1.1.10.13</snappy.version>
    <zstd.version>1.6.0-3</zstd.version>
    <bouncycastle.version>1.87</bouncycastle.version>
    <aws.version>2.61.10</aws.version>
    <tink.version>1.24.0</tink.version>
    <!-- The JUnit extension must run on JUnit 5 as well as 6. -->
    <junit.version>5.14.4</junit.version>
    <assertj.version>3.27.7</assertj.version>
    <!-- From 1.10, the terms of jqwik exclude its use by coding agents. -->
    <jqwik.version>1.9.3</jqwik.version>
    <archunit.version>1.5.1</archunit.version>
    <hdrhistogram.version>2.2.2</hdrhistogram.version>
    <errorprone.version>2.54.0</errorprone.version>
    <!-- The Error Prone checks for all code. build-support/lint/check.sh applies them, in far less time than one run for each module. -->
    <errorprone.baseline>-Xplugin:ErrorProne -XepDisableAllChecks -XepAllErrorsAsWarnings -Xep:ArrayEquals -Xep:ArrayHashCode -Xep:ArrayToString -Xep:BoxedPrimitiveEquality -Xep:CheckReturnValue -Xep:ClassCanBeStatic -Xep:CompareToZero -Xep:DeadException -Xep:DefaultCharset -Xep:EmptyCatch -Xep:EqualsHashCode -Xep:EqualsIncompatibleType -Xep:FallThrough -Xep:FormatString -Xep:FormatStringAnnotation -Xep:FutureReturnValueIgnored -Xep:InfiniteRecursion -Xep:IntLongMath -Xep:InterruptedExceptionSwallowed:OFF -Xep:LoopOverCharArray -Xep:MissingCasesInEnumSwitch -Xep:MissingOverride -Xep:MixedMutabilityReturnType -Xep:NarrowingCompoundAssignment -Xep:NonAtomicVolatileUpdate -Xep:NullOptional -Xep:OptionalEquality -Xep:ReferenceEquality -Xep:ReturnValueIgnored -Xep:SelfAssignment -Xep:SelfComparison -Xep:SelfEquals -Xep:StreamResourceLeak -Xep:StringSplitter:OFF -Xep:SynchronizeOnNonFinalField -Xep:ThreadLocalUsage -Xep:ThreadPriorityCheck -Xep:UnnecessaryParentheses -Xep:UnusedMethod -Xep:UnusedNestedClass -Xep:UnusedVariable -Xep:WaitNotInLoop</errorprone.baseline>
    <palantir.version>2.103.0</palantir.version>
    <!-- The libraries that only backup, restore and undo load. -->
    <backup.groups>software.amazon.awssdk,org.reactivestreams,com.google.crypto.tink</backup.groups>
    <!-- The linters need Bash, and ./ostraka test runs them beside the tests instead. -->
    <lint.skip>false</lint.skip>
    <checks.all>false</checks.all>
    <!-- The coverage profile puts JaCoCo's agent here. -->
    <test.agent></test.agent>
    <test.memory>-Xmx1g</test.memory>
    <!-- Short tests end before the optimizing compiler pays off. -->
    <test.jit>1</test.jit>
    <test.jvm>-XX:+UseSerialGC -XX:TieredStopAtLevel=${test.jit}</test.jvm>
    <test.opens></test.opens>
    <!-- Huge pages, which only Linux has, save page faults. The compiler's own output needs no verification. -->
    <test.speed>-XX:+IgnoreUnrecognizedVMOptions -XX:+UseTransparentHugePages -Xlog:pagesize=off -XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote</test.speed>
    <!-- Test JVMs of the modules that would leave a core idle; ./ostraka test raises it. -->
    <test.forks>1</test.forks>
    <test.order>alphabetical</test.order>
    <test.groups></test.groups>
    <test.excludedGroups>long,reference</test.excludedGroups>
  </properties>

  <dependencyManagement>
    <dependencies>
      <dependency><groupId>org.junit</groupId><artifactId>junit-bom</artifactId><version>${junit.version}</version><type>pom</type><scope>import</scope></dependency>
      <dependency><groupId>io.ostraka</groupId><artifactId>ostraka-core</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.ostraka</groupId><artifactId>ostraka-query</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.ostraka</groupId><artifactId>ostraka-script</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.ostraka</groupId><artifactId>ostraka-wire</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.ostraka</groupId><artifactId>ostraka-command</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.ostraka</groupId><artifactId>ostraka-security</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.ostraka</groupId><artifactId>ostraka-storage</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.ostraka</groupId><artifactId>ostraka-replication</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.ostraka</groupId><artifactId>ostraka-replica-set</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.ostraka</groupId><artifactId>ostraka-node</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.ostraka</groupId><artifactId>ostraka-search</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.ostraka</groupId><artifactId>ostraka-sharding</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.ostraka</groupId><artifactId>ostraka-router</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.ostraka</groupId><artifactId>ostraka-server</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.ostraka</groupId><artifactId>ostraka-lab</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.ostraka</groupId><artifactId>ostraka-backup</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.ostraka</groupId><artifactId>ostraka-sync</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.ostraka</groupId><artifactId>ostraka-undo</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.ostraka</groupId><artifactId>ostraka-lab-core</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.ostraka</groupId><artifactId>ostraka-console</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>org.mongodb</groupId><artifactId>bson</artifactId><version>${bson.version}</version></dependency>
      <dependency><groupId>org.mongodb</groupId><artifactId>bson-record-codec</artifactId><version>${bson.version}</version></dependency>
      <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId><version>1.0.1</version></dependency>
      <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId><version>${slf4j.version}</version></dependency>
      <dependency><groupId>commons-io</groupId><artifactId>commons-io</artifactId><version>2.22.0</version></dependency>
      <dependency><groupId>commons-codec</groupId><artifactId>commons-codec</artifactId><version>1.23.0</version></dependency>
      <dependency><groupId>org.apache.commons</groupId><artifactId>commons-compress</artifactId><version>1.28.0</version></dependency>
      <dependency><groupId>org.apache.commons</groupId><artifactId>commons-lang3</artifactId><version>3.22.0</version></dependency>
      <dependency><groupId>org.assertj</groupId><artifactId>assertj-core</artifactId><version>${assertj.version}</version><scope>test</scope></dependency>
      <dependency><groupId>net.jqwik</groupId><artifactId>jqwik</artifactId><version>${jqwik.version}</version><scope>test</scope></dependency>
      <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit</artifactId><version>${archunit.version}</version><scope>test</scope></dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId></dependency>
    <dependency><groupId>com.google.errorprone</groupId><artifactId>error_prone_annotations</artifactId><version>${errorprone.version}</version><scope>provided</scope></dependency>
    <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.assertj</groupId><artifactId>assertj-core</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <pluginManagement>
      <plugins>
        <plugin><artifactId>maven-clean-plugin</artifactId><version>3.5.0</version></plugin>
        <plugin><artifactId>maven-install-plugin</artifactId><version>3.2.0</version></plugin>
        <plugin><artifactId>maven-deploy-plugin</artifactId><version>3.2.0</version></plugin>
        <plugin><artifactId>maven-site-plugin</artifactId><version>3.22.0</version></plugin>
        <plugin><artifactId>maven-resources-plugin</artifactId><version>3.5.0</version></plugin>
        <plugin>
          <artifactId>maven-jar-plugin</artifactId>
          <version>3.5.1</version>
        </plugin>
        <plugin><artifactId>maven-dependency-plugin</artifactId><version>3.11.0</version></plugin>
        <plugin><groupId>org.codehaus.mojo</groupId><artifactId>exec-maven-plugin</artifactId><version>3.8.1</version></plugin>
        <plugin>
          <artifactId>maven-compiler-plugin</artifactId>
          <version>3.16.0</version>
          <configuration>
            <showWarnings>true</showWarnings>
            <compilerArgs>
              <!-- Categories left out, with reasons: docs/decisions/0002-compiler-checks.md -->
              <arg>-Xlint:all,-processing,-serial,-classfile,-requires-automatic,-this-escape</arg>
              <arg>-Werror</arg>
              <arg>-parameters</arg>
              <!-- Concatenation through method handles is slow until the optimizing compiler has run. -->
              <arg>-XDstringConcat=inline</arg>
            </compilerArgs>
          </configuration>
        </plugin>
        <plugin>
          <artifactId>maven-surefire-plugin</artifactId>
          <version>3.7.0</version>
          <configuration>
            <argLine>@{test.agent} ${test.memory} ${test.speed} ${test.jvm} -XX:ReservedCodeCacheSize=240m --enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow ${test.opens} -Dostraka.fork=${surefire.forkNumber}</argLine>
            <systemPropertyVariables><ostraka.checked>true</ostraka.checked></systemPropertyVariables>
            <runOrder>${test.order}</runOrder>
            <trimStackTrace>false</trimStackTrace>
            <groups>${test.groups}</groups>
            <excludedGroups>${test.excludedGroups}</excludedGroups>
          </configuration>
        </plugin>
        <plugin>
          <artifactId>maven-enforcer-plugin</artifactId>
          <version>3.8.0</version>
          <executions>
            <execution>
              <id>rules</id>
              <goals><goal>enforce</goal></goals>
              <configuration>
                <rules>
                  <requireJavaVersion><version>[25,)</version><message>Ostraka is built with JDK 25 or newer; ./ostraka finds one.</message></requireJavaVersion>
                  <requireMavenVersion><version>[3.10,)</version></requireMavenVersion>
                  <dependencyConvergence/>
                  <banDuplicatePomDependencyVersions/>
                </rules>
              </configuration>
            </execution>
          </executions>
        </plugin>
        <plugin>
          <groupId>com.diffplug.spotless</groupId>
          <artifactId>spotless-maven-plugin</artifactId>
          <version>3.12.0</version>
          <configuration>
            <java>
              <!-- This also removes unused imports. -->
              <palantirJavaFormat><version>${palantir.version}</version></palantirJavaFormat>
              <trimTrailingWhitespace/>
              <endWithNewline/>
            </java>
          </configuration>
          <executions>
            <execution><id>style</id><phase>verify</phase><goals><goal>check</goal></goals></execution>
          </executions>
        </plugin>
        <plugin>
          <groupId>de.thetaphi</groupId>
          <artifactId>forbiddenapis</artifactId>
          <version>3.11</version>
          <configuration>
            <failOnUnsupportedJava>false</failOnUnsupportedJava>
            <bundledSignatures>
              <bundledSignature>jdk-unsafe</bundledSignature>
              <bundledSignature>jdk-system-out</bundledSignature>
            </bundledSignatures>
            <signaturesFiles>
              <signaturesFile>${maven.multiModuleProjectDirectory}/build-support/forbidden.txt</signaturesFile>
            </signaturesFiles>
            <suppressAnnotations>
              <annotation>io.ostraka.core.Allowed</annotation>
            </suppressAnnotations>
          </configuration>
          <executions>
            <execution><id>forbidden</id><phase>process-classes</phase><goals><goal>check</goal></goals></execution>
          </executions>
        </plugin>
        <plugin>
          <groupId>org.codehaus.mojo</groupId>
          <artifactId>license-maven-plugin</artifactId>
          <version>2.11.1</version>
          <configuration>
            <failOnMissing>true</failOnMissing>
            <failOnBlacklist>true</failOnBlacklist>
            <excludedScopes>test</excludedScopes>
            <excludedGroups>^io\.ostraka$</excludedGroups>
            <includedLicenses>
              <includedLicense>Apache-2.0</includedLicense>
              <includedLicense>MIT</includedLicense>
              <includedLicense>MIT-0</includedLicense>
              <includedLicense>BSD</includedLicense>
              <includedLicense>EPL-2.0</includedLicense>
              <includedLicense>Unicode-3.0</includedLicense>
            </includedLicenses>
            <licenseMerges>
              <licenseMerge>Apache-2.0|The Apache License, Version 2.0|The Apache Software License, version 2.0|Apache License 2.0|Apache License, Version 2.0|Apache License Version 2.0|The Apache Software License, Version 2.0|Apache 2|Apache 2.0</licenseMerge>
              <licenseMerge>MIT|MIT License|The MIT License|Bouncy Castle Licence</licenseMerge>
              <licenseMerge>BSD|BSD 2-Clause License|BSD-2-Clause|BSD-3-Clause|The BSD License|BSD 3-Clause License|New BSD License|BSD licence</licenseMerge>
              <licenseMerge>EPL-2.0|Eclipse Public License v2.0|EPL 2.0|Eclipse Public License - v 2.0</licenseMerge>
              <licenseMerge>Unicode-3.0|Unicode/ICU License|Unicode License V3</licenseMerge>
            </licenseMerges>
          </configuration>
          <executions>
            <execution><id>licences</id><phase>verify</phase><goals><goal>add-third-party</goal></goals></execution>
          </executions>
        </plugin>
      </plugins>
    </pluginManagement>
    <plugins>
      <plugin><artifactId>maven-compiler-plugin</artifactId></plugin>
      <plugin><artifactId>maven-surefire-plugin</artifactId></plugin>
      <plugin>
        <!-- Replaces ${revision} in the POMs that are installed. -->
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>flatten-maven-plugin</artifactId>
        <version>1.10.2</version>
        <configuration>
          <flattenMode>resolveCiFriendliesOnly</flattenMode>
          <updatePomFile>true</updatePomFile>
          <outputDirectory>${project.build.directory}</outputDirectory>
        </configuration>
        <executions><execution><phase>verify</phase><goals><goal>flatten</goal></goals></execution></executions>
      </plugin>
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>exec-maven-plugin</artifactId>
        <inherited>false</inherited>
        <executions>
          <execution>
            <id>skipped-checks</id>
            <phase>verify</phase>
            <goals><goal>exec</goal></goals>
            <configuration>
              <skip>${lint.skip}</skip>
              <executable>bash</executable>
              <arguments><argument>build-support/lint/notice.sh</argument></arguments>
              <environmentVariables>
                <ALL_CHECKS>${checks.all}</ALL_CHECKS>
                <PROJECTS>:${session.projects}</PROJECTS>
              </environmentVariables>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- Active in each module that has tests. -->
      <id>tests</id>
      <activation><file><exists>src/test/java</exists></file></activation>
      <dependencies>
        <dependency><groupId>io.ostraka</groupId><artifactId>ostraka-test-support</artifactId><version>${project.version}</version><scope>test</scope></dependency>
      </dependencies>
    </profile>
    <profile>
      <!-- Writes a report for all modules to target/coverage. -->
      <id>coverage</id>
      <modules><module>tests/coverage</module></modules>
      <build>
        <plugins>
          <plugin>
            <groupId>org.jacoco</groupId>
            <artifactId>jacoco-maven-plugin</artifactId>
            <version>0.8.16</version>
            <executions>
              <execution>
                <goals><goal>prepare-agent</goal></goals>
                <configuration><propertyName>test.agent</propertyName><includes><include>io.ostraka.*</include></includes></configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- ./ostraka install: attaches sources and Javadoc. -->
      <id>release</id>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-source-plugin</artifactId>
            <version>3.5.0</version>
            <executions><execution><goals><goal>jar-no-fork</goal></goals></execution></executions>
          </plugin>
          <plugin>
            <artifactId>maven-javadoc-plugin</artifactId>
            <version>3.12.0</version>
            <configuration>
              <doclint>none</doclint>
              <quiet>true</quiet>
              <use>false</use>
              <detectOfflineLinks>false</detectOfflineLinks>
              <additionalJOption>-J-XX:TieredStopAtLevel=1</additionalJOption>
            </configuration>
            <executions><execution><goals><goal>jar</goal></goals></execution></executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- ./ostraka bench: measurements; nothing the program needs. -->
      <id>bench</id>
      <modules><module>tests/bench</module></modules>
    </profile>
    <profile>
      <!-- Third-party frameworks against a router; only the long suite downloads and runs them. -->
      <id>ecosystem</id>
      <modules><module>tests/ecosystem</module></modules>
    </profile>
    <profile>
      <!-- A part of the long suite does not repeat what the default suite has run at the same size. -->
      <id>part</id>
      <activation><property><name>ostraka.part</name></property></activation>
      <properties><test.groups>long | scaled</test.groups></properties>
    </profile>
    <profile>
      <!-- This part also repeats its default tests, with the launcher's JVM options and the optimizing compiler. -->
      <id>as-released</id>
      <activation><property><name>ostraka.part</name><value>6</value></property></activation>
      <properties>
        <test.groups></test.groups>
        <test.jvm>@${maven.multiModuleProjectDirectory}/packaging/conf/jvm-required.options @${maven.multiModuleProjectDirectory}/packaging/conf/jvm.options</test.jvm>
      </properties>
    </profile>
    <profile>
      <!-- Everything ./ostraka test asks for beyond compiling and testing; -Dquick switches it off between edits. -->
      <id>checks</id>
      <activation><property><name>!quick</name></property></activation>
      <properties><checks.all>true</checks.all></properties>
      <build>
        <plugins>
          <plugin><artifactId>maven-enforcer-plugin</artifactId></plugin>
          <plugin><groupId>com.diffplug.spotless</groupId><artifactId>spotless-maven-plugin</artifactId></plugin>
          <plugin><groupId>de.thetaphi</groupId><artifactId>forbiddenapis</artifactId></plugin>
          <plugin><groupId>org.codehaus.mojo</groupId><artifactId>license-maven-plugin</artifactId></plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>

<?xml version="1.0" encoding="UTF-8"?>
<!-- What NNThroughputBenchmark, of the tests jar of hadoop-hdfs, needs beside the jars of
     hadoop.xml. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>baton.peers</groupId>
  <artifactId>hadoop-benchmark</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <build>
    <defaultGoal>dependency:copy-dependencies</defaultGoal>
  </build>
  <properties>
    <hadoop.version>3.4.3</hadoop.version>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
  </properties>
  <dependencies>
    <dependency>
      <groupId>org.apache.hadoop</groupId>
      <artifactId>hadoop-common</artifactId>
      <version>${hadoop.version}</version>
      <type>test-jar</type>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
  </dependencies>
</project>

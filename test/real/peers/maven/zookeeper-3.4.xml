<?xml version="1.0" encoding="UTF-8"?>
<!-- Apache ZooKeeper 3.4, the last line before reconfiguration. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>baton.peers</groupId>
  <artifactId>zookeeper-3.4</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <build>
    <defaultGoal>dependency:copy-dependencies</defaultGoal>
  </build>
  <dependencies>
    <dependency>
      <groupId>org.apache.zookeeper</groupId>
      <artifactId>zookeeper</artifactId>
      <version>3.4.14</version>
    </dependency>
  </dependencies>
</project>

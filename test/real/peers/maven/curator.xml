<?xml version="1.0" encoding="UTF-8"?>
<!-- Apache Curator, whose recipes ours meet on the same znodes. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>baton.peers</groupId>
  <artifactId>curator</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <build>
    <defaultGoal>dependency:copy-dependencies</defaultGoal>
  </build>
  <dependencies>
    <dependency>
      <groupId>org.apache.curator</groupId>
      <artifactId>curator-x-discovery</artifactId>
      <version>5.9.0</version>
    </dependency>
  </dependencies>
</project>

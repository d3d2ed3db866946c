<?xml version="1.0" encoding="UTF-8"?>
<!-- The HDFS Router of Apache Hadoop, as a test peer. It runs with the jars of hadoop.xml. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>baton.peers</groupId>
  <artifactId>hadoop-routers</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <build>
    <defaultGoal>dependency:copy</defaultGoal>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <configuration>
          <artifactItems>
            <artifactItem>
              <groupId>org.apache.hadoop</groupId>
              <artifactId>hadoop-hdfs-rbf</artifactId>
              <version>3.4.2</version>
            </artifactItem>
            <artifactItem>
              <groupId>org.apache.hadoop</groupId>
              <artifactId>hadoop-federation-balance</artifactId>
              <version>3.4.2</version>
            </artifactItem>
          </artifactItems>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>

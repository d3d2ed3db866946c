# The images that a cluster would pull from the internet. images.ts puts their files beside this one.
FROM scratch AS pause
COPY catatonit /
USER 65535
ENTRYPOINT ["/catatonit", "-P"]

# Has the user, the folders and the command `hdfs` of apache/hadoop, and the jars from Maven.
FROM debian:bookworm-slim AS hadoop
COPY java /opt/java
COPY lib /opt/hadoop/lib
COPY httpfs /opt/hadoop/httpfs
COPY hdfs /usr/local/bin/
COPY log4j.properties /opt/hadoop/etc/hadoop/
RUN useradd --uid 1000 --gid users --home-dir /opt/hadoop hadoop && /opt/java/bin/java -Xshare:dump
ENV HADOOP_CONF_DIR=/opt/hadoop/etc/hadoop PATH=$PATH:/opt/java/bin
USER hadoop

# Has the same jars, and the users of the image for Hadoop 3.5 (HADOOP-19814).
FROM hadoop AS hadoop-user-1001
USER root
RUN sed -i s/^hadoop:x:1000:/hadoop:x:1001:/ /etc/passwd && useradd --uid 1000 ubuntu
USER hadoop

FROM debian:bookworm-slim AS prometheus
COPY prometheus /usr/local/bin/
USER nobody
ENTRYPOINT ["prometheus"]

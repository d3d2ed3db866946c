# These variables depend on your hosts. Set them in the inventory, for all hosts or for one.

# The .deb, .rpm or .tar.gz on the machine where the playbook runs. It is installed on hosts without
# Baton, and starts nothing there. Empty: you have installed Baton yourself.
baton_package: ''

# The site files, for the switchover, the client agent, and hosts that `baton adopt` cannot serve.
baton_hadoop_conf_dir: /etc/hadoop/conf
# The account of the NameNodes, which runs the switchover.
baton_hdfs_user: hdfs
# With Kerberos, the environment that the switchover needs to log in. README.md has an example.
baton_hdfs_environment: []
# With several nameservices, the one to switch over. Empty: the one that is active on this host.
baton_nameservice: ''

# How long each daemon may take until it is safe to go on with the next. A host whose NameNode
# restarts gets an hour more. The installation also waits this long for the lock of apt.
baton_wait_seconds: 300
# The risks for `baton adopt --accept`. With no-restart, from-java.yml restarts no NameNode.
baton_accept: []

# True: if `baton adopt` cannot serve a host, the run ends, instead of using the variables below.
baton_adopt_only: false

# The remaining variables are for hosts that `baton adopt` cannot serve, or has not moved.
# Empty: Baton's units keep their own group. A controller needs the group that its NameNode runs with.
baton_hdfs_group: ''
baton_zoo_cfg: /etc/zookeeper/conf/zoo.cfg
# The systemd units of the Java parts.
baton_zookeeper_unit: zookeeper
baton_journalnode_unit: hadoop-hdfs-journalnode
baton_zkfc_unit: hadoop-hdfs-zkfc
# For Java parts without a unit: how root starts and stops them. README.md has an example.
baton_java_commands: {}
# For Java parts that are stopped or in a container: the -D flags of each. README.md has an example.
baton_jvm_flags: {}
# The names of the JVM's -D flags that Baton must not get, or of protections that it may lack.
baton_ignored_flags: []

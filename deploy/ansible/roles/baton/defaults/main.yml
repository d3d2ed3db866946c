# These variables depend on your hosts. Set them in the inventory, for all hosts or for one.

# The .deb, .rpm or .tar.gz on the machine where the playbook runs. It is installed on hosts without
# Baton, and starts nothing there. Empty: you have installed Baton yourself.
baton_package: ''

# The systemd units of the Java parts: README.md has the names that distributions use.
baton_zookeeper_unit: zookeeper
baton_journalnode_unit: hadoop-hdfs-journalnode
baton_zkfc_unit: hadoop-hdfs-zkfc

# For Java parts without a unit: how root starts and stops them. README.md has an example.
baton_java_commands: {}

# The configuration of the Java parts. It stays where it is, and Baton reads it there.
baton_zoo_cfg: /etc/zookeeper/conf/zoo.cfg
baton_hadoop_conf_dir: /etc/hadoop/conf

# The account of the NameNodes. It also runs JournalNodes and controllers.
baton_hdfs_user: hdfs
# Empty: the units keep their own group. A controller needs the group that its NameNode runs with.
baton_hdfs_group: ''
# With Kerberos, the environment that `baton status` needs to log in. README.md has an example.
baton_hdfs_environment: []

# How long one host may take until it is safe to go on with the next.
baton_wait_seconds: 300

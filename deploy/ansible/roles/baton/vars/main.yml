# These variables are the same on all hosts. The playbooks set baton_part and baton_to.
baton_units:
  zookeeper: baton-server
  journalnode: baton-journalnode
  zkfc: baton-zkfc
baton_java_units:
  zookeeper: '{{ baton_zookeeper_unit }}'
  journalnode: '{{ baton_journalnode_unit }}'
  zkfc: '{{ baton_zkfc_unit }}'

baton_java_command: '{{ baton_java_commands[baton_part] | default({}) }}'
baton_unit: '{{ baton_units[baton_part] }}'
baton_drop_ins: /etc/systemd/system/{{ baton_unit }}.service.d
# Empty if baton_java_commands is used instead of a unit.
baton_java_unit: "{{ '' if baton_java_command else baton_java_units[baton_part] }}"
baton_old_unit: "{{ baton_java_unit if baton_to == 'baton' else baton_unit }}"
baton_new_unit: "{{ baton_unit if baton_to == 'baton' else baton_java_unit }}"

# The installation commands of deploy/install.md, by file extension.
baton_install_commands:
  .deb: apt-get install --yes {{ baton_file }}
  .rpm: dnf install --assumeyes {{ baton_file }}
  .gz: tar -C /usr/local --strip-components=1 -xzf {{ baton_file }} && /usr/local/lib/baton-ha/setup.sh

# True if the wanted part is running on this host. tasks/detect.yml sets both facts.
baton_is_done: "{{ baton_runs if baton_to == 'baton' else baton_java_runs }}"
# Tasks that need Baton are skipped if --check has not installed it.
baton_can_ask: "{{ baton_is_installed or baton_part == 'zookeeper' }}"

baton_as_hdfs: "{{ ['runuser', '-u', baton_hdfs_user, '--', 'env', 'HADOOP_CONF_DIR=' ~ baton_hadoop_conf_dir] + baton_hdfs_environment }}"
# The first txid of the newest segment that each JournalNode has.
baton_segments:
  "{{ (baton_journal.stdout | from_json).journalNodes | selectattr('segments', 'defined')
  | map(attribute='segments') | map('last') | map(attribute='startTxId') }}"

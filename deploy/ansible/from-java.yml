# Replaces Hadoop's controllers, JournalNodes and ZooKeeper with Baton: see README.md.
- name: Replace the Java services with Baton
  ansible.builtin.import_playbook: exchange.yml
  vars:
    baton_to: baton

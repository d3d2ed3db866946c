# Replaces Hadoop's controllers, JournalNodes and ZooKeeper with Baton: see README.md.
- name: Everything that Baton replaces
  ansible.builtin.import_playbook: exchange.yml
  vars:
    baton_to: baton

# Replaces Baton with the Java parts again: see README.md.
- name: Everything that Baton replaced
  ansible.builtin.import_playbook: exchange.yml
  vars:
    baton_to: java

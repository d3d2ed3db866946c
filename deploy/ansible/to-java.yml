# Replaces Baton with the Java parts again: see README.md.
- name: Replace Baton with the Java services
  ansible.builtin.import_playbook: exchange.yml
  vars:
    baton_to: java

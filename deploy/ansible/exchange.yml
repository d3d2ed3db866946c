# Do not run this playbook directly. from-java.yml and to-java.yml import it and set the direction.
- name: Install Baton where it is missing
  hosts: zookeeper:journalnodes:namenodes
  any_errors_fatal: true
  become: true
  gather_facts: false
  environment:
    PATH: /usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
  tags: always
  tasks:
    - name: Run the installation tasks
      ansible.builtin.include_role:
        name: baton
        tasks_from: install
      when: baton_to == 'baton'

    - name: Check whether Baton runs on this host
      ansible.builtin.command: baton --help
      register: baton_help
      changed_when: false
      failed_when: false
      check_mode: false

- name: Replace the coordination servers
  ansible.builtin.import_playbook: part.yml
  vars:
    baton_part: zookeeper
    baton_group: zookeeper
  tags: zookeeper

- name: Replace the JournalNodes
  ansible.builtin.import_playbook: part.yml
  vars:
    baton_part: journalnode
    baton_group: journalnodes
  tags: journalnodes

- name: Replace the failover controllers
  ansible.builtin.import_playbook: part.yml
  vars:
    baton_part: zkfc
    baton_group: namenodes
  tags: controllers

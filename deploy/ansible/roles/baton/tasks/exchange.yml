- name: Wait until another NameNode could take over
  ansible.builtin.command:
    argv: "{{ baton_switchover + ['--dry-run'] }}"
  register: baton_rehearsal
  until: baton_rehearsal.rc != 1
  retries: '{{ baton_wait_seconds | int // 5 }}'
  delay: 5
  changed_when: false
  when: baton_part == 'zkfc' and baton_turn | int == 2 and not ansible_check_mode

- name: Remove the settings of an earlier migration, which would override those of baton adopt
  ansible.builtin.file:
    path: '{{ item }}'
    state: absent
  loop: ['{{ baton_env_file }}', '{{ baton_drop_in }}']
  when: baton_has_leftover

- name: Make a plan
  ansible.builtin.include_tasks: plan.yml

# With these settings, the inventory describes the controller, so it can move without its NameNode.
# A refusal that also applies to the controller comes again, and ends the run.
- name: Leave a NameNode alone that baton adopt refuses
  ansible.builtin.set_fact:
    baton_namenode_refusals: '{{ baton_obstacles }}'
    baton_with_namenode: false
  when:
    - baton_java_command.stop is defined or baton_hdfs_group != ''
    - baton_with_namenode | bool and not baton_files.results[1].stat.exists
    - baton_is_refused and not baton_adopt_only | bool and not baton_needs_undo

- name: Make a plan for the controller alone
  ansible.builtin.include_tasks: plan.yml
  vars:
    baton_attempts: 1
  when: baton_namenode_refusals | length > 0

- name: Decide how to replace the part
  ansible.builtin.include_tasks: decide.yml

- name: Move the active role away from this host
  when: baton_must_switch and not ansible_check_mode
  block:
    - name: Check first that the inventory describes the Java part
      ansible.builtin.include_tasks: inventory/check.yml
      when: baton_method == 'inventory'

    - name: Make another NameNode active
      ansible.builtin.command:
        argv: "{{ baton_switchover + ['--reason', 'Ansible replaces the controller'] }}"
      changed_when: true

    - name: Make a new plan
      ansible.builtin.include_tasks: plan.yml

    - name: Decide again
      ansible.builtin.include_tasks: decide.yml

- name: Replace the part
  ansible.builtin.include_tasks:
    file: "{{ 'adopt.yml' if baton_method == 'adopt' else 'inventory/exchange.yml' }}"

- name: Finish the way back
  when: baton_to == 'java'
  block:
    - name: Enable the unit of the Java part
      ansible.builtin.systemd_service:
        name: '{{ baton_java_unit }}'
        enabled: true
      when: baton_was_moved_without_adopt and baton_java_unit != ''

    # The drop-in is last, because it tells the next run that the way back is not finished.
    - name: Remove the record and the settings from the inventory
      ansible.builtin.file:
        path: '{{ item }}'
        state: absent
      loop: ['{{ baton_record_file }}', '{{ baton_env_file }}', '{{ baton_drop_in }}']
      when: baton_was_moved_without_adopt

    # The undo starts a daemon as it ran before the adoption, and that may have been Baton's.
    - name: Find the daemons of this part again
      ansible.builtin.include_tasks: daemons.yml

    - name: Check that no daemon of Baton is left
      ansible.builtin.include_tasks: outside.yml

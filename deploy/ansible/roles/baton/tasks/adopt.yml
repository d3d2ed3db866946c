- name: Show the plan
  ansible.builtin.debug:
    msg: '{{ baton_plan.stdout | from_json }}'
  changed_when: (baton_plan.stdout | from_json).steps | length > 0
  when: ansible_check_mode

- name: Say that the stop command is not used
  ansible.builtin.debug:
    msg: WARNING baton adopt stops this part without the stop command of the inventory. Make sure that no watchdog starts the Java part again.
  when: baton_to == 'baton' and baton_java_command.stop is defined and 'java' in baton_software

# A refusal changes nothing, and may only mean that an election is still running.
- name: Run baton adopt
  ansible.builtin.command:
    argv: "{{ baton_adopt + ['--yes'] }}"
  register: baton_adopted
  until: (baton_adopted.stdout | default('{}', true) | from_json).result | default('failed') != 'refused'
  retries: 3
  delay: 5
  changed_when: baton_adopted.rc == 0 and (baton_adopted.stdout | from_json).result == 'done'
  when: not ansible_check_mode

- name: Show the warnings of baton adopt
  ansible.builtin.debug:
    msg: '{{ (baton_adopted.stdout | from_json).warnings }}'
  when: not ansible_check_mode and (baton_adopted.stdout | from_json).warnings | length > 0

- name: Start a daemon that is adopted, but stopped
  ansible.builtin.systemd_service:
    name: '{{ baton_unit }}'
    state: started
  when: baton_to == 'baton' and baton_is_adopted and not baton_daemons

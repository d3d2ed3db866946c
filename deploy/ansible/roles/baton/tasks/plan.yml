# An election that is still running causes refusals that end by themselves.
- name: Ask baton adopt for its plan
  ansible.builtin.command:
    argv: "{{ baton_adopt + ['--dry-run'] }}"
  register: baton_plan
  until: (baton_plan.stdout | default('{}', true) | from_json).result | default('failed') == 'failed' or baton_plan.attempts >= baton_attempts | default(4) or not baton_may_change
  retries: 4
  delay: 5
  failed_when: (baton_plan.stdout | default('{}', true) | from_json).result | default('failed') == 'failed'
  changed_when: false
  check_mode: false

- name: Check whether this host has the active NameNode
  ansible.builtin.include_tasks: role.yml
  when: baton_part == 'zkfc'

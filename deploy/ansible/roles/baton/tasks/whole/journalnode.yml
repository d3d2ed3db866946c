# The segment must have begun after the restart. Until then, the NameNode may skip this JournalNode.
- name: Wait until every JournalNode has a new edit log segment
  ansible.builtin.command:
    argv: "{{ baton_as_hdfs + ['baton', 'journal', 'ls', '--json'] }}"
  delegate_to: '{{ groups.namenodes | first }}'
  register: baton_journal
  until: baton_journal.rc == 0 and baton_segments | unique | length == 1 and baton_segments | max > baton_known_segment
  retries: '{{ baton_wait_seconds | int // 2 }}'
  delay: 2
  changed_when: false
  check_mode: false

- name: Remember the newest edit log segment
  ansible.builtin.set_fact:
    baton_known_segment: '{{ 0 if ansible_check_mode else baton_segments | max }}'

# The command asks /health/ready of Baton's JournalNodes, and checks Hadoop's from outside.
- name: Wait until every JournalNode is ready
  ansible.builtin.command:
    argv: "{{ baton_as_hdfs + ['baton', 'journal', 'ls', '--json'] }}"
  delegate_to: '{{ groups.namenodes | default([inventory_hostname], true) | first }}'
  register: baton_journal
  until: baton_journal.rc == 0 and baton_segments | unique | length == 1 and baton_segments | max > baton_known_segment | default(0) | int
  retries: '{{ baton_wait_seconds | int // 2 }}'
  delay: 2
  changed_when: false
  check_mode: false

# Hadoop's JournalNode has no /health/ready, so after its start it must also show a new segment.
- name: Remember the newest edit log segment
  ansible.builtin.set_fact:
    baton_known_segment: '{{ baton_segments | max }}'
  when: baton_to == 'java' and not ansible_check_mode

- name: List the edit log segments of the JournalNodes
  ansible.builtin.command:
    argv: "{{ baton_as_hdfs + ['baton', 'journal', 'ls', '--json'] }}"
  delegate_to: '{{ groups.namenodes | first }}'
  register: baton_journal
  changed_when: false
  # A server that is down does not stop the run: it is replaced first.
  failed_when: baton_journal.stdout == ''
  check_mode: false
  when: not baton_is_done and baton_can_ask

# A NameNode writes to a JournalNode that was restarted only from the next segment on.
- name: Remember the newest edit log segment
  ansible.builtin.set_fact:
    baton_known_segment: '{{ 0 if baton_is_done or ansible_check_mode else baton_segments | max }}'

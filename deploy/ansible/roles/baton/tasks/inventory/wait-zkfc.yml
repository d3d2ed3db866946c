- name: Wait until another NameNode could take over
  ansible.builtin.command:
    argv: "{{ baton_as_hdfs + ['baton', 'status'] }}"
  register: baton_whole
  until: baton_whole.rc == 0
  retries: '{{ baton_wait_seconds | int // 2 }}'
  delay: 2
  changed_when: false
  check_mode: false

- name: Wait until every coordination server is serving
  ansible.builtin.command:
    argv: [bash, -s, '{{ baton_zoo_cfg }}']
    stdin: "{{ lookup('file', 'ensemble.sh') }}"
  register: baton_whole
  until: baton_whole.rc == 0
  retries: '{{ baton_wait_seconds | int // 2 }}'
  delay: 2
  changed_when: false
  check_mode: false

- name: Check whether this server is the leader
  ansible.builtin.command:
    argv: [bash, -s, '{{ baton_zoo_cfg }}']
    stdin: "{{ lookup('file', 'ensemble.sh') }}"
  register: baton_ensemble
  changed_when: false
  failed_when: false
  check_mode: false

- name: Check that a standalone server has a clientPortAddress
  ansible.builtin.assert:
    that: baton_ensemble.stdout is not search('no clientPortAddress')
    fail_msg: 'Add the line clientPortAddress=0.0.0.0 to {{ baton_zoo_cfg }}: without it, Baton would accept clients only from this host.'
    quiet: true
  when: baton_to == 'baton' and not baton_is_done

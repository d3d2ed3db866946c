# Sets baton_daemons to this host's daemons of the part.
- name: List the daemons of this host
  ansible.builtin.command: baton adopt --json
  register: baton_overview
  changed_when: false
  check_mode: false

# The default of baton_zoo_cfg selects nothing, because it may be the unused sample of a package.
- name: Look for coordination servers with another file than baton_zoo_cfg
  ansible.builtin.command:
    argv:
      [
        sh,
        -c,
        '[ -e "$0" ] && [ -e "$1" ] && ! [ "$0" -ef "$1" ]',
        '{{ item.conf }}',
        '{{ baton_zoo_cfg }}',
      ]
  loop: "{{ baton_listed | selectattr('conf', 'defined') | selectattr('part', 'eq', 'server') | rejectattr('unit', 'eq', baton_unit) | list }}"
  loop_control:
    label: '{{ item.conf }}'
  register: baton_compared
  changed_when: false
  failed_when: false
  check_mode: false
  when: baton_part == 'zookeeper' and baton_zoo_cfg != '/etc/zookeeper/conf/zoo.cfg'

- name: Remember the daemons of this part
  ansible.builtin.set_fact:
    baton_daemons: "{{ baton_listed | selectattr('part', 'eq', baton_kind) | reject('in', baton_others) | list }}"
    baton_has_other_server: '{{ baton_others | length > 0 }}'
  vars:
    baton_others: "{{ baton_compared.results | default([]) | selectattr('rc', 'defined') | selectattr('rc', 'eq', 0) | map(attribute='item') | list }}"

# Sets baton_active_in to the nameservices whose active NameNode has an address of this host.
- name: Ask for the state of the NameNodes
  ansible.builtin.command:
    argv: "{{ baton_as_hdfs + ['baton', 'status', '--json'] }}"
  register: baton_status
  changed_when: false
  failed_when: false
  check_mode: false

- name: Compare the addresses of the active NameNodes with those of this host
  ansible.builtin.shell: |
    getent ahosts {{ item[1].address.rsplit(':', 1)[0].strip('[]') | quote }} |
      while read -r address _; do ip route get "$address"; done | grep -q '^local'
  loop: "{{ (baton_status.stdout | default('{}', true) | from_json).nameservices | default([]) | subelements('nameNodes') | selectattr('1.state', 'eq', 'active') | list }}"
  loop_control:
    label: '{{ item[1].address }}'
  register: baton_located
  changed_when: false
  failed_when: false
  check_mode: false

- name: Remember where this host has the active role
  ansible.builtin.set_fact:
    baton_active_in: "{{ baton_located.results | default([]) | selectattr('rc', 'eq', 0) | map(attribute='item.0.nameservice') | list }}"

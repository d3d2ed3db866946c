- name: Check whether the active NameNode is on this host
  ansible.builtin.shell: |
    for host in $({{ baton_as_hdfs | map('quote') | join(' ') }} baton haadmin -getAllServiceState | sed -n 's/:[0-9]* *active *$//p'); do
      getent ahosts "$host"
    done | while read -r address _; do ip route get "$address"; done | grep -q '^local'
  register: baton_active
  changed_when: false
  failed_when: false
  check_mode: false

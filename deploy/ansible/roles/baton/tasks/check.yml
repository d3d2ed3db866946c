- name: Check the configuration files with baton check
  ansible.builtin.command:
    argv: "{{ ['baton', 'check', '--offline', baton_zoo_cfg] if baton_part == 'zookeeper' else baton_as_hdfs + ['baton', 'check'] }}"
  register: baton_check
  # Exit code 1 means that there are only warnings.
  failed_when: baton_check.rc > 1
  changed_when: false
  check_mode: false

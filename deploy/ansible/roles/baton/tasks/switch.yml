- name: Stop and disable the old service
  ansible.builtin.systemd_service:
    name: '{{ baton_old_unit }}'
    state: stopped
    enabled: false
  when: baton_old_unit != ''

- name: Stop the Java service with its stop command
  ansible.builtin.command: '{{ baton_java_command.stop }}'
  changed_when: true
  when: baton_old_unit == ''

- name: Start and enable the new service
  ansible.builtin.systemd_service:
    name: '{{ baton_new_unit }}'
    state: started
    enabled: true
    daemon_reload: true
  # With --check before the first run, Baton is not installed yet.
  when: baton_new_unit != '' and (baton_is_installed or baton_to == 'java')

- name: Start the Java service with its start command
  ansible.builtin.command: '{{ baton_java_command.start }}'
  changed_when: true
  when: baton_new_unit == ''

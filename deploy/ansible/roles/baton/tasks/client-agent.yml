- name: Install Baton where it is missing
  ansible.builtin.include_tasks: install.yml

- name: Create the directory for the settings
  ansible.builtin.file:
    path: /etc/systemd/system/baton-client-agent.service.d
    state: directory
    mode: '0755'

- name: Write the systemd drop-in file for the client agent
  ansible.builtin.copy:
    content: |
      # Written by Ansible. `systemctl edit baton-client-agent` overrides it.
      [Service]
      Environment=HADOOP_CONF_DIR={{ baton_hadoop_conf_dir }}
    dest: /etc/systemd/system/baton-client-agent.service.d/from-ansible.conf
    mode: '0644'
  register: baton_agent_settings

# The start fails if the kernel cannot destroy sockets, and the journal then says what to do.
- name: Start and enable the client agent
  ansible.builtin.systemd_service:
    name: baton-client-agent
    state: "{{ 'restarted' if baton_agent_settings is changed else 'started' }}"
    enabled: true
    daemon_reload: true
  # With --check before the first run, Baton is not installed yet.
  when: baton_found.rc == 0 or not ansible_check_mode

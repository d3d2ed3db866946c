- name: Move to Baton
  when: baton_to == 'baton'
  block:
    # `baton check` looks for a coordination server in /etc/baton.
    - name: Create the directories for the settings
      ansible.builtin.shell: |
        set -e
        mkdir -p {{ baton_drop_in | dirname }} /etc/baton
        {% if baton_part == 'zookeeper' %}
        [ -e /etc/baton/zoo.cfg ] || ln -s {{ baton_zoo_cfg | quote }} /etc/baton/zoo.cfg
        {% endif %}

    - name: Copy the flags of the JVM into a private file
      ansible.builtin.command:
        argv: "{{ baton_jvm_settings + ['write', baton_env_file] }}"
        stdin: '{{ baton_jvm_script }}'
      changed_when: true

    - name: Give Baton's unit the account and the files of the Java part
      ansible.builtin.template:
        src: from-java.conf.j2
        dest: '{{ baton_drop_in }}'
        mode: '0644'

    - name: Stop and disable the unit of the Java part
      ansible.builtin.systemd_service:
        name: '{{ baton_java_unit }}'
        state: stopped
        enabled: false
      when: baton_java_unit != ''

    # Without a running daemon the command may fail, but a supervisor must still give up.
    - name: Stop the Java part with its stop command
      ansible.builtin.command: '{{ baton_java_command.stop }}'
      register: baton_stopped
      changed_when: true
      failed_when: baton_stopped.rc != 0 and baton_java_runs
      when: baton_java_command.stop is defined

    # A watchdog may report success before the stop, or although it no longer manages the part.
    - name: Wait until the Java part has exited
      ansible.builtin.wait_for:
        path: /proc/{{ baton_daemons[0].pid }}
        state: absent
        timeout: '{{ baton_wait_seconds }}'
        msg: The Java part still runs after its stop command.
      when:
        - baton_needs_commands and baton_software == ['java'] and not ansible_check_mode
        # baton adopt lists no daemon in a container, so this process would be another one.
        - baton_java_command.stop is not search('docker|podman')

    - name: Start and enable Baton's unit
      ansible.builtin.systemd_service:
        name: '{{ baton_unit }}'
        state: started
        enabled: true
        daemon_reload: true

- name: Move to Java
  when: baton_to == 'java'
  block:
    - name: Stop and disable Baton's unit
      ansible.builtin.systemd_service:
        name: '{{ baton_unit }}'
        state: stopped
        enabled: false

    # The unit of an init script may count as active without a process.
    - name: Start and enable the unit of the Java part
      ansible.builtin.systemd_service:
        name: '{{ baton_java_unit }}'
        state: restarted
        enabled: true
        daemon_reload: true
      when: baton_java_unit != ''

    - name: Start the Java part with its start command
      ansible.builtin.shell: '{{ baton_java_command.start }}'
      changed_when: true
      when: baton_java_unit == ''

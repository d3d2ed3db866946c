# baton adopt does not examine the unit of a daemon that it cannot serve.
- name: Look for running services that systemd would stop together with the Java part
  ansible.builtin.command:
    argv: "{{ ['systemctl', 'is-active', '--'] + baton_dependents }}"
  register: baton_dependent_runs
  changed_when: false
  failed_when: false
  check_mode: false
  when: baton_java_unit != '' and baton_dependents | length > 0
  vars:
    baton_dependents:
      "{{ (baton_java_shown | regex_findall('(?m)^(?:RequiredBy|BoundBy|ConsistsOf)=(.*)') | join(' ')).split()
      | select('match', '(?!baton-).*[.]service') | list }}"

- name: Check that the inventory describes the Java part
  ansible.builtin.fail:
    msg: |-
      This host keeps its {{ baton_kind }}. {{ baton_problems[0] }}
      {% for refusal in baton_unserved %}
      baton adopt cannot be used: {{ refusal.text }} {{ refusal.remedy }}
      {% endfor %}
  when: baton_problems | length > 0
  vars:
    baton_see: See "Hosts that baton adopt cannot serve" in deploy/ansible/README.md.
    baton_stops_cluster: '(?m)^ExecStop.*(stop-(dfs|all)[.]sh|hadoop-daemons[.]sh|--workers)'
    baton_is_seen: "{{ baton_own_server_serves if baton_part == 'zookeeper' else 'java' in baton_software }}"
    baton_checks:
      - fails: '{{ baton_needs_undo }}'
        text: baton adopt has moved this part, so only that command can change it.
      - fails: "{{ baton_shown is not search('LoadState=loaded') }}"
        text: systemd has no unit {{ baton_unit }}. Install Baton's units as deploy/manual/install.md describes.
      - fails: "{{ baton_java_unit != '' and baton_java_shown is not search('LoadState=loaded') }}"
        text: systemd has no unit {{ baton_java_unit }}. {{ baton_see }}
      - fails: "{{ baton_java_unit != '' and baton_java_shown is search(baton_stops_cluster) }}"
        text: The stop command of {{ baton_java_unit }} would stop other daemons too. Let it stop only this part.
      - fails: '{{ baton_dependent_runs.rc | default(1) == 0 }}'
        text: systemd would stop other services together with {{ baton_java_unit }}. In their units, replace Requires=, BindsTo= or PartOf= with Wants=.
      - fails: "{{ baton_java_unit != '' and baton_is_seen and not (baton_java_runs or baton_runs) }}"
        text: The Java part runs, but not in the unit {{ baton_java_unit }}. {{ baton_see }}
      - fails: "{{ baton_java_unit == '' and baton_java_runs and baton_java_command.stop is not defined }}"
        text: baton_java_commands has no stop command for {{ baton_part }}. {{ baton_see }}
      - fails: "{{ baton_to == 'baton' and baton_part == 'zookeeper' and baton_server_files.stdout is not search('data of ') }}"
        text: '{{ baton_zoo_cfg }} names no directory with the data of a ZooKeeper. Correct baton_zoo_cfg.'
      - fails: "{{ baton_to == 'baton' and baton_part == 'zookeeper' and baton_server_files.stdout is search('no clientPortAddress') }}"
        text: 'Add the line clientPortAddress=0.0.0.0 to {{ baton_zoo_cfg }}: without it, Baton would accept clients only from this host.'
    baton_problems: "{{ baton_checks | selectattr('fails') | map(attribute='text') | list }}"

- name: Check the configuration files and the JVM's flags with baton check
  ansible.builtin.command:
    argv: "{{ baton_jvm_settings + ['run'] + (['baton', 'check', '--offline', baton_zoo_cfg] if baton_part == 'zookeeper' else baton_hdfs_env + ['baton', 'check']) }}"
    stdin: '{{ baton_jvm_script }}'
  register: baton_check
  # Exit code 1 means that there are only warnings.
  failed_when: baton_check.rc > 1
  changed_when: false
  check_mode: false
  when: baton_to == 'baton'

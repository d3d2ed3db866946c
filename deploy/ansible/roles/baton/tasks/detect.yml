- name: Check whether Baton or the Java service is running
  ansible.builtin.command:
    argv: "{{ ['systemctl', 'show', '--property=LoadState', '--property=ActiveState', baton_unit] + [baton_java_unit] | select | list }}"
  register: baton_units_shown
  changed_when: false
  check_mode: false

- name: Remember the state of both services
  ansible.builtin.set_fact:
    baton_runs: '{{ baton_shown is search(baton_running) }}'
    # The state of a Java part without a unit is unknown. It counts as running if Baton is not.
    baton_java_runs: '{{ baton_java_shown is search(baton_running) if baton_java_unit else baton_shown is not search(baton_running) }}'
    baton_is_installed: "{{ baton_shown is search('LoadState=loaded') }}"
    baton_has_java: "{{ not baton_java_unit or baton_java_shown is search('LoadState=loaded') }}"
  vars:
    # A unit that systemd keeps restarting is `activating`.
    baton_running: ActiveState=(active|reloading)
    baton_shown: "{{ baton_units_shown.stdout.split('\n\n') | first }}"
    baton_java_shown: "{{ baton_units_shown.stdout.split('\n\n') | last }}"

- name: Check that both systemd units exist
  ansible.builtin.assert:
    that:
      - baton_has_java
      - baton_is_installed or ansible_check_mode
    fail_msg: >-
      systemd has no unit {{ baton_unit if baton_has_java else baton_java_unit }} on this host.
      {{ 'Install the systemd units of Baton as described in deploy/install.md.' if baton_has_java else 'Set the unit name or the commands of the Java service as described in deploy/ansible/README.md.' }}
    quiet: true
  when: not baton_is_done

- name: Check the configuration
  ansible.builtin.include_tasks: check.yml
  when: baton_to == 'baton' and not baton_is_done and baton_is_installed

- name: Find the leader or the active NameNode
  ansible.builtin.include_tasks: leads/{{ baton_part }}.yml
  when: baton_part != 'journalnode'

# Hosts where the part is down come first, because nothing can be lost there. The leader is last.
- name: Decide the position of this host in the order of replacement
  ansible.builtin.set_fact:
    baton_turn: '{{ 0 if not (baton_runs or baton_java_runs) else 2 if baton_leads else 1 }}'
  vars:
    baton_leads:
      "{{ baton_ensemble.stdout is search('leader, this host') if baton_part == 'zookeeper'
      else baton_part == 'zkfc' and baton_active.rc == 0 }}"

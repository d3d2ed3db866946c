# Replaces the part without `baton adopt`, through the units or commands that the inventory names.
- name: Check that Baton can judge the ensemble, because a finished host waits for it too
  ansible.builtin.fail:
    msg: >-
      This host is unchanged, because "{{ baton_show_ensemble | join(' ') }}" cannot judge the ensemble.
      Run it to see why. If it lacks that option, upgrade Baton.
  when: baton_part == 'zookeeper' and baton_ensemble.rc == 2

- name: Prepare the replacement
  when: not baton_is_done
  block:
    - name: Check that the inventory describes the Java part
      ansible.builtin.include_tasks: check.yml

    - name: Say that baton adopt is not used
      ansible.builtin.debug:
        msg: >-
          {{ ['This host is moved with the settings of the inventory.']
          + (baton_unserved + baton_namenode_refusals) | map(attribute='text') | list + (baton_warnings if baton_to == 'baton' else []) }}
      vars:
        baton_warnings: >-
          {{ baton_check.stderr_lines | default([])
          + baton_own_variables | map('regex_replace', '^', 'WARNING The unit keeps its own value, instead of the settings of the JVM, for ') | list
          + (['WARNING Make sure that something restarts a killed NameNode.'] if baton_part == 'zkfc' else []) }}

- name: Check that the service on this host can be stopped safely
  when: baton_old_runs and not baton_is_done
  block:
    - name: Wait until the cluster can work without this host
      ansible.builtin.include_tasks: wait-{{ baton_part }}.yml

    - name: Check whether the active role has moved here meanwhile
      ansible.builtin.include_tasks: ../role.yml
      when: baton_part == 'zkfc'

    - name: Check that the other members are a majority, and that the NameNode is not active
      ansible.builtin.fail:
        msg: "{{ 'This host has the active NameNode.' if baton_part == 'zkfc' else 'The others would be no majority. Add members until there are three.' }}"
      when: >-
        baton_must_switch and not ansible_check_mode
        or baton_part == 'zookeeper' and baton_whole.rc != 0
        or baton_part == 'journalnode' and (baton_journal.stdout | from_json).journalNodes | length < 3
  rescue:
    - name: Report why the replacement did not start
      ansible.builtin.fail:
        msg: "{{ lookup('template', 'not-begun.j2') }}"

- name: Replace the service and check that the cluster recovers
  block:
    - name: Stop the old service and start the new one
      ansible.builtin.include_tasks: switch.yml
      when: not baton_is_done

    # With --check, a daemon that was stopped is still stopped.
    - name: Wait until the cluster is healthy again
      ansible.builtin.include_tasks: wait-{{ baton_part }}.yml
      when: not ansible_check_mode
  rescue:
    - name: Report the failed replacement and how to recover
      ansible.builtin.fail:
        msg: "{{ lookup('template', 'not-well.j2') }}"

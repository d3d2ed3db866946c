- name: Check that the service on this host can be stopped safely
  when: not baton_is_done and baton_can_ask and (baton_runs or baton_java_runs)
  block:
    - name: Wait until the cluster can work without this host
      ansible.builtin.include_tasks: whole/{{ baton_part }}.yml
  rescue:
    - name: Report why the replacement did not start
      ansible.builtin.fail:
        msg: "{{ lookup('template', 'not-begun.j2') }}"

- name: Replace the service and check that the cluster recovers
  block:
    - name: Configure Baton with the user and files of the Java service
      ansible.builtin.include_tasks: settings.yml
      when: not baton_is_done and baton_to == 'baton'

    - name: Stop the old service and start the new one
      ansible.builtin.include_tasks: switch.yml
      when: not baton_is_done

    - name: Wait until the cluster is healthy again
      ansible.builtin.include_tasks: whole/{{ baton_part }}.yml
      when: baton_can_ask
  rescue:
    - name: Report the failed replacement and how to recover
      ansible.builtin.fail:
        msg: "{{ lookup('template', 'not-well.j2') }}"

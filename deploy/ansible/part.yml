# Replaces one part on all its hosts. exchange.yml selects the part.
- name: Look at the hosts
  hosts: '{{ baton_group }}'
  any_errors_fatal: true
  become: true
  gather_facts: false
  environment:
    PATH: /usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
  tasks:
    - name: Look
      ansible.builtin.include_role:
        name: baton
        tasks_from: look

# If a host does not become healthy, the whole run stops.
- name: Exchange one host after the other
  hosts:
    "{{ [] if hostvars is not defined else groups[baton_group] | default([]) | map('extract', hostvars)
    | selectattr('baton_turn', 'defined') | sort(attribute='baton_turn') | map(attribute='inventory_hostname') }}"
  serial: 1
  any_errors_fatal: true
  become: true
  gather_facts: false
  environment:
    PATH: /usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
  tasks:
    - name: Exchange
      ansible.builtin.include_role:
        name: baton
        tasks_from: exchange

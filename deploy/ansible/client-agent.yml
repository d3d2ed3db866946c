- name: Run the client agent on the hosts of applications
  hosts: applications
  become: true
  gather_facts: false
  environment:
    PATH: /usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
  tasks:
    - name: Install and start the client agent
      ansible.builtin.include_role:
        name: baton
        tasks_from: client-agent

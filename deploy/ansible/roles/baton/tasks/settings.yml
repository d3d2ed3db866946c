# `baton check` looks for a coordination server in /etc/baton.
- name: Create the directories for the settings
  ansible.builtin.shell: |
    set -e
    mkdir -p {{ baton_drop_ins }}
    {% if baton_part == 'zookeeper' %}
    mkdir -p /etc/baton
    [ -e /etc/baton/zoo.cfg ] || ln -s {{ baton_zoo_cfg | quote }} /etc/baton/zoo.cfg
    {% endif %}

- name: Write the systemd drop-in file for Baton
  ansible.builtin.template:
    src: from-java.conf.j2
    dest: '{{ baton_drop_ins }}/from-java.conf'
    mode: '0644'

# `baton adopt --undo` needs a record of the Java part. These tasks write one from the inventory.

# Only such a record has no files. grep exits with 2 if there is no record.
- name: Look for a record of this part
  ansible.builtin.command:
    argv: [grep, -qsF, '"files": []', '{{ baton_records }}/{{ baton_kind }}.json']
  register: baton_record
  changed_when: false
  failed_when: false
  check_mode: false

- name: Look for the settings of older playbooks
  ansible.builtin.stat:
    path: '{{ baton_old_drop_in }}'
  register: baton_old_settings

- name: Decide whether the inventory describes the Java part
  ansible.builtin.set_fact:
    baton_uses_inventory: "{{ baton_record.rc == 0 or baton_record.rc == 2 and (baton_old_settings.stat.exists or ('baton-' ~ baton_kind ~ '.service') in baton_units) }}"
  vars:
    # `--undo` cannot replace a Baton daemon that runs outside its unit.
    baton_units: "{{ (baton_overview.stdout | from_json).daemons | map(attribute='unit') | list }}"

- name: Record the Java part
  when: baton_uses_inventory | bool
  block:
    - name: Read the settings of Baton's unit
      ansible.builtin.systemd_service:
        name: baton-{{ baton_kind }}
      register: baton_service

    - name: Look up the account of that unit
      ansible.builtin.getent:
        database: passwd
        key: "{{ baton_service.status.User | default('root', true) }}"

    - name: Read root's environment, which the start command may need
      ansible.builtin.setup:
        gather_subset: ['!all', '!min', env]

    - name: Create the directory for the record
      ansible.builtin.file:
        path: '{{ baton_records }}'
        state: directory
        mode: '0755'

    - name: Write the record
      ansible.builtin.template:
        src: record.json.j2
        dest: '{{ baton_records }}/{{ baton_kind }}.json'
        mode: '0600'
      # The environment may have secrets.
      diff: false

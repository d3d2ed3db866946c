# `baton adopt --undo` needs a record of the Java part. These tasks write one from the inventory.
- name: Read the settings of Baton's unit
  ansible.builtin.systemd_service:
    name: '{{ baton_unit }}'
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
    dest: '{{ baton_record_file }}'
    mode: '0600'
  # The environment may have secrets.
  diff: false

# Sets baton_method from the plan. vars/main.yml sorts the refusals.
- name: Stop at a refusal that the next tasks would not remove
  ansible.builtin.fail:
    msg: |-
      baton adopt refuses, so this host keeps its {{ baton_kind }}:
      {% for refusal in baton_refusals %}
      - {{ refusal.text }} {{ refusal.remedy }}{{ ' To continue anyway, add ' ~ refusal.risk ~ ' to baton_accept.' if refusal.risk is defined else '' }}
      {% endfor %}
  when: baton_is_refused

- name: Choose between baton adopt and the units and commands of the inventory
  ansible.builtin.set_fact:
    baton_method: "{{ 'inventory' if baton_prefers_inventory or baton_unserved | length > 0 else 'adopt' }}"

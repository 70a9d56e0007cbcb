- name: Serve this version
  ansible.builtin.file:
    path: /srv/app/current
    src: "{{ app_version }}"
    state: link
    follow: false

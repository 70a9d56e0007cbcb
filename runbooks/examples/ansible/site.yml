# Stands in for your own playbook. It must be able to install an older version too.
- hosts: web
  gather_facts: false
  vars: {ansible_pipelining: true, ansible_python_interpreter: /usr/bin/python3}
  roles: [app]

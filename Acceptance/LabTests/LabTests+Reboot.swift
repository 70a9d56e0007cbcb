import Testing

extension LabTests {
  /// The hosts' `reboot` only logs the request. The test then cycles their power.
  @Test("a rolling reboot reboots each host once, though the engine is killed at each stage")
  func rollingReboot() throws {
    let hosts = ["haproxy-01", "haproxy-02"]
    for host in hosts {
      try LabMachine.on(
        host,
        """
        set -e; rm -f /usr/sbin/reboot
        printf '#!/bin/sh\\necho requested >> /root/reboots\\n' > /usr/sbin/reboot
        chmod +x /usr/sbin/reboot
        """)
    }
    try LabMachine.on(
      "install-01",
      """
      mkdir -p /root/boot
      cat > /root/boot/boot.runbook <<'EOF'
      runbook boot {
        inventory "/opt/keybuzz-installer/servers.tsv" { name hostname address ip_privee }
        hosts proxies where hostname in "\(hosts.joined(separator: " "))"
        rolling proxies by 1 {
          step boot on proxies {
            require `grep -q /root/reboots "$(command -v reboot)"`
            reboot
            check `touch /run/checked; test -e /run/healthy` within 5m every 200ms
          }
        }
      }
      EOF
      """)
    let state = "--state /root/boot/state"
    let resume = "\(Self.reprise) resume \(state)"
    func kill(_ command: String, once condition: String) throws {
      try LabMachine.on(
        "install-01",
        """
        cd /root/boot; : > log; \(command) >> log 2>&1 &
        until \(condition); do kill -0 $! || { cat log; exit 1; }; sleep 0.1; done
        kill -9 $!; wait
        """, within: 120)
    }
    // Before anything is sent.
    try LabMachine.on(
      "install-01",
      "REPRISE_CRASH_AFTER_EVENT=3 \(Self.reprise) run /root/boot/boot.runbook \(state); [ $? = 137 ]"
    )
    for host in hosts {
      try kill(resume, once: "ssh -n \(host) test -s /root/reboots")
      try LabMachine.on(host, "test ! -e /run/checked")
      try LabMachine.must("lab/power-cut", host)
      try kill(resume + " --verbose", once: "grep -q '\(host) no connection' log")
      try LabMachine.must("lab/power-on", host, within: 120)
      try kill(resume, once: "ssh -n \(host) test -e /run/checked")
      try LabMachine.on(host, "touch /run/healthy")
    }
    try LabMachine.on("install-01", resume, within: 120)
    for host in hosts { #expect(try LabMachine.on(host, "cat /root/reboots") == "requested") }
    // Later tests need the proxies.
    try LabMachine.must(
      "sh", "-c", "until lab/status | grep -c 'reaches the member' | grep -qx 2; do sleep 1; done",
      within: 180)
  }
}

import Testing

/// Drafts of shell histories.
@MainActor @Suite struct HistoryDraftTests {
  @Test(arguments: [
    "\u{FEFF}cd /srv/app\r\nrm old", "cd\u{A0}/srv/app\nrm old", "cd /srv # data\ncd app\nrm old",
    "$ cd /srv/app\n$ rm old\nremoved 'old'",
    "ada@db:/srv/app$ cd nowhere\nada@db:/srv/app$ rm old",
    "- cmd: cd /srv/app\n  when: 1\n  paths:\n    - /srv/app\n- cmd: rm old\n  when: 2",
  ])
  func followsTheDirectory(_ history: String) throws {
    let text = try draft(history, as: "typed")
    #expect(
      text.contains("```\ncd /srv/app\nrm old\n```") && text.ranges(of: "step ").count == 1,
      "\(text)")
  }

  @Test(arguments: [
    ("#1700000000\nrm old", "input start_directory"),
    ("#1700000000\ncd /srv\nexit\nrm old", "By hand: rm old"), ("z app\nrm old", "By hand: rm old"),
    ("    1  rm old\n    2  cd /srv", "By hand: rm old"), ("- cmd: set -x A b", "fish syntax"),
    (#"cat > a <<E\nprintf 'a\n'\nE"#, "ambiguous"),
    ("psql <<'E'\nALTER USER a PASSWORD 'hidden99';\nE", "contains a password"),
  ])
  func guessesNothing(_ history: String, _ expected: String) throws {
    let text = try draft(history, as: "typed")
    #expect(text.contains(expected) && !text.contains("hidden99"), "\(text)")
  }

  @Test func keepsPasswordsOut() throws {
    let text = try draft(
      """
      psql -c "ALTER USER app PASSWORD 'hidden hidden1'"
      mysql -e "CREATE USER a IDENTIFIED BY 'hidden2'"
      export SECRET_KEY=hidden3 ENCRYPTION_KEY='hidden4'
      redis-cli -h db -a hidden5 config set requirepass hidden6
      echo 'ada:hidden7' | sudo chpasswd
      ldapsearch -x -w hidden8
      htpasswd -bc users ada hidden9
      mkdir -p visible
      """, as: "typed")
    #expect(!text.contains("hidden") && !text.contains("By hand"), "\(text)")
    #expect(text.contains("PASSWORD '${typed_password}'") && text.contains("mkdir -p visible"))
  }

  @Test func keepsPasswordsInFishVariablesOut() throws {
    let text = try draft(
      """
      - cmd: set -gx PGPASSWORD hidden1
      - cmd: set --export api_token 'hidden2 hidden3'
      - cmd: set -x PGUSER visible
      """, as: "typed")
    #expect(!text.contains("hidden") && text.contains("visible"), "\(text)")
  }
}

import Testing

@testable import Harness

@Suite("Editing lines of real files")
struct LineEditTests {
  /// The block of a `write`, and the file before and after it as formats of `printf`.
  private static let edits: [(String, String, String)] = [
    (#"line "a=1" line "c=3""#, #"a=1\r\nb=2\r\n"#, #"a=1\r\nb=2\r\nc=3\r\n"#),
    (#"line "b=3" matching "^b=2$$""#, #"a\nb=2\r\nc"#, #"a\nb=3\r\nc"#),
    (#"line "a=2" matching "^a=""#, #"\357\273\277a=1\n"#, #"\357\273\277a=2\n"#),
    (#"line "b" no line "a""#, #"\357\273\277a"#, #"\357\273\277b\n"#),
    (#"line "b""#, #"caf\351\n"#, #"caf\351\nb\n"#),
    (#"line "é""#, #"caf\303\251\n"#, #"caf\303\251\n\303\251\n"#),
    (#"line "x" matching "^a" line "x" matching "^b""#, #"a\nb\n"#, #"x\nx\n"#),
    (#"line "k=2" in section "m""#, #"[m]\nv = [\n [1]\n]\nk=1\n"#, #"[m]\nv = [\n [1]\n]\nk=2\n"#),
    (#"line "1""#, #"1.0\n"#, #"1.0\n1\n"#),
    (
      #"no line matching "^ns " line "ns b" line "ns c""#, #"ns a\nns b\nx\nns a\n"#,
      #"ns b\nx\nns c\n"#
    ),
    (
      #"line "p = 2" in section "b""#, #"[a]\np=1\n[b] ; x\n p=1\n[c]\np=1\n"#,
      #"[a]\np=1\n[b] ; x\np = 2\n[c]\np=1\n"#
    ),
    (
      #"line "q=1" in section "a""#, #"[a]\np=1\n\n# b\n[b]\nq=0\n"#,
      #"[a]\np=1\nq=1\n\n# b\n[b]\nq=0\n"#
    ),
    (
      #"line "p=1" in section "n" line "q=2" in section "n""#, #"[a]\r\nx"#,
      #"[a]\r\nx\r\n\r\n[n]\r\np=1\r\nq=2\r\n"#
    ),
    (
      #"no line "p" in section "a" no line "q=9" in section "a""#, #"p=0\n[a]\np = 1\nq=1\n"#,
      #"p=0\n[a]\nq=1\n"#
    ),
    (#"line "e=new" in section "s""#, #"[s]\ne=old \\\n  --port=80\nu=x\n"#, #"[s]\ne=new\nu=x\n"#),
    (
      #"line "a = log" in section "s""#, #"[s]\na = ban[n=1]\n  mail[to=x]\nb=1\n"#,
      #"[s]\na = log\nb=1\n"#
    ),
    (#"no line "k" in section "s""#, #"[s]\nk =\n  x\n# why\n  y\nz=1\n"#, #"[s]\n# why\nz=1\n"#),
    (#"line "k = 2" in section "s""#, #"[s]\nk: 1\n"#, #"[s]\nk = 2\n"#),
    (#"line "a=3" in section "s""#, #"[s]\n  a=1\n  flag\n"#, #"[s]\n  a=3\n  flag\n"#),
    (
      #"line "id * : b = 2" in section "s""#, #"[s]\nid * : b = 1\nid * : r = 3\n"#,
      #"[s]\nid * : b = 2\nid * : r = 3\n"#
    ),
    (#"line "x" matching "^a""#, #"a \\\n  b\nc\n"#, #"x\nc\n"#),
    (#"no line matching "^b""#, #"a \\\nb \\\nc\n"#, #"a \\\nc\n"#),
    (#"line "b:" matching "^a:""#, #"["run"]\na:\n  - 80\n"#, #"["run"]\nb:\n  - 80\n"#),
    (#"line "url: b?x=1" in section "s""#, #"[s]\nurl: a\n"#, #"[s]\nurl: b?x=1\n"#),
    (#"line "a_b = 2" in section "s""#, #"[s]\nab = 1\n"#, #"[s]\nab = 1\na_b = 2\n"#),
    (#"line "ftp://b" in section "s""#, #"[s]\nftp://a\n"#, #"[s]\nftp://a\nftp://b\n"#),
  ]

  @Test(arguments: ["awk", "busybox"])
  func eachEditIsMadeOnceAndUndone(_ tool: String) async throws {
    let steps = Self.edits.enumerated().map {
      #"step s\#($0) { write "HERE/f\#($0)" { \#($1.0) } }"#
    }
    func each(_ line: (Int, String, String) -> String) -> String {
      Self.edits.enumerated().map { line($0, $1.1, $1.2) }.joined(separator: "\n")
    }
    try await Workplace().expect(
      steps.joined(separator: "\n"),
      """
      mkdir bin; ln -s "$(command -v \(tool))" bin/awk; PATH=$PWD/bin:$PATH
      \(each { number, before, _ in "printf '\(before)' > f\(number)" })
      ends 0 run work; first=$(grep -o 'run [0-9a-z]* done' said | cut -d ' ' -f 2)
      ends 0 run work; grep 'no file changed' said
      \(each { number, _, after in "has f\(number) '\(after)'" })
      ends 0 rollback "$first" --yes
      \(each { number, before, _ in "has f\(number) '\(before)'" })
      """)
  }

  @Test(arguments: [
    (#"\377\376a\000\n\000"#, "UTF-16"), (#"a\000b\n"#, "binary"), (#"a\rb\r"#, "CR alone"),
    (#"caf\351\n"#, "not UTF-8"),
  ])
  func aFileThatWouldBeDamagedIsRefused(_ content: String, _ reason: String) async throws {
    try await Workplace().expect(
      #"step set { write "HERE/f" { line "é" } }"#,
      "printf '\(content)' > f; ends 1 run work; grep '\(reason)' said; has f '\(content)'")
  }

  @Test(arguments: [
    ("a\\nset", #"line "$text""#, "line break"),
    ("", #"no line matching "k" in section "$text""#, "is empty"),
    ("s", #"line "k = z" in section "$text""#, "several lines"),
    ("s", #"line "v = 1" in section "$text""#, "several lines"),
    ("s", #"line "empty = 1" in section "$text""#, "several lines"),
    ("s", #"line "dir = /" in section "$text""#, "several lines"),
    ("s", #"line "empty = 1" in section "$text" no line "  x[] = 1""#, "several lines"),
    ("s", #"line "y = 3" in section "$text""#, "below an empty value"),
    ("s", #"line "max_size:1" in section "$text""#, "another spelling"),
    ("s", #"line "Max-Size = 1" in section "$text""#, "another spelling"),
    ("S", #"no line "max_size" in section "$text""#, "another spelling"),
  ])
  func anEditThatWouldGoWrongIsRefused(_ text: String, _ edit: String, _ reason: String)
    async throws
  {
    let file =
      #"[s]\nk = a\n  x\nv = [\n  1,\n]\nmax_size = 2\nempty =\n  x[] = 1\n  y = 2\ndir = C:\\\nflag\n"#
    try await Workplace().expect(
      #"input text = "\#(text)" step set { write "HERE/f" { \#(edit) } }"#,
      #"printf '\#(file)' > f; ends 1 run work; grep '\#(reason)' said; has f '\#(file)'"#)
  }

  @Test(arguments: [
    ("my.cnf", #"[S]\nmax-size=1\n  skip-x\n"#, #"[S]\nmax_size=2\n  skip-x\n"#),
    ("smb.conf", #"[s]\nMAX_SIZE = 1\n  b = 1\n"#, #"[s]\nmax_size=2\n  b = 1\n"#),
    ("my.cnf", #"[s]\nmax_size  # why\n"#, #"[s]\nmax_size=2\n"#),
    ("openssl.cnf", #"[s]\nmax_size=1\n[S]\nmax_size=1\n"#, #"[s]\nmax_size=2\n[S]\nmax_size=1\n"#),
    ("smb.conf", #"[s]\nmax_size = 1 \\\n0\n"#, #"[s]\nmax_size=2\n"#),
    ("a.service", #"[s]\na=1 \\\n\n[t]\n"#, #"[s]\na=1 \\\n\nmax_size=2\n\n[t]\n"#),
    ("a.service", #"[s]\nMax_Size=0\nmax_size=1 \\\nb=1\n"#, #"[s]\nMax_Size=0\nmax_size=2\n"#),
  ])
  func theNameOfAFileTellsItsDialect(_ name: String, _ before: String, _ after: String) async throws
  {
    try await Workplace().expect(
      #"step set { write "HERE/\#(name)" { line "max_size=2" in section "s" } }"#,
      "printf '\(before)' > \(name); ends 0 run work; has \(name) '\(after)'")
  }

  @Test func aSubsectionOfGitKeepsItsCase() async throws {
    try await Workplace().expect(
      #"step set { write "HERE/gitconfig" { line "remote = new" in section "branch \"fix\"" } }"#,
      #"""
      printf '[branch "fix"]\nremote = a\n[branch "Fix"]\nremote = b\n' > gitconfig; ends 0 run work
      [ "$(git config -f gitconfig branch.fix.remote) $(git config -f gitconfig branch.Fix.remote)" = 'new b' ]
      """#)
  }

  @Test func validationNeitherChangesNorSeesTheOldFiles() async throws {
    try await Workplace().expect(
      #"step set { write "HERE/f" { content "new" validate `cp "$1" "$1.bak"; grep new "${1%/*}/alias"` } }"#,
      #"echo old | tee f > f.bak; ln -s f alias; ends 0 run work; has f.bak 'old\n'"#)
  }

  @Test func validationFindsTheFilesNeighbours() async throws {
    try await Workplace().expect(
      #"""
      input line = "pid nginx.pid;"
      step set {
        write "HERE/etc/nginx.conf" { line "$line" validate `/usr/sbin/nginx -t -e stderr -p HERE -c "$1"` }
      }
      """#,
      #"""
      mkdir -p etc/conf.d; echo 'events {}' > etc/conf.d/events; echo 'include conf.d/events;' > etc/nginx.conf
      ends 0 run work; ends 1 run work --input 'line=bad;'
      has etc/nginx.conf 'include conf.d/events;\npid nginx.pid;\n'; [ "$(ls -A etc | xargs)" = 'conf.d nginx.conf' ]
      """#)
  }
}

import Testing

@testable import RunbookTrial

@Suite struct FailurePointsTests {
  /// `§` marks each place at which the script is cut.
  @Test(arguments: [
    "mkdir a && §cp b a; §mv a c",
    "mv a b\n§LC_ALL=C X=\"1 2\" cp b a",
    "mv a b\nif [ -d b ]; then §cp b a; fi",
    "mv a b\nif cmp a b && diff a b; then\n  §rm b\nfi",
    "echo x >>f\necho added\necho done >&2\nexit 0",
    "echo x >>f\n§echo y >>f\n§echo z | tee g",
    "echo x >>f\nnginx -t || { exit 1; }",
    "touch a\nrm b && rm c || true",
    "cd /srv\nexport A=1\nmkdir a",
    "set +e\ntouch a\ntouch b",
    "touch a\nserver &\n§wait",
    "touch é\nfor n in 1 2; do §touch $n; done",
    "cat >f <<EOF\none\ntwo\nEOF\n§chmod 600 f",
    "touch a\n§sort a |\n  uniq >b",
  ])
  func aScriptIsCutWhereItCanFail(marked: String) {
    var bytes = Array(marked.replacing("§", with: "").utf8)
    for offset in FailurePoints(String(decoding: bytes, as: UTF8.self)).offsets.reversed() {
      bytes.insert(contentsOf: "§".utf8, at: offset)
    }
    #expect(String(decoding: bytes, as: UTF8.self) == marked)
  }
}

import Foundation
import Testing

@testable import Harness

/// What `editors/` holds, in the editors themselves.
@Suite("The files for editors")
struct EditorFileTests {
  private static let files = URL(filePath: Repository.endToEndTests)
    .appending(components: "..", "..", "editors").standardizedFileURL.path

  private static func has(_ program: String) -> Bool {
    FileManager.default.isExecutableFile(atPath: "/usr/bin/" + program)
  }

  /// A person who has copied the files for Vim and Neovim, and made a mistake on line 14.
  private static func make() async throws -> Workplace {
    let place = try Workplace()
    let steps = (2...13).map { "  step s\($0) { check `true` }\n" }.joined()
    try place.writeRunbook("a", steps.dropLast() + "\n  step look on wbe { check `true` }")
    let copied = try await place.shell(
      """
      mkdir -p bin .config && ln -s "$reprise" bin/reprise && cp -R '\(files)/vim' .vim && ln -s ../.vim .config/nvim
      """)
    #expect(copied.status == 0, "\(copied.text)")
    return place
  }

  private static let home = "export HOME=$PWD XDG_CONFIG_HOME=$PWD/.config PATH=$PWD/bin:$PATH\n"

  @Test(.timeLimit(.minutes(1)), .enabled(if: has("nvim"), "no Neovim is here"))
  func neovimShowsMistakes() async throws {
    let place = try await Self.make()
    try place.write(
      "look.lua",
      """
      vim.wait(30000, function() return #vim.diagnostic.get(0) > 0 end)
      local found = vim.diagnostic.get(0)[1]
      io.write(found and (found.lnum + 1 .. ": " .. found.message) or "nothing")
      """)
    let said = try await place.shell(
      Self.home + "nvim --headless runbooks/a.runbook -c 'luafile look.lua' -c 'qa!'")
    #expect(said.text.contains("14: unknown group `wbe`"), "\(said.text)")
  }

  @Test(.timeLimit(.minutes(1)), .enabled(if: has("vim"), "no Vim is here"))
  func vimListsMistakesAndLeavesThemAsTheyAre() async throws {
    let place = try await Self.make()
    try place.write(
      "look.vim",
      """
      filetype plugin indent on
      edit runbooks/a.runbook
      silent make
      let found = map(getqflist(), 'bufname(v:val.bufnr) . ":" . v:val.lnum . ": " . v:val.text')
      call setline(1, 'runbook {')
      let before = getline(1, '$')
      normal! gggqG
      call writefile(found + [before == getline(1, '$') ? 'as it was' : 'another text'], 'found')
      qall!
      """)
    let said = try await place.shell(Self.home + "vim -e -s -N -u look.vim </dev/null; cat found")
    #expect(said.text.contains("runbooks/a.runbook:14: unknown group `wbe`"), "\(said.text)")
    #expect(said.text.contains("as it was"), "\(said.text)")
  }

  @Test(.timeLimit(.minutes(1)), .enabled(if: has("vim"), "no Vim is here"))
  func vimBreaksLinesAndFormatsASite() async throws {
    let place = try await Self.make()
    try place.write(
      "look.vim",
      """
      filetype plugin indent on
      edit runbooks/site.runbook
      call setline(1, ['input   size = 1', 'input   port = 2'])
      normal! gggqG
      let found = getline(1, '$')
      setlocal textwidth=20 formatoptions+=t
      execute 'normal! Go' . repeat('word ', 8)
      call writefile(found + [line('$') > 3 ? 'broken' : 'one line'], 'found')
      qall!
      """)
    let said = try await place.shell(Self.home + "vim -e -s -N -u look.vim </dev/null; cat found")
    #expect(said.text.hasSuffix("input size = 1\ninput port = 2\nbroken\n"), "\(said.text)")
  }
}

import RunbookCore
import RunbookEngine

/// Encodes the items of one exchange as the `&&` list that its wrapper evaluates.
struct ItemCoder {
  let user: String?
  /// Scripts start in the directory that the prologue changed to, not in the home of `user`.
  let keepsDirectory: Bool
  /// Values that the loop does not keep exported.
  let values: [String: [UInt8]]
  let codes: [String: Int]
  var secrets: [UInt8] = []
  var interpreter = ""

  mutating func encode(_ item: Exchange.Item, _ pieces: inout CodePieces) -> [UInt8] {
    switch item {
    case .action(let script, let timeout):
      return setUp(script, &pieces) + "_a \(timeout ?? 0) \(codes[script.text] ?? 0)&&".utf8
    case .probe(let probe):
      let words = "\(probe.stage.letter) \(probe.index) \(probe.limit)"
      let says = probe.says.map { SaidText($0).shellTest { ShellWord.quote($0) } } ?? []
      return setUp(probe.script, &pieces, isProbe: true) + "_q \(words) \(probe.isNegated ? 1 : 0) ".utf8
        + ShellWord.quote(says) + " \(codes[probe.script.text] ?? 0)&&".utf8
    }
  }

  private mutating func setUp(_ script: Exchange.Script, _ pieces: inout CodePieces, isProbe: Bool = false) -> [UInt8] {
    let exports = [
      ShellWord.export(values.merging(script.secrets) { $1 }), DirectoryCopies.export(for: script),
    ]
    let export = Array(exports.filter { !$0.isEmpty }.joined(separator: ";".utf8))
    if user != nil {
      let start = script.directories.isEmpty ? "_yo=" : #"_yo="_ch=$_ch;""#
      let line = ShellWord.quote(behindSudo(script, export, isProbe: isProbe))
      guard script.isLong else { return start.utf8 + line + "&&".utf8 }
      let code = ShellWord.quote("\n" + Self.codeMark) + pieces.word(for: script.text) + ShellWord.quote(Self.codeMark)
      return Array((start + #""_b=$_bk;""#).utf8) + line + code + "&&".utf8
    }
    var line: [UInt8] = []
    if export != secrets {
      secrets = export
      line += "_sec=".utf8
      line += ShellWord.quote(export)
      line += "&&".utf8
    }
    if script.interpreter ?? "" != interpreter {
      interpreter = script.interpreter ?? ""
      line += "_in=".utf8
      line += ShellWord.quote(words(interpreter))
      line += "&&".utf8
    }
    return line
  }

  /// The one line that the shell behind sudo reads from its standard input: neither values nor
  /// code may be in its arguments, and the other user can't read our files.
  private func behindSudo(_ script: Exchange.Script, _ export: [UInt8], isProbe: Bool) -> [UInt8] {
    var line = Array("_n=${IFS#??};".utf8)
    // The code comes first: a value may be called PATH.
    line += script.isLong ? Array(Self.reading(script.text).utf8) : "_c=".utf8 + ShellWord.quote(script.text.utf8)
    if !export.isEmpty { line += ";".utf8 + export }
    if !keepsDirectory { line += ";cd \"$HOME\" 2>/dev/null||cd /".utf8 }
    // Reading the second line marks the start (sudo.sh). What follows it is the action's input, if any.
    let start =
      ";read -r _l||exit 126;unset OLDPWD _l _n;" + (script.readsInput ? "" : "exec </dev/null;")
    if let interpreter = script.interpreter {
      line += ";set -- ".utf8 + words(interpreter)
      line += (Self.writeScript + start + #""$@" "$_f";_s=$?;rm -f -- "$_f";"#).utf8
    } else if isProbe {
      line += (start + #"(set -eu;eval "$_c");_s=$?;"#).utf8
    } else {
      return line + (start + #"set -eu;eval "$_c""#).utf8
    }
    // sudo itself fails with 1, even after it has started the shell.
    if isProbe { line += "case $_s in 1)_s=251;;251)_s=252;;esac;".utf8 }
    return line + "exit $_s".utf8
  }

  /// Stands before and after long code, to show that all of it was read.
  private static let codeMark: String = "_code_"

  /// Reads `code` into `_c` from the lines that follow: with `dd`, if the supervisor has tested that.
  private static func reading(_ code: String) -> String {
    let length = code.utf8.count + 2 * codeMark.utf8.count + 1
    let lines = code.utf8.count { $0 == UInt8(ascii: "\n") } + 1
    let bulk = #"[ "$_b" != a.b ]||_c=$(dd bs=\#(length) count=1 iflag=fullblock 2>/dev/null);"#
    return "_c=;" + (length >= SupervisorEncoder.bulkLength ? bulk : "") + #"""
      _b=\#(lines);[ "$_c" ]||while [ $((_b-=1)) -ge 0 ]&&IFS= read -r _l;do _c=$_c${_c:+$_n}$_l;done;\#
      case $_c in \#(codeMark)*\#(codeMark))_c=${_c#\#(codeMark)};_c=${_c%\#(codeMark)};;\#
      *)echo 'its code could not be read' >&2;exit 126;;esac
      """#
  }

  /// Writes the code `_c` to a private file `_f` for the interpreter `$1`, or exits with the reason.
  private static let writeScript: String = #"""
    ;command -v "$1" >/dev/null||{ echo 'its interpreter was not found' >&2;exit 127;};\#
    for _d in "${TMPDIR:-/tmp}" /dev/shm;do \#
    _f=$(TMPDIR=$_d mktemp)&&printf '%s\n' "$_c">"$_f"&&break;rm -f -- "$_f";_f=;done 2>/dev/null;\#
    [ "$_f" ]||{ echo 'its script could not be written to a temporary file' >&2;exit 126;}
    """#

  /// The words of a `#!` line, quoted.
  private func words(_ command: String) -> [UInt8] {
    Array(
      command.split(separator: " ").map { ShellWord.quote(String($0)) }.joined(separator: " ".utf8))
  }
}

extension Exchange.Script {
  fileprivate var isLong: Bool { text.utf8.count >= CodePieces.shortestScript }
}

extension ProbeStage {
  var letter: String {
    switch self {
    case .require: "r"
    case .unless: "u"
    case .check: "c"
    case .output: "o"
    }
  }
}

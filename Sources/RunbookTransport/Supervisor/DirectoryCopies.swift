import RunbookCore
import RunbookEngine

/// Brings directories of code to a host (`directory.sh`), and tells scripts where they are.
///
/// Each link sends a directory once, before the first exchange that needs it. A new link sends it again, because
/// the copy may not have survived what ended the last one.
struct DirectoryCopies {
  private var sent: Set<String> = []

  /// The lines for the loop that must precede this exchange.
  mutating func lines(before exchange: Exchange) -> [UInt8] {
    exchange.directories.filter { sent.insert($0.directory.mark).inserted }
      .flatMap { Self.line(installing: $0.directory) }
  }

  /// The start of an exchange's `&&` list: sets `_ch` to the holder, or ends the exchange if a copy is missing.
  static func lookup(for exchange: Exchange) -> [UInt8] {
    exchange.directories.flatMap { name, directory in
      let tests = #"[ -O "$_ch" ]&&[ ! -L "$_ch" ]&&[ -d "$_ch/\#(directory.mark)" ]"#
      let reason =
        "the directory $\(name) was removed, or there is no space for it in /var/tmp or /tmp"
      return "{ read -r _ch 2>/dev/null <code&&\(tests)||_u '\(reason)';}&&".utf8
    }
  }

  /// The command that exports a script's directories, once `_ch` is set; empty if it has none.
  static func export(for script: Exchange.Script) -> [UInt8] {
    let words = script.directories.map { #"\#($0.key)="$_ch/\#($0.value.mark)""# }.sorted()
    return words.isEmpty ? [] : Array("export \(words.joined(separator: " "))".utf8)
  }

  private static let program: [UInt8] = ShellWord.quote(Resource.directory)

  private static func line(installing directory: CodeDirectory) -> [UInt8] {
    var line = Array("(eval ".utf8) + program + ";_write_files(){ mkdir -p .".utf8
    for path in subdirectories(of: directory) { line += " ".utf8 + ShellWord.quote("./" + path) }
    for file in directory.files {
      line += "&&printf %s ".utf8 + ShellWord.quote(file.text)
      line += ">".utf8 + ShellWord.quote("./" + file.path)
    }
    let scripts = directory.files.filter { $0.text.utf8.starts(with: "#!".utf8) }
    if !scripts.isEmpty { line += "&&chmod 755".utf8 }
    for file in scripts { line += " ".utf8 + ShellWord.quote("./" + file.path) }
    return line + ";};_install \(directory.mark))</dev/null >/dev/null 2>&1\n".utf8
  }

  /// Includes Python's cache. If root created that, the login user could not remove what is in it.
  private static func subdirectories(of directory: CodeDirectory) -> [String] {
    let paths = directory.files.map { file in
      let parents = file.path.utf8.split(separator: UInt8(ascii: "/")).dropLast().map {
        String(Substring($0))
      }
      return (parents + (file.path.hasSuffix(".py") ? ["__pycache__"] : [])).joined(separator: "/")
    }
    return Set(paths).subtracting([""]).sorted()
  }
}

extension Exchange {
  /// The directories of all its scripts.
  fileprivate var directories: [(name: String, directory: CodeDirectory)] {
    scripts.reduce(into: [:]) { $0.merge($1.directories) { $1 } }
      .sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
  }
}

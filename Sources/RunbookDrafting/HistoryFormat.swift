import RunbookApp
import RunbookCore

/// The ways in which shells store and list their history.
enum HistoryFormat {
  /// Commands without markers: a script, notes, or zsh's `fc -ln`.
  case plain
  /// bash's `fc -ln`.
  case tabbed
  /// `history` and `fc -l`, with or without times.
  case numbered
  /// Text copied from a terminal, with prompts and output.
  case transcript
  case bashFile, zshFile, fishFile

  /// Decides by the first line where it can: a here-document may look like another format.
  init(of lines: [String], fileName: String) {
    let first = lines.first ?? ""
    // `tail` may have cut the first entry of a file.
    let head = lines.prefix { !$0.contains("<<") } + [first]
    if Self.withoutTab(first) != nil {
      self = .tabbed
    } else if Self.withoutNumber(first) != nil {
      self = .numbered
    } else if head.contains(where: { $0.hasPrefix(Self.fishMarker) }) {
      self = .fishFile
    } else if head.contains(where: { Self.withoutZshTime($0) != nil }) || Self.isZsh(fileName) {
      self = .zshFile
    } else if head.contains(where: Self.isBashTime) || fileName.hasSuffix("sh_history") {
      self = .bashFile
    } else {
      let start = lines.first { !$0.isEmpty && !$0.hasPrefix("#") } ?? ""
      self = Transcript.hasPrompt(start) ? .transcript : .plain
    }
  }

  /// Whether the shell saved it. Such a file spans sessions and does not record directories.
  var isFile: Bool { [.bashFile, .zshFile, .fishFile].contains(self) }

  func commands(in lines: [String]) throws(CommandError) -> [String] {
    switch self {
    case .plain, .bashFile: try ShellLines.commands(in: lines)
    case .tabbed: Self.marked(lines, Self.withoutTab)
    case .numbered: try Self.withoutTimes(Self.numbered(lines))
    case .transcript: try Transcript.commands(in: lines)
    case .zshFile: Self.zshEntries(lines)
    case .fishFile: lines.compactMap(Self.fishEntry)
    }
  }

  // MARK: - Listings

  private static func marked(_ lines: [String], _ withoutMark: (String) -> String?) -> [String] {
    var commands: [String] = []
    for line in lines {
      if let command = withoutMark(line) {
        commands.append(command)
      } else if !commands.isEmpty {
        commands[commands.count - 1] += "\n" + line
      }
    }
    return commands
  }

  /// In a here-document, only the next entry's number starts a new command.
  private static func numbered(_ lines: [String]) -> [String] {
    var required: Int?
    var entry = ""
    return marked(lines) { line in
      guard let (number, command) = withoutNumber(line),
        required == nil || number == required || !ShellLines.isOpen(entry)
      else {
        entry += "\n" + line
        return nil
      }
      required = command.contains("<<") && !command.contains("\\n") ? number &+ 1 : nil
      entry = command
      return command
    }
  }

  private static func withoutTab(_ line: String) -> String? {
    line.hasPrefix("\t ") || line.hasPrefix("\t*") ? String(line.dropFirst(2)) : nil
  }

  /// Shells never separate the number from the command with just one space.
  private static func withoutNumber(_ line: String) -> (number: Int, command: String)? {
    let start = line.drop { $0 == " " }
    let rest = start.drop(while: \.isNumber)
    guard let number = Int(start[..<rest.startIndex]),
      ["  ", "\t", "*"].contains(where: rest.hasPrefix)
    else { return nil }
    return (number, String(rest.drop(while: " \t*".contains)))
  }

  /// Removes the times of `HISTTIMEFORMAT` and of zsh's `-d`, `-f`, `-E`, `-i` and `-D`.
  private static func withoutTimes(_ commands: [String]) throws(CommandError) -> [String] {
    let time =
      #/(?:\[?(?:\d[-\d/.:+TZ_,]*|[-+]\d{4}|[A-Z][a-z]{2},?|[AP]M|UTC|[A-Z]{1,3}T|[-|:])\]?:? +)+/#
    let stripped = commands.map { command in
      guard let match = command.prefixMatch(of: time), match.output.contains(where: \.isNumber)
      else { return command }
      return String(command[match.range.upperBound...])
    }
    let leftover = #/[^=\s]{0,20}\d:\d\d/#
    guard !stripped.contains(where: { $0.starts(with: leftover) }) else {
      throw .usage(
        "the times in this history have an unknown format", help: "list it with `fc -ln -20`")
    }
    return stripped
  }

  // MARK: - Files

  private static let fishMarker: String = "- cmd: "

  private static func isBashTime(_ line: String) -> Bool {
    line.hasPrefix("#") && line.count == 11 && line.dropFirst().allSatisfy(\.isNumber)
  }

  private static func isZsh(_ fileName: String) -> Bool {
    ["zsh_history", ".zhistory", ".histfile"].contains(where: fileName.hasSuffix)
  }

  private static func withoutZshTime(_ line: String) -> String? {
    guard line.hasPrefix(": "), let end = line.firstIndex(of: ";") else { return nil }
    let numbers = line[..<end].dropFirst(2).split(separator: ":").map { UInt($0) }
    return numbers.count == 2 && !numbers.contains(nil) ? String(line[end...].dropFirst()) : nil
  }

  /// zsh writes a backslash before each line break within an entry.
  private static func zshEntries(_ lines: [String]) -> [String] {
    var entries: [String] = []
    var entry = ""
    for line in lines + [""] {
      if line.hasSuffix("\\") {
        entry += line.dropLast() + "\n"
      } else {
        entries.append(entry + line)
        entry = ""
      }
    }
    // A first entry without a time, before one with a time, is the tail of a truncated command.
    if entries.count > 1, withoutZshTime(entries[0]) == nil, withoutZshTime(entries[1]) != nil {
      entries.removeFirst()
    }
    return entries.map { withoutZshTime($0) ?? $0 }
  }

  /// zsh stores some bytes as 0x83, followed by the byte with bit 5 flipped. Nil for other text.
  static func unmetafied(_ bytes: [UInt8]) -> [UInt8]? {
    guard bytes.contains(0x83), String(validating: bytes, as: UTF8.self) == nil else { return nil }
    var rest = bytes[...]
    var result: [UInt8] = []
    while let byte = rest.popFirst() {
      result.append(byte == 0x83 ? (rest.popFirst() ?? byte) ^ 0x20 : byte)
    }
    return String(validating: result, as: UTF8.self) == nil ? nil : result
  }

  /// fish escapes only backslashes and line breaks.
  private static func fishEntry(_ line: String) -> String? {
    guard line.hasPrefix(fishMarker) else { return nil }
    return line.dropFirst(fishMarker.count)
      .split(separator: "\\\\", omittingEmptySubsequences: false)
      .map { String($0).replacing("\\n", with: "\n") }.joined(separator: "\\")
  }
}

import RunbookCore
import RunbookLanguage
import RunbookSystem

extension RunbookDirectory {
  /// The runbooks in the order of `reprise list`. The user's own come first, and have no heading at the top level.
  ///
  /// The shipped ones are those that `sections.txt` names: each of its lines has a heading, a colon, and `RunbookPattern`s.
  package var sections: [(heading: String?, names: [String])] {
    var own = startableNames
    var shipped: [(heading: String?, names: [String])] = []
    let file = try? read(Path.join(path, "sections.txt"))
    for line in String(decoding: file?.bytes ?? [], as: UTF8.self).pieces(between: "\n")
    where !line.hasPrefix("#") {
      guard let colon = line.lastIndex(of: ":") else { continue }
      let patterns = line[colon...].dropFirst().split(whereSeparator: \.isWhitespace).compactMap {
        RunbookPattern(argument: String($0))
      }
      let names = patterns.flatMap { own.filter($0.matches) }.withoutRepeats
      own.removeAll(where: names.contains)
      if !names.isEmpty { shipped.append((SavedText.trimmed(String(line[..<colon])), names)) }
    }
    let present = Set(allNames)
    func heading(_ name: String) -> String? {
      !present.contains(name)
        ? "Built in" : name.contains("/") ? "In " + Path.join(path, Path.directory(of: name)) : nil
    }
    return own.map(heading).withoutRepeats.map { title in
      (title, own.filter { heading($0) == title })
    } + shipped
  }
}

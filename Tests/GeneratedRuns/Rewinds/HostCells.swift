/// All that the scripts of a `RewindRunbook` have changed. Untouched hosts have no cells.
struct HostCells: Sendable {
  /// One iteration of a chore on one host.
  struct Place: Hashable, Sendable {
    var chore: Int
    var host: String
    var scope: String
  }

  struct Key: Hashable, Sendable, CustomStringConvertible {
    var place: Place
    var name: String

    var description: String { "\(name) of \(place.chore)\(place.scope) on \(place.host)" }
  }

  private(set) var values: [Key: String] = [:]
  /// The versions of each file, oldest first, with the tasks that wrote them.
  private var histories: [Key: [(task: String, content: String)]] = [:]

  var drained: Set<Place> { Set(values.keys.filter { $0.name == "drained" }.map(\.place)) }

  func isStopped(_ place: Place) -> Bool { self[place, "runs"] == "nothing" }

  /// Executes a verb. Returns what it prints, or nil if it fails.
  mutating func execute(_ verb: String, _ words: [String], at place: Place) -> String? {
    let name = words.first ?? ""
    var holds = true
    switch verb {
    case "drain": self[place, "drained"] = "yes"
    case "undrain": self[place, "drained"] = nil
    case "stop", "unstart": self[place, "runs"] = "nothing"
    // Like a real service, one that is running does not notice a switch.
    case "start", "unstop": if isStopped(place) { self[place, "runs"] = self[place, "link"] }
    case "switch": self[place, "link"] = name
    case "unswitch": self[place, "link"] = nil
    case "healthy": holds = self[place, "runs"] == self[place, "link"]
    case "backup": self[place, "backup"] = data(name, at: place)
    case "unbackup": self[place, "backup"] = nil
    case "migrated": holds = data(name, at: place).hasSuffix("+" + words[1])
    case "migrate":
      let old = data(name, at: place)
      if !old.hasSuffix("+" + words[1]) { self[place, "database " + name] = old + "+" + words[1] }
    case "unmigrate":
      guard let backup = self[place, "backup"] else { break }
      self[place, "database " + name] = backup == name ? nil : backup
    case "mkdir": self[place, "directory " + name] = "made"
    case "unmkdir":
      holds = self[place, "file " + name] == nil
      if holds { self[place, "directory " + name] = nil }
    case "fill":
      holds = self[place, "directory " + name] != nil
      if holds { self[place, "file " + name] = words[1] }
    case "unfill": self[place, "file " + name] = nil
    case "put": self[place, "cell " + name] = value(words.dropFirst(), at: place)
    case "unput": self[place, "cell " + name] = nil
    case "has", "already":
      holds = self[place, "cell " + name] == value(words.dropFirst(), at: place)
    case "write":
      let key = Key(place: place, file: name)
      if values[key] != words[2] { histories[key, default: []].append((words[1], words[2])) }
      values[key] = words[2]
    case "unwrite":
      // A task that was corrected may have written several files.
      for key in histories.keys where key.place == place {
        histories[key]?.removeAll { $0.task == words[1] }
        values[key] = histories[key]?.last?.content
      }
    case "reload":
      let files = values.filter { $0.key.place == place && $0.key.isFile }
        .map { "\($0.key.name)=\($0.value)" }
      self[place, "loaded"] = files.isEmpty ? nil : files.sorted().joined(separator: " ")
    case "burn": self[place, "ashes " + name] = "yes"
    case "show": return value(words[...], at: place)
    case "items": return name + "\nx\n"
    case "permits", "fits": holds = name != words[1]
    default: holds = false
    }
    return holds ? "" : nil
  }

  /// For hosts whose files are real.
  mutating func replaceFiles(with contents: [Key: String]) {
    values = values.filter { !$0.key.isFile }.merging(contents) { $1 }
  }

  private subscript(place: Place, name: String) -> String? {
    get { values[Key(place: place, name: name)] }
    set { values[Key(place: place, name: name)] = newValue }
  }

  /// At first a database holds its own name.
  private func data(_ name: String, at place: Place) -> String {
    self[place, "database " + name] ?? name
  }

  /// Of `WORD [all|here CHORE]`. With a source, it is one of the letters that conditions test for.
  private func value(_ words: ArraySlice<String>, at place: Place) -> String {
    let words = Array(words)
    guard words.count == 3 else { return words[0] }
    let read = values.filter { key, _ in
      key.place.chore == Int(words[2]) && key.name != "drained"
        && (words[1] == "all" || key.place.host == place.host)
    }
    let text = ([words[0]] + read.map { "\($0.key)=\($0.value)" }.sorted()).joined()
    return ["a", "b", "c", "d"][text.utf8.reduce(0) { ($0 * 31 + Int($1)) % 1009 } % 4]
  }
}

extension HostCells.Key {
  fileprivate init(place: HostCells.Place, file: String) {
    self.init(place: place, name: "content " + file)
  }

  /// Of a file named `CHORE,HOST,NAME[,ITEM]`; nil for any other.
  init?(fileName: some StringProtocol) {
    let parts = fileName.split(separator: ",").map { String($0) }
    guard parts.count >= 3, let chore = Int(parts[0]) else { return nil }
    let scope = parts.dropFirst(3).map { "/" + $0 }.joined()
    self.init(place: .init(chore: chore, host: parts[1], scope: scope), file: parts[2])
  }

  fileprivate var isFile: Bool { name.hasPrefix("content ") }
}

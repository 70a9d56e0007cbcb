/// The words of a page that suggest a place. They never move a step: the author chooses.
struct PlaceHints {
  /// The last words about each place, until a command changes that place.
  private(set) var latest: [Place: String] = [:]
  /// The words that no step has taken yet. Near ones are from the current section.
  private var open: [(place: Place, words: String, isNear: Bool)] = []

  mutating func add(_ words: String, about place: Place) {
    latest[place] = words
    open.append((place, words, true))
  }

  /// A command such as `ssh` or `cd` carries out the words before it, unless they ask for more or for another place.
  mutating func settle(_ place: Place, at target: String, known: KnownHosts) {
    latest[place] = nil
    open.removeAll {
      $0.place == place && $0.isNear && place.isMet(in: $0.words, by: target, known: known)
    }
  }

  mutating func endSection() { open = open.map { ($0.place, $0.words, false) } }

  /// The words that may be meant for a command, unless it says its place itself.
  mutating func take(for command: String) -> [String] {
    let isAffected: [Place: Bool] = [
      .host: !command.hasPrefix("ssh "), .user: !command.hasPrefix("sudo -u "),
      .directory: !TypedCommand(command).worksAnywhere,
    ]
    defer { open.removeAll { isAffected[$0.place] == true } }
    return open.filter { isAffected[$0.place] == true }.map(\.words)
  }
}

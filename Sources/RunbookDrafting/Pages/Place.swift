/// What decides where a command runs.
enum Place: CaseIterable {
  case host, user, directory

  /// What a sentence may be giving for the commands near it. A false alarm costs the author one decision.
  ///
  /// - Parameter isRemote: whether commands run on hosts already, which is all that "on your server" asks for.
  /// - Parameter isGroup: whether they run on the hosts of `--on`, which is all that "on each node" asks for.
  static func suggested(by sentence: String, known: KnownHosts, isRemote: Bool, isGroup: Bool)
    -> [Place]
  {
    let parts: [String] = sentence.split(whereSeparator: \.isWhitespace).map(String.init)
    let written: [String] = [""] + parts + ["", "", "", "", ""]
    let words: [String] = written.map { bare($0).lowercased() }
    let found: [Place] = (1..<words.count - 5).compactMap { index in
      let (previous, word, next) = (words[index - 1], words[index], words[index + 1])
      let isObject: Bool = prepositions.contains(previous)
      if known.host(bare(written[index])) != nil, isObject || isHostName(word) { return .host }
      if word.hasPrefix("$"), ["from", "inside", "under"].contains(previous) { return .directory }
      if parts.count == 1, sentence.has(":"), isHostName(word) || nouns[word] == .host {
        return .host
      }
      let isPath: Bool = word.hasPrefix("/") || word.hasPrefix("~/") || word.hasSuffix("/")
      if isPath, word.count > 1, !word.has("://"), isObject || !word.has(".") { return .directory }
      // "Host: gandalf", or a table's cell.
      let isLabel: Bool = written[index].hasSuffix(":") && next != "" || next == "|"
      if let place = signs[word] ?? (isLabel ? nouns[word] : nil), next != "cause" { return place }
      let isMove: Bool =
        moves.contains(previous) && ["to", "into"].contains(word)
        || previous == "log" && word == "into"
      let isAs: Bool = ["as", "become", "que"].contains(word)
      let isAgent: Bool =
        previous == "repeat" && word == "for"
        || (orders + ["done"]).contains(previous) && word == "by"
      guard isMove || isAs || isAgent || prepositions.contains(word) || word == "locally" else {
        return nil
      }
      if words[index...index + 2].contains(where: local.contains) { return isRemote ? .host : nil }
      if isRemote, local.contains(words[index + 3]) { return .host }
      if let end = (index + 1...index + 4).first(where: { nouns[words[$0]] != nil }) {
        let isNamed: Bool = namers.contains(words[end + 1]) || isHostName(words[end + 1])
        let isAny: Bool = end > index + 1 && words[index + 1..<end].allSatisfy(determiners.contains)
        let isEach: Bool =
          words[index + 1..<end].contains(where: quantifiers.contains) || words[end].hasSuffix("s")
        if isEach ? isGroup : isRemote, isAny, !isNamed, machines.contains(words[end]) {
          return nil
        }
        return nouns[words[end]]
      }
      let isName: Bool =
        index == 1 || ["this", "shell", "terminal"].contains(previous)
        || words[..<index].suffix(12).contains(where: orders.contains)
        || written[index + 1].wholeMatch(of: /`?[a-z][\w-]*(?::|`.?)/) != nil
      if isAs { return isName && !manners.contains(next) ? .user : nil }
      let isOn: Bool = word == "on" || word == "sur"
      return isMove || isOn && isName || isHostName(next) && word != "in" ? .host : nil
    }
    return allCases.filter(found.contains)
  }

  /// Whether a command that goes to this host, user or directory does all that the sentence asks for.
  func isMet(in sentence: String, by target: String, known: KnownHosts) -> Bool {
    let words: [String] = sentence.words.map(Self.bare)
    if words.contains(where: { Self.quantifiers.contains($0.lowercased()) }) { return false }
    let names: [String] =
      switch self {
      case .host: words.compactMap(known.host)
      case .directory: words.filter { $0.hasPrefix("/") }
      case .user:
        zip(words, words.dropFirst()).filter { ["as", "become"].contains($0.0.lowercased()) }.map(
          \.1
        )
        .filter { !(Self.determiners + Self.manners + ["user", "superuser"]).contains($0) }
      }
    return names.isEmpty
      || names.contains { name in
        self == .directory
          ? name.hasPrefix(target) || target.hasPrefix(name) : name == known.host(target) ?? target
      }
  }

  /// `db1`, `10.0.0.1`, `db.example.org`
  private static func isHostName(_ word: String) -> Bool {
    word.first?.isLetter == true && word.has(anyOf: "0123456789") || word.count { $0 == "." } > 1
  }

  private static func bare(_ word: String) -> String {
    let isMark: (Character) -> Bool = "`*\"(),.:;!".contains
    return String(word.drop(while: isMark).reversed().drop(while: isMark).reversed())
  }

  private static func table(_ lists: [Place: String]) -> [String: Place] {
    Dictionary(uniqueKeysWithValues: lists.flatMap { list in list.1.words.map { ($0, list.0) } })
  }

  private static let signs: [String: Place] = table([
    .host: "-it chroot ssh", .user: "-i -iu root su superuser", .directory: "cd pushd",
  ])
  private static let machines: [String] =
    "box host hosts instance instances machine machines node nodes server servers serveur vm".words
  private static let nouns: [String: Place] = table([
    .host: machines.joined(separator: " ")
      + " balancer bastion container leader master pod primary replica replicas secondary standby",
    .user: "account user utilisateur",
    .directory: "checkout dir directory dossier folder repo repository répertoire",
  ])
  private static let prepositions: [String] =
    "against at dans depuis from in inside into on onto sur under within working".words
  private static let moves: [String] = "change connect go in login navigate on switch".words
  private static let orders: [String] = "execute executed exécuter exécutez run running".words
  private static let quantifiers: [String] = "all both each every everything".words
  private static let determiners: [String] = quantifiers + "le our that the this your".words
  private static let namers: [String] = "called hosting named of running that where which".words
  private static let manners: [String] = "a before described follows needed shown usual well".words
  private static let local: [String] = "computer laptop local localhost locally workstation".words
}

/// What decides where a command runs.
enum Place: CaseIterable {
  case host, user, directory

  /// What a sentence may be giving for the commands near it. A false alarm costs the author one decision.
  ///
  /// - Parameter isRemote: whether commands run on hosts already, which is all that "on your server" asks for.
  static func suggested(by sentence: String, known: KnownHosts, isRemote: Bool) -> [Place] {
    let parts: [String] = sentence.split(whereSeparator: \.isWhitespace).map(String.init)
    let written: [String] = [""] + parts + ["", "", "", "", ""]
    let words: [String] = written.map { bare($0).lowercased() }
    let found: [Place] = (1..<words.count - 5).compactMap { index in
      let (previous, word, next) = (words[index - 1], words[index], words[index + 1])
      let isObject: Bool = prepositions.contains(previous)
      if known.host(bare(written[index])) != nil, isObject || isHostName(word) { return .host }
      let isPath: Bool = word.hasPrefix("/") || word.hasPrefix("~/") || word.hasSuffix("/")
      if isPath, word.count > 1, !word.has("://"), isObject || !word.has(".") { return .directory }
      // "Host: gandalf", or a table's cell.
      let isLabel: Bool = written[index].hasSuffix(":") && next != "" || next == "|"
      if let place = signs[word] ?? (isLabel ? nouns[word] : nil), next != "cause" { return place }
      let isMove: Bool = moves.contains(previous) && ["to", "into"].contains(word)
      let isAs: Bool = ["as", "become", "que"].contains(word)
      guard isMove || isAs || prepositions.contains(word) || word == "locally" else { return nil }
      if words[index...index + 2].contains(where: local.contains) { return isRemote ? .host : nil }
      if let end = (index + 1...index + 4).first(where: { nouns[words[$0]] != nil }) {
        let isNamed: Bool = namers.contains(words[end + 1]) || isHostName(words[end + 1])
        let isAny: Bool = end > index + 1 && words[index + 1..<end].allSatisfy(determiners.contains)
        if isRemote, isAny, !isNamed, machines.contains(words[end]) { return nil }
        return nouns[words[end]]
      }
      let isName: Bool =
        index == 1 || words[..<index].suffix(12).contains(where: orders.contains)
        || written[index + 1].wholeMatch(of: /`?[a-z][\w-]*(?::|`.?)/) != nil
      if isAs { return isName && !manners.contains(next) ? .user : nil }
      let isOn: Bool = word == "on" || word == "sur"
      return isMove || isOn && isName || isHostName(next) && word != "in" ? .host : nil
    }
    return allCases.filter(found.contains)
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
    "at dans depuis from in inside into on onto sur under within working".words
  private static let moves: [String] = "change connect go in login navigate on switch".words
  private static let orders: [String] = "execute executed exécuter exécutez run running".words
  private static let determiners: [String] = "all both each every le our that the this your".words
  private static let namers: [String] = "called hosting named of running that where which".words
  private static let manners: [String] = "a before described follows needed shown usual well".words
  private static let local: [String] = "laptop local localhost locally workstation".words
}

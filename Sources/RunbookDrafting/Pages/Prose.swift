/// A paragraph or heading, and what its wording says about the code after it. English and some French are understood.
struct Prose {
  enum Role {
    case paragraph, bullet
    /// An item of a numbered list or of a task list.
    case step
  }

  /// With inline code in backticks.
  var text: String
  let spans: [String]
  var role: Role = .paragraph
  /// The number of lists around it.
  var depth: Int = 0

  init(_ text: String, spans: [String] = []) {
    let lines: [String] = text.lines
    // Line breaks matter in a table, and before a command that nobody marked as code.
    self.text = lines.dropFirst().reduce(into: lines[0]) { text, line in
      let keepsBreak: Bool =
        line.has("|") || Transcript.hasPrompt(line) || CommandWords.isKnown(line)
      text += (keepsBreak ? "\n" : " ") + line
    }
    self.spans = spans
  }

  /// For a title: on one line, without markup.
  var plain: String {
    let words: String = text.words.joined(separator: " ").filter { $0 != "`" }
    return CommandList.trimmed(words.hasSuffix(":") ? String(words.dropLast()) : words)
  }

  var sentences: [String] {
    var sentences: [[String]] = [[]]
    var isInCode: Bool = false
    for word in text.words {
      sentences[sentences.count - 1].append(word)
      if !word.utf8.count(where: { $0 == 0x60 }).isMultiple(of: 2) { isInCode.toggle() }
      let isAbbreviation: Bool = ["e.g.", "i.e.", "etc.", "vs."].contains(where: word.hasSuffix)
      if !isInCode, !isAbbreviation, ".!?".contains(word.last ?? " ") { sentences.append([]) }
    }
    return sentences.filter { !$0.isEmpty }.map { $0.joined(separator: " ") }
  }

  /// Whether it tells the reader to do something.
  var isInstruction: Bool {
    role == .step || hasCommand || isInOtherScript
      || sentences.contains { sentence in
        let words: [String] = Self.words(sentence)
        return Self.obligations.contains { Self.has($0, in: words) }
          || sentence.split { ",:".contains($0) }.prefix(3).contains { clause in
            Self.verbs.contains(Self.words(clause).first { !Self.fillers.contains($0) } ?? "")
          }
      }
  }

  var hasCommand: Bool {
    spans.contains { $0.words.count > 1 && CommandWords.isLikely($0) }
      || text.lines.contains { Transcript.hasPrompt($0) || CommandWords.isKnown($0) }
  }

  /// The command, if the text is nothing but "Run `command`", or a numbered item that is only a command.
  var soleCommand: String? {
    guard spans.count == 1, CommandWords.isLikely(spans[0]) else { return nil }
    let rest: [String] = Self.words(text.replacing("`\(spans[0])`", with: ""))
      .filter { !Self.fillers.contains($0) }
    let isOrder: Bool =
      rest.count == 1 && ["run", "execute", "exécuter", "lancer"].contains(rest[0])
    // A single word may be an entry in a list of services or files.
    return isOrder || rest.isEmpty && role == .step && spans[0].words.count > 1 ? spans[0] : nil
  }

  /// Whether it begins or ends with words that are struck out.
  var isStruck: Bool {
    let words: [String] = text.words
    let ends: (String) -> Bool = { $0.reversed().drop(while: ".,:!".contains).first == "~" }
    guard let start = words.firstIndex(where: { $0.hasPrefix("~") }) else { return false }
    return text.hasPrefix("~~") || words.suffix(start == 0 ? .max : 1).contains(where: ends)
  }

  /// Whether a list after it belongs to it.
  var introducesList: Bool { role != .paragraph || text.filter { $0 != "~" }.hasSuffix(":") }

  /// Whether it asks for something that the code after it does not do.
  var isForPerson: Bool {
    !text.hasSuffix(":")
      && Self.personal.contains(Self.words(text).first { !Self.fillers.contains($0) } ?? "")
  }

  /// Whether the code after it is meant only for some cases.
  var isConditional: Bool {
    sentences.suffix(2).contains { sentence in
      let words: [String] = Self.words(sentence)
      // "Check if it runs" means "whether".
      return zip([""] + words, words).contains { $1 == "if" && !Self.inquiries.contains($0) }
        || Self.conditions.contains { words.starts(with: $0) }
        || Self.reservations.contains { Self.has($0, in: words) }
    }
  }

  /// Whether it warns against the code after it.
  var isProhibition: Bool {
    let last: [String] = Self.words(sentences.last ?? "")
    if let refusal = Self.refusals.first(where: { last.starts(with: $0) }),
      !last.contains("instead"),
      !Self.reminders.contains(last.dropFirst(refusal.count).first ?? "")
    {
      return true
    }
    let isRemedy: Bool = lastSentence(hasAnyOf: [["instead"], ["plutôt"]])
    return isStruck
      || sentences.suffix(isRemedy ? 1 : 2).map { Self.words($0) }.contains { words in
        Self.prohibitions.contains { Self.has($0, in: words) }
      }
  }
  /// Whether it plainly says that the code after it is output.
  var showsOutput: Bool {
    lastSentence(hasAnyOf: Self.sights)
      && !Self.verbs.contains(Self.words(sentences.last ?? "").first ?? "")
      && !lastSentence(hasAnyOf: Self.phrases("command, commands, run, running, with, using"))
  }
  var announcesOutput: Bool { lastSentence(hasAnyOf: Self.outputs) }
  /// Whether the code after it belongs in a file.
  var announcesFile: Bool {
    let words: [String] = Self.words(sentences.last ?? "")
    return !words.contains("run") && !words.contains("command") && !words.contains("commands")
      && Self.files.contains { Self.has($0, in: words) }
  }
  var asksToVerify: Bool {
    ["verify", "ensure", "confirm", "validate", "vérifier"].contains(
      where: Self.words(text).contains)
  }

  /// Whether it is the heading of a section that undoes the procedure.
  var namesRollback: Bool {
    let words: [String] = Self.words(text)
    let isOnlyUndo: Bool = words.allSatisfy {
      Self.undoing.contains($0) || Self.generic.contains($0)
    }
    return Self.rollbacks.contains { Self.has($0, in: words) }
      && !["before", "for", "no", "prepare", "test"].contains(words.first ?? "")
      || isOnlyUndo && words.contains(where: Self.undoing.contains)
  }

  /// Whether it is the heading of a section that only informs.
  var namesBackground: Bool { Self.background.contains(Self.words(text)) }

  private func lastSentence(hasAnyOf phrases: [[String]]) -> Bool {
    let words: [String] = Self.words(sentences.last ?? "")
    return phrases.contains { Self.has($0, in: words) }
  }

  /// Without knowing the language, any paragraph may be an instruction.
  private var isInOtherScript: Bool {
    text.unicodeScalars.count { $0.value > 0x2FF && $0.properties.isAlphabetic } > 3
  }

  /// The words outside inline code, in lower case, without numbers and signs.
  static func words(_ text: some StringProtocol) -> [String] {
    text.split(separator: "`", omittingEmptySubsequences: false).enumerated()
      .filter { $0.offset.isMultiple(of: 2) }
      .flatMap { $0.element.lowercased().split { !$0.isLetter }.map(String.init) }
  }

  private static func has(_ phrase: [String], in words: [String]) -> Bool {
    words.indices.contains { words[$0] == phrase[0] && words[$0...].starts(with: phrase) }
  }

  private static func phrases(_ list: String) -> [[String]] {
    list.split(separator: ",").map(\.words)
  }

  private static let fillers: Set<String> = Set(
    "also and always finally first just next now please then afterwards puis ensuite".words)
  private static let personal: Set<String> = Set(
    """
    announce ask call click contact coordinate escalate inform notify page schedule silence tell wait
    warn ensure make warning caution danger important attendre attendez prévenir prévenez
    """.words)
  static let verbs: Set<String> = personal.union(
    """
    add apply approve attach back change check choose clean clear close comment compare configure confirm
    connect consider copy create decrease delete deploy determine disable do don download drain drop edit
    enable enter examine execute fail file fill find fix flush follow get go identify increase inspect
    install investigate keep kill launch log login look mark merge modify monitor mount move navigate never
    observe open pause perform pick post press promote pull push put reboot record reload remove rename
    repeat replace resize restart restore resume retry revert review roll rotate run save scale search
    select send set shut ssh start stop study switch take test trigger try turn type uninstall unmount
    update upgrade upload use validate verify watch write
    ajouter ajoutez arrêter arrêtez copier créer démarrer exécuter exécutez forcer installer lancer lancez
    mettre modifier modifiez nettoyer ouvrir redémarrer redémarrez supprimer supprimez tester utiliser
    vérifier vérifiez
    """.words)
  private static let obligations: [[String]] = phrases(
    "must, you should, you need, may need, we need, you have to, make sure, be sure, il faut, doit")
  private static let conditions: [[String]] = phrases(
    "or, when, should, option, method, variant, si, ou, sinon")
  private static let reservations: [[String]] = phrases(
    """
    unless, in case, otherwise, optional, optionally, alternative, alternatively, last resort, emergency,
    troubleshooting, roll back, rollback, undo, revert, example, examples, dépannage, facultatif, exemple
    """)
  private static let prohibitions: [[String]] = phrases(
    "never, not run, don t run, not use, don t use, not do, don t do, not execute, avoid running, not to do, jamais"
  )
  private static let refusals: [[String]] = phrases(
    "do not, don t, you must not, you should not, avoid")
  /// After a refusal, these make it an order: "Do not forget to run".
  private static let reminders: Set<String> = Set(
    "continue downtime forget hesitate proceed skip wait worry".words)
  private static let outputs: [[String]] = phrases(
    """
    output, outputs, result, results, response, look like, looks like, should see, will see, prints, returns,
    shows, similar to, error, message, logs, résultat, sortie
    """)
  private static let sights: [[String]] = phrases("output, should see, will see, sortie")
  private static let inquiries: Set<String> = Set(
    "check checking confirm determine even know see test validate verify".words)
  private static let files: [[String]] = phrases(
    """
    save this, save it, save the following, following content, following contents, this content,
    following line, following lines, these lines, this line, add the following, append the following,
    put the following, should contain, containing
    """)
  private static let rollbacks: [[String]] = phrases(
    "rollback, rollbacks, roll back, rolling back, backout, back out, backing out, retour arrière")
  private static let undoing: Set<String> = [
    "undo", "undoing", "revert", "reverting", "annulation",
  ]
  private static let generic: Set<String> = Set(
    "change changes how it plan procedure step steps the this to".words)
  private static let background: [[String]] = phrases(
    """
    about, background, contents, impact, links, meaning, references, références, see also,
    table of contents, changelog, further reading
    """)
}

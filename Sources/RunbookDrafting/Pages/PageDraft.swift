import RunbookApp
import RunbookCore
import RunbookReport

/// The runbooks for a page: its procedure and, if it has sections that undo the procedure, its rollback.
struct PageDraft {
  private struct Section {
    var level: Int
    var phase: DraftedRunbook.Phase
    var isBackground: Bool
    /// The question to ask before the section's first step.
    var question: String?
    var condition: String?
    /// The heading, if it warns against the section's commands.
    var warning: String?
    var isRollback: Bool
    /// The terminal before the section.
    var terminal: PageTerminal
  }

  /// A condition or warning that governs the code after it, and perhaps a list.
  private struct Branch {
    var opener: Prose
    var coversList: Bool
    var condition: String?
    var warning: String?

    func contains(_ block: MarkdownPage.Block) -> Bool {
      switch block {
      case .heading: false
      case .code: true
      case .prose(let prose):
        coversList
          && (prose.depth > opener.depth
            || prose.depth == opener.depth && prose.role == .paragraph && opener.role != .paragraph)
      }
    }
  }

  private(set) var drafts: [DraftedRunbook] = []
  private var steps: PageSteps
  private var reader: CodeBlockReader = CodeBlockReader()
  private var sections: [Section] = []
  private var branches: [Branch] = []
  /// The words that warn against the next commands.
  private var warning: String?
  /// The names of the phases that undo the procedure.
  private var rollbacks: Set<String> = []

  var hosts: PageHosts { steps.hosts }
  /// The login that the page never leaves.
  var openLogin: String? { steps.terminal.current.login?.text }

  init(
    _ page: MarkdownPage, name: String, hosts: KnownHosts.Selection?, known: KnownHosts
  ) throws(CommandError) {
    steps = PageSteps(name, hosts: hosts, known: known)
    steps.draft.title = page.title.map { steps.draft.secrets.hide(in: $0) }
    // An input must not share its name with a variable of the page.
    for case .code(_, let text) in page.blocks {
      for word in text.words where CommandWords.isAssignment(word) && !word.has("=$(") {
        if text.has("$" + word.identifiers[0]) || text.has("${" + word.identifiers[0]) {
          steps.draft.names.reserve(value: word.identifiers[0])
        }
      }
    }
    steps.hear(page.title ?? "")
    var rest: ArraySlice<MarkdownPage.Block> = page.blocks[...]
    while let block = rest.popFirst() {
      while branches.last?.contains(block) == false { branches.removeLast() }
      switch block {
      case .heading(let level, let text): open(text, level: level)
      case .code(let info, let text): try add(info: info, text: text, introduction: nil)
      case .prose(let prose):
        if case .code? = page.blocks[..<(rest.startIndex - 1)].last { steps.lead = [] }
        steps.hear(prose.soleCommand == nil ? prose.text : "")
        if let command = prose.soleCommand, prose.text.replacing(command, with: "").has("~") {
          enterSections()
          steps.add(manual: command, reason: CodeBlockReader.warned)
        } else if let command = prose.soleCommand {
          try add(info: "sh", text: command, introduction: nil)
        } else if case .code(let info, let text)? = rest.first {
          rest.removeFirst()
          let governsMore: Bool = governs(prose, rest, coversList: prose.role != .paragraph)
          try add(info: info, text: text, introduction: prose, governsMore: governsMore)
        } else {
          add(prose, followedBy: &rest)
        }
      }
      if steps.draft.steps.count > Limits.draftSteps {
        throw MarkdownPage.tooLarge("has more than \(Limits.draftSteps) steps")
      }
    }
    close(from: 0)
    var whole: DraftedRunbook = steps.draft
    steps.hosts.declare(in: &whole)
    drafts = split(whole)
  }

  private func split(_ whole: DraftedRunbook) -> [DraftedRunbook] {
    var (forward, backward) = (whole, whole)
    let undoes: (DraftedRunbook.Step) -> Bool = {
      $0.phases.contains { rollbacks.contains($0.name) }
    }
    forward.steps.removeAll(where: undoes)
    backward.steps = whole.steps.filter(undoes)
    if forward.steps.isEmpty || backward.steps.isEmpty { return [whole] }
    // The procedure's place, once chosen, is likely to be that of its rollback.
    if let index = backward.steps.firstIndex(where: { !$0.isByHand }) {
      backward.steps[index].hints += forward.steps.flatMap(\.hints)
    }
    backward.name += "-rollback"
    backward.title = whole.title.map { "Rollback: " + $0 }
    backward.notes = []
    forward.notes.append("The page's rollback is in \(backward.name).runbook.")
    return [forward, backward]
  }

  // MARK: - Sections

  private mutating func open(_ heading: String, level: Int) {
    close(from: level)
    let title: String = steps.draft.secrets.hide(in: heading)
    let prose: Prose = Prose(title)
    let name: String = steps.draft.names.step(for: title, otherwise: "section")
    var section: Section = Section(
      level: level, phase: .init(name: name, title: title.isEmpty ? name : title),
      isBackground: prose.namesBackground, isRollback: prose.namesRollback,
      terminal: steps.terminal)
    if section.isRollback { rollbacks.insert(name) }
    if prose.isProhibition {
      section.warning = title
    } else if prose.isConditional, !section.isRollback {
      section.question = title
    }
    sections.append(section)
    steps.hear(heading + ":")
  }

  private mutating func close(from level: Int) {
    steps.endSection()
    while let last = sections.last, last.level >= level {
      sections.removeLast()
      if last.isRollback { steps.terminal = last.terminal }
    }
  }

  /// Opens the phases for the next step, and asks the questions of their headings.
  private mutating func enterSections() {
    let start: Int = sections.lastIndex(where: \.isRollback) ?? 0
    (steps.condition, steps.title) = (nil, nil)
    for index in sections.indices.dropFirst(start) {
      if let question = sections[index].question {
        steps.phases = sections[...index].map(\.phase)
        steps.add(question: question)
        (sections[index].question, sections[index].condition) = (nil, steps.condition)
      }
      steps.condition = sections[index].condition ?? steps.condition
    }
    steps.phases = sections.map(\.phase)
    steps.condition = branches.last?.condition ?? steps.condition
    warning = (sections.map(\.warning) + branches.map(\.warning)).compactMap(\.self).last
  }

  /// Asks the question of a conditional sentence, or keeps its warning.
  private mutating func branch(at prose: Prose, coversList: Bool) {
    if prose.isProhibition {
      steps.note(prose.text, isWrapped: true)
    } else {
      steps.add(question: prose.text)
    }
    branches.append(
      Branch(
        opener: prose, coversList: coversList, condition: steps.condition,
        warning: prose.isProhibition ? prose.text : nil))
  }

  /// Whether commands depend on the sentence although none follows it directly.
  private func governs(_ prose: Prose, _ rest: ArraySlice<MarkdownPage.Block>, coversList: Bool)
    -> Bool
  {
    guard prose.isConditional || prose.isProhibition else { return false }
    return rest.prefix(while: Branch(opener: prose, coversList: coversList).contains).contains {
      block in
      if case .prose(let item) = block { item.soleCommand != nil } else { true }
    }
  }

  // MARK: - Prose

  private mutating func add(_ prose: Prose, followedBy rest: inout ArraySlice<MarkdownPage.Block>) {
    if governs(prose, rest, coversList: prose.introducesList) {
      enterSections()
      steps.lead = [prose.text]
      return branch(at: prose, coversList: prose.introducesList)
    }
    let isBackground: Bool = sections.last?.isBackground == true && !prose.hasCommand
    guard prose.isInstruction, !isBackground else {
      steps.lead = [prose.text]
      return steps.note((prose.role == .paragraph ? "" : "- ") + prose.text, isWrapped: true)
    }
    var text: String = prose.text
    // The bullets below an instruction are its details.
    while case .prose(let detail)? = rest.first, detail.role == .bullet, detail.depth > prose.depth,
      detail.soleCommand == nil, prose.depth > 0 || prose.text.hasSuffix(":")
    {
      if case .code? = rest.dropFirst().first { break }
      text += "\n- " + detail.text
      steps.hear(detail.text)
      rest.removeFirst()
    }
    enterSections()
    steps.add(manual: text)
    steps.lead = text.hasSuffix(":") ? [text] : []
  }

  // MARK: - Code

  /// - Parameter governsMore: whether the introduction is a condition or warning for later blocks too.
  private mutating func add(
    info: String, text: String, introduction: Prose?, governsMore: Bool = false
  ) throws(CommandError) {
    let entries: [CodeBlockReader.Entry] = try reader.entries(
      info: info, text: text, introduction: introduction)
    let hasCommands: Bool = entries.contains { entry in
      if case .command = entry { true } else if case .script = entry { true } else { false }
    }
    let hasManual: Bool = entries.contains { if case .manual = $0 { true } else { false } }
    if hasCommands || hasManual || governsMore { enterSections() }
    if let introduction {
      if hasCommands {
        introduce(introduction)
      } else if governsMore {
        branch(at: introduction, coversList: introduction.role != .paragraph)
      } else if hasManual {
        steps.title = introduction.sentences.last
      } else {
        var nothing: ArraySlice<MarkdownPage.Block> = []
        add(introduction, followedBy: &nothing)
      }
      steps.lead = [introduction.text]
    }
    steps.isVerification = introduction?.asksToVerify ?? false
    let blockCondition: String? = steps.condition
    var rest: ArraySlice<CodeBlockReader.Entry> = entries[...]
    while let entry = rest.popFirst() {
      switch entry {
      case .output(let text): steps.note(text.lines.map { "| " + $0 }.joined(separator: "\n"))
      case .comment(let text):
        if !CommandWords.isLikely(text) { steps.hear(text + ":") }
        steps.lead.append("# " + text)
        let isFollowed: Bool = rest.contains {
          if case .comment = $0 { false } else if case .output = $0 { false } else { true }
        }
        if hasCommands, isFollowed { comment(text, blockCondition) } else { steps.note(text) }
      case .script(let code) where warning != nil, .command(let code, _) where warning != nil:
        steps.lead = [warning ?? ""]
        steps.add(manual: code, reason: CodeBlockReader.warned)
      case .script(let code): steps.add(command: code, isScript: true)
      case .manual(let text, let reason): steps.add(manual: text, reason: reason)
      case .command(let command, let prompt): add(command, prompt: prompt, followedBy: &rest)
      }
    }
  }

  /// The last sentence becomes a title. What the code does not do for the reader becomes a manual step.
  private mutating func introduce(_ prose: Prose) {
    let sentences: [String] = prose.sentences
    let last: Prose = Prose(sentences.last ?? "")
    let title: String = Printable.words(of: last.plain, width: 80)
    let earlier: Prose = Prose(sentences.dropLast().joined(separator: " "))
    if prose.isConditional {
      branch(at: prose, coversList: prose.role != .paragraph)
    } else if earlier.isInstruction || last.isForPerson || prose.hasCommand {
      steps.add(manual: last.isForPerson || prose.hasCommand ? prose.text : earlier.text)
    } else if sentences.count > 1 || title != last.plain {
      steps.note(prose.text, isWrapped: true)
    }
    steps.title = title.isEmpty || last.isForPerson ? nil : title
  }

  /// A comment may give the next command a title or a condition.
  private mutating func comment(_ text: String, _ blockCondition: String?) {
    if text.isEmpty { return }
    let prose: Prose = Prose(text)
    let isCommand: Bool = CommandWords.isLikely(text)
    // Nothing shows whether an earlier comment's condition reaches this far, so the operator is asked.
    let mayEndCondition: Bool =
      steps.condition != blockCondition && steps.draft.steps.last?.decision == nil
    if !isCommand, prose.isProhibition {
      warning = text
    } else if !isCommand, prose.isConditional || mayEndCondition, !text.hasPrefix("shellcheck") {
      steps.condition = blockCondition
      steps.add(question: text)
    } else if steps.title == nil, !isCommand, text.count <= 80, !text.has("shellcheck") {
      steps.title = text
    } else {
      steps.note(text)
    }
  }

  private mutating func add(
    _ written: String, prompt: CodeBlockReader.Prompt?,
    followedBy rest: inout ArraySlice<CodeBlockReader.Entry>
  ) {
    let (command, comment) = QuotedCode(written).withoutComment
    let blockCondition: String? = steps.condition
    defer { steps.condition = blockCondition }
    if let comment {
      steps.hear(comment + ":")
      let prose: Prose = Prose(comment)
      if prose.isProhibition {
        return steps.add(manual: written, reason: CodeBlockReader.warned)
      }
      if prose.isConditional { steps.add(question: written) } else { steps.note(comment) }
    }
    let session: SessionCommand? = SessionCommand(command)
    if let prompt, !command.hasPrefix("ssh ") { steps.terminal.follow(prompt, known: hosts.known) }
    switch session {
    case nil: return steps.add(command: command, prompt: prompt)
    case .client?:
      var lines: [String] = [command]
      // With prompts, the next shell prompt shows that the client has ended.
      while let entry = rest.first {
        if case .command(_, .some) = entry { break }
        lines.append(entry.text)
        rest.removeFirst()
      }
      return steps.add(manual: lines.joined(separator: "\n"), reason: "it is interactive")
    case .shell?: steps.add(manual: command, reason: "it is interactive")
    case .exit? where steps.terminal.current.opener != nil: steps.add(manual: command)
    case .login?, .user?, .exit?:
      steps.noteSettings()
      steps.note(command)
    }
    if case .user(let user, _)? = session {
      steps.hints.settle(.user, at: user, known: hosts.known)
    }
    if case .login(let login)? = session {
      steps.hints.settle(.host, at: login.host, known: hosts.known)
    } else if command.hasPrefix("ssh ") {
      steps.hints.settle(.host, at: "", known: hosts.known)
    }
    if let session { steps.terminal.follow(session, command: command, condition: steps.condition) }
  }
}

import RunbookPlan

/// Binds a plan to its hosts and inputs: the data that is known before a run but is not in the runbook.
package struct Binder {
  let plan: Plan
  let inventory: Inventory?
  let sources: [SourceFile]
  var inputs: [String: Value] = [:]
  var diagnostics = DiagnosticList()
  /// Rows that some group selects, by their index.
  var selected: Set<Int> = []
  var members: [GroupID: [String]] = [:]
  /// Whether inputs may still be unknown.
  var isExamining = false
  /// Whether the plan has all its groups. If not, the warning about unselected rows could be false.
  var isWhole = true

  init(_ plan: Plan, _ inventory: Inventory?, _ sources: [SourceFile]) {
    self.plan = plan
    self.inventory = inventory
    self.sources = sources
  }

  /// Binds a plan for a run.
  ///
  /// - Parameters:
  ///   - inventory: nil where the runbook has none; a plan with groups is then an error.
  ///   - inputs: as the command line gives them.
  ///   - sources: the files the plan was made of, for the lines of diagnostics.
  /// - Returns: the binding where there are no errors, and errors and warnings.
  package static func bind(
    _ plan: Plan, inventory: Inventory?, inputs: [String: String], sources: [SourceFile] = []
  ) -> (binding: Binding?, diagnostics: [Diagnostic]) {
    var binder = Binder(plan, inventory, sources)
    binder.readInputs(inputs)
    binder.checkAmounts()
    for problem in LoopInputs(plan: plan, inputs: binder.inputs).problems {
      binder.report(problem.code, problem.summary, at: problem.origin, help: problem.help)
    }
    binder.resolveGroups()
    var binding = Binding(
      hosts: binder.storedHosts(), groups: binder.members, inputs: binder.inputs)
    let delegates = binder.delegateGroups.flatMap { binder.members[$0.id] ?? [] }
    binding.delegates = delegates.isEmpty ? nil : Set(delegates).sorted()
    binding.templateInventory = inventory.flatMap { inventory in
      let groups = plan.groups.compactMap { group in
        binder.members[group.id].map { TemplateInventory.Group(name: group.name, hosts: $0) }
      }
      return TemplateVariables.of(inventory, for: plan, selected: binder.selected, declared: groups)
    }
    binding.givenInputs = inputs.isEmpty ? nil : inputs.keys.sorted()
    if !binder.diagnostics.hasErrors { binder.checkLengths(in: binding) }
    binder.warnAboutSelection()
    return (binder.diagnostics.hasErrors ? nil : binding, binder.diagnostics.inReadingOrder())
  }

  /// Selects the hosts of each group, for `hosts`. Needs only the inputs that the groups depend on.
  package static func select(
    _ plan: Plan, inventory: Inventory?, inputs: [String: String], sources: [SourceFile]
  ) -> (binding: Binding?, diagnostics: [Diagnostic]) {
    var needed = Set(inputs.keys)
    for group in plan.groups {
      guard case .condition(let condition) = group.selection else { continue }
      let meanings = plan.environments[group.environment].meanings
      for case .input(let input) in condition.names.flatMap({ meanings[$0]?.pieces ?? [] }) {
        needed.insert(input)
      }
    }
    var selection = plan
    selection.inputs.removeAll { $0.defaultValue == nil && !needed.contains($0.name) }
    return bind(selection, inventory: inventory, inputs: inputs, sources: sources)
  }

  /// Checks a runbook against its inventory, for `check`. Needs no inputs, and works on a runbook
  /// with errors.
  package static func examine(
    _ result: Compiler.Result, inventory: Inventory?
  ) -> [Diagnostic] {
    guard let plan = result.draft else { return [] }
    var binder = Binder(plan, inventory, result.sources)
    binder.isExamining = true
    binder.isWhole = !result.hasErrors
    for input in plan.inputs { binder.inputs[input.name] = input.defaultValue }
    binder.resolveGroups()
    binder.warnAboutSelection()
    return binder.diagnostics.inReadingOrder()
  }

  /// Warns about missing `upload` files. They are not errors, because another run may create them first.
  /// Stops at the first local `run` step, which may create them too.
  ///
  /// - Parameter exists: whether there is a file at a path as the runbook writes it.
  package static func missingFiles(
    of result: Compiler.Result, exists: (String) -> Bool
  ) -> [Diagnostic] {
    guard let plan = result.draft else { return [] }
    var binder = Binder(plan, nil, result.sources)
    for step in PlanIndex(plan).steps {
      switch step.action {
      case .run? where step.group == nil: return binder.diagnostics.inReadingOrder()
      case .download?: return binder.diagnostics.inReadingOrder()
      case .upload(let local, _, _, _)? where local.names.isEmpty && !exists(local.source):
        binder.report(
          .missingFile, "`\(local.source)` does not exist on this machine", at: step.origin,
          mentioning: "\"\(local.source)\"",
          help: "a relative path begins in the directory of the runbook", severity: .warning)
      default: continue
      }
    }
    return binder.diagnostics.inReadingOrder()
  }

  // MARK: - Inputs

  private mutating func readInputs(_ given: [String: String]) {
    for (name, text) in given.sorted(by: { $0.key < $1.key }) {
      guard let input = plan.inputs.first(where: { $0.name == name }) else {
        let names = plan.inputs.map(\.name)
        report(
          .unknownInput, "this runbook has no input `\(name)`", at: nil,
          help: Suggestion.help(for: name, among: names)
            ?? (names.isEmpty
              ? "it takes no inputs"
              : "it takes \(names.map { "`\($0)`" }.joined(separator: ", "))"))
        continue
      }
      guard let value = input.value(of: text) else {
        report(
          .badInput, "input `\(name)` can't be `\(text)`", at: input.origin,
          help: help(input.type))
        continue
      }
      if case .list(let items) = value, let problem = ListText.problem(with: items) {
        report(
          .badList, "input `\(name)`: \(problem)", at: input.origin,
          help: "split the work into several runs")
      }
      if !input.allows(value) {
        report(
          .badInput, "input `\(name)` can't be `\(text)`", at: input.origin,
          help: "\(input.type == .list ? "each item" : "it") must be \(input.constraint?.rule ?? "")")
      }
      inputs[name] = value
    }
    for input in plan.inputs where inputs[input.name] == nil && given[input.name] == nil {
      guard let value = input.defaultValue else {
        report(
          .missingInput, "input `\(input.name)` must be given", at: input.origin,
          help: "add `--input \(input.name)=…`")
        continue
      }
      inputs[input.name] = value
    }
  }

  /// Checks that inputs used as a count or duration are positive.
  private mutating func checkAmounts() {
    for case .amount(let name) in plan.questions {
      guard let input = plan.inputs.first(where: { $0.name == name }) else { continue }
      switch inputs[name] {
      case .int(let number)?:
        guard number < 1 else { continue }
        report(
          .badInput, "input `\(name)` can't be `\(number)`", at: input.origin,
          help: "give 1 or more")
      case .duration(let milliseconds)?:
        guard milliseconds < 1 else { continue }
        report(
          .badInput, "input `\(name)` can't be nothing", at: input.origin,
          help: "give a duration longer than nothing, as `30s`")
      case .string?, .bool?, .list?, nil: continue
      }
    }
  }

  private func help(_ type: ValueType) -> String {
    switch type {
    case .string, .list: "a value holds no NUL"
    case .int: "give a whole number"
    case .bool: "give `true` or `false`"
    case .duration: "give a number with a unit: `500ms`, `30s`, `5m`, `2h`"
    }
  }

  // MARK: - Reports

  /// - Parameter text: the token to mark, if it occurs after `origin`.
  mutating func report(
    _ code: DiagnosticCode, _ summary: String, at origin: Origin?, mentioning text: String? = nil,
    help: String, severity: Diagnostic.Severity = .error
  ) {
    let place = origin.flatMap { origin -> Place? in
      guard let file = sources.first(where: { $0.name == origin.file }),
        let start = file.offset(of: origin)
      else { return nil }
      return Place(file, file.range(of: text, from: start))
    }
    diagnostics.report(Diagnostic(code, summary, at: place, help: help, severity: severity))
  }
}

extension SourceFile {
  /// How many bytes are searched after an origin. No declaration is longer.
  private static let reach = 10_000

  /// The first token equal to `text` after the word at `start`. Falls back to that word.
  fileprivate func range(of text: String?, from start: Int) -> SourceRange {
    let piece = SourceFile(
      name: name, bytes: Array(bytes[start..<min(bytes.count, start + Self.reach)]))
    if let text {
      for token in Lexer.lex(piece).tokens.dropFirst() where piece.text(token.range) == text {
        return SourceRange(start + token.start, start + token.end)
      }
    }
    var end = start
    while end < bytes.count,
      isWordPart(bytes[end]) || bytes[end] == UInt8(ascii: "$") && end == start
    {
      end += 1
    }
    return SourceRange(start, max(end, start + 1))
  }
}

/// Selecting the rows of each group, and the checks that need the inventory.
extension Binder {
  private mutating func resolveGroups() {
    guard let inventory else {
      if let group = plan.groups.first {
        report(
          .noInventory, "group `\(group.name)` has no inventory to be found in", at: group.origin,
          help: "declare one: `inventory \"servers.tsv\"`, in the runbook or in site.runbook")
      }
      return
    }
    for group in plan.groups {
      switch group.selection {
      case .condition(let condition):
        guard let rows = rows(of: group, where: condition, inventory) else { continue }
        settle(group, ordered(rows, by: condition, of: group, inventory), inventory)
      case .names(let names):
        if let rows = rows(of: group, named: names, inventory) { settle(group, rows, inventory) }
      case .found, .filtered: break
      }
    }
    checkDelegates()
    checkGroupChains()
    answerQuestions(inventory)
    checkCredentials(in: inventory)
    if isWhole { warnAboutRest(inventory) }
  }

  /// The rows that a condition selects; nil where it can't be decided.
  private mutating func rows(
    of group: GroupDeclaration, where condition: Expression, _ inventory: Inventory
  ) -> [Int]? {
    let columns = Set(inventory.columns)
    let names =
      plan.environments.indices.contains(group.environment)
      ? plan.environments[group.environment].meanings : [:]
    for column in condition.columns where !columns.contains(column) {
      if case .output? = names[column] {
        report(
          .unknownColumn,
          "`\(column)` is an output, and `\(group.name)` is selected before the run",
          at: group.origin, mentioning: column,
          help: "select by a column or an input, or find the hosts: `hosts … in … from output …`")
        return nil
      }
      let inputs = names.filter { if case .input = $0.value { true } else { false } }
      report(
        .unknownColumn, "no column of `\(inventory.file.name)` is called `\(column)`",
        at: group.origin, mentioning: column,
        help: Suggestion.help(for: column, among: inventory.columns + inputs.keys.sorted())
          ?? "there are \(list(inventory.columns))")
      return nil
    }
    guard inventory.knowsHosts else { return nil }
    var rows: [Int] = []
    for (index, row) in inventory.rows.enumerated() {
      func cell(_ column: String) -> Value? {
        isReadable(column, of: row, at: group.origin)
          ? .string(row.host.columns[column] ?? "") : nil
      }
      let answer = condition.evaluate { reference in
        switch reference {
        case .column(let column): return cell(column)
        case .name(let name):
          if columns.contains(name) { return cell(name) }
          return names[name]?.value(given: inputs)
        }
      }
      guard case .bool(let isSelected)? = answer else {
        if !isExamining, !diagnostics.hasErrors {
          report(
            .typeMismatch, "the condition of `\(group.name)` compares different types",
            at: group.origin, help: "columns are text; an input of the same name gives way")
        }
        return nil
      }
      if isSelected { rows.append(index) }
    }
    if rows.isEmpty, group.isOptional != true { reportEmpty(group, condition, inventory) }
    return rows
  }

  private mutating func rows(
    of group: GroupDeclaration, named names: [String], _ inventory: Inventory
  ) -> [Int]? {
    guard inventory.knowsHosts else { return nil }
    let known = inventory.rows.map(\.host.name)
    let positions = Dictionary(grouping: known.indices) { known[$0] }
    var rows: [Int] = []
    for name in names {
      let found = positions[name] ?? []
      if found.isEmpty, group.isOptional != true {
        report(
          .unknownHost, "no host of `\(inventory.file.name)` is called `\(name)`",
          at: group.origin, mentioning: "\"\(name)\"",
          help: Suggestion.help(for: name, among: inventory.isQuotable ? known : [])
            ?? "names of hosts are those of the column that the inventory declares as `name`")
      }
      rows += found
    }
    return rows.isEmpty && group.isOptional != true ? nil : Array(Set(rows)).sorted()
  }

  /// Records the members of a group, and reports each selected row that is not a usable host.
  private mutating func settle(_ group: GroupDeclaration, _ rows: [Int], _ inventory: Inventory) {
    selected.formUnion(rows)
    for row in rows {
      if let problem = inventory.rows[row].problem { diagnostics.report(problem) }
    }
    members[group.id] = rows.map { inventory.rows[$0].host.name }
    if group.isSingle == true, rows.count > 1 {
      report(
        .severalHosts, "group `\(group.name)` is `single`, but has \(rows.count) hosts",
        at: group.origin, help: "select one of \(list(members[group.id] ?? []))")
    }
  }

  private mutating func reportEmpty(
    _ group: GroupDeclaration, _ condition: Expression, _ inventory: Inventory
  ) {
    // A comparison that no row satisfies is the likeliest cause.
    for (column, text) in condition.comparedColumns where inventory.isQuotable {
      let values = Set(inventory.rows.compactMap { $0.host.columns[column] })
      guard !values.contains(text) else { continue }
      return report(
        .emptyGroup, "group `\(group.name)` is empty: no `\(column)` is \"\(text)\"",
        at: group.origin, mentioning: "\"\(text)\"",
        help: misspelling(of: text, in: group, among: values.sorted())
          ?? (values.isEmpty
            ? "`\(inventory.file.name)` has no rows with a value there"
            : "there are \(list(values.sorted()))") + wayWithout(group))
    }
    report(
      .emptyGroup, "group `\(group.name)` is empty", at: group.origin,
      help: "no row of `\(inventory.file.name)` satisfies its condition")
  }

  /// A "did you mean" hint. If the group and its role are both `db`, that is not a typo for `lb`.
  private func misspelling(
    of text: String, in group: GroupDeclaration, among values: [String]
  ) -> String? {
    text == group.name
      ? nil : Suggestion.nearest(to: text, among: values).map { "did you mean \"\($0)\"?" }
  }

  /// Advice for a site that has no such hosts.
  private func wayWithout(_ group: GroupDeclaration) -> String {
    guard let step = PlanIndex(plan).steps.first(where: { $0.group == group.id }) else { return "" }
    return "; if you have no such hosts, remove the steps on `\(group.name)`, "
      + "such as step `\(step.path)` at \(step.origin.file):\(step.origin.line)"
  }

  private func list(_ words: [String]) -> String {
    let shown = words.filter { !$0.isEmpty }.prefix(12).map { "`\($0)`" }.joined(separator: ", ")
    return words.count > 12 ? shown + ", …" : shown
  }

  // MARK: - Questions

  private mutating func answerQuestions(_ inventory: Inventory) {
    let doubtful = Set(inventory.rows.flatMap(\.obstacles.keys) + inventory.ambiguousColumns.keys)
    for question in plan.questions {
      switch question {
      case .column(let column, let origin):
        if doubtful.contains(column) { checkReaders(of: column, at: origin, inventory) }
        guard !inventory.columns.contains(column), !isLogin(column, inventory) else { continue }
        report(
          .unknownColumn, "no column of `\(inventory.file.name)` is called `\(column)`",
          at: origin,
          help: Suggestion.nearest(to: column, among: inventory.columns).map {
            "did you mean `host_\($0)`?"
          } ?? "there are \(list(inventory.columns))")
      case .amount, .sizes: break
      case .ownOutput(let name, let readers, let writers, let origin):
        guard let readers = members[readers] else { continue }
        let known = writers.compactMap { members[$0] }
        guard known.count == writers.count else { continue }
        let writing = Set(known.joined())
        guard let host = readers.first(where: { !writing.contains($0) }) else { continue }
        report(
          .outputByHost, "`\(host)` reads its own `\(name)` here, which it never writes",
          at: origin,
          help: "read `\(name)_by_host`, or give it a default: `output \(name) = …`")
      }
    }
  }

  /// `$host_user` and `$host_port` also come from a column of another name.
  private func isLogin(_ column: String, _ inventory: Inventory) -> Bool {
    let isVariable = ["ansible_", "ansible_ssh_"].contains {
      inventory.columns.contains($0 + column)
    }
    return switch column {
    case "user": plan.inventory?.userColumn != nil || isVariable
    case "port": plan.inventory?.portColumn != nil || isVariable
    default: false
    }
  }

  /// Reports once for all invalid rows that no group selects. A row whose cells may have shifted is an error,
  /// because nobody knows whether a group should select it.
  private mutating func warnAboutRest(_ inventory: Inventory) {
    let wrong = inventory.rows.enumerated().compactMap { index, row in
      selected.contains(index) ? nil : row.problem
    }
    let shifted = wrong.first { $0.code == .inventoryRow }
    guard let first = shifted ?? wrong.first else { return }
    let others = wrong.count == 1 ? "" : ", and \(wrong.count - 1) more like it"
    diagnostics.report(
      Diagnostic(
        .skippedRows, "\(first.summary)\(others); " + (shifted == nil ? "no group selects it" : "its host may be left out"),
        at: first.place, help: first.help, severity: shifted == nil ? .warning : .error))
  }
}

extension Expression {
  /// Every column in the expression.
  fileprivate var columns: [String] {
    switch self {
    case .literal, .name: []
    case .column(let column): [column]
    case .not(let operand): operand.columns
    case .and(let left, let right), .or(let left, let right), .compare(_, let left, let right):
      left.columns + right.columns
    }
  }

  /// Columns that must equal a text for the whole to hold.
  fileprivate var comparedColumns: [(String, String)] {
    switch self {
    case .and(let left, let right): left.comparedColumns + right.comparedColumns
    case .compare(.equal, .column(let column), .literal(.string(let text))),
      .compare(.equal, .literal(.string(let text)), .column(let column)):
      [(column, text)]
    case .literal, .name, .column, .not, .or, .compare: []
    }
  }
}

/// The runbook as files.
extension RewindRunbook {
  /// The texts by their file names.
  func files(_ setting: RewindSetting = .init()) -> [String: String] {
    var files: [String: String] = [:]
    let body = body(setting, parts: &files)
    files["\(Self.name).runbook"] = "runbook \(Self.name) {\n\(body)\n}\n"
    files["site.runbook"] =
      "inventory \"hosts.tsv\"\nhosts lb is \"lb\"\n"
      + (setting.shell.map { "shell ```\n\($0)\n```\n" } ?? "")
    let rows = zip(RewindSetting.hosts, ["a"] + zones).map { name, zone in
      let (address, port) = setting.endpoint(of: name)
      return "\(name)\t\(address)\t\(port)\t\(name.prefix(2))\t\(zone)\n"
    }
    files["hosts.tsv"] = "name\taddress\tport\trole\tzone\n" + rows.joined()
    files[Self.payloadName] = payload
    return files
  }

  /// The runbook and its parts, for a person.
  var text: String {
    var parts: [String: String] = [:]
    let body = body(.init(), parts: &parts)
    return ([body] + parts.values.sorted() + ["zones \(zones), payload \(payload)"])
      .joined(separator: "\n")
  }

  /// What the operator passes with `--input`.
  var givenInputs: [String: String] {
    if inputs.isEmpty { return [:] }
    var parts: [String: String] = [:]
    let read = names(in: blocks.flatMap { lines(of: $0, .init(), parts: &parts) })
    return inputs.filter { read.contains($0.key) }
  }

  private func body(_ setting: RewindSetting, parts: inout [String: String]) -> String {
    let lines = blocks.flatMap { self.lines(of: $0, setting, parts: &parts) }
    // An unused input is an error.
    let read = names(in: lines)
    let head: [String?] =
      ["version", "tag"].filter(read.contains).map { "input \($0) = \"a\"" } + [
        read.contains("names") ? #"input names: list = ["x", "y"]"# : nil,
        #"hosts g where role == "db""#,
        read.contains("chosen") ? shell : nil,
        rollsBack ? "on failure rollback" : nil,
      ]
    // These keep the run open until the operator has made all corrections.
    let tail: [String?] = [
      endsWithQuestion ? #"step finish { confirm "Finish?" }"# : nil,
      "step last on any g { check `world opened 0` }",
    ]
    return (head + lines + tail).compactMap(\.self).joined(separator: "\n")
  }

  private var shell: String { "shell `chosen() { echo \(chosen.code) ; }`" }

  /// All words of these lines, and the input that they read through the shell function.
  private func names(in lines: [String]) -> Set<String> {
    var names: Set<String> = []
    for line in lines {
      for word in line.utf8.split(whereSeparator: { !(97...122 ~= $0 || 48...57 ~= $0) }) {
        names.insert(String(decoding: word, as: UTF8.self))
      }
    }
    if names.contains("chosen"), case .input(let name) = chosen { names.insert(name) }
    return names
  }

  /// Moves the steps of a chore into a part, and returns the `use` that stands for them.
  private func use(of chore: Chore, _ steps: [String], parts: inout [String: String]) -> String {
    let (name, read) = ("kit-\(chore.id)", names(in: steps))
    let outputs = Set(chore.words.compactMap(\.chore)).sorted().map { "o\($0)" }
    let arguments = (["g", "version", "tag", "item"] + outputs).filter(read.contains)
    let parameters = arguments.map { $0 == "g" ? "g: hosts" : $0 }
    func list(_ words: [String]) -> String {
      words.isEmpty ? "" : "(\(words.joined(separator: ", ")))"
    }
    let lines = (read.contains("chosen") ? [shell] : []) + steps
    parts["parts/\(name).runbook"] =
      "part \(name)\(list(parameters)) {\n  \(lines.joined(separator: "\n  "))\n}"
    return "use \(name)\(list(arguments))"
  }

  private func lines(of block: Block, _ setting: RewindSetting, parts: inout [String: String])
    -> [String]
  {
    func wrap(_ head: String, _ lines: [String]) -> [String] {
      [head + " {"] + lines.map { "  " + $0 } + ["}"]
    }
    func scope(isLocal: Bool) -> String {
      (block.items == nil ? "" : "/$item")
        + (isLocal && block.batchesAtOnce != nil ? "/\"$g\"" : "")
    }
    var lines = block.chores.flatMap { chore in
      var steps = chore.steps(
        scope: scope(isLocal: chore.isLocal), isPerHost: isPerHost(chore.condition?.word),
        directory: setting.directory)
      if chore.isInPart { steps = [use(of: chore, steps, parts: &parts)] }
      return block.shape == .parallel ? wrap("phase branch-\(chore.id)", steps) : steps
    }
    if block.shape == .parallel { lines = wrap("parallel", lines) }
    if let fit = block.fit {
      let (id, own) = (block.id, "\(block.id)\(scope(isLocal: false))")
      let check = "step fit-\(id) { check `world fits \(id) \(fit.word.code) \(fit.value)` }"
      let other =
        "step other-\(id) on g { run `world put \(own) a a` rollback `world unput \(own) a` }"
      lines = wrap(
        "first of", wrap("phase try-\(id)", lines + [check]) + wrap("phase else-\(id)", [other]))
    }
    let sizes = block.batchSizes.map(String.init).joined(separator: ", ")
    let loops = [
      block.items.map { "for item in " + $0.text },
      block.batchesAtOnce.map {
        "rolling g by \(sizes)" + ($0 > 1 ? " in parallel up to \($0)" : "")
      },
    ].compactMap(\.self)
    let phase =
      "phase \(block.isRenamed ? "new" : "")block-\(block.id)"
      + (block.condition.map { " when " + $0.text } ?? "")
    if block.isLoop, !block.isPhaseOutermost { lines = wrap(phase, lines) }
    let heads =
      (block.isRollingOutermost ? loops : loops.reversed())
      + (block.isLoop && !block.isPhaseOutermost ? [] : [phase])
    if block.policy != .stop {
      let limit = block.policy == .continue && heads[0].hasPrefix("rolling") ? " up to 1" : ""
      lines.insert("on failure \(block.policy)\(limit)", at: 0)
    }
    return heads.reduce(lines) { wrap($1, $0) }
  }

  private func isPerHost(_ word: Chore.Word?) -> Bool {
    word == .zone || chores.contains { $0.id == word?.chore && !$0.isLocal }
  }
}

extension RewindRunbook.Block.Items {
  fileprivate var text: String {
    switch self {
    case .literal(let items): "[" + items.map { "\"\($0)\"" }.joined(separator: ", ") + "]"
    case .input: "names"
    case .output(let id): "o\(id)"
    }
  }
}

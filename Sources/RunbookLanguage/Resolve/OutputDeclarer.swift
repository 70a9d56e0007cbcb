import RunbookPlan

/// Enters outputs into the symbol table, with the steps that write them.
struct OutputDeclarer: FilePass {
  let scope: FileScope

  /// Declares the outputs of this file's steps and of the parts it uses.
  func declareOutputs() {
    let outline = scope.loaded.outline
    symbols.reserve(2 * outline.writers.count)
    var all = outline.writers.map { ownWriter($0) }
    for use in outline.uses { all += givenWriters(use) }
    // Nearly every output has one writer, so only additional writers get a list.
    var order: [Int] = []
    var first: [String: Int] = [:]
    var others: [Int: [Writer]] = [:]
    first.reserveCapacity(all.count)
    for (index, writer) in all.enumerated() {
      if let known = first[writer.name.text] {
        others[known, default: []].append(writer)
      } else {
        first[writer.name.text] = index
        order.append(index)
      }
    }
    for index in order { declareOutput(all[index], others[index] ?? []) }
  }

  /// A step that writes an output, as seen from the current file. A class, to avoid copying a large value.
  private final class Writer {
    let name: Name
    let place: Place
    let reference: OutputReference
    let chain: Chain
    let group: GroupID?
    let isUntyped: Bool
    /// The name of the `use` that provides the output; nil for a step of this file.
    let use: String?

    init(
      name: Name, place: Place, reference: OutputReference, chain: Chain, group: GroupID?,
      isUntyped: Bool, use: String?
    ) {
      self.name = name
      self.place = place
      self.reference = reference
      self.chain = chain
      self.group = group
      self.isUntyped = isUntyped
      self.use = use
    }
  }

  private func ownGroup(_ name: String) -> Symbol.Group? {
    if case .group(let group)? = symbols.values[name]?.kind { group } else { nil }
  }

  /// Marks where an empty optional group would skip the writer. A per-host output just has fewer hosts then.
  private func marked(
    _ chain: Chain, isByHost: Bool, _ lookUp: (String) -> Symbol.Group?
  ) -> Chain {
    if isByHost { return chain }
    var marked = chain
    for (depth, link) in chain.links.enumerated()
    where link.group.flatMap(lookUp)?.isOptional ?? false {
      marked.links[depth].mayLackHosts = true
    }
    return marked
  }

  private func ownWriter(_ writer: Outline.Writer) -> Writer {
    let group = writer.group.flatMap { ownGroup($0.text) }
    let isByHost = !writer.isSingle && group?.isOneByName == false
    return make(
      writer, in: scope.file, path: position.prefix + writer.path,
      chain: marked(writer.chain, isByHost: isByHost, ownGroup), group: group?.id,
      isByHost: isByHost)
  }

  private func make(
    _ writer: Outline.Writer, in file: SourceFile, path: String, chain: Chain, group: GroupID?,
    isByHost: Bool, use: String? = nil
  ) -> Writer {
    let output = writer.output
    let type = output.type ?? output.defaultValue?.value.type ?? .string
    let reference = OutputReference(
      writers: [path], name: output.name.text, type: type,
      defaultValue: output.defaultValue?.value, isByHost: isByHost)
    return Writer(
      name: output.name, place: Place(file, output.name.range), reference: reference,
      chain: chain, group: group, isUntyped: output.isUntyped, use: use)
  }

  /// The outputs of a used part's own steps.
  private func givenWriters(_ use: Outline.Use) -> [Writer] {
    guard let part = loader.part(use.syntax.part.text).loaded else {
      symbols.silenceUnknownNames()
      return []
    }
    symbols.silence(part.tree.lostWords)
    let alias = (use.syntax.alias ?? use.syntax.part).text
    return part.outline.writers.map { writer in
      let group = writer.group.flatMap { usedGroup($0.text, in: part, use) }
      let isByHost = !writer.isSingle && group?.isOneByName == false
      var chain = marked(use.chain, isByHost: isByHost, ownGroup)
      chain.links += marked(writer.chain, isByHost: isByHost) { usedGroup($0, in: part, use) }.links
      return make(
        writer, in: part.file, path: position.prefix + use.path + "/" + writer.path, chain: chain,
        group: group?.id, isByHost: isByHost,
        use: alias)
    }
  }

  /// Resolves a group name inside a part, for one use of that part.
  private func usedGroup(
    _ name: String, in part: LoadedFile, _ use: Outline.Use
  ) -> Symbol.Group? {
    if part.tree.parameters.contains(where: { $0.name.text == name }) {
      let argument = use.syntax.arguments.first { $0.name.text == name }
      guard case .name(let given)? = argument?.value,
        case .group(let group)? = symbols.values[given.text]?.kind
      else { return nil }
      return group
    }
    let prefix = position.prefix + use.path + "/"
    if let hosts = part.groups.first(where: { $0.name.text == name }) {
      return Symbol.Group(hosts, prefix: prefix)
    }
    let exports = ExportedGroups(scope: scope).exports(to: part, prefix: prefix)
    if case .group(let group)? = exports.first(where: { $0.name.text == name })?.symbol.kind {
      return group
    }
    guard case .group(let group)? = scope.site?.symbols.values[name]?.kind else { return nil }
    return group
  }

  /// Declares an output. Several writers are allowed only as alternatives of one `first of`. If two uses
  /// provide the same name, only reading that name is an error.
  private func declareOutput(_ first: Writer, _ others: [Writer]) {
    let name = first.name.text
    var output = Symbol.Output(
      reference: first.reference, chains: [first.chain], groups: first.group.map { [$0] } ?? [])
    for (index, writer) in others.enumerated() {
      let rival = ([first] + others[..<index]).first { !Outline.exclude($0.chain, writer.chain) }
      if let rival {
        if writer.use != nil, rival.use != nil {
          output.rivals = [rival.use ?? "", writer.use ?? ""]
        } else {
          reportRival(writer, rival)
        }
        continue
      }
      let isUntyped = writer.isUntyped || first.isUntyped
      if writer.reference.type != first.reference.type, !isUntyped {
        report(
          .typeMismatch,
          "`\(name)` is \(writer.reference.type.noun) here and \(first.reference.type.noun) "
            + "in another alternative", writer.use.map { useRange($0) } ?? writer.name.range,
          help: "give both the same type")
      }
      output.reference.writers += writer.reference.writers
      output.reference.defaultValue =
        output.reference.defaultValue ?? writer.reference.defaultValue
      output.reference.isByHost = output.reference.isByHost || writer.reference.isByHost
      output.chains.append(writer.chain)
      if let group = writer.group, !output.groups.contains(group) { output.groups.append(group) }
    }
    let symbol = Symbol(
      kind: .output(output), meaning: .output(output.reference), what: "output",
      place: first.place, mustBeUsed: false,
      isUntyped: first.isUntyped || others.contains(where: \.isUntyped))
    let range = first.use == nil ? first.name.range : useRange(first.use ?? "")
    symbols.declare(Name(text: name, range: range), symbol)
  }

  private func reportRival(_ writer: Writer, _ rival: Writer) {
    let ownRange = writer.use == nil ? writer.name.range : useRange(writer.use ?? "")
    report(
      .outputWrittenTwice, "`\(writer.name.text)` is written by two steps", ownRange,
      help: "name them differently; only alternatives of one `first of` may write the same output",
      notes: [.init(text: "the first one", place: rival.place)])
  }

  private func useRange(_ name: String) -> SourceRange {
    let use = scope.loaded.outline.uses.first {
      ($0.syntax.alias ?? $0.syntax.part).text == name
    }
    return (use?.syntax.alias ?? use?.syntax.part)?.range ?? SourceRange(0, 0)
  }
}

import RunbookPlan

/// Declares the groups that a file receives from the parts it uses.
struct ExportedGroups: FilePass {
  let scope: FileScope

  func declareAll() {
    for export in exports(to: scope.loaded, prefix: scope.filePrefix) {
      symbols.declare(export.name, export.symbol)
    }
  }

  func exports(to file: LoadedFile, prefix: String) -> [(name: Name, symbol: Symbol)] {
    file.outline.uses.flatMap { use -> [(name: Name, symbol: Symbol)] in
      guard let part = loader.part(use.syntax.part.text).loaded else { return [] }
      return part.groups.filter(\.isExported).map { hosts in
        var group = Symbol.Group(hosts, prefix: prefix + use.path + "/")
        if group.foundIn != nil || group.knownAfter != nil {
          // The part has checked its output, whose name may mean something else here.
          group.foundIn = nil
          group.knownAfter = [use.chain.ended]
        }
        let range = (use.syntax.alias ?? use.syntax.part).range
        let symbol = Symbol(
          kind: .group(group), meaning: .group(group.id), what: "exported group",
          place: Place(file.file, range), mustBeUsed: false)
        return (Name(text: use.syntax.groupPrefix + hosts.name.text, range: range), symbol)
      }
    }
  }
}

extension UseSyntax {
  /// `use roles as now` receives `leader` as `now_leader`, so that a part can be used twice.
  var groupPrefix: String {
    alias.map { String($0.text.map { $0 == "-" ? "_" : $0 }) + "_" } ?? ""
  }
}

extension LoadedFile {
  /// Every `hosts` of the file.
  var groups: [HostsSyntax] {
    tree.body.declarations.compactMap { if case .hosts(let hosts) = $0 { hosts } else { nil } }
      + outline.found.map(\.hosts)
  }
}

extension Symbol.Group {
  init(_ hosts: HostsSyntax, prefix: String) {
    self.init(
      id: prefix + hosts.name.text, isOneByName: hosts.isSingle, isOptional: hosts.isOptional)
    switch hosts.selection {
    case .names(let names): if names.count == 1 { isOneByName = true }
    case .found(_, let output): foundIn = output
    case .filtered: knownAfter = []
    case .condition, .damaged: break
    }
  }
}

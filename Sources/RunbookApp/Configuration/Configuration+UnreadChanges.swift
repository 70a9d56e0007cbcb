import RunbookCore
import RunbookReport
import RunbookSystem

/// While the file has a mistake, none of its changes is in force. One of them may be a freeze, so each environment that
/// they touch is closed. The others go on under the last good version.
extension Configuration {
  /// This version, closed wherever the file now differs from it. A file that can't be opened differs everywhere.
  func closingEdited() -> Configuration {
    let bytes: [UInt8] = (try? TextFile.read(path, isTyped: false).decoded().bytes) ?? []
    let (good, edited) = (
      ConfigurationOutline(text), ConfigurationOutline(String(decoding: bytes, as: UTF8.self))
    )
    let known: [String] = environments.map(\.name)
    let touched: [String] = known.filter { edited.lines(of: $0) != good.lines(of: $0) }
    // A rule that has not merely lost its heading may be meant for any environment.
    let former: Set<String> = Set(touched.flatMap { good.lines(of: $0) ?? [] })
    let hasStrayRule: Bool = !former.isSuperset(of: edited.strayRules(among: known))
    var result = self
    for (index, name) in known.enumerated() {
      result.environments[index].hasUnreadChange = hasStrayRule || touched.contains(name)
    }
    result.drafts = edited.names.filter { !known.contains($0) }.compactMap {
      draft($0, lines: edited.lines(of: $0) ?? [])
    }
    return result
  }

  /// For a command that has gone on without its configuration, because no service has accepted a version of it.
  static var withoutGoodVersion: Configuration? {
    ServiceConfiguration.locate(nil).flatMap {
      try? Configuration("", path: Path.whole($0.path)).closingEdited()
    }
  }

  var environmentsAndDrafts: [Environment] { environments + drafts }

  /// A further sentence for the warning about a mistake, or nothing.
  var closureNote: String {
    let names: [String] = environmentsAndDrafts.filter(\.hasUnreadChange).map(\.name)
    if names.isEmpty { return "" }
    return
      " Until this is corrected, \(Words.list(names, most: names.count)) \(names.count == 1 ? "is" : "are") closed."
  }

  /// Nil unless the lines tell which hosts the environment has.
  private func draft(_ name: String, lines: [String]) -> Environment? {
    guard let line = lines.first(where: { $0.hasPrefix("inventory=") }),
      var draft = try? Configuration("[environment \(name)]\n\(line)", path: path).environments
        .first,
      draft.inventory.map(TextFile.exists) == true
    else { return nil }
    draft.hasUnreadChange = true
    return draft
  }
}

extension Blackout {
  /// It does not quote the mistake, which a guest with limits may not see.
  static let untilCorrected: String =
    "closed until a mistake in the configuration is corrected; `reprise doctor` names the line"

  /// Unlike a freeze, nobody has planned it.
  package var isForMistake: Bool { reason.contains(Self.untilCorrected) }
}

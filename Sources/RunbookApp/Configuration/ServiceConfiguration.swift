import RunbookCore
import RunbookLanguage
import RunbookSystem
import Synchronization

/// The configuration in force for this process: the file's or, while that has a mistake, the last good one.
package struct ServiceConfiguration: Sendable {
  /// Finds a mistake among the options of `serve` and `standby`, which only their commands know.
  package typealias OptionCheck = @Sendable (ConfigurationFile) -> ConfigurationFile.Mistake?

  package enum Source: Equatable, Sendable {
    /// `--config` of a service, which reads its options itself.
    case service(ConfigurationFile.Section.Kind)
    case option, variable
    /// The package's file, for the package's account.
    case account

    var service: ConfigurationFile.Section.Kind? {
      if case .service(let kind) = self { kind } else { nil }
    }
  }

  package static let variable: String = "REPRISE_CONFIG"
  package static let systemPath: String = "/etc/reprise/reprise.conf"
  package static let account: String = "reprise"

  private static let shared: Mutex<ServiceConfiguration?> = Mutex(nil)
  package static var current: ServiceConfiguration? {
    get { shared.withLock(\.self) }
    set { shared.withLock { $0 = newValue } }
  }

  package private(set) var content: Configuration
  /// Why the file itself is not in force, with its name and line.
  package private(set) var problem: String?
  package let source: Source
  let lastGood: LastGoodConfiguration?
  private let check: OptionCheck

  /// - Throws: if the file can't be used, and no service has accepted an earlier version.
  package init(_ given: String, source: Source, check: @escaping OptionCheck = { _ in nil })
    throws(CommandError)
  {
    let path = Path.whole(given)
    let kept = LastGoodConfiguration.read(for: path, by: source.service)
    (self.source, self.check, lastGood) = (source, check, kept)
    do {
      content = try Self.read(path, check, mayWait: source.service != nil)
    } catch {
      guard let kept, let earlier = try? Configuration(kept.text, path: path) else { throw error }
      (content, problem) = (earlier.closingEdited(), error.sentence(withHelp: true))
    }
  }

  /// The file that a command reads.
  package static func locate(_ given: String?) -> (path: String, source: Source)? {
    if let given { return (given, .option) }
    if let path = Terminal.environment(variable) { return (path, .variable) }
    return TextFile.exists(systemPath) && Person.userName == account ? (systemPath, .account) : nil
  }

  /// As the file is now.
  var reloaded: ServiceConfiguration {
    var new = self
    do {
      (new.content, new.problem) = (
        try Self.read(content.path, check, mayWait: false, known: problem == nil ? content : nil),
        nil
      )
    } catch {
      new.problem = error.sentence(withHelp: true)
      // A run may have waited through several versions.
      if source.service == nil, let kept = LastGoodConfiguration.read(for: content.path, by: nil) {
        new.content = (try? Configuration(kept.text, path: content.path)) ?? content
      }
      new.content = new.content.closingEdited()
    }
    return new
  }

  package var warning: String? {
    problem.map { "\($0). The last good configuration stays in force." + content.closureNote }
  }

  var state: String? {
    if source.service != nil { return nil }
    return content.values(of: "state").last.map { StateLocation.isDatabase($0) ? $0 : resolved($0) }
      ?? lastGood?.state
  }

  var runbooks: String? {
    source.service != nil
      ? nil : content.values(of: "runbooks").last.map(resolved) ?? lastGood?.runbooks
  }

  /// The options with which the service reaches hosts.
  package var connection: [String] {
    ["identity", "known-hosts"].flatMap { name in
      content.values(of: name).map { "--\(name)=\(resolved($0))" }
    }
      + content.values(of: "transport").map { "--transport=" + $0 }
  }

  private func resolved(_ path: String) -> String { Path.join(lastGood?.directory ?? "", path) }

  private static func read(
    _ path: String, _ check: OptionCheck, mayWait: Bool, known: Configuration? = nil
  )
    throws(CommandError) -> Configuration
  {
    let text = String(
      decoding: try TextFile.read(path, isTyped: mayWait).decoded().bytes, as: UTF8.self)
    if let known, known.text == text { return known }
    do throws(ConfigurationFile.Mistake) {
      let configuration = try Configuration(text, path: path)
      if let mistake = check(configuration.file) { throw mistake }
      return configuration
    } catch {
      throw .usage("\(path):\(error.line): \(error.text)", help: error.help)
    }
  }
}

import ArgumentParser
import RunbookApp
import RunbookCore
import RunbookEngine

/// Options for driving a run. Some commands that drive no run accept them as hidden options, so that options
/// can be copied from one command to another.
struct DrivingOptions: ParsableArguments {
  @Option(
    help: ArgumentHelp(
      "How long to keep reconnecting to a host, such as 30s or 5m; a host that the run has "
        + "never reached is tried for 15s at most (default: 5m).", valueName: "duration"))
  var reconnectFor: String?

  @Option(
    help: ArgumentHelp(
      "Bytes to keep per output stream of an action, half from the start and half from the end, such "
        + "as 64M, 1G or 0 for nothing.", valueName: "size"))
  var outputLimit: String = "\(Limits.storedOutputBytes >> 20)M"

  @Flag(
    help:
      "Without a terminal, wait for `reprise approve` at a question instead of stopping."
  )
  var waitForAnswers = false

  /// For `reprise serve`: a decision applies only to the run as the person saw it.
  @Option(help: .private) var expectedEvents: Int?

  /// Set by the commands that have a `PauseOption`.
  var pauses: Bool = false

  var limitsOutput: Bool { Self.bytes(outputLimit) != Limits.storedOutputBytes }

  mutating func validate() throws {
    if let reconnectFor, Self.milliseconds(reconnectFor) == nil {
      throw ValidationError("--reconnect-for takes a number with a unit: 500ms, 30s, 5m or 2h")
    }
    if Self.bytes(outputLimit) == nil {
      throw ValidationError("--output-limit takes a number of bytes, or one with K, M or G")
    }
  }

  /// - Parameters:
  ///   - confirmsAll: every `confirm` is answered with yes.
  ///   - isAttended: a person is at the terminal and can be asked.
  func options(confirmsAll: Bool, isAttended: Bool) -> DriveOptions {
    var options = DriveOptions()
    options.reconnectFor = reconnectFor.flatMap(Self.milliseconds) ?? options.reconnectFor
    options.outputLimit = Self.bytes(outputLimit) ?? options.outputLimit
    options.confirmsAll = confirmsAll ? Person.current.signature : nil
    options.isKnown = Person.current.isKnown
    options.isAttended = isAttended || waitForAnswers
    options.isStandby = Person.isStandby
    options.expectedEvents = expectedEvents
    if pauses { options.pause = { await PauseOption.ask(about: $0, in: $1) } }
    return options
  }

  /// Rejects a number without a unit, so that nobody has to guess whether it means seconds.
  private static func milliseconds(_ text: String) -> Int? {
    text.last?.isNumber ?? true ? nil : Value.milliseconds(of: text)
  }

  private static func bytes(_ text: String) -> Int? {
    let digits = text.prefix(while: \.isNumber)
    let units = ["": 0, "K": 10, "M": 20, "G": 30]
    guard let number = Int(digits),
      let shift = units[String(text.dropFirst(digits.count)).uppercased()]
    else { return nil }
    let (product, isTooLarge) = number.multipliedReportingOverflow(by: 1 << shift)
    return isTooLarge ? nil : product
  }
}

/// `--yes`. Some commands that ask nothing accept and ignore it.
struct ConsentOptions: ParsableArguments {
  @Flag(name: .customLong("yes"), help: "Answer yes to every question.")
  var confirmsAll = false
}

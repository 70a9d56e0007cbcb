import ArgumentParser
import RunbookApp
import RunbookCore
import RunbookRehearsal
import RunbookReport
import RunbookSystem
import RunbookTrial

/// The options of `reprise test` that run the code for real.
struct TrialOptions: ParsableArguments {
  @Option(
    help: ArgumentHelp("Run it for real, in Podman containers of this image.", valueName: "image"))
  var image: String?
  @Option(
    help: ArgumentHelp("An inventory of test hosts, to run it there for real.", valueName: "file"))
  var on: String?
  @Option(
    help: ArgumentHelp(
      "A difference that does not count: its name as a finding shows it, with * as a wildcard; may be repeated.",
      valueName: "pattern"))
  var ignore: [String] = []
  @Option(
    help: ArgumentHelp(
      "A directory whose files are compared; may be repeated. (default: / with --image, else \(ownDirectories.joined(separator: ", ")))",
      valueName: "dir"))
  var compare: [String] = []
  @Option(
    help: ArgumentHelp(
      "After how many steps to stop and roll back. (default: 12; 0 with --on --kills 0)",
      valueName: "n"))
  var stops: Int?
  @Option(
    help: ArgumentHelp(
      "How many times to kill and resume the run. (default: 3 with --on, else 0)", valueName: "n"))
  var kills: Int?
  @Flag(help: "With --image: stop at the first failed round, and keep its containers.")
  var keep: Bool = false
  @Flag(help: "With --image: start every host of a large group.")
  var allHosts: Bool = false

  private static let ownDirectories: [String] = [
    "/etc", "/home", "/opt", "/root", "/srv", "/usr/local", "/var/lib", "/var/spool", "/var/www",
  ]

  var isReal: Bool { image != nil || on != nil }

  func validate() throws {
    if image != nil, on != nil { throw ValidationError("--image and --on exclude each other") }
    if keep || allHosts, image == nil {
      throw ValidationError("--keep and --all-hosts require --image")
    }
    if !isReal, stops != nil || !ignore.isEmpty {
      throw ValidationError("--stops and --ignore require --image or --on")
    }
    if let pattern = ignore.first(where: { !Excuses.isValid($0) }) {
      throw ValidationError(
        "--ignore \(Printable.text(pattern)) matches nothing: start it with /, *, service:, port:, postgres:, redis: or check:"
      )
    }
  }
}

/// Runs a runbook's tests on real hosts.
@MainActor struct RealTests {
  let options: TrialOptions
  let hosts: HostOptions
  let confirmsAll: Bool

  /// Asks for consent if steps without hosts would change this machine, which nobody expects of a trial.
  func agree(to plan: Plan) throws(CommandError) {
    var steps: [StepPath] = []
    plan.forEachStep { if $0.runsOnEngine, $0.changesHost { steps.append($0.path) } }
    if options.on == nil || steps.isEmpty || confirmsAll { return }
    let what =
      "\(plan.name) changes this machine too, several times: \(Words.list(steps, most: 12))"
    guard Terminal.isAttended, Terminal.isYes(to: what + ". Continue?") else {
      throw .usage(what, help: "nothing was run; pass --yes to allow it, or use --image")
    }
  }

  func run(_ test: TestCase, of loaded: RunbookDirectory.Loaded, on binding: Binding) async throws
    -> Trial.Result
  {
    let place: Trial.Place
    if let image = options.image {
      place = .throwaway(image: image, keepsFailed: options.keep, takesAllHosts: options.allHosts)
    } else {
      // An environment's hosts obey its freezes, also in a test.
      let chosen = try ChosenRunbook.parse([
        "--inventory=\(options.on ?? "")", "--", Path.whole(loaded.plan.origin.file),
      ])
      try chosen.compile(isRecorded: false).placed.admission(binding).admit(overriding: [])
      place = .own(hosts.access, connection: hosts.kept, asksSudoPassword: hosts.askSudoPassword)
    }
    let name = loaded.plan.name
    return try await Trial.run(test, of: loaded, on: binding, options.trial(at: place)) {
      Output.error.write(Printable.text("\(name): \($0)") + "\n")
    }
  }
}

extension TrialOptions {
  fileprivate func trial(at place: Trial.Place) -> Trial.Options {
    // On the user's hosts, `--kills 0` has always meant a single run.
    let isSingle = on != nil && kills == 0
    return Trial.Options(
      place: place, directories: compare.unlessEmpty ?? (on == nil ? ["/"] : Self.ownDirectories),
      ignoring: ignore, steps: stops ?? (isSingle ? 0 : 12), kills: kills ?? (on == nil ? 0 : 3))
  }
}

import RunbookCore
import RunbookReport

/// A tool that an assistant can call: a read-only `reprise` command and its parameters.
struct AssistantTool {
  struct Parameter {
    enum Kind {
      /// A positional argument.
      case word
      /// `--NAME=VALUE`
      case option
      /// An object: `--input=NAME=VALUE` for each of its members.
      case inputs
      /// Text for the command's standard input, passed as the argument `-`.
      case text
    }
    var name: String
    var kind = Kind.word
    var isRequired = false
    var description: String
  }
  var name: String
  var description: String
  /// The command to run; empty if the tool only makes a proposal.
  var command: [String]
  var parameters: [Parameter] = []
  /// Whether the command needs the runbooks directory as well as the state.
  var isAboutRunbooks = false
  /// Whether the answer may contain text from hosts.
  var reachesHosts = false
  /// Whether output that is too long keeps its end instead of its beginning.
  var keepsEnd = false
  /// Whether the command waits for hosts.
  var isSlow: Bool = false

  private static let run = Parameter(
    name: "run", description: "A run's id, or a runbook's name for its latest run.")
  private static let runbook = Parameter(
    name: "runbook", isRequired: true, description: "The name of a runbook.")
  private static let inputs = Parameter(
    name: "inputs", kind: .inputs, description: "Values for the runbook's inputs, by name.")
  private static let limit = Parameter(
    name: "limit", kind: .option, description: "Only these hosts or groups, comma-separated.")

  static let all = [
    AssistantTool(
      name: "list_runbooks", description: "The available runbooks, with their inputs.",
      command: ["list", "--json"], isAboutRunbooks: true),
    AssistantTool(
      name: "check_runbook",
      description: "Every error in a runbook, with its line and a fix; nothing is run. "
        + "Give its name, or the text of one that is not in a file yet.",
      command: ["check", "--json"],
      parameters: [
        Parameter(name: "runbook", description: "The name of a runbook."),
        Parameter(name: "text", kind: .text, description: "The text of a runbook."),
      ], isAboutRunbooks: true),
    AssistantTool(
      name: "plan_runbook",
      description:
        "What a run would do now, host by host. It queries the hosts and changes nothing. "
        + "Only for runbooks that a person has allowed with `reprise allow NAME`.",
      command: ["plan", "--json", "--only-allowed"], parameters: [runbook, inputs, limit],
      isAboutRunbooks: true, reachesHosts: true, isSlow: true),
    AssistantTool(
      name: "list_runs",
      description: "Runs, newest first: their state, who started them, whether "
        + "they are waiting for someone.", command: ["runs", "--json"]),
    AssistantTool(
      name: "show_run", description: "The steps of a run with every host's state and failure.",
      command: ["show", "--json"], parameters: [run], reachesHosts: true),
    AssistantTool(
      name: "read_history", description: "Show what happened in a run, from the start.",
      command: ["history", "--json"],
      parameters: [
        run,
        Parameter(name: "step", kind: .option, description: "Only this step."),
        Parameter(name: "host", kind: .option, description: "Only this host."),
      ], reachesHosts: true, keepsEnd: true),
    AssistantTool(
      name: "read_logs", description: "Show the output of a run's actions.",
      command: ["logs", "--json"],
      parameters: [
        Parameter(name: "run", isRequired: true, description: run.description),
        Parameter(name: "task", description: "STEP or STEP@HOST: only what that one printed."),
      ], reachesHosts: true, keepsEnd: true),
    AssistantTool(
      name: "propose_run",
      description: "The command that runs a runbook, for a person to read and to type. "
        + "Nothing is started: no tool here can do that.",
      command: [], parameters: [runbook, inputs, limit], isAboutRunbooks: true),
  ]

  // MARK: - Asking

  /// Converts the arguments of a call to command-line words and text for standard input.
  func words(
    _ given: [String: JSON]
  ) throws(RPC.Failure) -> (words: [String], text: String?) {
    let names = parameters.map(\.name)
    if let other = given.first(where: { !names.contains($0.key) }) {
      throw .parameters("\(name) takes no `\(other.key)`: it takes \(Words.list(names, most: 9))")
    }
    var options: [String] = []
    var words: [String] = []
    var text: String?
    for parameter in parameters {
      guard let value = given[parameter.name], value != .null else {
        if parameter.isRequired { throw .parameters("\(name) needs `\(parameter.name)`") }
        continue
      }
      if parameter.kind == .inputs {
        guard case .object(let inputs) = value else {
          throw .parameters("`\(parameter.name)` must be an object of names and values")
        }
        for input in inputs {
          guard let value = input.value.text else {
            throw .parameters("the input `\(input.key)` must be a string, a number or a boolean")
          }
          options.append("--input=\(input.key)=\(value)")
        }
        continue
      }
      guard case .string(let word) = value, !word.isEmpty, !word.utf8.contains(0) else {
        throw .parameters("`\(parameter.name)` must be a non-empty string")
      }
      switch parameter.kind {
      case .option where word.split(separator: ",").contains { $0.hasPrefix("@") }:
        throw .parameters("`\(parameter.name)` can't name a file")
      case .option: options.append("--\(parameter.name)=\(word)")
      case .text:
        text = word
        words.append("-")
      case .word, .inputs: words.append(word)
      }
    }
    // `--` keeps an argument that starts with a dash from being read as an option.
    return (options + ["--"] + words, text)
  }

  /// The tool's entry in `tools/list`.
  var listing: MCP.Tool {
    var schema = MCP.Schema(properties: [:], required: parameters.filter(\.isRequired).map(\.name))
    for parameter in parameters {
      schema.properties[parameter.name] = MCP.Property(
        type: parameter.kind == .inputs ? "object" : "string", description: parameter.description)
    }
    return MCP.Tool(
      name: name, description: description, inputSchema: schema,
      annotations: .init(openWorldHint: reachesHosts))
  }
}

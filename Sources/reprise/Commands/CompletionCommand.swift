import ArgumentParser
import RunbookApp
import RunbookCore
import RunbookDrafting
import RunbookReport
import RunbookSystem

/// `reprise completion SHELL`
struct CompletionCommand: Command {
  enum Shell: String, ExpressibleByArgument, CaseIterable { case bash, zsh, fish }

  static let configuration = CommandConfiguration(
    commandName: "completion", abstract: "Print a shell completion script.",
    discussion: """
      source <(reprise completion bash)       a line for ~/.bashrc
      source <(reprise completion zsh)        a line for ~/.zshrc, after compinit
      reprise completion fish | source        a line for ~/.config/fish/config.fish

      The Debian package installs completion for you. It covers runbooks and their inputs, runs, \
      steps and hosts.
      """)

  @Argument(help: "bash, zsh or fish.") var shell: Shell
  /// Passed by the completion script: the words after `reprise`. The last one may be incomplete.
  @Argument(help: .hidden) var words: [String] = []
  @OptionGroup var common: CommonOptions

  @MainActor func execute() async throws(CommandError) -> ExitStatus {
    if words.isEmpty {
      Output.standard.write(script)
      return .done
    }
    for (word, meaning) in await Completion(words).candidates {
      Output.standard.write(word + "\t" + Printable.text(meaning) + "\n")
    }
    return .done
  }

  /// The completion script. If there are no candidates, it falls back to file names.
  private var script: String {
    switch shell {
    case .bash:
      #"""
      _reprise() {
        local -a words
        read -ra words <<<"${COMP_LINE:0:COMP_POINT}"
        [[ ${COMP_LINE:COMP_POINT-1:1} != [[:blank:]] ]] || words+=('')
        # Bash takes `@`, `=` and `:` for ends of words: what stands before them is there already.
        local word=${words[-1]} found
        COMPREPLY=()
        while IFS=$'\t' read -r found _; do
          COMPREPLY+=("${found#"${word%"$2"}"}")
        done < <("${words[0]}" completion bash -- "${words[@]:1}" 2>/dev/null)
        [[ ${COMPREPLY[0]-} != *= ]] || compopt -o nospace
      }
      complete -o default -F _reprise reprise

      """#
    case .zsh:
      #"""
      #compdef reprise
      _reprise() {
        local line
        local -a found ending
        local typed=("${(@Q)words[2,CURRENT-1]}" "$PREFIX")
        for line in "${(@f)$("$words[1]" completion zsh -- "$typed[@]" 2>/dev/null)}"; do
          # Without a meaning no colon either: it would be shown as an empty one.
          [[ -z $line ]] || found+=("${${line%%$'\t'*}//:/\\:}${${line#*$'\t'}:+:${line#*$'\t'}}")
          [[ ${line%%$'\t'*} != *= ]] || ending=(-S '')
        done
        if (( $#found )); then _describe reprise found "${(@)ending}"; else _files; fi
      }
      if [[ $funcstack[1] == _reprise ]]; then _reprise "$@"; else compdef _reprise reprise; fi

      """#
    case .fish:
      #"""
      function __reprise
        set -l words (commandline -opc)
        set -l found ($words[1] completion fish -- $words[2..] "$(commandline -ct)" 2>/dev/null)
        if set -q found[1]
          printf '%s\n' $found
        else
          __fish_complete_path "$(commandline -ct)"
        end
      end
      complete -c reprise -f -a '(__reprise)'

      """#
    }
  }
}

/// Finds the completions for the last word of a command line. Commands, options and the kinds of their values
/// come from the parser's help dump.
@MainActor private struct Completion {
  typealias Candidate = (word: String, meaning: String)

  private let words: [String]
  private let commands: [JSON]
  /// The positional arguments on the line so far, and the option values by name.
  private var values: [String] = []
  private var options: [String: String] = [:]

  init(_ words: [String]) {
    self.words = words
    let help = try? JSONReader.parse(Array(Reprise._dumpHelp().utf8))
    commands = help?["command"]?["subcommands"]?.elements ?? []
  }

  var candidates: [Candidate] {
    get async {
      let current = words.last ?? ""
      var copy = self
      return await copy.all().filter { $0.word.hasPrefix(current) }
    }
  }

  private mutating func all() async -> [Candidate] {
    guard words.count > 1, words[0] != "help" else {
      return words.count > 2 ? [] : commands.map { Self.candidate($0["commandName"], $0) }
    }
    guard let command = commands.first(where: { $0["commandName"]?.text == words[0] }) else {
      return []
    }
    let arguments = (command["arguments"]?.elements ?? []).filter {
      $0["shouldDisplay"] == .bool(true)
    }
    var pending: JSON?
    for word in words.dropFirst().dropLast() {
      if let option = pending {
        options[option["preferredName"]?["name"]?.text ?? ""] = word
        pending = nil
      } else if word.hasPrefix("-") {
        pending = arguments.first { $0["kind"]?.text == "option" && Self.names($0).contains(word) }
      } else {
        values.append(word)
      }
    }
    if let pending { return await possible(pending) }
    if words.last?.hasPrefix("-") ?? false { return Self.options(arguments) }
    let positional = arguments.filter { $0["kind"]?.text == "positional" }
    guard let argument = positional.dropFirst(values.count).first ?? positional.last,
      values.count < positional.count || argument["isRepeating"] == .bool(true)
    else { return Self.options(arguments) }
    return await possible(argument)
  }

  private static func options(_ arguments: [JSON]) -> [Candidate] {
    arguments.flatMap { argument in
      names(argument).filter { $0.hasPrefix("--") }.map { ($0, argument["abstract"]?.text ?? "") }
    }
  }

  private static func candidate(_ name: JSON?, _ about: JSON) -> Candidate {
    (name?.text ?? "", about["abstract"]?.text ?? "")
  }

  private static func names(_ argument: JSON) -> [String] {
    (argument["names"]?.elements ?? []).map { name in
      (name["kind"]?.text == "long" ? "--" : "-") + (name["name"]?.text ?? "")
    }
  }

  /// The possible values of an argument, chosen by its value name in the help.
  private func possible(_ argument: JSON) async -> [Candidate] {
    if let all = argument["allValues"]?.elements { return all.map { ($0.text ?? "", "") } }
    let directory = RunbookDirectory(path: options["runbooks"] ?? DefaultPlaces.runbooks)
    switch argument["valueName"]?.text {
    case "name" where words[0] != "new", "file" where words[0] == "check":
      return directory.allNames.map {
        ($0, directory.title(of: $0))
      }
    case "name=value":
      let found = values.first.flatMap { try? RunbookDirectory.find($0, in: directory.path) }
      let plan = found.flatMap { try? $0.directory.compile($0.file).plan }
      return (plan?.inputs ?? []).map { ($0.name + "=", $0.documentation) }
    case "hosts",
      "host|group" where words[0] != "resume":
      let known = KnownHosts(directory)
      // Only `new` accepts the word `all`.
      let all = words[0] == "new" ? ["all"] : []
      return (known.groups + all + known.hosts).map { ($0, "") }
    case "environment": return (ServiceConfiguration.current?.content.environments ?? []).map { ($0.name, "") }
    case "run", "host", "host|group", "step", "step[@host]", "task":
      return (try? await ofRuns(argument)) ?? []
    default: return []
    }
  }

  private func ofRuns(_ argument: JSON) async throws -> [Candidate] {
    let store = try await StateLocation.openStore(
      StateLocation(given: options["state"]).state)
    let name = argument["valueName"]?.text
    if name == "run" {
      return try await store.runs(limit: 100).filter {
        switch words[0] {
        case "resume": $0.isResumable
        case "rollback": $0.state != .ended(.rolledBack)
        default: true
        }
      }.map { run in
        (
          run.id,
          "\(run.identity), \(run.word), \(ClockText.local.dateAndMinute(run.started))"
        )
      }
    }
    let state = try await store.state(of: try await store.find(values.first).id)
    if name == "host" || name == "host|group" {
      let groups = name == "host" ? [] : state.plan.groups.map(\.name)
      return (groups + state.binding.hosts.map(\.name)).map { ($0, "") }
    }
    if name != "step", words.last?.contains("@") ?? false {
      return Set(state.tasks.keys.map(\.name)).sorted().map { ($0, "") }
    }
    return state.stepNames.map { ($0.description, "") }
  }
}

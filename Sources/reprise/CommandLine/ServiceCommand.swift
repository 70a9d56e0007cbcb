import ArgumentParser
import RunbookApp
import RunbookCore

struct ServiceOptions: ParsableArguments {
  @Option(
    help: ArgumentHelp(
      "Read further options from this file, as lines NAME = VALUE.", valueName: "file"))
  var config: String?
}

/// A command that runs as a service, and can take its options from a file.
protocol ServiceCommand: Command {
  var service: ServiceOptions { get }
  @MainActor func serve() async throws -> ExitStatus
}

extension ServiceCommand {
  @MainActor func execute() async throws -> ExitStatus {
    guard let path = service.config else { return try await serve() }
    let options = try ConfigurationFile.options(in: path, for: Self.configuration.commandName ?? "")
    let command: Self
    do {
      // Of two values for an option the later one counts, so the command line wins.
      command = try Self.parse(options + CommandLine.arguments.dropFirst(2))
    } catch {
      throw CommandError.usage(
        "\(path): \(Self.message(for: error))",
        help: "its names are those of `reprise \(Self.configuration.commandName ?? "") --help`")
    }
    return try await command.serve()
  }
}

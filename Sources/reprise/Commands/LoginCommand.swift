import ArgumentParser
import RunbookApp
import RunbookCore
import RunbookReport
import RunbookSystem
import SystemPackage

/// `reprise login`
struct LoginCommand: Command {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "login", abstract: "Keep your token for a server, for --server.",
    discussion: """
      reprise login                                    asks for your invitation's link
      reprise login --server http://127.0.0.1:7171     through a tunnel, or for a bare token
      reprise login --server URL --forget

      Reads the link from the terminal or from standard input, so that it is in no shell history. If the \
      server accepts it, it is kept in ~/.config/reprise/tokens, which only you can read, and is sent to \
      that server alone.
      """)

  static let isOutputOnly: Bool = false

  @Flag(help: "Remove the token of that server from this machine.") var forget: Bool = false
  @OptionGroup var common: CommonOptions

  @MainActor func execute() async throws -> ExitStatus {
    var tokens: Tokens = try Tokens()
    let given: ServerAddress? = try common.server.map(ServerAddress.init)
    let usual: String? = Terminal.environment(ServerAddress.variable)
    let text: String = forget ? "" : try link()
    guard let server = try given ?? Tokens.server(of: text) ?? usual.map(ServerAddress.init) else {
      throw CommandError.usage("no server is named", help: "add --server URL")
    }
    if forget {
      let wasKnown: Bool = try tokens.set(nil, for: server)
      Output.standard.write(
        wasKnown ? "The token for \(server) is removed.\n" : "There is no token for \(server).\n")
      return .done
    }
    guard let token = try Tokens.token(in: text, for: server) else {
      throw CommandError.usage(
        "the link is for another server than \(server)", help: "leave out --server")
    }
    try ServerConnection(server, token: token).verify()
    try tokens.set(token, for: server)
    let lines: [Line] = Line("The token is kept in \(Tokens.path). To use that server:  ")
      .ending(with: "export \(ServerAddress.variable)=\(Commands.quoted(server.description))")
    Output.standard.write(lines.rendered(common.style))
    return .done
  }

  private func link() throws(CommandError) -> String {
    let bytes: [UInt8]? =
      HiddenInput.isAvailable
      ? HiddenInput.line(after: "Your invitation's link (not shown): ")
      : try? FileDescriptor.standardInput.readToEnd(limit: 4096)
    guard let text = bytes.map({ String(decoding: $0, as: UTF8.self).trimmed }), !text.isEmpty
    else {
      throw .usage(
        "no link was given", help: "paste the one that `reprise invite` has printed for you")
    }
    return text
  }
}

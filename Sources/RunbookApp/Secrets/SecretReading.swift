import Glibc
import RunbookCore
import RunbookEngine
import RunbookLanguage
import RunbookReport
import RunbookSystem

/// Reads secrets on the machine that runs the engine.
package struct SecretReading: SecretReader {
  /// The values typed when the run began or was resumed, so that they are not asked for again.
  var prompted: [SecretID: [UInt8]] = [:]
  /// How long a command may take, in seconds.
  private let patience =
    Terminal.environment("REPRISE_SECRET_SECONDS").flatMap { Int($0) }.map {
      min(max($0, 1), 86_400)
    }
    ?? Limits.secretCommandSeconds

  /// The base for relative file paths: the runbook's directory.
  package let directory: String
  private let environments: [NameTable]
  private let inputs: [String: Value]

  package init(
    _ plan: Plan, _ binding: Binding, prompted: [SecretID: [UInt8]] = [:], directory: String
  ) {
    self.prompted = prompted
    self.directory = directory
    environments = plan.environments
    inputs = binding.inputs
  }

  package func read(_ secret: SecretDeclaration) async throws(SecretProblem) -> [UInt8] {
    switch secret.source {
    case .environment(let variable):
      if variable == PipedInput.variable, let seal = inputs[AdHocCommand.inputSeal] {
        return try PipedInput.secret(named: secret.name, sealed: seal.inputText)
      }
      guard let value = getenv(variable) else {
        throw SecretProblem(
          name: secret.name, reason: "the environment variable \(variable) is not set",
          remedy: "set it before starting reprise")
      }
      return Array(String(cString: value).utf8)
    case .file(let path, let key):
      return try file(secret.name, Path.join(directory, path), key: key)
    case .command(let code):
      let variables = secret.variables(in: environments, given: inputs).map { "\($0.name)=\($0.value)" }
      return try await command(secret.name, code, variables: variables)
    case .prompt:
      guard let value = prompted[secret.id] ?? HandedSecrets.received.value(of: secret) else {
        throw SecretProblem(
          name: secret.name, reason: Person.isServedWithoutCaller || Person.isStandby ? "it was not entered" : "there is no terminal to prompt for it",
          remedy: Person.isServedWithoutCaller
            ? "enter it in the form; it is never stored" : "run reprise in a terminal, or declare the secret with from env or from file")
      }
      return value
    }
  }

  private func file(
    _ name: String, _ path: String, key: String?
  ) throws(SecretProblem) -> [UInt8] {
    let bytes: [UInt8]
    do throws(LocalFileProblem) {
      bytes = try TextFile.bytes(of: path)
    } catch {
      throw SecretProblem(
        name: name, reason: "\(path): \(error.reason)",
        remedy: access(path, F_OK) == 0
          ? "make the file readable for the user who runs reprise"
          : "secrets are read on this machine: create the file"
            + (key.map { ", with a line \($0)=…" } ?? "")
            + ", or run reprise on the machine that has it")
    }
    guard let key else {
      // Any bytes may be a secret, but a variable can't hold NUL.
      let content = SourceFile(name: path, bytes: SavedText.fromUnicode(bytes) ?? bytes)
      guard content.bytes.contains(0), let flaw = content.encodingFlaw else { return trimmed(content.bytes) }
      throw SecretProblem(
        name: name, reason: "\(path): line \(flaw.line) \(flaw.reason)",
        remedy: "save the file as UTF-8; put a binary secret in a file on the host")
    }
    switch EnvironmentFile.lookUp(key, in: bytes, environment: Terminal.environment) {
    case .missing:
      throw SecretProblem(
        name: name, reason: "\(path) has no line \(key)=…", remedy: "add it, or correct the key")
    case .refused(let reason, let remedy):
      throw SecretProblem(name: name, reason: "\(path): \(reason)", remedy: remedy)
    case .value(let value):
      return Array(value.utf8)
    }
  }

  /// Runs the command on a separate thread. After `patience` seconds it is killed, with all its children.
  private func command(
    _ name: String, _ code: Code, variables: [String]
  ) async throws(SecretProblem) -> [UInt8] {
    let seconds = patience
    let text: String = StrictPipelines.rewriting(code.text)
    // Every user can read a command line.
    let (script, environment): (String, [String: String]) =
      code.isPrivate == true ? (#"eval "unset reprise_code;$reprise_code""#, ["reprise_code": text]) : (text, [:])
    let ended = await blocking {
      Result { () throws(Program.Failure) in
        try Program.run(
          "/usr/bin/env", variables + ["/bin/sh", "-euc", script], environment: environment, seconds: seconds)
      }
    }
    switch ended {
    case .success(let program):
      // Show its stderr to the operator, but store it nowhere: it may contain secrets.
      for line in program.errors.split(separator: "\n") {
        Output.error.write(Printable.text(line) + "\n")
      }
      guard program.exitStatus == 0 else {
        throw SecretProblem(
          name: name, reason: "its command exited with status \(program.exitStatus)",
          remedy: "run the command by hand to see its error")
      }
      return trimmed(program.output)
    case .failure(.notInstalled):
      throw SecretProblem(
        name: name, reason: "its command can't be started: there is no /usr/bin/env",
        remedy: "install coreutils")
    case .failure(.late):
      throw SecretProblem(
        name: name, reason: "its command timed out after \(seconds) s",
        remedy: "it can't prompt and its input is empty: run it by hand to see what it waits "
          + "for; REPRISE_SECRET_SECONDS raises the timeout")
    case .failure(.reason(let text)):
      throw SecretProblem(
        name: name, reason: "its command: \(text)", remedy: "run the command by hand")
    }
  }

  /// Without the line end that files and commands put at the end.
  private func trimmed(_ bytes: [UInt8]) -> [UInt8] {
    var bytes = bytes
    while let last = bytes.last, last == 10 || last == 13 { bytes.removeLast() }
    return bytes
  }
}

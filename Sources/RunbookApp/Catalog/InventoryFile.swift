import Glibc
import RunbookCore
import RunbookLanguage
import RunbookSystem

/// Reads an inventory from disk, through `ansible-inventory` if only Ansible understands it.
struct InventoryFile {
  typealias Reading = (inventory: Inventory?, diagnostics: [Diagnostic])

  let path: String
  /// Whether the path comes from `--inventory`.
  let isOverride: Bool
  let declaration: InventoryDeclaration
  let sources: [SourceFile]
  /// Whether `ansible-inventory` alone would print too little: see inventory.py.
  var needsExactValues: Bool = false

  /// - Parameter runsAnsible: false for commands that execute nothing. Ansible runs inventory
  ///   scripts and plugins.
  func read(runsAnsible: Bool) throws(CommandError) -> Reading {
    var reading = try parse()
    let needsAnsible = reading.diagnostics.contains { $0.code == .ansibleSource }
    if needsAnsible, runsAnsible { reading = export(path) }
    // Ansible resolves a key's path against the current directory, which a resume may not share.
    for (index, row) in (reading.inventory?.rows ?? []).enumerated() {
      reading.inventory?.rows[index].host = Self.withWholeKeyPath(row.host)
    }
    return reading
  }

  private static func withWholeKeyPath(_ host: Host) -> Host {
    var host = host
    host.identityFile = host.identityFile.flatMap { $0.isEmpty ? nil : Path.whole($0) }
    if var client = host.containerClient {
      client.machine = client.machine.map(withWholeKeyPath)
      host.route = .container(client)
    }
    return host
  }

  private func parse() throws(CommandError) -> Reading {
    if !path.isEmpty, hasAnsiblesNames || hasOnlyData {
      return (
        nil, [Self.excess(in: path) ?? AnsibleSource.notRun(on: SourceFile(name: path, bytes: []))]
      )
    }
    let file = try TextFile.read(
      path, isTyped: isOverride,
      help: isOverride
        ? "pass an inventory path, absolute or relative to the current directory"
        : "\(declaration.origin.place) declares it; override it with --inventory FILE")
    let reading: Reading = Inventory.parse(file, declaration: declaration, sources: sources)
    guard reading.diagnostics.contains(where: { $0.code == .ansibleSource }),
      let refusal = AnsibleSource.refusal(ofMarked: file)
    else { return reading }
    return (nil, [refusal])
  }

  /// Ansible runs every executable in a directory, so a mistyped path must not reach it. A directory counts if it has
  /// one of Ansible's usual names, or only files that can't be run, with INI or YAML among them.
  private var hasAnsiblesNames: Bool {
    let markers = ["group_vars", "host_vars", "hosts", "hosts.ini", "hosts.yml", "hosts.yaml"]
    return TextFile.names(in: path).contains { markers.contains($0.lowercased()) }
  }

  private var hasOnlyData: Bool {
    let names: [String] = TextFile.names(in: path).filter { !$0.hasPrefix(".") }
    return names.contains(where: AnsibleSource.hasDataExtension)
      && names.allSatisfy { access(Path.join(path, $0), X_OK) != 0 }
  }

  /// The first file that exceeds a limit or has the wrong encoding, among those of a directory that Ansible would read.
  private static func excess(in directory: String, depth: Int = 0) -> Diagnostic? {
    let ignored: Regex<Substring> =
      /^\.|^(?:group_vars|host_vars|vars_plugins)$|(?:~|\.(?:bak|cfg|md|orig|py[co]|retry|rpm|rst|swp|txt))$/
    for name in TextFile.names(in: directory).sorted() where !name.contains(ignored) {
      let path: String = Path.join(directory, name)
      let file: SourceFile? = try? TextFile.read(path, isTyped: false)
      // Links may lead in a circle.
      let found: Diagnostic? =
        if let file {
          AnsibleOutline.refusal(of: file.normalized) ?? AnsibleSource.refusal(ofMarked: file)
        } else {
          depth < 3 ? excess(in: path, depth: depth + 1) : nil
        }
      if let found { return found }
    }
    return nil
  }

  private static let plainOutput: [String] = [
    "ANSIBLE_NOCOLOR=true", "ANSIBLE_FORCE_COLOR=false", "LC_ALL=C.UTF-8",
  ]

  /// A directory needs all of Ansible's plugins, so its log has to show that no failed script was read as a list of hosts.
  private func export(_ source: String) -> Reading {
    let plugins: [String] =
      Self.isScript(source)
      ? [AnsibleSource.scriptsOnly]
      : AnsibleSource.settings(toRead: TextFile.entries(in: source) ?? [source])
    let verbosity: Int = TextFile.entries(in: source) == nil ? 0 : 3
    let project: AnsibleProject = AnsibleProject(inventory: source)
    let extensions: [String] = hasOnlyData && !hasAnsiblesNames ? [AnsibleSource.readsINIFiles] : []
    let lister: [String] =
      needsExactValues && AnsiblePython.isInstalled
      ? AnsiblePython.command(running: String(decoding: Resource.inventory, as: UTF8.self))
      : ["ansible-inventory"]
    let command: [String] =
      plugins + extensions + project.settings + Self.plainOutput + [
        "ANSIBLE_INVENTORY_UNPARSED_FAILED=true", AnsibleSource.strictness,
        // Nobody would see the prompt, and the inventory may not need the vault.
        "ANSIBLE_ASK_VAULT_PASS=false",
        "ANSIBLE_INVENTORY_EXPORT=false",
        "ANSIBLE_VERBOSITY=\(verbosity)", "ANSIBLE_VERBOSE_TO_STDERR=true",
      ] + lister + ["-i", Path.whole(source), "--list"] + project.options
    let program: Program
    do throws(Program.Failure) {
      program = try Program.run("env", command, seconds: Limits.inventorySeconds)
    } catch {
      switch error {
      case .notInstalled: return withoutAnsible("can't be started")
      case .late: return failure("timed out after \(Limits.inventorySeconds) s")
      case .reason(let reason): return failure("failed: " + reason)
      }
    }
    if program.exitStatus == 127 { return withoutAnsible("is not installed") }
    guard program.exitStatus == 0 else { return failure("failed", errors: program.errors) }
    if !needsExactValues, program.output.firstRange(of: AnsibleSource.mask.utf8) != nil {
      var exact: InventoryFile = self
      exact.needsExactValues = true
      return exact.export(source)
    }
    if verbosity > 0,
      let script = AnsibleSource.readAsText(in: program.errors).first(where: Self.isScript)
    {
      // Ansible has dropped the script's error, so the script runs again to show it.
      let again: Reading = export(script)
      return again.diagnostics.contains { $0.code == .ansibleSource }
        ? again : failure("took the script \(script) for a list of hosts after it failed")
    }
    var reading = Inventory.parse(
      SourceFile(name: path, bytes: program.output), declaration: declaration, sources: sources)
    guard var inventory = reading.inventory,
      inventory.rows.contains(where: { $0.host.route == nil })
    else { return reading }
    guard let login = AnsibleLogin(of: project, environment: Self.plainOutput) else {
      return failure("ran, but `ansible-config dump` failed")
    }
    login.complete(&inventory)
    reading.inventory = inventory
    return reading
  }

  private static func isScript(_ path: String) -> Bool {
    guard TextFile.isFile(path), access(path, X_OK) == 0,
      let file = try? TextFile.read(path, isTyped: false, help: "")
    else { return false }
    return AnsibleSource.isScript(file)
  }

  private func withoutAnsible(_ reason: String) -> Reading {
    let file: SourceFile =
      (try? TextFile.read(path, isTyped: isOverride, help: "").normalized)
      ?? SourceFile(name: path, bytes: [])
    return (nil, [AnsibleSource.notRun(on: file, because: "`ansible-inventory` " + reason)])
  }

  private func failure(_ reason: String, errors: String = "") -> Reading {
    let file = SourceFile(name: path, bytes: [])
    return (
      nil,
      [AnsibleSource.failed(on: file, because: "`ansible-inventory` " + reason, errors: errors)]
    )
  }
}

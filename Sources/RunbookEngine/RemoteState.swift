import RunbookCore

/// Lists and removes the files that runs left on a host. Clean-up commands use it outside any run.
package enum RemoteState {
  /// A directory on a host, and how much is in it.
  package struct Entry: Hashable, Sendable {
    package var path: String
    package var bytes: Int

    package init(path: String, bytes: Int) {
      self.path = path
      self.bytes = bytes
    }
  }

  private static let limit = 300_000

  /// A part of a listing, in the order of the names.
  package struct Page<Item: Sendable>: Sendable {
    package let items: [Item]
    /// Where the next page begins; nil after the last.
    package let next: String?
  }

  /// The next state directories of the account, by their names.
  package static func directories(
    after name: String, _ host: HostInquiry
  ) async throws(TransportError) -> Page<Entry> {
    let text = try await ask(host, "list", ActionScript.left("reprise_list_left"), ["reprise_after": name])
    let last = lines(text).last.flatMap { $0.contains("\t") ? nil : String($0) }
    guard text.isEmpty || last ?? name > name else { throw cutShort }
    return Page(items: entries(text), next: last)
  }

  /// - Parameter run: its `nameOnHosts`.
  package static func hasDirectory(of run: String, _ host: HostInquiry) async throws(TransportError) -> Bool {
    try await directories(after: String(run.dropLast()), host).items.contains { $0.path == run }
  }

  /// The names of the state directories in which something is still running. `remove` leaves those alone.
  ///
  /// - Parameter names: the only ones to look at; empty for all.
  package static func running(among names: [String] = [], _ host: HostInquiry) async throws(TransportError) -> Set<String> {
    let values = ["reprise_names": names.joined(separator: "\n")]
    return Set(entries(try await ask(host, "running", ActionScript.left("reprise_list_running"), values)).map(\.path))
  }

  /// - Parameter names: as `directories` gave them.
  package static func remove(
    _ names: [String], _ host: HostInquiry
  ) async throws(TransportError) {
    _ = try await ask(
      host, "remove", ActionScript.left("reprise_remove_left"),
      ["reprise_names": names.joined(separator: "\n")])
  }

  /// The backup of a replaced file, in the state directory of the user who replaced it.
  package struct KeptFile: Hashable, Sendable {
    /// The step's backup directory, relative to `kept-files`: `RUN/KEY`.
    package var directory: String
    /// Names the run and the task: `ActionScript.mark`.
    package var mark: String
    package var path: String
    package var bytes: Int
    /// The backup is at least `olderThan` days old.
    package var isOld: Bool
    /// Its `nameOnHosts`.
    package var run: String { directory.split(separator: "/").first.map(String.init) ?? "" }
    /// Somebody's version that a rollback has replaced.
    package var isSetAside: Bool { path.contains("/\(directory)/replaced") }
    /// The version that a rollback restores.
    package var isOriginal: Bool { !path.isEmpty && !isSetAside }
  }

  /// The next backups. The files of one `directory` are on one page, as many as fit.
  ///
  /// - Parameters:
  ///   - user: nil is the account of the connection.
  ///   - days: the age from which a backup counts as old.
  package static func keptFiles(
    of user: String?, olderThan days: Int = 0, after name: String, _ host: HostInquiry
  ) async throws(TransportError) -> Page<KeptFile> {
    let text = try await ask(
      host, "kept", ActionScript.left("reprise_list_kept"), ["reprise_days": String(days), "reprise_after": name], as: user
    )
    var (files, complete, next): ([KeptFile], Int?, String?) = ([], nil, nil)
    for line in lines(text) {
      let fields = line.split(separator: "\t", maxSplits: 4, omittingEmptySubsequences: false)
      if fields.count == 1, line.contains("/"), line > name { (complete, next) = (files.count, String(line)) }
      guard fields.count == 5, let size = Int(fields[2]), (0..<1 << 50).contains(size) else { continue }
      files.append(
        KeptFile(
          directory: String(fields[0]), mark: String(fields[1]), path: String(fields[4]),
          bytes: size << 10, isOld: !fields[3].isEmpty))
    }
    next = next ?? files.last?.directory
    guard text.isEmpty || next ?? name > name else { throw cutShort }
    return Page(items: Array(files.prefix(complete ?? files.count)), next: next)
  }

  /// In a container, lets the listing find the copies of backups that have outlived their records.
  package static func noteSpares(of user: String?, _ host: HostInquiry) async throws(TransportError) {
    if host.isContainer { _ = try await ask(host, "spares", ActionScript.left("reprise_note_spares"), [:], as: user) }
  }

  /// The backups of one run, by its `nameOnHosts`.
  package static func keptFiles(of user: String?, run: String, _ host: HostInquiry) async throws(TransportError) -> [KeptFile] {
    var (files, next): ([KeptFile], String?) = ([], run + "/")
    while let name = next, name.hasPrefix(run + "/"), !name.hasSuffix("~") {
      let page = try await keptFiles(of: user, after: name, host)
      (files, next) = (files + page.items.filter { $0.run == run }, page.next)
    }
    return files
  }

  /// All backups of a user.
  package static func keptFiles(of user: String?, _ host: HostInquiry) async throws(TransportError) -> [KeptFile] {
    var (files, next): ([KeptFile], String?) = ([], "")
    while let name = next {
      let page = try await keptFiles(of: user, after: name, host)
      files += page.items
      next = page.next
    }
    return files
  }

  /// Deletes the backups permanently.
  ///
  /// - Parameter isOver: their runs leave this state. If false, a marker stays, so that a rollback
  ///   can report that the backup is gone.
  package static func remove(
    _ files: [KeptFile], of user: String?, isOver: Bool, _ host: HostInquiry
  ) async throws(TransportError) {
    let call = isOver ? "reprise_drop_kept" : "reprise_purge_kept"
    _ = try await ask(
      host, isOver ? "drop" : "purge", ActionScript.left("reprise_each_kept \(call)"),
      ["reprise_names": Set(files.map(\.directory)).sorted().joined(separator: "\n")], as: user)
  }

  /// The files that a task's `stash` moved aside and that still exist.
  package static func stash(
    of id: TaskID, _ state: RunState, _ host: HostInquiry, purges: Bool = false
  ) async throws(TransportError) -> [Entry] {
    let builder = ExchangeBuilder(state, SecretVault([], reader: nil))
    let key = (state.description?.id ?? "") + "." + (state.tasks[id]?.attempts.first ?? "0")
    var found: [Entry] = []
    for exchange in builder.kept(of: id, key: (purges ? "purge." : "list.") + key, isPurge: purges, limit: limit) {
      found += entries(try await said(host, exchange)).filter { !found.contains($0) }
    }
    return found
  }

  private static func ask(
    _ host: HostInquiry, _ key: String, _ script: Exchange.Script, _ values: [String: String],
    as user: String? = nil
  ) async throws(TransportError) -> [UInt8] {
    var values = values
    if host.isContainer { values["reprise_in_container"] = "yes" }
    return try await said(
      host,
      Exchange(
        key: key + RunID.newTag(),
        items: [.probe(Exchange.Probe(stage: .require, index: 0, script: script, limit: limit))],
        environment: values, user: user))
  }

  private static func said(
    _ host: HostInquiry, _ exchange: Exchange
  ) async throws(TransportError) -> [UInt8] {
    let reply = try await host.ask(exchange)
    guard reply.end.verdict == .complete, let answer = reply.answers.last else {
      let said = reply.answers.last.map { String(decoding: $0.errorText, as: UTF8.self) } ?? ""
      let why = said.split(separator: "\n").joined(separator: "; ")
      throw .unsuitable(
        "it can't be listed" + (why.isEmpty ? "" : ": " + why),
        remedy: "inspect that account's state directories manually")
    }
    return answer.text
  }

  private static let cutShort: TransportError = .unreachable("its listing was cut short")

  /// Only complete ones.
  private static func lines(_ text: [UInt8]) -> [Substring] {
    String(decoding: text.prefix(upTo: text.lastIndex(of: 10) ?? 0), as: UTF8.self).split(separator: "\n")
  }

  private static func entries(_ text: [UInt8]) -> [Entry] {
    String(decoding: text, as: UTF8.self).split(separator: "\n").compactMap { line in
      guard let mark = line.lastIndex(of: "\t"), let size = Int(line[line.index(after: mark)...])
      else { return nil }
      return Entry(path: String(line[..<mark]), bytes: size << 10)
    }
  }
}

extension RunState {
  /// Tasks that moved files aside or replaced them. Includes undone tasks, because a rollback keeps the files
  /// that were in its way.
  package var keeping: [TaskID] {
    tasks.values.filter { task in
      task.isTouched && index.step(task.id.step)?.action?.rollback != nil
    }.map(\.id).sorted { $0.description < $1.description }
  }

  /// Every user who may hold backups of the run, on any host.
  package var keepingUsers: Set<String?> {
    let hosts: [Target] = [.local] + binding.hosts.map { .host($0.name) }
    return Set(
      index.steps.filter { $0.action?.rollback != nil }
        .flatMap { step in hosts.map { user(of: TaskID(step.path, on: $0)) } }
    ).union(keeping.flatMap(users))
  }

  /// Every user as whom the task has acted.
  package func users(of id: TaskID) -> [String?] {
    [user(of: id)] + ChangeRecord.all(of: id, in: self).map(\.user)
  }

  /// The name of the task's backup on its host.
  package func mark(of id: TaskID) -> String {
    var origin = id
    origin.step = originalName(of: id.step)
    return ActionScript.mark(run: description?.nameOnHosts ?? "", origin)
  }
}

import RunbookCore

struct DownloadedFile: Sendable {
  var path: String
  var digest: FileDigest
}

/// Runs the transfers of `download` attempts. Nothing is journaled until a file is complete: a new owner
/// continues from the partial file.
final class DownloadTracker {
  private var permits: [AttemptKey: UploadPermit] = [:]
  private var due: [@Sendable () async -> Void] = []
  private let context: DriverContext
  private let run: RunRecorder
  private let secrets: SecretKeeper

  init(_ context: DriverContext, _ run: RunRecorder, _ secrets: SecretKeeper) {
    self.context = context
    self.run = run
    self.secrets = secrets
  }

  func contains(_ key: AttemptKey) -> Bool { permits[key] != nil }

  /// Aborts the transfer if it is still running.
  func forget(_ key: AttemptKey) { permits.removeValue(forKey: key)?.revoke() }

  func begin(_ key: AttemptKey, of id: TaskID, to local: Template, library: [[UInt8]]) {
    guard let step = run.state.index.step(id.step) else { return }
    let builder = secrets.builder
    let path = builder.absolutePath(local, id, step)
    let script = builder.script(for: .builtIn("", library: library), id, step)
    let exchange = builder.exchange(key, [.action(script, timeout: nil)], id, step, attempt: 1)
    let destination = Result { () throws(TransportError) in try run.state.login(to: id.target) }
    let name = "download-\(run.state.description?.nameOnHosts ?? "")-\(key)"
    let permit = UploadPermit()
    permits[key] = permit
    due.append { [context] in
      let result = await Self.transfer(to: path, permit, context) {
        RemoteFile(exchange) { count, size in
          permit.begins(at: count)
          context.observe(.bringing(id, count, of: size))
          return permit.isValid
        } connect: { () async throws(TransportError) in
          try await HostInquiry.open(
            context.transport, to: destination.get(), name: name, clock: context.clock)
        }
      }
      context.mailbox.put(.downloaded(key: key, result))
    }
  }

  func startDueWork(_ group: inout DiscardingTaskGroup) {
    for work in due { group.addTask { await work() } }
    due = []
  }

  /// Retries until the transfer has made no progress for as long as the run waits for a lost host.
  private static func transfer(
    to path: String, _ permit: UploadPermit, _ context: DriverContext, from open: () -> RemoteFile
  ) async -> Result<[DownloadedFile], DownloadProblem> {
    guard let files = context.files else {
      return .failure(.failed("no files can be written here"))
    }
    var (arrived, movedAt) = (permit.arrived, context.clock.now())
    var done: [DownloadedFile] = []
    while true {
      let source = open()
      do throws(DownloadProblem) {
        for name in path.hasSuffix("/") ? try await files.names(matching: source) : [""]
        where !done.contains(where: { $0.path.utf8.elementsEqual((path + name).utf8) }) {
          if !name.isEmpty { await source.select(name) }
          done.append(
            DownloadedFile(
              path: path + name, digest: try await files.download(source, to: path + name)))
          (arrived, movedAt) = (-1, context.clock.now())
        }
        await source.close()
        return .success(done)
      } catch {
        await source.close()
        let now = context.clock.now()
        if permit.arrived > arrived { (arrived, movedAt) = (permit.arrived, now) }
        guard case .interrupted = error, permit.isValid, !Task.isCancelled,
          now < movedAt + context.options.reconnectFor
        else { return .failure(error) }
        await context.clock.sleep(until: now + 2000)
      }
    }
  }
}

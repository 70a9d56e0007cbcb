import RunbookCore

/// The driver's access to the outside world. Its background tasks get only this, and reply by the mailbox.
final class DriverContext: Sendable {
  enum Input: Sendable {
    case connected(host: Target, link: any HostLink, HostFacts, number: Int)
    case notConnected(host: Target, TransportError)
    case report(host: Target, link: Int, HostReport)
    case command(OperatorCommand)
    case requests([OperatorRequest])
    case paused(Instance, PauseAnswer)
    case printed(key: AttemptKey, [UInt8])
    case stamped(key: AttemptKey, FileStamp)
    case hashed(path: String, Result<UploadSource, LocalFileProblem>)
    case filesRead([String: String])
    /// The host has said whether it needs the file of an `upload`.
    case uploadChecked(key: AttemptKey, ExchangeEnd.Verdict, answer: ProbeAnswer?)
    case packed(key: AttemptKey, Result<Parcel, LocalFileProblem>)
    case brought(key: AttemptKey, UploadProblem?)
    case rendered(key: AttemptKey, Result<Rendering, TemplateProblem>)
    case downloaded(key: AttemptKey, Result<[DownloadedFile], DownloadProblem>)
    case journalFailed(JournalError)
    /// A deadline has come; nil: there is something to do at once.
    case timer(Timestamp?)
  }

  let journal: any Journal
  let transport: any Transport
  let clock: any RunClock
  let options: DriveOptions
  let observe: @Sendable (RunUpdate) -> Void
  let files: (any LocalFiles)?
  let mailbox: Mailbox<Input> = .init()

  init(
    journal: any Journal, transport: any Transport, clock: any RunClock, files: (any LocalFiles)?,
    options: DriveOptions, observe: @escaping @Sendable (RunUpdate) -> Void
  ) {
    self.journal = journal
    self.transport = transport
    self.clock = clock
    self.options = options
    self.files = files
    self.observe = observe
  }

  /// Makes the driver take another turn at once.
  func requestTurn() { mailbox.put(.timer(nil)) }
}

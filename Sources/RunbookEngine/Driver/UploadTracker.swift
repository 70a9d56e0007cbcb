import RunbookCore

/// `upload`: the driver pins the file by its checksum, asks the host whether it needs the file, and transfers
/// it on a separate channel. After that the attempt runs like any other. A large file is sent while it is hashed,
/// unless the host has one of that size.
///
/// These preparations only write to the run's state directory on the host, so they are safe to repeat. The
/// action itself starts once, like that of any other step.
final class UploadTracker {
  enum Outcome {
    /// The attempt's exchange can be sent, with these further values.
    case ready([String: String])
    case failed(String)
  }

  /// Called when the preparations for an attempt are over.
  var onEnd: (AttemptKey, Outcome) -> Void = { _, _ in }
  private var uploads: [AttemptKey: Upload] = [:]
  /// The slots whose checksum this owner has journaled.
  private var ownPins: Set<FileSlot> = []
  private let context: DriverContext
  private let run: RunRecorder
  private let inquiries: InquiryTracker

  init(_ context: DriverContext, _ run: RunRecorder, _ inquiries: InquiryTracker) {
    self.context = context
    self.run = run
    self.inquiries = inquiries
    inquiries.upload = { [weak self] in self?.uploads[$0] }
  }

  func contains(_ key: AttemptKey) -> Bool { uploads[key] != nil }

  var nextDeadline: Timestamp? { uploads.values.lazy.compactMap(\.nextTry).min() }

  func begin(_ key: AttemptKey, of task: TaskID, path: String) {
    let now = context.clock.now()
    uploads[key] = Upload(path: path, task: task, triedAt: now, movedAt: now)
  }

  /// Stops tracking the upload, and aborts its transfer if that is still running.
  func forget(_ key: AttemptKey) { uploads.removeValue(forKey: key)?.permit.revoke() }

  func forget(on host: Target) {
    for (key, upload) in uploads where upload.task.target == host { forget(key) }
  }

  /// Starts the hashing and the transfers that are due.
  func startDueWork(_ group: inout DiscardingTaskGroup) {
    let now = context.clock.now()
    for (key, upload) in uploads {
      if upload.checksum == .toHash { hash(key, upload.path, &group) }
      switch upload.stage {
      case .toBring(let time) where time <= now: bring(key, upload, &group)
      case .toPack: pack(key, upload, &group)
      case .waiting, .asking, .packing, .toBring, .moving, .arrived: break
      }
    }
  }

  private func hash(_ key: AttemptKey, _ path: String, _ group: inout DiscardingTaskGroup) {
    // Hash a file only once when several hosts get it at the same time.
    let isUnderWay = uploads.values.contains { $0.checksum == .hashing && $0.path == path }
    uploads[key]?.checksum = .hashing
    // No byte of a file that is part of a proposal leaves before it is compared. A standby may have an older copy.
    if run.state.proposedFiles[path] == nil, !context.options.isStandby {
      group.addTask { [context] in
        guard let stamp = await context.files?.stamp(of: path),
          stamp.size >= UploadTracker.leastEarlySize
        else { return }
        context.mailbox.put(.stamped(key: key, stamp))
      }
    }
    guard !isUnderWay else { return }
    group.addTask { [context, base = run.state.description?.directory] in
      do throws(LocalFileProblem) {
        guard let files = context.files else {
          throw LocalFileProblem(path: path, reason: "no files can be read here")
        }
        context.mailbox.put(
          .hashed(path: path, .success(try await files.source(at: path, from: base))))
      } catch {
        context.mailbox.put(.hashed(path: path, .failure(error)))
      }
    }
  }

  /// A smaller file is hashed within a round trip.
  private static let leastEarlySize: Int = 8_000_000

  func stamped(_ key: AttemptKey, _ stamp: FileStamp) {
    guard let upload = uploads[key], upload.checksum == .hashing, upload.stage == .waiting,
      !hasEarlierPin(upload)
    else {
      return
    }
    uploads[key]?.earlyStamp = stamp
    uploads[key]?.parcel = parcel(of: upload.path, FileDigest(size: stamp.size, sha256: ""))
    advance(key)
  }

  /// Only then are the bytes that an earlier owner has sent known to be of this version of the file.
  private func hasEarlierPin(_ upload: Upload) -> Bool {
    let slot = run.state.fileSlot(of: upload.task, path: upload.path)
    return run.state.files[slot] != nil && !ownPins.contains(slot)
  }

  func hashed(_ path: String, _ result: Result<UploadSource, LocalFileProblem>) {
    for (key, upload) in uploads
    where upload.checksum == .hashing && upload.path == path {
      switch result {
      case .failure(let problem):
        guard !context.options.isStandby else { return run.leave(.lacking(problem.text)) }
        giveUp(key, problem.text)
      case .success(let source)
      where upload.earlyStamp?.size ?? source.digest.size != source.digest.size:
        giveUp(key, "\(path) can't be copied: it changed during the upload")
      case .success(let source):
        guard isApproved(source.digest, for: upload) else {
          giveUp(
            key,
            "\(path) has changed since the preview or the approval; a resume uploads it as it is then"
          )
          continue
        }
        if let fixed = pin(source.digest, for: upload) {
          guard !context.options.isStandby else {
            return run.leave(.lacking("\(path) as it was when the upload started"))
          }
          giveUp(
            key,
            "\(path) has changed since this run started uploading it (\(fixed.size) bytes, "
              + "sha256 \(fixed.sha256.prefix(12))…): restore the original and resume, or roll back; "
              + "`resume --adopt` offers to use the new content"
          )
          continue
        }
        uploads[key]?.checksum = .pinned
        uploads[key]?.listing = source.listing
        if source.listing == nil { uploads[key]?.parcel = parcel(of: path, source.digest) }
        advance(key)
      }
    }
  }

  /// Takes the step that has waited for the size or the checksum. The action always waits for the checksum.
  private func advance(_ key: AttemptKey) {
    guard let upload = uploads[key] else { return }
    if upload.stage == .waiting, upload.checksum == .pinned || upload.earlyStamp != nil {
      uploads[key]?.stage = .asking
      run.afterCommit { self.inquiries.ask(.upload(key, upload.task)) }
    } else if upload.stage == .arrived, upload.checksum == .pinned {
      onEnd(key, .ready(upload.values))
    }
  }

  private func parcel(of path: String, _ digest: FileDigest) -> Parcel? {
    guard let files = context.files else { return nil }
    return Parcel(digest: digest) { (offset, count) async throws(LocalFileProblem) in
      try await files.read(path, at: offset, count: count)
    }
  }

  /// Compares the file with the proposal. If a question guards the task, the scheduler asks that again.
  private func isApproved(_ digest: FileDigest, for upload: Upload) -> Bool {
    guard let proposed = run.state.proposedFiles[upload.path] else { return true }
    if proposed != digest.sha256 { run.record(.filesRead([upload.path: digest.sha256], .upload)) }
    if TaskValues(of: upload.task, in: run.state).asJournaled != .current { return false }
    return !(run.state.isPreviewed && run.state.owner.unapprovedFiles.contains(upload.path))
  }

  /// Journals the content that all tasks of the upload's slot get. Returns the one that is in force, if it is another.
  private func pin(_ digest: FileDigest, for upload: Upload) -> FileDigest? {
    let slot = run.state.fileSlot(of: upload.task, path: upload.path)
    if run.state.files[slot]?.hasContent(of: digest) == true { return nil }
    if let fixed = run.state.pinnedContent(of: slot), !fixed.hasContent(of: digest) {
      let isBeingSent = run.state.inFlight.contains { key in
        guard let id = run.state.attempts[key]?.task, id.step == slot.step else { return false }
        return uploads[key]?.checksum ?? .pinned == .pinned
          && run.state.fileSlot(of: id, path: slot.path) == slot
      }
      // A standby's copy of the file may simply be an older one.
      if isBeingSent || context.options.isStandby || run.state.isBound(slot) { return fixed }
    }
    if run.state.differsFromOtherBatches(digest, of: upload.task, path: slot.path) {
      context.observe(
        .notice("\(upload.task): \(slot.path) differs from what an earlier batch got"))
    }
    ownPins.insert(slot)
    run.record(.fileFixed(slot.step, path: slot.path, digest, batch: slot.batch))
    return nil
  }

  /// - Parameter verdict: `complete` if the host needs the file. Otherwise the attempt is sent without it and
  ///   finds the same result: the content is already there, or a guard stops the action.
  func asked(_ key: AttemptKey, _ verdict: ExchangeEnd.Verdict, _ answer: ProbeAnswer?) {
    guard var upload = uploads[key], upload.stage == .asking else {
      return
    }
    if upload.earlyStamp != nil, verdict != .complete {
      uploads[key]?.earlyStamp = nil
      uploads[key]?.stage = .waiting
      return advance(key)
    }
    if upload.listing != nil, let step = run.state.index.step(upload.task.step),
      verdict == .requireFailed(step.guardPosition)
    {
      return giveUp(key, answer?.complaint ?? "the directory could not be compared")
    }
    guard verdict == .complete else { return onEnd(key, .ready([:])) }
    upload.listing = upload.listing?.differences(in: answer?.text ?? [])
    if upload.listing?.entries.isEmpty == true { return onEnd(key, .ready(upload.values)) }
    upload.stage = upload.listing == nil ? .toBring(at: context.clock.now()) : .toPack
    uploads[key] = upload
  }

  private func pack(_ key: AttemptKey, _ upload: Upload, _ group: inout DiscardingTaskGroup) {
    guard let files = context.files, let listing = upload.listing else { return }
    uploads[key]?.stage = .packing
    group.addTask { [context, path = upload.path] in
      do throws(LocalFileProblem) {
        context.mailbox.put(
          .packed(
            key: key,
            .success(try await files.parcel(of: listing, in: UploadedDirectory.path(named: path)))))
      } catch {
        context.mailbox.put(.packed(key: key, .failure(error)))
      }
    }
  }

  func packed(_ key: AttemptKey, _ result: Result<Parcel, LocalFileProblem>) {
    guard uploads[key]?.stage == .packing else { return }
    switch result {
    case .failure(let problem): giveUp(key, problem.text)
    case .success(let parcel):
      uploads[key]?.parcel = parcel
      uploads[key]?.stage = .toBring(at: context.clock.now())
    }
  }

  private func bring(
    _ key: AttemptKey, _ upload: Upload, _ group: inout DiscardingTaskGroup
  ) {
    let id = upload.task
    guard let parcel = upload.parcel else { return }
    var upload = upload
    upload.stage = .moving
    upload.triedAt = context.clock.now()
    if upload.tries == 0 { upload.movedAt = upload.triedAt }
    upload.tries += 1
    uploads[key] = upload
    let (permit, context) = (upload.permit, context)
    let uploadData = UploadData(
      run: run.state.description?.nameOnHosts ?? "", hostName: Handshake.directory(of: id.target),
      key: key,
      size: parcel.digest.size, read: parcel.read,
      progress: { count in
        context.observe(.bringing(id, count, of: parcel.digest.size))
        return permit.isValid
      }, begins: { permit.begins(at: $0) },
      version: hasEarlierPin(upload) ? "" : upload.earlyStamp?.version ?? parcel.digest.sha256)
    let destination: Destination
    do {
      destination = try run.state.destination(of: id.target)
    } catch {
      return context.mailbox.put(.brought(key: key, .refused(error.reason)))
    }
    group.addTask { [context] in
      do throws(UploadProblem) {
        try await context.transport.bring(uploadData, to: destination)
        context.mailbox.put(.brought(key: key, nil))
      } catch {
        context.mailbox.put(.brought(key: key, error))
      }
    }
  }

  func brought(_ key: AttemptKey, _ problem: UploadProblem?) {
    guard var upload = uploads[key], upload.stage == .moving else {
      return
    }
    let now = context.clock.now()
    switch problem {
    case nil:
      uploads[key]?.stage = .arrived
      advance(key)
    case .local(let problem)?: giveUp(key, problem.text)
    case .refused(let reason)?: giveUp(key, "the host can't store the file: \(reason)")
    case .interrupted(let reason)?:
      // Sent bytes may be stuck in a buffer, so only growth that the host reports counts as progress. The
      // host reports this try's progress at the start of the next try.
      if upload.permit.arrived > upload.arrived {
        upload.arrived = upload.permit.arrived
        upload.movedAt = now
        upload.tries = 1
      }
      guard upload.triedAt < upload.movedAt + context.options.reconnectFor else {
        return giveUp(key, "the file could not be copied to the host: \(reason)")
      }
      if upload.tries == 1 {
        context.observe(.notice("\(upload.task): copying was interrupted (\(reason)); resuming"))
      }
      upload.stage = .toBring(at: now + min(10_000, 250 << min(upload.tries, 6)))
      uploads[key] = upload
    }
  }

  /// Ends the attempt as not started.
  private func giveUp(_ key: AttemptKey, _ reason: String) { onEnd(key, .failed(reason)) }
}

extension LocalFileProblem {
  package var text: String { "\(path) can't be copied: \(reason)" }
}

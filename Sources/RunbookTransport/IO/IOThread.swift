import Glibc
import RunbookSystem
import Synchronization

/// One thread that moves the bytes of many channels with `epoll`.
///
/// A class because channel handles refer to it. Other threads touch only `inbox`; members live on the
/// thread's own stack.
final class IOThread: Sendable {
  struct MemberID: Hashable, Sendable { let number: Int }

  /// Builds a member on the thread that will own it.
  typealias Builder = @Sendable () -> any IOMember

  private enum Command: Sendable {
    case adopt(MemberID, Builder)
    case write(MemberID, [UInt8])
    case remove(MemberID)
    case tell(MemberID, Waiting)
  }

  /// A sender that waits until a member has at most `limit` bytes queued.
  private struct Waiting: Sendable {
    var limit: Int
    var tell: @Sendable () -> Void
  }

  private struct Inbox: Sendable {
    var commands: [Command] = []
    /// True while the thread is waiting and has to be woken. Keeps a busy thread from being
    /// sent a byte for every command.
    var isAsleep = false
    var isStopping = false
    var nextNumber = 0
    var whenStopped: [@Sendable () -> Void] = []
    var hasStopped = false
  }

  private let inbox = Mutex(Inbox())
  private let wake: DescriptorPair

  /// Nil: the system has no descriptor or no thread left.
  init?() {
    guard let wake = DescriptorPair() else { return nil }
    self.wake = wake
    setNonBlocking(wake.first)
    setNonBlocking(wake.second)
    let epoll = IOMembers.makeEpoll(wake: wake.first)
    guard let epoll, OperatingSystemThread.start({ self.run(epoll: epoll) }) else {
      if let epoll { Glibc.close(epoll) }
      Glibc.close(wake.first)
      Glibc.close(wake.second)
      return nil
    }
  }

  /// Gives the thread a new member. A thread that is stopping builds it only to dispose of it.
  func adopt(_ build: @escaping Builder) -> MemberID {
    let id = inbox.withLock { inbox in
      inbox.nextNumber += 1
      return MemberID(number: inbox.nextNumber)
    }
    post(.adopt(id, build))
    return id
  }

  /// Bytes for a member that is gone are dropped.
  func write(_ bytes: [UInt8], to member: MemberID) { post(.write(member, bytes)) }

  func remove(_ member: MemberID) { post(.remove(member)) }

  /// Calls back once, when the member has at most `limit` bytes queued or is gone.
  func whenDrained(
    _ member: MemberID, to limit: Int, _ tell: @escaping @Sendable () -> Void
  ) {
    if !post(.tell(member, Waiting(limit: limit, tell: tell))) { tell() }
  }

  /// Disposes of all members and ends the thread; returns when it has.
  func stop() async {
    await withCheckedContinuation { continuation in
      let isOver = inbox.withLock { inbox in
        inbox.isStopping = true
        guard !inbox.hasStopped else { return true }
        inbox.whenStopped.append { continuation.resume() }
        rouse()
        return false
      }
      if isOver { continuation.resume() }
    }
  }

  /// False: the thread has stopped.
  @discardableResult
  private func post(_ command: Command) -> Bool {
    inbox.withLock { inbox in
      guard !inbox.hasStopped else { return false }
      inbox.commands.append(command)
      if inbox.isAsleep { rouse() }
      inbox.isAsleep = false
      return true
    }
  }

  /// Call with the inbox locked, so that the thread can't close the descriptor meanwhile.
  private func rouse() {
    // A full buffer means that the thread is being woken already.
    _ = send(wake.second, [0], 1, Int32(MSG_NOSIGNAL))
  }

  private func run(epoll: Int32) {
    var members = IOMembers(epoll: epoll)
    var waiting: [MemberID: Waiting] = [:]

    while true {
      let (commands, isStopping) = inbox.withLock { inbox in
        inbox.isAsleep = false
        defer { inbox.commands = [] }
        return (inbox.commands, inbox.isStopping)
      }
      handle(commands, &members, &waiting)
      if isStopping { break }
      tell(&waiting, members)

      let mayWait = inbox.withLock { inbox in
        inbox.isAsleep = inbox.commands.isEmpty && !inbox.isStopping
        return inbox.isAsleep
      }
      if members.serveDue(mayWait: mayWait) { drainWake() }
    }
    finish(&members, waiting)
  }

  private func tell(
    _ waiting: inout [MemberID: Waiting], _ members: IOMembers
  ) {
    guard !waiting.isEmpty else { return }
    for (id, one) in waiting where members[id]?.waitingCount ?? 0 <= one.limit {
      waiting[id] = nil
      one.tell()
    }
  }

  private func handle(
    _ commands: [Command], _ members: inout IOMembers,
    _ waiting: inout [MemberID: Waiting]
  ) {
    var touched: [MemberID] = []
    for command in commands {
      switch command {
      case .adopt(let id, let build):
        members.add(build(), as: id)
        touched.append(id)
      case .write(let id, let bytes):
        guard let member = members[id] else { continue }
        member.queue(bytes)
        if touched.last != id { touched.append(id) }
      case .remove(let id):
        members.remove(id)
      case .tell(let id, let one):
        // A channel has one sender; if an earlier one is still waiting, resume it.
        waiting.updateValue(one, forKey: id)?.tell()
      }
    }
    // Write now, so that a frame is not delayed until after the next wait.
    for id in touched { members.serve(id) }
  }

  private func drainWake() {
    var buffer = [UInt8](repeating: 0, count: 64)
    while recv(wake.first, &buffer, buffer.count, 0) > 0 {}
  }

  private func finish(
    _ members: inout IOMembers, _ waiting: [MemberID: Waiting]
  ) {
    for one in waiting.values { one.tell() }
    members.dispose()
    // A member may have arrived since the inbox was last read: build it, so that it can be disposed of.
    let (commands, callbacks) = inbox.withLock { inbox in
      inbox.hasStopped = true
      defer {
        inbox.commands = []
        inbox.whenStopped = []
      }
      return (inbox.commands, inbox.whenStopped)
    }
    for command in commands {
      switch command {
      case .adopt(_, let build): build().dispose()
      case .tell(_, let one): one.tell()
      case .write, .remove: break
      }
    }
    Glibc.close(wake.first)
    Glibc.close(wake.second)
    for callback in callbacks { callback() }
  }
}

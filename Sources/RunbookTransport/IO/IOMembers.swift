import CSpawn
import Glibc
import RunbookSystem

/// The members of one I/O thread, and which of them need a turn.
///
/// A member's descriptors, backlog and deadline change only while it is served, so they are read only then.
/// With `epoll`, a turn therefore costs the same however many members are idle.
struct IOMembers {
  typealias ID = IOThread.MemberID

  private struct Entry {
    let member: any IOMember
    /// The events that are registered for each descriptor.
    var watched: [Int32: Int16] = [:]
    var wakeAt: Deadline?
  }

  /// Stands for the wake-up descriptor. The numbers of members start at 1.
  private static let wakeUp: ID = ID(number: 0)

  private let epoll: Int32
  private var entries: [ID: Entry] = [:]
  private var backlog: Set<ID> = []
  /// No member's deadline is earlier than this.
  private var earliest: Deadline?
  private var events: [epoll_event] = Array(repeating: epoll_event(), count: 256)

  /// An `epoll` descriptor for `init` that watches `wake`. Nil if the system refuses.
  static func makeEpoll(wake: Int32) -> Int32? {
    let epoll: Int32 = epoll_create1(Int32(EPOLL_CLOEXEC))
    guard epoll >= 0 else { return nil }
    if watch(wake, for: Int16(POLLIN), of: wakeUp, in: epoll) { return epoll }
    close(epoll)
    return nil
  }

  init(epoll: Int32) { self.epoll = epoll }

  subscript(id: ID) -> (any IOMember)? { entries[id]?.member }

  /// The member is not watched until it has been served once.
  mutating func add(_ member: any IOMember, as id: ID) { entries[id] = Entry(member: member) }

  mutating func remove(_ id: ID) {
    guard let entry = entries.removeValue(forKey: id) else { return }
    // Closing a descriptor is not enough while a child that is being started has a copy.
    unwatch(entry.watched)
    backlog.remove(id)
    entry.member.dispose()
  }

  /// Disposes of all members and closes the `epoll` descriptor.
  mutating func dispose() {
    for id in Array(entries.keys) { remove(id) }
    close(epoll)
  }

  mutating func serve(_ id: ID) {
    guard var entry = entries[id] else { return }
    guard entry.member.serve() == .open else { return remove(id) }
    var interests: [pollfd] = []
    entry.member.addInterests(to: &interests)
    let wanted: [Int32: Int16] = Dictionary(
      interests.map { ($0.fd, $0.events) }, uniquingKeysWith: |)
    if wanted != entry.watched {
      unwatch(entry.watched)
      entry.watched = wanted.filter { Self.watch($0.key, for: $0.value, of: id, in: epoll) }
    }
    // If the kernel has no room to watch a descriptor, look at it regularly instead.
    entry.wakeAt =
      wanted == entry.watched ? entry.member.wakeAt : Deadline(after: .milliseconds(10))
    if let wakeAt = entry.wakeAt { earliest = min(earliest ?? wakeAt, wakeAt) }
    if entry.member.hasBacklog { backlog.insert(id) } else { backlog.remove(id) }
    entries[id] = entry
  }

  /// Serves each member that is ready, has a backlog or has reached its deadline. If `mayWait`, first waits
  /// until there is one, or until the wake-up descriptor is readable.
  ///
  /// - Returns: whether the wake-up descriptor is readable.
  mutating func serveDue(mayWait: Bool) -> Bool {
    let timeout: Int32 = mayWait && backlog.isEmpty ? earliest?.milliseconds ?? -1 : 0
    // -1 after a signal.
    let count: Int32 = max(0, epoll_wait(epoll, &events, Int32(events.count), timeout))
    var due: Set<ID> = backlog.union(events.prefix(Int(count)).map { ID(number: Int($0.data.u64)) })
    if earliest?.hasPassed ?? false {
      earliest = nil
      for (id, entry) in entries {
        guard let wakeAt = entry.wakeAt else { continue }
        if wakeAt.hasPassed { due.insert(id) } else { earliest = min(earliest ?? wakeAt, wakeAt) }
      }
    }
    for id in due { serve(id) }
    return due.contains(Self.wakeUp)
  }

  /// Linux gives `POLLIN` and `POLLOUT` the values of `EPOLLIN` and `EPOLLOUT`.
  private static func watch(_ descriptor: Int32, for events: Int16, of id: ID, in epoll: Int32)
    -> Bool
  {
    var event: epoll_event = epoll_event()
    event.events = UInt32(events)
    event.data.u64 = UInt64(id.number)
    return epoll_ctl(epoll, EPOLL_CTL_ADD, descriptor, &event) == 0
  }

  private func unwatch(_ watched: [Int32: Int16]) {
    for descriptor in watched.keys { epoll_ctl(epoll, EPOLL_CTL_DEL, descriptor, nil) }
  }
}

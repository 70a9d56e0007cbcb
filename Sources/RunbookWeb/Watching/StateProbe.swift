import RunbookEngine

/// Whether the state can be read, for `/health`. A read of a database that is away takes far longer than a load balancer
/// waits, and can't be cancelled.
///
/// An actor because all callers share one read, so that they queue no work behind it.
actor StateProbe {
  private let store: any RunStore
  /// That of the read in progress. Once the read is overdue, callers get it at once.
  private var verdict: Task<Bool, Never>?

  private static let patience: Duration = .seconds(2)

  init(of store: any RunStore) { self.store = store }

  func isReadable() async -> Bool {
    let current: Task<Bool, Never> = verdict ?? read()
    verdict = current
    return await current.value
  }

  private func read() -> Task<Bool, Never> {
    let (answers, sink) = AsyncStream.makeStream(of: Bool.self)
    let timer: Task<Void, Never> = Task {
      if (try? await Task.sleep(for: Self.patience)) != nil { sink.yield(false) }
    }
    Task {
      let isRead: Bool = (try? await store.runs(limit: 1)) != nil
      verdict = nil
      timer.cancel()
      sink.yield(isRead)
    }
    return Task {
      for await answer in answers { return answer }
      return false
    }
  }
}

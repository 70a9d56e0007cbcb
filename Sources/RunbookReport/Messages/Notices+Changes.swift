import RunbookCore

/// What a receiver with `on failure` is told.
extension Notices {
  /// The run's failures, unless it has succeeded since. Nil if it has neither failed nor succeeded.
  package var standingFailures: [Notice]? {
    if all.contains(where: \.isSuccess) { return [] }
    return all.filter { $0.trouble != nil }.unlessEmpty
  }

  /// The failures, and a success that follows one.
  ///
  /// - Parameters:
  ///   - earlier: the `standingFailures` of the run before.
  ///   - isRoutine: a failure that repeats one of those is reported only on a new day in UTC.
  package func changesOfState(after earlier: [Notice], isRoutine: Bool) -> [Notice] {
    func day(_ notice: Notice) -> Int { notice.time.milliseconds / 86_400_000 }
    var hasFailed = !earlier.isEmpty
    return all.compactMap { notice in
      guard notice.trouble == nil else {
        hasFailed = true
        let isRepeated = earlier.contains { $0.trouble == notice.trouble && day($0) == day(notice) }
        return isRoutine && isRepeated ? nil : notice
      }
      guard notice.isSuccess, hasFailed else { return nil }
      var recovery = notice
      recovery.text += " · recovered"
      return recovery
    }
  }
}

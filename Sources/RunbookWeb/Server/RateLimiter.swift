import HTTPTypes
import Hummingbird
import RunbookCore
import Synchronization

/// A token bucket for each caller.
///
/// A class because all connections share it.
final class RateLimiter: Sendable {
  private let rate: Limits.Rate
  /// When each caller's bucket is full again.
  private let refilled: Mutex<[String: ContinuousClock.Instant]> = Mutex([:])

  private static let mostCallers: Int = 10_000

  init(_ rate: Limits.Rate) { self.rate = rate }

  /// - Throws: status 429 if the caller's bucket is empty.
  func admit(_ caller: String, at now: ContinuousClock.Instant = .now) throws {
    let cost = Duration.seconds(1) / rate.perSecond
    let isAdmitted = refilled.withLock { buckets in
      let next = max(buckets[caller] ?? now, now) + cost
      guard next <= now + cost * rate.burst else { return false }
      if buckets.count >= Self.mostCallers { buckets = [:] }
      buckets[caller] = next
      return true
    }
    guard isAdmitted else {
      throw HTTPError(
        .tooManyRequests, headers: [.retryAfter: "1"],
        message:
          "Too many requests: the limit is \(rate.burst) at once, then \(rate.perSecond) a second.")
    }
  }
}

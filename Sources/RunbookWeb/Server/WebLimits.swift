import NIOCore

/// What a client may cost the server; see docs/limits.md.
enum WebLimits {
  static let connections: Int = 512
  static let headerBytes: Int = 16 << 10
  static let bodyBytes: Int = 64 << 10
  /// Everything that a client sends on one connection, including what is discarded.
  static let connectionBytes: Int = 1 << 20
  /// Per guest.
  static let reads: RateLimiter.Rate = RateLimiter.Rate(burst: 600, perSecond: 20)
  static let writes: RateLimiter.Rate = RateLimiter.Rate(burst: 60, perSecond: 1)
  /// Requests without a valid invitation, per client address.
  static let strangers: RateLimiter.Rate = RateLimiter.Rate(burst: 60, perSecond: 1)
  /// Items in one response of the API.
  static let pageSize: (usual: Int, most: Int) = (100, 1000)
  /// For the whole request to arrive, however steadily it trickles in.
  static let requestTimeout: TimeAmount = .seconds(10)
  /// For the client to accept the next part of a response.
  static let writeTimeout: TimeAmount = .seconds(30)
  /// For the client to close its end after the response.
  static let lingerTimeout: TimeAmount = .seconds(2)
}

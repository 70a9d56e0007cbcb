/// What has become of a message. Each text completes "the receiver …", and reveals nothing of its address.
enum Delivery: Sendable {
  case accepted(warning: String? = nil)
  /// Sending it again would not help.
  case refused(String)
  /// - Parameters:
  ///   - retryAfter: the milliseconds that the receiver has asked for.
  ///   - mayBeMessage: the trouble may be with this message, and not with the receiver.
  case failed(String, retryAfter: Int? = nil, mayBeMessage: Bool = false)
  case lacksCurl

  var isAccepted: Bool {
    if case .accepted = self { true } else { false }
  }

  /// The message needs no further attempt.
  var isSettled: Bool {
    switch self {
    case .accepted, .refused: true
    case .failed, .lacksCurl: false
    }
  }
}

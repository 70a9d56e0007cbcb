import RunbookCore

/// The values of fields that an event omits. Older journals expressed these facts only through a name or a
/// message, so the texts here are part of the stored format: do not reword them.
///
/// A field is written only if it differs from its implied value, so older events keep their JSON.
enum ImpliedFields {
  static func isStandby(operator name: String) -> Bool { name.hasPrefix("standby@") }

  /// A failed download is stored as `notStarted`, with this before its reason.
  static let download: String = "the file can't be downloaded: "

  static func downloadProblem(in reason: String) -> String? {
    reason.hasPrefix(download) ? String(reason.dropFirst(download.count)) : nil
  }

  static func cause(reason: String, isDistrusted: Bool) -> GiveUpCause {
    if isDistrusted { return .distrusted }
    if reason.hasPrefix("its host key is not known") { return .unknownHostKey }
    return reason == "it has nothing left of this run" ? .stateMissing : .unreachable
  }
}

extension GiveUpCause: JSONPart {}

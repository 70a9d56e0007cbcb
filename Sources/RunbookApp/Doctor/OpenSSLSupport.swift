/// When each line of OpenSSL stops getting security fixes, from OpenSSL's release strategy.
enum OpenSSLSupport {
  private static let lastDays: [String: String] = [
    "3.0": "2026-09-07", "3.1": "2025-03-14", "3.2": "2025-11-23", "3.3": "2026-04-09",
    "3.4": "2026-10-22", "3.5": "2030-04-08", "3.6": "2026-11-01", "4.0": "2027-05-14",
  ]

  /// The last day of support for a version such as `OpenSSL 3.6.4 25 Aug 2026`, if it has passed.
  static func end(of version: String, before today: String) -> String? {
    lastDays.first { version.hasPrefix("OpenSSL \($0.key).") && $0.value < today }?.value
  }
}

import Hummingbird
import RunbookCore

/// Decodes paths, query strings and forms. Malformed input is a bad request.
enum URLEncoding {
  /// The fields of `a=1&b=2`. If a name is repeated, the last value wins.
  static func fields(_ text: String) throws -> [String: String] {
    var fields: [String: String] = [:]
    for pair in text.pieces(between: "&") where !pair.isEmpty {
      let parts = pair.pieces(between: "=", maxSplits: 1)
      fields[try value(parts[0])] = try parts.dropFirst().first.map(value) ?? ""
    }
    return fields
  }

  static func pathComponent(_ text: Substring) throws -> String {
    try value(text.escaping(["+": "%2B", "&": "%26"]))
  }

  /// The decoder gets one value at a time: given names such as `a[b][c]`, it would build a tree
  /// as deep as the client likes.
  private static func value(_ text: String) throws -> String {
    let fields = try? URLEncodedFormDecoder().decode([String: String].self, from: "value=" + text)
    // The decoder replaces invalid UTF-8 with U+FFFD, which would silently change an input.
    let intended = text.uppercased().ranges(of: "%EF%BF%BD").count
    guard let value = fields?["value"],
      value.unicodeScalars.count(where: { $0 == "\u{FFFD}" }) == intended
    else {
      throw HTTPError(.badRequest, message: "The request contains invalid percent-encoding.")
    }
    return value
  }
}

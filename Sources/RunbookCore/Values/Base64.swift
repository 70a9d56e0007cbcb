private import FoundationEssentials

/// What is needed to find a value in base64 text.
package enum Base64 {
  package static let alphabet: [UInt8] = Array(
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/".utf8)

  /// The characters that hold bits of nothing but the value.
  ///
  /// - Parameter alignment: how many bytes precede the value in its first group of three.
  package static func core(of value: [UInt8], alignment: Int) -> [UInt8] {
    let text = (Data(count: alignment) + value).base64EncodedData()
    return Array(text.prefix((alignment + value.count) * 8 / 6).dropFirst((alignment * 8 + 5) / 6))
  }
}

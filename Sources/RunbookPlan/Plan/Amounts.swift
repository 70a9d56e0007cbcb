/// Numbers with units, as files, command lines and outputs write them.
package enum Amounts {
  package enum Reading {
    case milliseconds(Int)
    case badUnit(String)
    case tooLarge
  }

  package static func duration(_ text: String) -> Reading {
    let digits = text.utf8.prefix {
      $0 == UInt8(ascii: "-") || (UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0)
    }
    let unit = String(text[digits.endIndex...])
    let factor =
      switch unit {
      case "ms": 1
      case "s": 1000
      case "m": 60_000
      case "h": 3_600_000
      case _: 0
      }
    guard factor > 0, !digits.isEmpty else { return .badUnit(unit) }
    guard let count = Int(Substring(digits)) else { return .tooLarge }
    let (product, hasOverflown) = count.multipliedReportingOverflow(by: factor)
    return hasOverflown || product.magnitude > Limits.integer ? .tooLarge : .milliseconds(product)
  }
}

extension Amount {
  package var text: String {
    switch self {
    case .literal(let number): String(number)
    case .name(let name): name
    }
  }

  /// As a duration, in seconds.
  package var duration: String {
    switch self {
    case .literal(let number): Value.duration(number).environmentText + "s"
    case .name(let name): name
    }
  }
}

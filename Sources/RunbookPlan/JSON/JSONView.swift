/// A value inside the bytes that `JSONReader.read` has checked; valid only during that call.
///
/// Only what is asked for is converted, so decoding a journal's event takes a fraction of a tree's time.
package struct JSONView {
  /// Values in the order of the text. An array is followed by its elements, an object by its keys and values.
  enum Token {
    case null
    case bool(Bool)
    case int(Int)
    case number(start: Int, count: Int)
    /// A string in ASCII without escapes.
    case plain(start: Int, count: Int)
    case string(quote: Int)
    /// - Parameter size: the number of its tokens, this one included.
    case array(size: Int)
    case object(size: Int)
  }

  let bytes: UnsafeBufferPointer<UInt8>
  let token: UnsafePointer<Token>

  package var isNull: Bool { if case .null = token.pointee { true } else { false } }
  package var isObject: Bool { if case .object = token.pointee { true } else { false } }
  package var bool: Bool? { if case .bool(let truth) = token.pointee { truth } else { nil } }
  package var int: Int? { if case .int(let number) = token.pointee { number } else { nil } }

  package var string: String? {
    switch token.pointee {
    case .plain(let start, let count): text(start, count)
    case .string(let quote): JSONReader.string(at: quote, in: bytes)
    default: nil
    }
  }

  package var elements: [JSONView]? { if case .array = token.pointee { children } else { nil } }

  /// An object's first value for a key.
  package func member(_ key: StaticString) -> JSONView? {
    guard case .object(let size) = token.pointee else { return nil }
    var name = self[1]
    while name.token < token + size {
      if name.equals(key) { return name[1] }
      name = name[1].next
    }
    return nil
  }

  var json: JSON {
    switch token.pointee {
    case .null: return .null
    case .bool(let truth): return .bool(truth)
    case .int(let number): return .int(number)
    case .number(let start, let count): return .number(text(start, count))
    case .plain, .string: return .string(string ?? "")
    case .array: return .array(children.map { $0.json })
    case .object:
      let all = children
      return .object(
        stride(from: 0, to: all.count, by: 2).map {
          JSON.Member(key: all[$0].string ?? "", value: all[$0 + 1].json)
        })
    }
  }

  @inline(__always) private subscript(offset: Int) -> JSONView {
    JSONView(bytes: bytes, token: token + offset)
  }

  /// What follows this value and everything in it.
  @inline(__always) private var next: JSONView {
    switch token.pointee {
    case .array(let size), .object(let size): self[size]
    default: self[1]
    }
  }

  private var children: [JSONView] {
    let end = next.token
    var children: [JSONView] = []
    var child = self[1]
    while child.token < end {
      children.append(child)
      child = child.next
    }
    return children
  }

  private func equals(_ key: StaticString) -> Bool {
    guard case .plain(let start, let count) = token.pointee else {
      return string == key.description
    }
    guard count == key.utf8CodeUnitCount else { return false }
    let wanted = key.utf8Start
    for offset in 0..<count where bytes[start + offset] != wanted[offset] { return false }
    return true
  }

  private func text(_ start: Int, _ count: Int) -> String {
    String(decoding: UnsafeBufferPointer(rebasing: bytes[start..<start + count]), as: UTF8.self)
  }
}

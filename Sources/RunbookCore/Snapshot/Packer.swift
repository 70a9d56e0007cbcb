private import FoundationEssentials

/// A value with parts that differ from task to task, such as ids, times and sizes.
protocol Packable {
  /// Hands each of those parts to the packer. A part that is left out costs time, but is never lost.
  mutating func move(with packer: inout Packer)
}

/// Moves values into bytes, or back. One method of a type serves both directions, so the two can't disagree.
///
/// Packing takes the varying parts out of a value. What is left is its *shape*, which `Codable` stores whole.
/// That is slow, but thousands of tasks share a handful of shapes.
struct Packer {
  /// Shorter strings need no memory of their own, and are mostly unique.
  private static let shortestSharedString: Int = 16

  let isPacking: Bool
  private(set) var bytes: [UInt8] = []
  /// The bytes are invalid, or the values can't be packed within the limits.
  private(set) var hasFailed: Bool = false
  private var position: Int = 0
  private var lastTime: Int = 0
  private var strings: [String] = []
  private var stringNumbers: [String: Int] = [:]

  init() { isPacking = true }

  init(unpacking bytes: [UInt8]) {
    isPacking = false
    self.bytes = bytes
  }

  var isAtEnd: Bool { position == bytes.count }

  /// Seven bits in each byte, lowest first.
  mutating func move(_ number: inout Int) {
    if isPacking {
      var rest: UInt = UInt(bitPattern: number)
      while rest >= 0x80 {
        bytes.append(UInt8(truncatingIfNeeded: rest) | 0x80)
        rest >>= 7
      }
      bytes.append(UInt8(rest))
      number = 0
      return
    }
    var shift: Int = 0
    number = 0
    while position < bytes.count, shift < Int.bitWidth {
      let byte: UInt8 = bytes[position]
      position += 1
      number |= Int(byte & 0x7F) << shift
      if byte < 0x80 { return }
      shift += 7
    }
    number = 0
    hasFailed = true
  }

  /// Stored as the distance from the previous time, with the sign in the lowest bit.
  mutating func move(_ time: inout Timestamp) {
    let distance: Int = time.milliseconds &- lastTime
    var code: Int = (distance &<< 1) ^ (distance >> 63)
    move(&code)
    lastTime &+= isPacking ? distance : Int(UInt(bitPattern: code) >> 1) ^ -(code & 1)
    time.milliseconds = isPacking ? 0 : lastTime
  }

  mutating func move(_ data: inout [UInt8]) {
    if isPacking {
      write(data)
      data = []
    } else {
      let range: Range<Int> = read()
      if !range.isEmpty { data = Array(bytes[range]) }
    }
  }

  /// A long string is stored once, and then by its number from 1.
  mutating func move(_ string: inout String) {
    // `==` would take differently composed accents for the same.
    var number: Int = 0
    if isPacking, string.utf8.count >= Self.shortestSharedString, let known = stringNumbers[string],
      strings[known - 1].utf8.elementsEqual(string.utf8)
    {
      number = known
    }
    let isNew: Bool = number == 0
    move(&number)
    if isPacking {
      if isNew {
        write(string.utf8)
        if share(string) { stringNumbers[string] = strings.count }
      }
      string = ""
    } else if number == 0 {
      let range: Range<Int> = read()
      string = bytes.withUnsafeBufferPointer {
        String(decoding: UnsafeBufferPointer(rebasing: $0[range]), as: UTF8.self)
      }
      _ = share(string)
    } else if number > 0, number <= strings.count {
      string = strings[number - 1]
    } else {
      hasFailed = true
    }
  }

  /// Stores a small value as it is.
  mutating func copy<Value: Codable>(_ value: inout Value) {
    if isPacking { return write(encoded(value)) }
    if let stored: Value = decoded() { value = stored }
  }

  /// Stores a value whose shape no other has.
  mutating func moveWhole<Value: Packable & Codable>(_ value: inout Value) {
    guard isPacking else {
      copy(&value)
      return value.move(with: &self)
    }
    let start: Int = bytes.count
    value.move(with: &self)
    put(at: start) { $0.copy(&value) }
  }

  /// Moves all items of a collection.
  ///
  /// - Parameters:
  ///   - items: those to pack; ignored when unpacking.
  ///   - empty: makes an empty collection with room for so many items.
  ///   - add: adds an unpacked item to it.
  /// - Returns: the unpacked collection; an empty one when packing.
  mutating func move<Item: Packable & Codable & Hashable, Whole>(
    items: some Collection<Item>, into empty: (Int) -> Whole, add: (inout Whole, Item) -> Void
  ) -> Whole {
    if isPacking {
      pack(items)
      return empty(0)
    }
    let count: Int = readCount()
    var whole: Whole = empty(count)
    unpack(count) { add(&whole, $0) }
    return whole
  }

  private mutating func pack<Item: Packable & Codable & Hashable>(_ items: some Collection<Item>) {
    // With more shapes than this, replaying the events would be faster.
    let mostShapes: Int = 1000 + items.count / 16
    var shapes: [Item: Int] = [:]
    write(number: items.count)
    for var item in items {
      if shapes.count > mostShapes || bytes.count > Limits.snapshotBytes { hasFailed = true }
      if hasFailed { return }
      let start: Int = bytes.count
      item.move(with: &self)
      put(at: start) { packer in
        if let known = shapes[item] { return packer.write(number: known) }
        packer.write(number: shapes.count)
        shapes[item] = shapes.count
        packer.copy(&item)
      }
    }
  }

  private mutating func unpack<Item: Packable & Codable>(_ count: Int, _ add: (Item) -> Void) {
    var shapes: [Item] = []
    for _ in 0..<count {
      var number: Int = 0
      move(&number)
      if number == shapes.count, let shape: Item = decoded() { shapes.append(shape) }
      guard shapes.indices.contains(number) else {
        hasFailed = true
        return
      }
      var item: Item = shapes[number]
      item.move(with: &self)
      if hasFailed { return }
      add(item)
    }
  }

  /// Writes in front of the bytes from `start` on: a shape is known last, but needed first.
  private mutating func put(at start: Int, _ write: (inout Packer) -> Void) {
    var front: Packer = Packer()
    write(&front)
    bytes.insert(contentsOf: front.bytes, at: start)
    if front.hasFailed { hasFailed = true }
  }

  private mutating func share(_ string: String) -> Bool {
    guard string.utf8.count >= Self.shortestSharedString else { return false }
    strings.append(string)
    return true
  }

  private mutating func encoded(_ value: some Encodable) -> Data {
    if let data = try? JSONEncoder().encode(value) { return data }
    hasFailed = true
    return Data()
  }

  private mutating func decoded<Value: Decodable>() -> Value? {
    let range: Range<Int> = read()
    do {
      return try JSONDecoder().decode(Value.self, from: Data(bytes[range]))
    } catch {
      hasFailed = true
      return nil
    }
  }

  private mutating func write(number: Int) {
    var number: Int = number
    move(&number)
  }

  private mutating func write(_ data: some Collection<UInt8>) {
    write(number: data.count)
    bytes.append(contentsOf: data)
  }

  /// A number of things that follow, each of at least one byte.
  private mutating func readCount() -> Int {
    var count: Int = 0
    move(&count)
    if count >= 0, count <= bytes.count - position { return count }
    hasFailed = true
    return 0
  }

  private mutating func read() -> Range<Int> {
    let count: Int = readCount()
    position += count
    return position - count..<position
  }
}

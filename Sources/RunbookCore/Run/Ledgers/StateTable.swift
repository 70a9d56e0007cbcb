/// Large values by their id, in the order in which they were added.
///
/// A `Dictionary` would reserve room for up to three times as many values, and copy all of them when it grows or
/// when a copy of it changes. Here the values lie in small pages, which copies of the table share. Reading is
/// inlinable, because other modules would otherwise copy each value through unspecialized code.
@usableFromInline
package struct StateTable<Value: Identifiable & Sendable>: Sendable where Value.ID: Sendable {
  @usableFromInline
  package struct Values: RandomAccessCollection, Sendable {
    @usableFromInline var pages: [[Value]] = []
    @usableFromInline package internal(set) var endIndex: Int = 0
    @inlinable package var startIndex: Int { 0 }

    /// Lends the value, so that reading one field does not copy all.
    @inlinable package subscript(position: Int) -> Value {
      _read { yield pages[position / StateTable.pageSize][position % StateTable.pageSize] }
    }
  }

  @usableFromInline package private(set) var values: Values = .init()
  /// By the hash of the id, which takes less memory than the id. If two collide, the later takes the next number.
  @usableFromInline var positions: [Int: Int] = [:]

  package init() {}

  @inlinable static var pageSize: Int { 64 }

  package var keys: [Value.ID] { values.map(\.id) }
  package var count: Int { positions.count }
  package var isEmpty: Bool { positions.isEmpty }

  @inlinable package subscript(id: Value.ID) -> Value? { find(id).position.map { values[$0] } }

  @inlinable package func contains(_ id: Value.ID) -> Bool { find(id).position != nil }

  @inlinable func find(_ id: Value.ID) -> (hash: Int, position: Int?) {
    var hash: Int = id.hashValue
    while let position = positions[hash] {
      if values[position].id == id { return (hash, position) }
      hash &+= 1
    }
    return (hash, nil)
  }

  /// Adds the value, or replaces the one with its id.
  package mutating func insert(_ value: Value) {
    let (hash, known): (Int, Int?) = find(value.id)
    if let known {
      values.pages[known / StateTable.pageSize][known % StateTable.pageSize] = value
      return
    }
    if count.isMultiple(of: StateTable.pageSize) {
      values.pages.append([])
      if !isEmpty { values.pages[count / StateTable.pageSize].reserveCapacity(StateTable.pageSize) }
    }
    values.pages[count / StateTable.pageSize].append(value)
    positions[hash] = values.endIndex
    values.endIndex += 1
  }

  /// Changes a value in place, but never its id. Returns false if there is none.
  @discardableResult
  mutating func update(_ id: Value.ID, _ change: (inout Value) -> Void) -> Bool {
    guard let position = find(id).position else { return false }
    change(&values.pages[position / StateTable.pageSize][position % StateTable.pageSize])
    return true
  }
}

extension StateTable: Sequence {
  init(minimumCapacity: Int) { positions.reserveCapacity(minimumCapacity) }

  init(_ values: some Sequence<Value>) {
    for value in values { insert(value) }
  }

  @inlinable
  package func makeIterator() -> LazyMapSequence<Values, (key: Value.ID, value: Value)>.Iterator {
    values.lazy.map { (key: $0.id, value: $0) }.makeIterator()
  }
}

extension StateTable: Equatable where Value: Equatable {
  @usableFromInline package static func == (a: Self, b: Self) -> Bool {
    a.count == b.count && a.values.allSatisfy { b[$0.id] == $0 }
  }
}

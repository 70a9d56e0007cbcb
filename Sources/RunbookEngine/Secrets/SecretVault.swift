import RunbookCore

/// Reads the values of secrets where the runbook says they are.
package protocol SecretReader: Sendable {
  /// The secret's current value. Callers must never persist it.
  func read(_ secret: SecretDeclaration) async throws(SecretProblem) -> [UInt8]
}

/// Why a secret has no usable value.
package struct SecretProblem: Error, Hashable, Sendable {
  package var name: String
  /// What happened, without any part of the value.
  package var reason: String
  package var remedy: String

  package init(name: String, reason: String, remedy: String) {
    self.name = name
    self.reason = reason
    self.remedy = remedy
  }
}

/// The secrets of a run while it is driven: in memory only.
package struct SecretVault: Sendable {
  package private(set) var redactor = Redactor()
  private var values: [SecretID: [UInt8]] = [:]
  /// Every value that this process has seen. All of them are masked.
  private var met: [SecretID: Set<[UInt8]>] = [:]
  private let declarations: [SecretID: SecretDeclaration]
  private let reader: (any SecretReader)?

  package init(_ declarations: [SecretDeclaration], reader: (any SecretReader)?) {
    self.declarations = Dictionary(declarations.map { ($0.id, $0) }) { first, _ in first }
    self.reader = reader
  }

  /// The values of these secrets as they are now.
  package func read(
    _ ids: Set<SecretID>
  ) async throws(SecretProblem) -> [SecretID: [UInt8]] {
    var found: [SecretID: [UInt8]] = [:]
    for id in ids.sorted() {
      guard let declaration = declarations[id], let reader else { continue }
      let value = try await reader.read(declaration)
      if value.count < Limits.leastSecretBytes {
        throw SecretProblem(
          name: declaration.name,
          reason: "it has fewer than \(Limits.leastSecretBytes) bytes",
          remedy: "such a short value can't be kept out of logs: choose a longer one")
      }
      if value.contains(0) || value.count > Limits.valueBytes {
        throw SecretProblem(
          name: declaration.name,
          reason: value.contains(0)
            ? "it has a NUL byte" : "it is larger than \(Limits.valueBytes >> 10) KiB",
          remedy: "an environment variable can't hold this value: put it in a file on the host")
      }
      found[id] = value
    }
    return found
  }

  /// Stores the current values, and masks them in everything that is journaled from now on.
  package mutating func keep(_ found: [SecretID: [UInt8]]) {
    redactor.add(found.values)
    for (id, value) in found {
      values[id] = value
      met[id, default: []].insert(value)
    }
  }

  /// Masks what a template has computed from secrets.
  mutating func mask(_ rendering: Rendering) { redactor.add(rendering) }

  /// The value of an output keeps its names.
  func redact(_ answer: ProbeAnswer) -> ProbeAnswer {
    var shown: ProbeAnswer = redactor.redact(answer)
    if answer.stage == .output, shown.text != answer.text { shown.text = redactor.sparingNames.redact(answer).text }
    return shown
  }

  /// How many secrets and secret outputs have a value.
  var count: Int { values.count }

  /// Fingerprints those of `ids` that have a value; nil if none has.
  package func seal(_ ids: Set<SecretID>, salt: Int) -> SecretSeal? {
    let known = values.filter { ids.contains($0.key) }
    if known.isEmpty { return nil }
    return SecretSeal(salt: salt, checks: known.mapValues { Self.check($0, salt: salt) })
  }

  /// Whether the vault knows, and so can mask, every value in the seal.
  package func covers(_ seal: SecretSeal?) -> Bool {
    guard let seal else { return true }
    return seal.checks.allSatisfy { id, check in
      met[id]?.contains { Self.check($0, salt: seal.salt) == check } ?? false
    }
  }

  /// The names of declared secrets that were sealed with a value that this process has not seen.
  func changed(since seals: some Sequence<SecretSeal>) -> [String] {
    var changed: Set<SecretID> = []
    for seal in seals {
      for (id, check) in seal.checks where !changed.contains(id) {
        guard declarations[id] != nil, let met = met[id] else { continue }
        if !met.contains(where: { Self.check($0, salt: seal.salt) == check }) { changed.insert(id) }
      }
    }
    return changed.compactMap { declarations[$0]?.name }.sorted()
  }

  /// FNV-1a with a finaliser that mixes all bits. Only 16 bits are returned: a longer hash would let someone
  /// who steals the journal verify guesses.
  static func check(_ value: [UInt8], salt: Int) -> Int {
    var hash: UInt64 = 0xcbf2_9ce4_8422_2325
    for shift in stride(from: 0, to: 64, by: 8) {
      hash = (hash ^ UInt64(truncatingIfNeeded: salt >> shift) & 0xff) &* 0x100_0000_01b3
    }
    for byte in value { hash = (hash ^ UInt64(byte)) &* 0x100_0000_01b3 }
    hash = (hash ^ hash >> 33) &* 0xff51_afd7_ed55_8ccd
    hash = (hash ^ hash >> 33) &* 0xc4ce_b9fe_1a85_ec53
    return Int(hash >> (UInt64.bitWidth - Limits.fingerprintBits))
  }

  package func value(of id: SecretID) -> [UInt8]? { values[id] }
}

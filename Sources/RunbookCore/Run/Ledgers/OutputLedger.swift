/// The values of outputs, and the writers of those that are secret.
struct OutputLedger: Codable, Sendable {
  private(set) var values: [OutputSlot: Value] = [:]
  /// The task that wrote each secret output.
  private(set) var secretWriters: [OutputSlot: TaskID] = [:]
  /// The steps whose lasting outputs have changed since they were first read.
  private(set) var changedDiscoveries: Set<StepPath> = []
  /// Outputs that were lost with their host. They have no value, not even their default.
  private(set) var unknown: Set<OutputSlot> = []

  mutating func set(_ slot: OutputSlot, to value: Value) {
    for slot in Self.withOuterSlots(slot) { values[slot] = value }
    if !unknown.isEmpty { unknown.subtract(Self.withOuterSlots(slot)) }
  }

  mutating func rediscover(_ slot: OutputSlot, as value: Value?) {
    if let value { set(slot, to: value) } else { lose(slot) }
    changedDiscoveries.insert(slot.step)
  }

  mutating func lose(_ slot: OutputSlot) {
    for slot in Self.withOuterSlots(slot) { values[slot] = nil }
    unknown.formUnion(Self.withOuterSlots(slot))
  }

  mutating func forget(_ slot: OutputSlot) {
    values[slot] = nil
    secretWriters[slot] = nil
  }

  /// Readers outside the batch see the latest of the values that are kept.
  ///
  /// - Parameter kept: oldest first.
  mutating func forget(_ slots: Set<OutputSlot>, keeping kept: [OutputSlot]) {
    let former = self
    for slot in slots.flatMap(Self.withOuterSlots) {
      forget(slot)
      unknown.remove(slot)
    }
    for slot in kept {
      if let value = former.values[slot] { set(slot, to: value) }
      if let writer = former.secretWriters[slot] { hold(slot, writer: writer, isReload: false) }
    }
  }

  mutating func hold(_ slot: OutputSlot, writer: TaskID, isReload: Bool) {
    // A value that a later owner only reloaded must not replace that of a later batch.
    for slot in isReload ? [slot] : Self.withOuterSlots(slot) { secretWriters[slot] = writer }
  }

  mutating func rename(_ new: StepRenaming) {
    changedDiscoveries = Set(changedDiscoveries.map { new($0) })
    unknown = Set(unknown.map { new($0) })
    values = Dictionary(values.map { (new($0), $1) }) { $1 }
    secretWriters = Dictionary(secretWriters.map { (new($0), new($1)) }) { $1 }
  }

  /// The slot, plus the slots for readers outside the batch, who see the latest value.
  private static func withOuterSlots(_ slot: OutputSlot) -> [OutputSlot] {
    (0...slot.batch.count).map { depth in
      var slot = slot
      slot.batch.removeLast(depth)
      return slot
    }
  }
}

extension OutputLedger: Packable {
  mutating func move(with packer: inout Packer) {
    values.move(with: &packer)
    secretWriters.move(with: &packer)
  }
}

extension RunState {
  /// The slot for the value that a task writes to an output: per host and item, or else per batch.
  package func slot(of output: String, by id: TaskID) -> OutputSlot {
    let isByHost = index.step(id.step)?.outputs.first { $0.name == output }?.isByHost ?? false
    return OutputSlot(
      step: id.step, name: output, host: isByHost ? id.host : nil,
      delegate: id.target.delegate.flatMap { isSetByEachDelegate(output, of: id.step) ? $0 : nil },
      batch: isByHost ? itemBatch(of: id.instance) : id.batch)
  }

  func slots(writtenBy id: TaskID) -> [OutputSlot] {
    (index.step(id.step)?.outputs ?? []).map { slot(of: $0.name, by: id) }
  }

  /// The slots of the secret outputs that the task's code mentions. For a rollback, only its own code counts.
  package func secretSlots(readBy id: TaskID, _ purpose: Attempt.Purpose = .forward) -> [OutputSlot]
  {
    var readings = index.secretFlow.readings(of: id.step)
    if purpose == .rollback, !readings.isEmpty, let step = step(of: id, purpose) {
      let mentions = step.rollbackCodes.map {
        Mentions(in: $0, plan.environments[step.environment])
      }
      readings = readings.filter { reading in mentions.contains { $0.contains(reading.name) } }
    }
    return readings.flatMap { slots(of: $0, for: id).map(\.slot) }
  }

  /// Where the values of a reading are kept, by host.
  package func slots(
    of reading: SecretFlow.Reading, for id: TaskID
  ) -> [(host: String?, slot: OutputSlot)] {
    // The action that is being undone has failed, and no attempt has followed: any value is another action's.
    if undoing?.unset.contains(reading.name) == true, let task = tasks[id],
      lastForwardAttempt(of: task)?.mayHaveActed == true,
      case .absent = ValueStatus(ofOutput: reading.name, of: id, in: self)
    {
      return []
    }
    let reference = reading.reference
    let hosts: [String?] =
      !reference.isByHost
      ? [nil] : reading.isList ? binding.hosts.map { Optional($0.name) } : [id.host]
    return hosts.compactMap { host in
      let slots = slots(of: reference, host: host, at: id.instance, for: id)
      // The value may come from another alternative, in which the output is not secret.
      guard let known = slots.first(where: { secretWriters[$0] != nil || outputs[$0] != nil }),
        let writer = secretWriters[known]
      else { return nil }
      return (host, slot(of: reference.name, by: writer))
    }
  }
}

extension OutputSlot {
  /// The id of this output's value in the secret vault.
  package var secretID: SecretID {
    "output \(step) \(name)" + (host.map { "@" + $0 } ?? "") + (delegate.map { " on " + $0 } ?? "")
      + batch.map { "#\($0)" }.joined()
  }
}

// The varying parts of the values that a run has many of.

extension Timestamp: Packable {
  mutating func move(with packer: inout Packer) { packer.move(&self) }
}

extension Instance: Packable {
  mutating func move(with packer: inout Packer) {
    packer.move(&path)
    batch.move(with: &packer)
  }
}

extension TaskID: Packable {
  mutating func move(with packer: inout Packer) {
    packer.move(&step)
    target.move(with: &packer)
    batch.move(with: &packer)
  }
}

extension TaskState: Packable {
  mutating func move(with packer: inout Packer) {
    id.move(with: &packer)
    attempts.move(with: &packer)
    endOrder.move(with: &packer)
    startedAt.move(with: &packer)
    endedAt.move(with: &packer)
    lastAnswers.move(with: &packer)
    packer.move(&pollCount)
    guard case .special(var fields) = details else { return }
    fields.undoneAt.move(with: &packer)
    fields.undoAnswers.move(with: &packer)
    fields.lastPollAt.move(with: &packer)
    fields.lastPoll.move(with: &packer)
    fields.heldSince.move(with: &packer)
    details = .special(fields)
  }
}

extension AttemptState: Packable {
  mutating func move(with packer: inout Packer) {
    task.move(with: &packer)
    packer.move(&attempt.key)
    startedAt.move(with: &packer)
    endedAt.move(with: &packer)
    bootID.move(with: &packer)
    directoryID.move(with: &packer)
    answers.move(with: &packer)
    end.move(with: &packer)
    streams.move(with: &packer)
    packer.move(&logOffset)
  }
}

extension StreamState: Packable {
  mutating func move(with packer: inout Packer) {
    packer.move(&offset)
    packer.move(&kept)
    packer.move(&skipped)
  }
}

extension ProbeAnswer: Packable {
  mutating func move(with packer: inout Packer) {
    packer.move(&text)
    packer.move(&errorText)
    duration.move(with: &packer)
  }
}

extension ExchangeEnd: Packable {
  mutating func move(with packer: inout Packer) {
    packer.move(&outputSize)
    packer.move(&errorSize)
    packer.move(&logSize)
    // Only the owner has this; the journal does not.
    outputEnd = .whole
  }
}

extension StepState: Packable {
  mutating func move(with packer: inout Packer) {
    hosts.move(with: &packer)
    startedAt.move(with: &packer)
  }
}

extension Iteration: Packable {
  mutating func move(with packer: inout Packer) {
    hosts.move(with: &packer)
    item.move(with: &packer)
  }
}

extension OutputSlot: Packable {
  mutating func move(with packer: inout Packer) {
    packer.move(&step)
    packer.move(&name)
    host.move(with: &packer)
    batch.move(with: &packer)
  }
}

extension Value: Packable {
  mutating func move(with packer: inout Packer) {
    switch self {
    case .string(var text):
      packer.move(&text)
      self = .string(text)
    case .int(var number):
      packer.move(&number)
      self = .int(number)
    case .duration(var milliseconds):
      packer.move(&milliseconds)
      self = .duration(milliseconds)
    case .list(var items):
      items.move(with: &packer)
      self = .list(items)
    case .bool: break
    }
  }
}

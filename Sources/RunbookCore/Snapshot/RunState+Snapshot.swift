/// A state as bytes, which load much faster than the events can be replayed.
///
/// The format follows the types, and the content follows `apply`. So a snapshot is valid only for the build that
/// made it, and is never a substitute for the events.
extension RunState {
  /// Nil if the state is too large, or its tasks are too unlike for a snapshot to save time.
  package var snapshot: [UInt8]? {
    var packer: Packer = Packer()
    var (plan, binding, rest): (Plan, Binding, RunState) = (plan, binding, self)
    packer.copy(&plan)
    packer.copy(&binding)
    rest.move(with: &packer)
    return packer.hasFailed || packer.bytes.count > Limits.snapshotBytes ? nil : packer.bytes
  }

  /// Nil if the bytes are not a snapshot.
  package init?(snapshot: [UInt8]) {
    var packer: Packer = Packer(unpacking: snapshot)
    var (plan, binding): (Plan?, Binding?)
    packer.copy(&plan)
    packer.copy(&binding)
    guard let plan, let binding else { return nil }
    self.init(plan: plan, binding: binding)
    move(with: &packer)
    guard !packer.hasFailed, packer.isAtEnd else { return nil }
  }
}

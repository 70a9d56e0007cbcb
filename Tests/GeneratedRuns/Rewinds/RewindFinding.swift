/// A promise that a corrected run has broken.
package struct RewindFinding: Sendable, CustomStringConvertible {
  package enum Oracle: Sendable {
    /// The run succeeded, but a fresh run leaves other hosts, and the closing lines don't account for it.
    case fresh
    /// A rollback ran that neither the operator nor the runbook had asked for.
    case unasked
    /// A change from before a crossed point of no return was undone.
    case pointOfNoReturn
    /// A host was changed while in service, returned to service while stopped, or drained with too many others.
    case drain
    /// The run succeeded, although a `require` that nobody had named stops a fresh run.
    case requirement
    /// The run is rolled back, but something remains that it does not name.
    case restored
    /// The printed commands don't lead out of a stop.
    case deadEnd
  }

  package var oracle: Oracle
  package var text: String

  package var description: String { "\(oracle): \(text)" }
}

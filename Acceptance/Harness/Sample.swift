import Glibc

/// Cases that are many, tried on real processes. `make soak` takes all of them; `make test-all` a
/// few, other ones each time, since the simulation has been through all.
package enum Sample {
  /// `REPRISE_SEED=N` takes the same ones again.
  package static let seed: UInt64 = {
    let seed = variable("REPRISE_SEED").flatMap(UInt64.init) ?? UInt64(time(nil))
    if !isWhole { print("Cases were chosen by REPRISE_SEED=\(seed).") }
    return seed
  }()

  package static let isWhole = variable("REPRISE_SOAK") != nil

  /// How often a timed test measures. Only `make soak` judges the times, and by their minimum: noise only adds.
  package static let timings = isWhole ? 5 : 1

  /// At most `count` of the cases, in their order.
  ///
  /// - Parameter purpose: makes the choice another one than that of another test.
  package static func of<Case>(
    _ cases: some Sequence<Case>, _ count: Int, for purpose: String
  ) -> [Case] {
    let cases = Array(cases)
    if isWhole { return cases }
    var choices = SeededGenerator(seed: purpose.utf8.reduce(seed) { $0 &* 31 &+ UInt64($1) })
    return cases.indices.shuffled(using: &choices).prefix(count).sorted().map { cases[$0] }
  }

  /// For cases whose number shows only at their end: every third or, in `make soak`, each one.
  package static func steps(for purpose: String) -> (first: Int, by: Int) {
    isWhole ? (1, 1) : (of(1...3, 1, for: purpose)[0], 3)
  }

  private static func variable(_ name: String) -> String? {
    getenv(name).map { String(cString: $0) }
  }
}

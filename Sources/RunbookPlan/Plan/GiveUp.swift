/// How a check says that waiting is pointless:
///
///     check `! unit-has-failed || exit "$reprise_give_up"; unit-is-active` within 10m
///
/// The status has this meaning only for code that names the variable, so no program's own status is redefined.
package enum GiveUp {
  package static let variable: String = "reprise_give_up"
  package static let status: Int = 194

  package static func isNamed(by check: Check, _ table: NameTable) -> Bool {
    guard case .code(let code, _) = check.subject else { return false }
    return Mentions(in: code, table).contains(variable)
  }
}

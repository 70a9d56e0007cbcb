import RunbookCore
import RunbookSystem

/// A guest's line: `sha256:HASH,HASH…`, `read` or `write`, `NAME`, then optionally the expiry and the runbooks. Releases
/// before 2.0 stored the secret itself in the first field.
///
/// Other rights are stored as `read`, with fields that can't be a runbook's name: `ROLES@RUNBOOKS`, `=INPUT=VALUE` and
/// `#group`. A version that does not know them keeps them, and lets that guest see nothing. For the same reason a
/// scope is part of the runbooks: `!ENVIRONMENTS!own!RUNBOOKS`.
extension Invitations.Guest {
  private static let groupMark: String = "#group"
  static let hashMark: String = "sha256:"

  /// A secret is random and has 160 bits, so its hash needs no salt.
  static func hash(of secret: String) -> String { SHA256.hash(Array(secret.utf8)).hexadecimal }

  init(fields: [String]) {
    self.init(name: fields[2])
    hashes =
      fields[0].hasPrefix(Self.hashMark)
      ? fields[0].trimmingPrefix(Self.hashMark).split(separator: ",").map(String.init)
      : [Self.hash(of: fields[0])]
    if fields.count > 3, fields[3] != "never" {
      expires = Timestamp(milliseconds: Int(fields[3]) ?? 0)
    }
    var (grants, inputs) = ([Rights.Grant](), [String: String]())
    let roles: [Role] = fields[1] == "write" ? Role.allCases : [.view]
    for field in fields.dropFirst(4) {
      if field == Self.groupMark {
        isGroup = true
      } else if field.hasPrefix("=") {
        let parts = field.unicodeScalars.split(
          separator: "=", maxSplits: 2, omittingEmptySubsequences: false)
        if parts.count == 3 { inputs[String(parts[1])] = String(parts[2]) }
      } else if let at = field.firstIndex(of: "@") {
        let named = field[..<at].split(separator: ",").compactMap { Role(rawValue: String($0)) }
        grants.append(
          Rights.Grant(named, on: RunbookPattern(stored: String(field[at...].dropFirst()))))
      } else {
        grants.append(Rights.Grant(roles, on: RunbookPattern(stored: field)))
      }
    }
    if fields.count <= 4 { grants = [Rights.Grant(roles)] }
    rights = Rights(grants.map { $0.readingScope(inputs: inputs) })
  }

  var fields: [String] {
    let (grants, inputs) = (rights.grants, rights.grants.first?.inputs ?? [:])
    let mayWrite = grants.allSatisfy { $0.roles.count == Role.allCases.count }
    let isPlain =
      (mayWrite || rights.isReadOnly) && inputs.isEmpty && !isGroup
      && grants.allSatisfy { $0.scope == Rights.Scope() }
    var limits = [expires.map { String($0.milliseconds) } ?? "never"]
    if !isPlain {
      limits +=
        grants.map { "\($0.roleNames)@\($0.storedRunbooks)" }
        + inputs.map { "=\($0.key)=\($0.value)" }.sorted()
      if isGroup { limits.append(Self.groupMark) }
    } else if !rights.hasAllRunbooks {
      limits += grants.map(\.runbooks.description)
    }
    return [
      Self.hashMark + hashes.joined(separator: ","), isPlain && mayWrite ? "write" : "read", name,
    ]
      + (limits == ["never"] ? [] : limits)
  }
}

extension Rights.Grant {
  fileprivate var storedRunbooks: String {
    if scope == Rights.Scope() { return runbooks.description }
    return
      "!\(scope.environments.sorted().joined(separator: ","))!\(scope.isOwn ? "own" : "")!\(runbooks)"
  }

  fileprivate func readingScope(inputs: [String: String]) -> Self {
    let parts = runbooks.description.pieces(between: "!")
    guard parts.count == 4 else { return Self(roles, on: runbooks, inputs: inputs) }
    var scope = Rights.Scope()
    (scope.environments, scope.isOwn) = (
      Set(parts[1].split(separator: ",").map(String.init)), !parts[2].isEmpty
    )
    return Self(roles, on: RunbookPattern(stored: parts[3]), inputs: inputs, scope: scope)
  }
}

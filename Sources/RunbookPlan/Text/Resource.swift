import Resources

/// The files of `Sources/Resources`, which are linked into the program.
package enum Resource {
  package static let acl: [UInt8] = bytes(of: "Actions/acl.sh")
  package static let carry: [UInt8] = bytes(of: "Actions/carry.sh")
  package static let compare: [UInt8] = bytes(of: "Actions/compare.sh")
  package static let difference: [UInt8] = bytes(of: "Actions/difference.sh")
  package static let edit: [UInt8] = bytes(of: "Actions/edit.sh")
  package static let files: [UInt8] = bytes(of: "Actions/files.sh")
  package static let handover: [UInt8] = bytes(of: "Actions/handover.sh")
  package static let hba: [UInt8] = bytes(of: "Actions/hba.sh")
  package static let history: [UInt8] = bytes(of: "Actions/history.sh")
  package static let inode: [UInt8] = bytes(of: "Actions/inode.sh")
  package static let left: [UInt8] = bytes(of: "Actions/left.sh")
  package static let line: [UInt8] = bytes(of: "Actions/line.sh")
  package static let lock: [UInt8] = bytes(of: "Actions/lock.sh")
  package static let login: [UInt8] = bytes(of: "Actions/login.sh")
  package static let lot: [UInt8] = bytes(of: "Actions/lot.sh")
  package static let merge: [UInt8] = bytes(of: "Actions/merge.sh")
  package static let plain: [UInt8] = bytes(of: "Actions/plain.sh")
  package static let report: [UInt8] = bytes(of: "Actions/report.sh")
  package static let sshd: [UInt8] = bytes(of: "Actions/sshd.sh")
  package static let stash: [UInt8] = bytes(of: "Actions/stash.sh")
  package static let survey: [UInt8] = bytes(of: "Actions/survey.sh")
  package static let tree: [UInt8] = bytes(of: "Actions/tree.sh")
  package static let turn: [UInt8] = bytes(of: "Actions/turn.sh")
  package static let undo: [UInt8] = bytes(of: "Actions/undo.sh")
  package static let upload: [UInt8] = bytes(of: "Actions/upload.sh")
  package static let write: [UInt8] = bytes(of: "Actions/write.sh")

  package static let bring: [UInt8] = bytes(of: "Supervisor/bring.sh")
  package static let directory: [UInt8] = bytes(of: "Supervisor/directory.sh")
  package static let places: [UInt8] = bytes(of: "Supervisor/places.sh")
  package static let sudo: [UInt8] = bytes(of: "Supervisor/sudo.sh")
  package static let supervisor: [UInt8] = bytes(of: "Supervisor/supervisor.sh")

  package static let inventory: [UInt8] = bytes(of: "Templates/inventory.py")
  /// The Python package `reprise_templates`. Each module imports only those before it.
  package static let templateModules: [(name: String, text: [UInt8])] = [
    "values", "secrecy", "environment", "syntax", "expressions", "variables", "templates", "server",
  ].map { ($0, bytes(of: "Templates/reprise_templates/\($0).py")) }

  package static let openAPI: [UInt8] = bytes(of: "Web/openapi.yaml")
  package static let pageStyle: [UInt8] = bytes(of: "Web/page.css")
  package static let pageScript: [UInt8] = bytes(of: "Web/page.js")

  static func bytes(of path: String) -> [UInt8] {
    guard let text = resource_text(path) else { preconditionFailure("resources.c lacks \(path)") }
    var count = 0
    while text[count] != 0 { count += 1 }
    return Array(UnsafeBufferPointer(start: text, count: count))
  }
}

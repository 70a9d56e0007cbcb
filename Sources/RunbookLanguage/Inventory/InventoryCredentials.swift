import RunbookPlan

/// Puts a refusal in the place of each value of an inventory that must not be stored with a run.
///
/// A variable from a vault is refused as a whole. A credential, which is known by its name or by its place in a URL, is kept
/// only if it is one expression that quotes nothing, such as `{{ vault_password }}`. Every variable that it mentions then
/// counts as a credential too.
struct InventoryCredentials {
  private let vaulted: Set<String>
  /// The variables that credentials mention. Values that were examined before one was added must be examined again.
  private(set) var sources: Set<String> = []

  init(vaulted: Set<String>) { self.vaulted = vaulted }

  mutating func removed(from value: JSON, of name: String) -> JSON {
    if vaulted.contains(name) { return refusal(at: name, "comes from a vault") }
    return removed(
      from: value, at: name, isCredential: sources.contains(name) || Inventory.namesCredential(name)
    )
  }

  /// - Parameter path: the variable and the keys that lead to the value.
  private mutating func removed(from value: JSON, at path: String, isCredential: Bool) -> JSON {
    if value["__ansible_vault"] != nil {
      return refusal(at: path, "is encrypted with Ansible Vault")
    }
    if let text = value.text ?? value["__ansible_unsafe"]?.text {
      if text.contains(AnsibleSource.mask) { return refusal(at: path, "was masked by Ansible") }
      guard
        let credential = isCredential && Self.mayBeSecret(text, at: path)
          ? text : Self.password(inURL: text)
      else { return value }
      guard case .string = value else { return refusal(at: path, "holds a credential") }
      sources.formUnion(TemplateVariables.wordsInExpressions(of: credential))
      let onlyPassesOn: Bool = credential.wholeMatch(of: /\{\{\s*[A-Za-z_][^{}"']*\}\}\s*/) != nil
      return onlyPassesOn ? value : refusal(at: path, "holds a credential")
    }
    switch value {
    case .array(let elements):
      return .array(elements.map { removed(from: $0, at: path, isCredential: isCredential) })
    case .object(let members):
      return .object(
        members.map { member in
          let isInner: Bool =
            isCredential || Inventory.namesCredential(Inventory.cleaned(member.key))
          return JSON.Member(
            key: member.key,
            value: removed(from: member.value, at: path + "." + member.key, isCredential: isInner))
        })
    default: return value
    }
  }

  /// False for a setting such as `PermitEmptyPasswords: no`, and for the path of a key's file.
  private static func mayBeSecret(_ text: String, at path: String) -> Bool {
    text.utf8.count >= Limits.leastSecretBytes && !["true", "false"].contains(text.lowercased())
      && !(path.hasSuffix("private_key")
        && text.wholeMatch(of: #/(?:\{\{[^}]*\}\})?/[^\n]*/#) != nil)
  }

  /// A port before a comma or a semicolon is none, as in `amqp://app@mq1:5672,app@mq2:5672`.
  private static func password(inURL text: String) -> String? {
    guard text.contains("://") else { return nil }
    return text.firstMatch(
      of:
        #/://(?:\{\{[^}]*\}\}|(?!\{\{)[^/?#:\s])*:(?![0-9]+[,;])((?:\{\{[^}]*\}\}|(?!\{\{)[^/?#\s])+)@/#
    ).map { String($0.1) }
  }

  private func refusal(at path: String, _ reason: String) -> JSON {
    let advice: String =
      path.contains(".")
      ? "write `{{ NAME }}` there, declare `secret NAME`, and add `with NAME` to the `content`"
      : "declare `secret \(path)` in the runbook, and add `with \(path)` to the `content` unless the template names it"
    return [
      "__refused": .string(
        "the inventory's `\(path)` \(reason), so it is not stored with the run: \(advice)")
    ]
  }
}

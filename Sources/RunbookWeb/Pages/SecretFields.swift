import RunbookCore
import RunbookReport

/// The form controls for `from prompt` secrets. They have no way to show a value, so none is ever sent back.
struct SecretFields {
  let ids: [SecretID]
  let isRequired: Bool
  let words: ReportWords

  private static let prefix: String = "secret-"

  static func isField(_ name: String) -> Bool { name.hasPrefix(prefix) }

  static func read(_ form: [String: String]) -> [String: String] {
    Dictionary(form.filter { isField($0.key) }.map { (String($0.dropFirst(prefix.count)), $1) }) {
      $1
    }
  }

  var markup: Markup {
    let hint = words(
      "Never stored, so it is asked for each time.", "Jamais conservé, donc demandé à chaque fois.")
    let fields = ids.map { id -> Markup in
      """
      <label class="field"><b>\(id)</b><input type="password" name="\(Self.prefix + id)" autocomplete="off"\(isRequired ? " required" : "")>\
      <small class="quiet">\(hint)</small></label>
      """
    }
    return "\(fields)"
  }
}

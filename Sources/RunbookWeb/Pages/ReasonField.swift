import RunbookCore
import RunbookReport

/// The field of the start form that says why.
struct ReasonField {
  let given: [String: String]
  let words: ReportWords

  var markup: Markup {
    """
    <label class="field"><b>\(words("Reason (optional)", "Motif (facultatif)"))</b>
    <input name="reason" value="\(given["reason"] ?? "")" maxlength="\(Limits.commentCharacters)"></label>
    """
  }
}

import RunbookCore

/// A notice for receivers that know no markup: mail and pagers.
extension Notice {
  /// The same for a message that is sent twice.
  package func id(in run: String) -> String {
    "\(run)-\(event)" + (repetition.map { "-\($0)" } ?? "")
  }

  /// The text, without its middle if it is longer than this.
  package func plainText(bytes limit: Int) -> String {
    let whole = ChatText.withoutJoiners(text)
    var (shown, scalars) = (whole, limit)
    while shown.utf8.count > limit, scalars > 0 {
      scalars = scalars * 9 / 10
      shown = ChatText.shortened(whole, toScalars: scalars)
    }
    return shown
  }
}

import RunbookReport
import RunbookSystem

/// `--color`
package enum ColorChoice: String, CaseIterable, Sendable {
  case auto, always, never
}

extension Terminal {
  package static func style(_ output: Output, color: ColorChoice) -> Style {
    let isColored: Bool
    switch color {
    case .always: isColored = true
    case .never: isColored = false
    case .auto: isColored = setting("NO_COLOR") == nil && isCapable(output)
    }
    var style: Style = Style(isUnicode: isUnicode, isColored: isColored)
    if isCapable(output) { style.columns = size(output).width }
    return style
  }

  /// Whether the locale's characters are UTF-8, by the first of its variables that is set.
  private static var isUnicode: Bool {
    let name = setting("LC_ALL") ?? setting("LC_CTYPE") ?? setting("LANG") ?? ""
    let lowered = name.lowercased()
    return lowered.contains("utf-8") || lowered.contains("utf8")
  }
}

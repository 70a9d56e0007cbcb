/// Headings in `--help`. They appear in the order of their first option, and the options without one come last.
enum HelpSection {
  static let common: String = "Common options"
  static let steps: String = "Choosing steps"
  static let questions: String = "Answering questions"
  static let edits: String = "After editing the runbook"
  static let hosts: String = "Choosing hosts"
  static let login: String = "Logging in"
}

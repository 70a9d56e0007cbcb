/// One thing that `doctor` looked at.
package struct Finding {
  package enum Area: String {
    case shell, ssh, agent, keys, hosts, graphs, templates, runbooks, disk, state, library, config
  }
  package enum Grade: String { case good, note, bad }
  package var area: Area
  package var grade: Grade
  package var text: String
  /// What to do.
  package var help: String?

  package init(area: Area, grade: Grade, text: String, help: String? = nil) {
    self.area = area
    self.grade = grade
    self.text = text
    self.help = help
  }
}

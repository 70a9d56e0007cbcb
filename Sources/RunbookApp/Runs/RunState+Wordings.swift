import RunbookCore

extension RunState {
  /// The distinct texts of the questions, each with the tasks that ask it, in the order of `ids`.
  package func wordings(of ids: [TaskID]) -> [(text: String, tasks: [TaskID])] {
    let texts = ids.map { questionText($0) ?? "" }
    return Dictionary(grouping: ids.indices) { texts[$0] }.sorted { $0.value[0] < $1.value[0] }
      .map { text, positions in (text, positions.map { ids[$0] }) }
  }
}

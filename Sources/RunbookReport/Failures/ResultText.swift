import RunbookCore

/// A run's results, one per line: the single-line outputs that have a value on exactly one host.
struct ResultText {
  let state: RunState

  /// `    cause         no-bootstrap-section`
  var lines: [Line] {
    let results = state.results
    let column = 6 + (results.map { Printable.width($0.0) }.max() ?? 0)
    return results.map { name, value in
      var line = Line("    ")
      line.append(name, .quiet)
      line.pad(to: column, gap: 2)
      line.append(Printable.words(of: value, width: 300))
      return line
    }
  }
}

extension RunState {
  /// A name that occurs more than once, as in a part with several uses, gets its step's scope: `data/size`.
  package var results: [(name: String, value: String)] {
    let all: [(step: Step, name: String, value: String)] = index.steps.flatMap { step in
      step.outputs.filter { $0.isResult != true }.compactMap { output in result(output.name, of: step).map { (step, output.name, $0) } }
    }
    let counts: [String: Int] = Dictionary(all.map { ($0.name, 1) }, uniquingKeysWith: +)
    return all.map { step, name, value in
      let scope: [Substring] = counts[name] == 1 ? [] : step.path.split(separator: "/").dropLast()
      return ((scope + [name[...]]).joined(separator: "/"), value)
    }
  }

  private func result(_ name: String, of step: Step) -> String? {
    let places = [nil] + binding.hosts.map { Optional($0.name) }
    let values = places.compactMap { place in
      outputs[slot(of: name, of: step.path, on: place)]?.environmentText
    }.map { ColouredText.plain($0) }.filter { !$0.isEmpty }
    guard values.count == 1, !values[0].contains(where: \.isNewline) else { return nil }
    return values[0]
  }
}

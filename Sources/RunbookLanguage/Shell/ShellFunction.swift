import RunbookPlan

/// The facts about a `shell` function that are needed to check calls of it.
struct ShellFunction: Sendable {
  /// A construct that makes a call an error in some contexts, and the function that contains it.
  struct Finding: Sendable {
    var function: String
    var place: Place

    var start: Int { place.range.start }

    /// Names the function in a diagnostic about a call of `command`.
    func shown(from command: String) -> String {
      function == command ? "`\(command)`" : "`\(function)`, which `\(command)` calls,"
    }
  }

  /// Where its body negates a command.
  var negation: Finding?
  /// Where its body has a pipeline.
  var pipeline: Finding?
  /// Where its body reads `$host` or `$host_…`.
  var host: Finding?
  /// The columns of the host that its body reads, each once.
  var columns: [(name: String, place: Place)] = []
  /// The first words of the commands in its body.
  var calls: Set<String> = []

  /// Propagates findings to all direct and indirect callers, and returns the functions that then have any.
  /// Wrapping a mistake in another function must not hide it.
  static func reach(of functions: [String: ShellFunction]) -> [String: ShellFunction] {
    var callers: [String: [String]] = [:]
    for (name, function) in functions.sorted(by: { $0.key < $1.key }) {
      for call in function.calls where functions[call] != nil {
        callers[call, default: []].append(name)
      }
    }
    var reach = functions
    let aspects: [WritableKeyPath<ShellFunction, Finding?>] = [
      \.negation, \.pipeline, \.host,
    ]
    for aspect in aspects {
      // Breadth first, so that the nearest finding is reported.
      var waiting = functions.keys.filter { functions[$0]?[keyPath: aspect] != nil }.sorted()
      var next = 0
      while next < waiting.count {
        let finding = reach[waiting[next]]?[keyPath: aspect]
        for caller in callers[waiting[next]] ?? [] where reach[caller]?[keyPath: aspect] == nil {
          reach[caller]?[keyPath: aspect] = finding
          waiting.append(caller)
        }
        next += 1
      }
    }
    return reach.filter { $0.value.isSpecial }
  }

  private var isSpecial: Bool { negation != nil || pipeline != nil || host != nil }
}

extension ShellCode {
  /// The commands within a range of the code. Binary search works because `commands` is in source order.
  func commands(in range: Range<Int>) -> Set<String> {
    var low = 0
    var high = commands.count
    while low < high {
      let middle = (low + high) / 2
      if commands[middle].offset < range.lowerBound { low = middle + 1 } else { high = middle }
    }
    return Set(commands[low...].prefix { $0.offset < range.upperBound }.map(\.name))
  }
}

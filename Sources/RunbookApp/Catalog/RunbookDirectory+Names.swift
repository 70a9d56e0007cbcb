import RunbookCore
import RunbookSystem

extension RunbookDirectory {
  /// Every name that starts a runbook: `allNames`, and the built-in ones that work beside any directory.
  package var startableNames: [String] {
    let own = allNames
    let builtIn = RunbookDirectory(path: BuiltInRunbooks.directory).allNames
    return own + builtIn.filter { Path.directory(of: $0) == "patroni" && !own.contains($0) }
  }

  package static func load(_ runbook: String, in path: String) throws(CommandError) -> Loaded {
    let (directory, file) = try find(runbook, in: path)
    return try directory.load(file)
  }

  /// The name of a runbook's file, such as `patroni/diagnose`; nil if the file is somewhere else.
  package func name(of file: String) -> String? {
    startableNames.first { name in
      guard Path.name(of: name) + ".runbook" == Path.name(of: file),
        let (_, own) = try? Self.find(name, in: path)
      else { return false }
      return Path.whole(own) == Path.whole(file)
    }
  }
}

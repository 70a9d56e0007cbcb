import Dispatch
import RunbookCore
import RunbookEngine
import Synchronization

/// Parses and renders templates with Jinja2. One process serves the whole program, one request at a time.
package enum Jinja {
  private static let shared: Shared = Shared()
  /// Renderings wait here, and not each on a thread of its own.
  private static let queue: DispatchQueue = DispatchQueue(label: "templates")

  /// Blocks the calling thread.
  package static func installation() throws(TemplateProblem) -> (version: String, hasAnsible: Bool)
  {
    let answer: JSON = try ask(about: "") { _ in }
    return (answer["version"]?.text ?? "", answer["hasAnsible"] == true)
  }

  /// Blocks the calling thread. Runs nothing of the templates.
  package static func outline(of files: [JinjaTemplate.File]) -> Result<
    JinjaOutline, TemplateProblem
  > {
    Result { () throws(TemplateProblem) in
      let answer: JSON = try ask(about: files.first?.path ?? "") { $0.fields(("files", files)) }
      let includes: [JinjaOutline.Include] = (answer["includes"]?.elements ?? []).map {
        JinjaOutline.Include(
          choices: words($0["choices"]), isOptional: $0["isOptional"] == true,
          file: $0["file"]?.text ?? "",
          line: line(of: $0))
      }
      return JinjaOutline(
        names: words(answer["names"]), keys: words(answer["keys"]), includes: includes)
    }
  }

  package static func render(_ job: TemplateJob) async throws(TemplateProblem) -> Rendering {
    let isCancelled: Flag = Flag()
    let result: Result<JSON, TemplateProblem> = await withTaskCancellationHandler {
      await withCheckedContinuation { continuation in
        queue.async {
          continuation.resume(
            returning: Result { () throws(TemplateProblem) in
              try ask(
                about: job.files.first?.path ?? "", with: job.inventory,
                isCancelled: { isCancelled.isSet }
              ) {
                $0.fields(("files", job.files), ("task", job.task))
              }
            })
        }
      }
    } onCancel: {
      isCancelled.set()
    }
    let answer: JSON = try result.get()
    guard case .string(let text)? = answer["text"] else {
      throw .unavailable("its answer has no text")
    }
    return Rendering(text: text, secrets: words(answer["secrets"]), names: words(answer["names"]))
  }

  private static func ask(
    about file: String, with inventory: TemplateInventory? = nil,
    isCancelled: () -> Bool = { false },
    _ fields: (inout JSONWriter) -> Void
  ) throws(TemplateProblem) -> JSON {
    let result: Result<JSON, JinjaProcess.Failure> = shared.process.withLock { process in
      Result { () throws(JinjaProcess.Failure) in
        try process.ask(with: inventory, isCancelled: isCancelled, fields)
      }
    }
    switch result {
    case .success(let answer):
      guard let problem = answer["problem"]?.text else { return answer }
      throw .mistake(problem, file: answer["file"]?.text ?? file, line: line(of: answer))
    case .failure(.late):
      throw .mistake("it takes longer than \(Limits.templateSeconds) s", file: file, line: 1)
    case .failure(.cancelled): throw .mistake("its rendering was cancelled", file: file, line: 1)
    case .failure(.ended(let reason)): throw .unavailable(reason)
    }
  }

  private static func words(_ list: JSON?) -> [String] { (list?.elements ?? []).compactMap(\.text) }

  private static func line(of object: JSON) -> Int { object["line"]?.text.flatMap { Int($0) } ?? 1 }
}

/// A class because Swift 6.3's optimizer fills a static `Mutex<JinjaProcess>` with zeros instead of its initial value. That
/// reads as a process with the ID 0, to which a signal reaches our whole process group.
private final class Shared: Sendable {
  let process: Mutex<JinjaProcess> = Mutex(JinjaProcess())
}

/// A class because the waiting task and the queue share one instance.
private final class Flag: Sendable {
  private let value: Atomic<Bool> = Atomic(false)

  var isSet: Bool { value.load(ordering: .relaxed) }
  func set() { value.store(true, ordering: .relaxed) }
}

extension LocalFileReading {
  package func render(_ job: TemplateJob) async throws(TemplateProblem) -> Rendering {
    try await Jinja.render(job)
  }
}

import RunbookCore

/// Renders the template of an attempt before its exchange is sent. Nothing of it is journaled: a new owner renders it again.
final class RenderTracker {
  /// The job is nil once it has been handed to the renderer.
  private var attempts: [AttemptKey: (host: Target, job: TemplateJob?)] = [:]
  private let context: DriverContext

  init(_ context: DriverContext) { self.context = context }

  func contains(_ key: AttemptKey) -> Bool { attempts[key] != nil }

  func begin(_ key: AttemptKey, on host: Target, _ job: TemplateJob) { attempts[key] = (host, job) }

  func forget(_ key: AttemptKey) { attempts[key] = nil }

  func forget(on host: Target) { attempts = attempts.filter { $0.value.host != host } }

  func startDueWork(_ group: inout DiscardingTaskGroup) {
    for case (let key, (_, let job?)) in attempts {
      attempts[key]?.job = nil
      group.addTask { [context] in
        context.mailbox.put(.rendered(key: key, await job.render(with: context.files)))
      }
    }
  }
}

extension TemplateJob {
  func render(with files: (any LocalFiles)?) async -> Result<Rendering, TemplateProblem> {
    guard let files else { return .failure(.unavailable("no program can be run here")) }
    do { return .success(try await files.render(self)) } catch { return .failure(error) }
  }
}

extension TemplateProblem {
  /// A message of Jinja2 may quote a value.
  func text(maskedBy redactor: Redactor) -> String {
    String(decoding: redactor.redact(Array(text.utf8), isFinal: true), as: UTF8.self)
  }
}

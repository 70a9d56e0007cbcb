import Glibc
import RunbookCore

/// The Python process that runs `reprise_templates/server.py`. It starts with the first request, and ends when this program does.
///
/// Requests hold secrets, so they travel only through its standard input.
struct JinjaProcess {
  private var pipes: ProcessPipes?
  /// The one that the process has.
  private var inventory: TemplateInventory?

  enum Failure: Error {
    case late, cancelled
    case ended(String)
  }

  /// - Parameters:
  ///   - inventory: sent only if the process has another.
  ///   - fields: writes the other members of the request.
  mutating func ask(
    with inventory: TemplateInventory? = nil, isCancelled: () -> Bool = { false },
    _ fields: (inout JSONWriter) -> Void
  ) throws(Failure) -> JSON {
    if isCancelled() { throw .cancelled }
    var traffic: PipeTraffic = PipeTraffic()
    if pipes?.process.hasEnded == true { end() }
    let pipes: ProcessPipes = if let pipes { pipes } else { try start(&traffic) }
    var request: JSONWriter = JSONWriter()
    request.object { json in
      if let inventory, inventory != self.inventory {
        json.fields(("inventory", Self.json(of: inventory)))
      }
      fields(&json)
    }
    self.inventory = inventory ?? self.inventory
    traffic.queue(request.bytes + [0x0A])
    do {
      let answer: [UInt8] = try Self.converse(pipes, &traffic, isCancelled)
      guard let json = try? JSONReader.parse(answer) else {
        throw Failure.ended("its answer is not JSON")
      }
      return json
    } catch {
      end()
      throw error as? Failure ?? .cancelled
    }
  }

  /// Takes the modules from the first line of its input, so that none has to be installed.
  private static let loader: String = """
    import json, os, types
    os.chdir("/")
    for name, text in [("", "")] + json.loads(sys.stdin.buffer.readline()):
        name = ("reprise_templates." + name).rstrip(".")
        module = sys.modules[name] = types.ModuleType(name)
        exec(compile(text, name, "exec"), vars(module))
    module.serve()
    """

  private mutating func start(_ traffic: inout PipeTraffic) throws(Failure) -> ProcessPipes {
    let command: [String] = AnsiblePython.command(running: Self.loader)
    switch ProcessPipes.start(
      command[0], Array(command.dropFirst()), environment: ["LC_ALL": "C.UTF-8"])
    {
    case .failure(.system(let code)):
      throw .ended("\(command[0]) can't be started (\(systemMessage(code)))")
    case .success(let started):
      var modules: JSONWriter = JSONWriter()
      modules.array(Resource.templateModules) {
        [$1.name, String(decoding: $1.text, as: UTF8.self)].write(to: &$0)
      }
      traffic.queue(modules.bytes + [0x0A])
      pipes = started
      return started
    }
  }

  private mutating func end() {
    pipes?.process.killAndReap()
    pipes?.close()
    (pipes, inventory) = (nil, nil)
  }

  /// Sends what is queued, and returns the line that answers it.
  private static func converse(
    _ pipes: ProcessPipes, _ traffic: inout PipeTraffic, _ isCancelled: () -> Bool
  ) throws(Failure) -> [UInt8] {
    let deadline: Deadline = Deadline(after: .seconds(Limits.templateSeconds))
    var (answer, errors): ([UInt8], [UInt8]) = ([], [])
    while answer.last != 0x0A {
      if isCancelled() { throw .cancelled }
      if deadline.hasPassed { throw .late }
      traffic.write(to: pipes.input)
      var entries: [pollfd] = [
        pollfd(fd: traffic.isWriting ? pipes.input : -1, events: Int16(POLLOUT), revents: 0),
        pollfd(fd: pipes.output, events: Int16(POLLIN), revents: 0),
        pollfd(fd: pipes.errors, events: Int16(POLLIN), revents: 0),
      ]
      poll(&entries, 3, min(deadline.milliseconds, 100))
      let isOpen: Bool = traffic.read(pipes.output) { answer += $0 }
      _ = traffic.read(pipes.errors) { errors = (errors + $0).suffix(1000) }
      guard isOpen else {
        let last: ArraySlice<UInt8> = errors.split(separator: 0x0A).last ?? []
        throw .ended(
          "Python has stopped" + (last.isEmpty ? "" : " (\(String(decoding: last, as: UTF8.self)))")
        )
      }
    }
    return answer
  }

  private static func json(of inventory: TemplateInventory) -> JSON {
    func row(_ row: TemplateInventory.Row) -> JSON.Member {
      JSON.Member(
        key: row.host, value: .object(row.variables.map { JSON.Member(key: $0, value: .int($1)) }))
    }
    return [
      "rows": .object(inventory.rows.map(row)),
      "values": .array(
        inventory.values.map {
          (try? JSONReader.parse($0.utf8)) ?? ["__refused": "its stored value is not JSON"]
        }),
      "groups": .object(
        inventory.groups.map { JSON.Member(key: $0.name, value: .array($0.hosts.map(JSON.string))) }
      ),
      "omitted": .array(inventory.omitted.map(JSON.string)),
    ]
  }
}

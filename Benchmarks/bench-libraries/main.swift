// Compares `Program` with swift-subprocess: `swift run -c release bench-libraries`.
import Glibc
import RunbookSystem
import Subprocess

/// Processor time of this process and its children so far, in microseconds.
func processorTime() -> (user: Int, kernel: Int) {
  [RUSAGE_SELF, RUSAGE_CHILDREN].reduce((0, 0)) { sum, who in
    var usage = rusage()
    getrusage(who.rawValue, &usage)
    let times = [usage.ru_utime, usage.ru_stime].map { $0.tv_sec * 1_000_000 + $0.tv_usec }
    return (sum.0 + times[0], sum.1 + times[1])
  }
}

func measure(_ what: String, times: Int, _ work: () async throws -> Void) async rethrows {
  let before = processorTime()
  for _ in 0..<times { try await work() }
  let after = processorTime()
  let (user, kernel) = ((after.user - before.user) / times, (after.kernel - before.kernel) / times)
  print("\(what): \(user) µs user, \(kernel) µs kernel")
}

/// swift-subprocess forks, so the parent's memory may matter.
func compareStarts(heap mebibytes: Int) async throws {
  let heap = (0..<mebibytes * 256).map { _ in [UInt8](repeating: 1, count: 4096) }
  defer { withExtendedLifetime(heap) {} }
  try await measure("Program, \(mebibytes) MiB heap", times: 200) {
    _ = try Program.run("true", [])
  }
  var options = PlatformOptions()
  options.createSession = true
  try await measure("swift-subprocess, \(mebibytes) MiB heap", times: 200) {
    _ = try await Subprocess.run(
      .name("true"), platformOptions: options, output: .bytes(limit: 4096),
      error: .bytes(limit: 4096))
  }
}

for heap in [0, 64] { try await compareStarts(heap: heap) }

import Foundation

/// Gives a program one broken input after the other, and says which one it could not take.
///
///     NAME [--count N] [--seed N] [--only N]
///
/// Input N of a seed is always the same: a failure prints the command that makes it again. An input
/// that takes more than 10 s, or memory that grows beyond 1 GB of address space, is a failure.
package enum FuzzRun {
  // One thread writes these, and a signal handler on it reads them: the handler ends the process.
  nonisolated(unsafe) private static var program = ""
  nonisolated(unsafe) private static var seed = 1
  nonisolated(unsafe) private static var current = 0

  /// - Parameters:
  ///   - count: of inputs, where the command line names none.
  ///   - body: tries the input of that seed; returns its size. What it throws is a failure. Its
  ///     second argument says whether the input is to be printed.
  package static func run(
    _ program: String, count: Int, _ body: (UInt64, Bool) throws -> Int
  ) {
    Self.program = program
    seed = option("--seed") ?? 1
    let only = option("--only")
    let count = option("--count") ?? count
    for signal in [SIGILL, SIGTRAP, SIGSEGV, SIGBUS, SIGABRT, SIGALRM] {
      Foundation.signal(signal) { number in
        FuzzRun.fail(number == SIGALRM ? "takes more than 10 s" : "crashes with signal \(number)")
      }
    }
    var space = rlimit(rlim_cur: 1 << 30, rlim_max: 1 << 30)
    guard setrlimit(__rlimit_resource_t(RLIMIT_AS.rawValue), &space) == 0 else {
      fail("no limit of memory: \(String(cString: strerror(errno)))")
    }
    let start = Date()
    var bytes = 0
    for number in only.map({ $0..<$0 + 1 }) ?? 0..<count {
      current = number
      alarm(10)
      do {
        bytes += try body(UInt64(seed) &* 1_000_003 &+ UInt64(number), only != nil)
      } catch {
        fail("\(error)")
      }
      if number % (count / 20 + 1) == count / 20 {
        print("\(number + 1) inputs, \(Int(Date().timeIntervalSince(start))) s")
        fflush(nil)
      }
    }
    print(
      "\(only == nil ? count : 1) inputs of \(bytes / 1_000_000) MB in "
        + "\(Int(Date().timeIntervalSince(start))) s, seed \(seed), no crash, no hang, at most "
        + "\(peakMemory() / 1024) MB")
  }

  private static func fail(_ reason: String) -> Never {
    print(
      "input \(current): \(reason)\n"
        + "again:  .build/release/\(program) --seed \(seed) --only \(current)")
    exit(1)
  }

  private static func option(_ name: String) -> Int? {
    guard let index = CommandLine.arguments.firstIndex(of: name) else { return nil }
    return CommandLine.arguments.dropFirst(index + 1).first.flatMap { Int($0) }
  }

  /// Kilobytes of memory at the highest point.
  private static func peakMemory() -> Int {
    var usage = rusage()
    getrusage(__rusage_who_t(RUSAGE_SELF.rawValue), &usage)
    return usage.ru_maxrss
  }
}

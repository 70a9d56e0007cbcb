import Glibc
import RunbookCore
import RunbookEngine
import RunbookSystem

/// Tells a host that has a new address from a new machine under an old name, before an adoption is journaled.
package enum ReplacedHosts {
  /// The names of the hosts that answer and have no state of the run. One that does not answer is left to the
  /// driver, which makes the same check when it connects.
  package static func among(_ hosts: [Host], of state: RunState, _ access: HostAccess) async
    -> [String]
  {
    let run = state.description?.nameOnHosts ?? ""
    let transport = SessionTransport(access)
    let clock = SystemClock()
    let visit = "adopt-\(clock.now().milliseconds)-\(getpid())"
    let replaced = await withTaskGroup(of: String?.self) { group in
      for host in hosts {
        group.addTask {
          guard
            let inquiry = try? await HostInquiry.open(
              transport, to: .remote(host), name: visit, clock: clock)
          else { return nil }
          let isKnown = try? await RemoteState.hasDirectory(of: run, inquiry)
          await inquiry.close()
          return isKnown == false ? host.name : nil
        }
      }
      var names: [String] = []
      for await case let name? in group { names.append(name) }
      return names
    }
    await transport.shutDown()
    return replaced.sorted()
  }
}

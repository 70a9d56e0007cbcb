import Glibc
import RunbookApp
import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookSystem

/// Hosts that are visited one after the other, outside any run, to see what runs left there.
@MainActor struct HostVisits {
  let hosts: HostOptions
  let common: CommonOptions
  /// Names the temporary directory that the visit uses on each host.
  let purpose: String
  var patience: ProgressNotice? = ProgressNotice()
  /// Where they are part of a longer round: how many hosts came before, and how many it has.
  var round: (before: Int, all: Int)?

  /// Visits each host. Unreachable hosts are reported on standard error.
  ///
  /// - Returns: `done`, or `unreachable`.
  func forEach(
    _ places: [Destination],
    _ body: (Destination, HostInquiry) async throws(TransportError) -> Void
  ) async -> ExitStatus {
    let transport = SessionTransport(hosts.access)
    let clock = SystemClock()
    let name = "\(purpose)-\(clock.now().milliseconds)-\(getpid())"
    var status = ExitStatus.done
    defer { patience?.end() }
    for (index, place) in places.enumerated() {
      patience?.begins("querying \(Words.host(place.target)), \((round?.before ?? 0) + index + 1) of \(round?.all ?? places.count)")
      do throws(TransportError) {
        let host = try await HostInquiry.open(transport, to: place, name: name, clock: clock)
        do throws(TransportError) {
          try await body(place, host)
        } catch {
          await host.close()
          throw error
        }
        await host.close()
      } catch {
        status = .unreachable
        var line = Line()
        line.append(ShownState.failed.glyph)
        line.append(" " + Words.host(place.target), .strong)
        line.append(": " + error.reason)
        let lines = [line] + (error.remedy.map { [Detail.toDo.line($0)] } ?? [])
        Output.error.write(lines.rendered(common.errorStyle))
      }
    }
    await transport.shutDown()
    return status
  }
}

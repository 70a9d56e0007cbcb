import RunbookCore

/// The command lines of a container's client. Each is one line, and the same in every login shell.
package struct ContainerCommand {
  static let lostPlace: String = "the client leads to"
  private static let surveyEnd: String = "SURVEYED"

  private let client: ContainerClient

  package init(_ client: ContainerClient) { self.client = client }

  /// The variables with which the client finds its daemon or cluster.
  private var variables: [String] {
    switch client.program {
    case .docker:
      [
        "DOCKER_HOST", "DOCKER_CONTEXT", "DOCKER_CONFIG", "DOCKER_CERT_PATH", "DOCKER_TLS",
        "DOCKER_TLS_VERIFY",
      ]
    case .podman:
      [
        "CONTAINER_HOST", "CONTAINER_CONNECTION", "CONTAINER_SSHKEY", "CONTAINERS_CONF",
        "CONTAINERS_STORAGE_CONF",
      ]
    case .kubectl: ["KUBECONFIG"]
    }
  }

  /// The arguments with which the client prints `ENDPOINT|NAMESPACE|CONTEXT`.
  private var question: [String] {
    switch client.program {
    case .docker: ["context", "inspect", "--format={{.Endpoints.docker.Host}}||{{.Name}}"]
    case .podman:
      [
        "info",
        "--format={{if .Host.ServiceIsRemote}}{{.Host.Hostname}}:{{end}}{{.Store.GraphRoot}}||",
      ]
    case .kubectl:
      [
        "config", "view", "--minify",
        "--output=jsonpath={.clusters[0].cluster.server}|{.contexts[0].context.namespace}|{.current-context}",
      ]
    }
  }

  /// Prints what `place(in:)` reads.
  package var survey: String {
    let names = variables + ["PWD", "KUBERNETES_SERVICE_HOST"]
    let lines = [#""" "PLACE=$p""#] + names.map { "\"\($0)=${\($0)-}\"" }
    let script =
      "p=$(\(ask(start(nil)))) && printf \"%s\\n\" " + lines.joined(separator: " ")
      + "; echo " + Self.surveyEnd
    return "exec " + Self.line(["/bin/sh", "-c", script])
  }

  /// False if the survey was cut off.
  func isWhole(_ output: [UInt8]) -> Bool {
    String(decoding: output, as: UTF8.self).contains(Self.surveyEnd)
  }

  /// Nil if the client could not tell.
  package func place(in output: [UInt8]) -> HostPlace? {
    var values: [String: String] = [:]
    for line in String(decoding: output, as: UTF8.self).split(separator: "\n") {
      let parts = line.split(separator: "=", maxSplits: 1)
      if parts.count == 2 { values[String(parts[0])] = String(parts[1]) }
    }
    let answer = (values["PLACE"] ?? "")
      .split(separator: "|", maxSplits: 2, omittingEmptySubsequences: false).map(String.init)
    guard answer.count == 3, !answer[0].isEmpty, !Self.hasPassword(answer[0]) else { return nil }
    var place = HostPlace(endpoint: answer[0])
    let isUnnamed = answer[2].isEmpty || client.program == .docker && answer[2] == "default"
    place.context = isUnnamed ? nil : answer[2]
    if client.program == .kubectl {
      // In a pod, kubectl falls back on that pod's namespace.
      let fallback: String? = values["KUBERNETES_SERVICE_HOST"] == nil ? "default" : nil
      place.namespace = option("namespace") ?? (answer[1].isEmpty ? fallback : answer[1])
    }
    place.options = options(leadingTo: place).unlessEmpty
    place.variables = settings(among: values).unlessEmpty
    return place
  }

  /// Starts `program` in the container; more arguments may be appended.
  ///
  /// The client gets the settings that the run began with. If those are gone, as on another machine, the present ones
  /// will do. Either way it must first name the run's endpoint.
  func exec(_ program: [String], in host: Host, withTerminal: Bool = false) -> String {
    let entry: [String] = execArguments(host, withTerminal: withTerminal)
    guard let place = host.place else {
      return "exec " + Self.line(start(nil) + entry + program)
    }
    let tries = [("p", start(place)), ("q", start(nil))].map { variable, start in
      "\(variable)=$(\(ask(start))); case $\(variable) in \(ShellQuoting.word(place.endpoint + "|"))*) "
        + "exec \(Self.line(start + entry)) \"$@\";; esac; "
    }
    let script =
      tries.joined() + #"p=${p:-$q}; [ -z "$p" ] || echo "\#(Self.lostPlace) <${p%%|*}>"; exit 1"#
    return "exec " + Self.line(["/bin/sh", "-c", script, "sh"] + program)
  }

  /// The value that the inventory gives this option.
  package func option(_ name: String) -> String? {
    client.options.last { $0.hasPrefix("--\(name)=") }.map { String($0.dropFirst(name.count + 3)) }
  }

  private func options(leadingTo place: HostPlace) -> [String] {
    guard option("context") == nil, option("host") == nil else { return [] }
    if let context = place.context { return ["--context=" + context] }
    return client.program == .docker ? ["--host=" + place.endpoint] : []
  }

  /// With absolute paths, since a run may be resumed from another directory.
  private func settings(among values: [String: String]) -> [String] {
    variables.compactMap { name in
      guard let value = values[name], !Self.hasPassword(value) else { return nil }
      guard name.contains(/CONF|PATH|KEY/) else { return "\(name)=\(value)" }
      let paths = value.split(separator: ":").map {
        $0.hasPrefix("/") ? String($0) : "\(values["PWD"] ?? ".")/\($0)"
      }
      return "\(name)=" + paths.joined(separator: ":")
    }
  }

  /// The client with the settings of that place, or with the present ones.
  private func start(_ place: HostPlace?) -> [String] {
    let own = [client.program.rawValue] + client.options.filter { !Self.isOfExec($0) }
    guard let place else { return own }
    return ["env"] + variables.flatMap { ["-u", $0] } + (place.variables ?? []) + own
      + (place.options ?? [])
  }

  private func ask(_ start: [String]) -> String { Self.line(start + question) + " </dev/null" }

  private func execArguments(_ host: Host, withTerminal: Bool) -> [String] {
    let namespace = option("namespace") == nil ? host.place?.namespace : nil
    let options =
      ["exec", withTerminal ? "-it" : "-i"] + client.options.filter(Self.isOfExec)
      + [namespace.map { "--namespace=" + $0 }, host.user.map { "--user=" + $0 }].compactMap(\.self)
    switch client.program {
    case .docker: return options + ["--", host.address]
    // Otherwise Ctrl-P Ctrl-Q in an uploaded file would end the session.
    case .podman: return options + ["--detach-keys=", "--", host.address]
    case .kubectl: return options + ["pod/" + host.address, "--"]
    }
  }

  private static func isOfExec(_ option: String) -> Bool {
    option.hasPrefix("--container=") || option.hasPrefix("--namespace=")
  }

  private static func hasPassword(_ url: String) -> Bool { url.contains(#/://[^/@]*:[^/@]*@/#) }

  private static func line(_ words: [String]) -> String {
    words.map(ShellQuoting.word).joined(separator: " ")
  }
}

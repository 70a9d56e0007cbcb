import RunbookCore

/// `{"host":…,"machine":…,"container":…}`
extension PlacedHost: JSONPart {
  init?(_ json: JSONView, of key: StaticString) throws(EventCodingError) {
    let json = try Fields(json, of: key)
    self = try PlacedHost(json("host"), machine: json("machine"), container: json("container"))
  }
  package func write(to json: inout JSONWriter) {
    json.object { $0.fields(("host", name), ("machine", machine), ("container", container)) }
  }
}

extension HostPlace: JSONPart {
  init?(_ json: JSONView, of key: StaticString) throws(EventCodingError) {
    let json = try Fields(json, of: key)
    self = try HostPlace(endpoint: json("endpoint"))
    context = try json("context")
    namespace = try json("namespace")
    options = try json("options")
    variables = try json("variables")
  }
  package func write(to json: inout JSONWriter) {
    json.object {
      $0.fields(
        ("endpoint", endpoint), ("context", context), ("namespace", namespace),
        ("options", options), ("variables", variables))
    }
  }
}

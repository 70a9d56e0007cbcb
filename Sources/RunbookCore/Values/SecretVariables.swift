extension SecretDeclaration {
  /// The inputs and parameters that its command mentions, by name. They choose the secret.
  package func variables(in environments: [NameTable], given inputs: [String: Value])
    -> [(name: String, value: String)]
  {
    guard case .command(let code) = source, environments.indices.contains(environment) else {
      return []
    }
    return SecretFlow.words(of: code.text).sorted().compactMap { name in
      environments[environment].meanings[name]?.value(given: inputs).map {
        (name, $0.environmentText)
      }
    }
  }
}

import RunbookCore

extension RunState {
  /// The inputs that hold a credential, and that no page shows in full.
  var hiddenInputs: Set<String> {
    let mask = CredentialMask(plan, binding)
    return Set(binding.inputs.filter { mask($1.inputText) != $1.inputText }.keys)
  }
}

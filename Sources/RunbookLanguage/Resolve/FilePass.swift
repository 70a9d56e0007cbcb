import RunbookPlan

/// One job in resolving, checking or lowering a file. It has no state of its own: it changes the
/// symbols, the position and the plan only through their methods.
protocol FilePass {
  var scope: FileScope { get }
}

extension FilePass {
  var compilation: Compilation { scope.compilation }
  var loader: FileLoader { compilation.loader }
  var builder: PlanBuilder { compilation.builder }
  var symbols: SymbolTable { scope.symbols }
  var library: ShellLibrary { scope.library }
  var position: StatementPosition { scope.position }

  func report(
    _ code: DiagnosticCode, _ summary: String, _ range: SourceRange, help: String? = nil,
    notes: [Diagnostic.Note] = []
  ) {
    scope.reporter.report(code, summary, range, help: help, notes: notes)
  }

  func origin(_ range: SourceRange) -> Origin { scope.reporter.origin(range) }

  var declarer: Declarer { Declarer(scope: scope) }
  var outputDeclarer: OutputDeclarer { OutputDeclarer(scope: scope) }
  var nameResolver: NameResolver { NameResolver(scope: scope) }
  var partExpander: PartExpander { PartExpander(scope: scope) }
  var declarationLowering: DeclarationLowering { DeclarationLowering(scope: scope) }
  var stepLowering: StepLowering { StepLowering(scope: scope) }
  var actionLowering: ActionLowering { ActionLowering(scope: scope) }
  var checkLowering: CheckLowering { CheckLowering(scope: scope) }
  var codeFiles: CodeFiles { CodeFiles(scope: scope) }
  var codeLowering: CodeLowering { CodeLowering(scope: scope) }
  var shellLowering: ShellLowering { ShellLowering(scope: scope) }
  var valueLowering: ValueLowering { ValueLowering(scope: scope) }
  var typeChecker: TypeChecker { TypeChecker(scope: scope) }
  var availabilityRules: AvailabilityRules { AvailabilityRules(scope: scope) }
  var stepRules: StepRules { StepRules(scope: scope) }
  var literalRules: LiteralRules { LiteralRules(scope: scope) }
  var pathRules: PathRules { PathRules(scope: scope) }
  var variableRules: VariableRules { VariableRules(scope: scope) }
  var guardRules: GuardRules { GuardRules(scope: scope) }
}

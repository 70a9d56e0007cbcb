import ArgumentParser
import RunbookCore
import RunbookLanguage

/// `--only`, `--skip` and `--start-at`
struct StepOptions: ParsableArguments {
  @Option(
    help: ArgumentHelp(
      "Run only these steps or phases, comma-separated; may be repeated.", valueName: "step"))
  var only: [String] = []
  @Option(
    help: ArgumentHelp(
      "Leave out these steps or phases, comma-separated; may be repeated.", valueName: "step"))
  var skip: [String] = []
  @Option(
    help: ArgumentHelp("Leave out the steps that are written before this one.", valueName: "step"))
  var startAt: String?

  /// Empty names are kept, and then refused: `--only "$UNSET"` must not mean all steps.
  var selection: StepSelection {
    func names(_ words: [String]) -> [String] {
      words.flatMap { $0.pieces(between: ",") }.map(SavedText.trimmed)
    }
    return StepSelection(
      only: names(only), skip: names(skip), startAt: startAt.map(SavedText.trimmed))
  }
}

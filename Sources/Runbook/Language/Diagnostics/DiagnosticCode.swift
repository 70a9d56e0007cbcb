/// What kind of mistake it is. A code never changes its meaning and is never used again.
///
/// R0 is about how a file is written, R1 about names, R2 about types, R3 about what steps and blocks
/// do, R4 about the inventory, R5 about the inputs of a run.
package enum DiagnosticCode: String, CaseIterable, Hashable, Sendable {
  case notUTF8 = "R001"
  case unexpectedCharacter = "R002"
  case unclosedString = "R003"
  case unclosedCode = "R004"
  case unclosedFence = "R005"
  case fenceLine = "R006"
  case emptyCode = "R007"
  case badEscape = "R008"
  case badDollar = "R009"
  case badNumber = "R010"
  case durationUnit = "R011"
  case unexpectedToken = "R012"
  case unknownForm = "R013"
  case unclosedBlock = "R014"
  case trailingContent = "R015"
  case tooDeep = "R016"
  case badName = "R017"
  case misplacedForm = "R018"
  case repeatedForm = "R019"
  case formOrder = "R020"
  case chainedComparison = "R021"
  case fileName = "R022"
  case emptyBlock = "R023"

  case unknownName = "R101"
  case unknownGroup = "R102"
  case unknownStep = "R103"
  case unknownPart = "R104"
  case unknownVariable = "R105"
  case twoMeanings = "R106"
  case duplicateStep = "R107"
  case reservedName = "R108"
  case unused = "R109"
  case wrongKind = "R110"
  case orderCycle = "R111"
  case partCycle = "R112"
  case tooLarge = "R113"
  case noHost = "R114"
  case badArgument = "R115"

  case typeMismatch = "R201"
  case notACondition = "R202"
  case outOfRange = "R203"
  case literalNeeded = "R204"

  case severalActions = "R301"
  case missingRollback = "R302"
  case needlessRollback = "R303"
  case needsAction = "R304"
  case guardNegation = "R305"
  case guardPipeline = "R306"
  case outputSource = "R307"
  case outputMissing = "R308"
  case outputWrittenTwice = "R309"
  case secretOutput = "R310"
  case alternatives = "R311"
  case dangerousPath = "R312"
  case badAddress = "R313"
  case outputByHost = "R314"
  case shellCommand = "R315"
  case shellSyntax = "R316"
  case shellcheck = "R317"
  case missingFile = "R318"
  case batchSelection = "R330"
  case contentPipeline = "R325"

  case inventoryHeader = "R401"
  case inventoryRow = "R402"
  case duplicateHost = "R403"
  case missingAddress = "R404"
  case unknownHost = "R405"
  case emptyGroup = "R406"
  case unknownColumn = "R407"
  case badPort = "R408"
  case inventoryFormat = "R409"
  case skippedRows = "R410"
  case noInventory = "R411"
  case badHostName = "R412"
  case ansibleSource = "R413"
  case unusableVariable = "R414"
  case nearMiss = "R415"

  case unknownInput = "R501"
  case missingInput = "R502"
  case badInput = "R503"
}

/// The texts of `reprise check --explain CODE`.
extension DiagnosticCode {
  /// Looks up a code, ignoring case: `r101` means `R101`.
  package static func named(_ text: String) -> DiagnosticCode? {
    DiagnosticCode(rawValue: text.uppercased())
  }

  /// Why it is a mistake and what to write instead. A test checks that every code has an explanation.
  package var explanation: String { Self.explanations[self] ?? "" }

  private static let explanations = [writing, names, steps, inventory]
    .reduce(into: [:]) { $0.merge($1) { first, _ in first } }
}

/// Explanations of mistakes in the inventory and the inputs of a run.
extension DiagnosticCode {
  static let inventory: [DiagnosticCode: String] = [
    .inventoryHeader:
      """
    The header row of a table names its columns. Names are lower-cased and cleaned, and those \
    that the runbook uses must then differ. `inventory "F" { name COLUMN address COLUMN }` says \
    which column is what.
    """,
    .inventoryRow:
      """
    A row has as many fields as the header. It is an error where a group selects the row, \
    else one warning for all of them.
    """,
    .duplicateHost:
      """
    A host stands once in the inventory: a step would otherwise run on it twice.
    """,
    .missingAddress:
      """
    A host that a group selects needs an address that can be given to ssh: one word that \
    does not begin with `-`.
    """,
    .unknownHost:
      """
    `hosts NAME is "h"` names hosts as the inventory does, in the column that is declared as \
    `name`.
    """,
    .emptyGroup:
      """
    No row of the inventory satisfies the condition. A step on no host would do nothing and \
    look as if it had succeeded.
    """,
    .unknownColumn:
      """
    The inventory has no such column. Names of columns are lower-cased, and all but letters \
    and digits becomes `_`.
    """,
    .badPort:
      """
    A port is a number from 1 to 65535; an empty field means the default.
    """,
    .inventoryFormat:
      """
    A file that begins with `{` is read as the JSON that `ansible-inventory --list` prints.
    """,
    .skippedRows:
      """
    Some rows make no usable host. No group selects them, so the run does not need them.
    """,
    .noInventory:
      """
    Groups select hosts from an inventory. Declare it in the runbook or, for all runbooks, \
    in site.runbook.
    """,
    .badHostName:
      """
    Names of hosts are one word: they stand in lists separated by blanks, in paths and in \
    commands.
    """,
    .ansibleSource:
      """
    INI, YAML and script inventories are read through `ansible-inventory`, which may execute \
    code. `run`, `plan`, `hosts` and `test` call it; `check`, editors and assistants do not. \
    The JSON that it exports works everywhere, even without Ansible.
    """,
    .unusableVariable:
      """
    Comparing a template, a mapping or an encrypted value as text would select the wrong hosts, \
    so it is an error to use one. Passwords belong in a `secret`, and connection options in \
    your SSH configuration.
    """,
    .nearMiss:
      """
    Comparisons are exact, and `in` splits at spaces. A value that nearly matches usually means \
    that a host is selected, or left out, by mistake. `reprise hosts NAME` shows the result.
    """,
    .unknownInput:
      """
    `--input NAME=VALUE` names an input that the runbook or its site file declares and uses.
    """,
    .missingInput:
      """
    An input without a default has to be given: `--input NAME=VALUE`.
    """,
    .badInput:
      """
    The value does not have the type of the input: `true` or `false`, a whole number, or a \
    number with one of the units `ms`, `s`, `m`, `h`.
    """,
  ]
}

/// Explanations of mistakes in names and types.
extension DiagnosticCode {
  static let names: [DiagnosticCode: String] = [
    .unknownName:
      """
    Nothing of this name is declared in this file or in site.runbook. A part sees its \
    parameters, its own declarations and the site's, not those of the runbook that uses it.
    """,
    .unknownGroup:
      """
    `on`, `rolling`, `lock` and `report` name a group that is declared with `hosts`, in this \
    file or in site.runbook, or a parameter of the type `hosts`.
    """,
    .unknownStep:
      """
    `after` names statements of the same `parallel` block. Elsewhere the order of reading is \
    the order of execution.
    """,
    .unknownPart:
      """
    `use NAME` reads `parts/NAME.runbook` in the directory of the runbooks.
    """,
    .unknownVariable:
      """
    Code reads a lower-case variable that no declaration gives and that the code itself \
    never sets. It would be empty, or end the code, on the host. Write `${name:-}` where it \
    may be unset; upper-case names are the host's own.
    """,
    .twoMeanings:
      """
    Every name means one thing in a file. A group `db` also takes `db_addresses`, an output \
    `x` of several hosts also `x_by_host`; the site's names are seen in every file.
    """,
    .duplicateStep:
      """
    Names of steps, phases and uses are unique in the phase or file around them, since their \
    path is how a run, its history and `resume` speak of them. Use a part twice with `as \
    NAME`.
    """,
    .reservedName:
      """
    `and or not in true false` are words of the language, `host`, `host_…` and `reprise_…` \
    are set by the engine, and `on failure` would be read wrongly if a group had that name.
    """,
    .unused:
      """
    An input, secret, group or parameter that nothing reads is a mistake or a leftover: \
    whoever gives it would think that it does something. It counts as used where it stands \
    in an expression, a reference, a string, or as a word in code.
    """,
    .wrongKind:
      """
    The name is known and is something else. Secrets are read only in code, amounts are \
    literals or inputs, groups are declared with `hosts`.
    """,
    .orderCycle:
      """
    The statements wait for each other through `after`, so none of them could ever start.
    """,
    .partCycle:
      """
    A part never uses itself, neither directly nor through others: it would have no end.
    """,
    .tooLarge:
      """
    There is a bound on the size of a file and of a plan, so that a part that multiplies \
    itself is found here and not by running out of memory.
    """,
    .noHost:
      """
    `$host` and what begins with `$host_` are the host on which a step runs. A step without \
    `on` runs on the machine of the engine, and `when` is asked once for all hosts.
    """,
    .badArgument:
      """
    A `use` gives each parameter of the part once: `use part(name: value, other)`, where \
    `other` alone means `other: other`.
    """,
    .typeMismatch:
      """
    Values are strings, numbers, truths or durations, and never turned into each other. A \
    column of an inventory is a string: compare it with text in double quotes.
    """,
    .notACondition:
      """
    `when`, `where` and a check that is an expression are true or false. Compare the value \
    with something.
    """,
    .outOfRange:
      """
    The value can't mean anything here: less than one attempt, no time at all, a mode that \
    no file has.
    """,
    .literalNeeded:
      """
    This text is read before any value is known, so no name can stand in it. `$$` is a \
    dollar.
    """,
  ]
}

/// Explanations of mistakes in steps and blocks.
extension DiagnosticCode {
  static let steps: [DiagnosticCode: String] = [
    .severalActions:
      """
    A step has one action, so that each is checkpointed by itself and is never repeated \
    because another failed.
    """,
    .missingRollback:
      """
    Every `run` says how it is undone, or says why it is not: `rollback` with code, or `no \
    rollback "why"`. The question is answered while there is time to think.
    """,
    .needlessRollback:
      """
    `write`, `stash` and `upload` undo themselves, and what only looks or asks changes \
    nothing.
    """,
    .needsAction:
      """
    The form speaks about the action of a step, and this step has none. To wait for \
    something, write `check … within D`.
    """,
    .guardNegation:
      """
    `! command` holds when the command fails for any reason: also when the tool is missing \
    or the daemon is down. `not` before the code swaps only "holds" and "does not hold"; any \
    other status stays "cannot tell".
    """,
    .guardPipeline:
      """
    `missing-tool | grep -q x` ends with 1, as if x were not there, and the guard would let \
    the action run. Ask in two steps: `x=$(docker ps) || exit 2`, then test `$x`. `pipefail` \
    does not help.
    """,
    .contentPipeline:
      """
    `grep x missing | sed …` prints nothing and exits with 0, so `write` would install an empty \
    file. Reprise sets `pipefail` for content, but some shells (dash on Debian 12) lack it, and \
    it stays off if a reader such as `head` or `grep -q` may exit early. Capture the first \
    command's output in a variable, or use `#!/bin/bash` with `set -eo pipefail`.
    """,
    .outputSource:
      """
    An output is what `run` prints, or what its own `from CODE` prints. A step that runs \
    nothing needs `from`.
    """,
    .outputMissing:
      """
    The output is read where its step may not have run: before it, after a `when` or \
    `unless`, in another alternative, in parallel, after a failure under `continue`. Wait \
    for it, read it elsewhere, or give it a default.
    """,
    .outputWrittenTwice:
      """
    Two steps write one output, so that its value would depend on which came last. Only \
    alternatives of one `first of` may, since only one of them succeeds.
    """,
    .secretOutput:
      """
    What a command prints while it has a secret is masked and never stored as a value. Ask \
    for the output by `from CODE`: resume asks it again. An output whose `from` code, or whose \
    step's action, mentions a secret is a secret itself, of at least four bytes: a string, \
    masked everywhere, never journaled, and read only in code. What is no secret can be asked \
    in a step whose code mentions none.
    """,
    .alternatives:
      """
    `first of` tries its alternatives in order until one succeeds. With fewer than two there \
    is nothing to choose from.
    """,
    .dangerousPath:
      """
    Paths on hosts are absolute and without `..`. What is moved aside is never the root of \
    the system or one of its directories.
    """,
    .badAddress:
      """
    `tcp` takes "host:port", `http` an address that begins with `http://` or `https://`, and \
    a status from 100 to 599.
    """,
    .outputByHost:
      """
    A step on a group gives each of its hosts a value of its own. Where there is no host, or \
    a host that did not run the step, read `name_by_host`: one line `HOST<tab>VALUE` for \
    each host.
    """,
    .shellCommand:
      """
    What `shell` declares is put before every piece of code. A command outside of its \
    functions would run each time, before guards and within outputs, and what it prints would \
    be taken for theirs. Put it into a function, and call that.
    """,
    .shellSyntax:
      """
    `check` has every piece of shell code parsed, not run, by the shell that its `#!` line names, \
    or by `sh`, where this machine has it. Code that undoes something is needed when everything \
    else has gone wrong: a typing error must not show then.
    """,
    .shellcheck:
      """
    Where shellcheck is installed, `check` shows what it finds. These are warnings: nothing keeps \
    the runbook from running. Where something is meant, `# shellcheck disable=SC2086` on the line \
    before says so.
    """,
    .batchSelection:
      """
    Inside `rolling db`, `db` means the current batch. A `from output` group that selects from `db` \
    and is first used there contains only hosts of that batch, so a step such as "drain via the \
    leader" is skipped for all other batches. Select the leader from a second group with the same hosts.
    """,
    .missingFile:
      """
    `upload` copies a file of the machine that runs the engine, and it fails where that is not \
    there when its step begins: perhaps after others have stopped something. It is a warning, \
    since the file may come from elsewhere before that.
    """,
  ]
}

/// Explanations of syntax errors.
extension DiagnosticCode {
  static let writing: [DiagnosticCode: String] = [
    .notUTF8:
      """
    Runbooks and inventories are read as UTF-8. A file saved as Latin-1 or Windows-1252 \
    shows this at its first accented letter: save it again as UTF-8.
    """,
    .unexpectedCharacter:
      """
    This character has no meaning outside of strings, code and comments. Strings stand \
    between straight double quotes, comments begin with `//`, nothing ends with `;`, and \
    conditions are joined with `and`, `or` and `not`.
    """,
    .unclosedString:
      """
    A string ends on the line on which it began. Write a line break within it as `\\n`, a \
    double quote as `\\"`.
    """,
    .unclosedCode:
      """
    Code between single backticks ends on its line and holds no backtick. Put longer code in \
    a fence of three backticks.
    """,
    .unclosedFence:
      """
    A fence ends at the next line on which three backticks stand alone. Without that line \
    the whole rest of the file would be code.
    """,
    .fenceLine:
      """
    Nothing follows the opening fence on its line (no name of a language either), and the \
    closing one stands alone on its line. So it is plain to see which lines are sent. A `#!` \
    counts on the first of them alone.
    """,
    .emptyCode:
      """
    Empty code does nothing and always succeeds, so as a check it would always hold.
    """,
    .badEscape:
      """
    A string knows `\\"`, `\\\\`, `\\n` and `\\t`. A backslash itself is written twice.
    """,
    .badDollar:
      """
    In a string `$name` and `${name}` are replaced by a value of the runbook; no variable of \
    a shell is known there. A dollar itself is written `$$`.
    """,
    .badNumber:
      """
    Numbers are whole and of a sensible size. For a part of a unit take the smaller unit: \
    `1500ms`.
    """,
    .durationUnit:
      """
    A duration says its unit, so that nobody waits 30 minutes for what was meant as 30 \
    seconds: `500ms`, `30s`, `5m`, `2h`.
    """,
    .unexpectedToken:
      """
    Something else belongs here. The summary says what was expected; docs/language.md shows \
    each form with an example.
    """,
    .unknownForm:
      """
    The first word of a form says what it is. It may be misspelt, or stand in a block that \
    knows no such form.
    """,
    .unclosedBlock:
      """
    A block begins with `{` and ends with `}`. The opening brace that is marked has no \
    closing one; the indentation of what follows shows where it is missing.
    """,
    .trailingContent:
      """
    A file holds one runbook or one part and nothing beside it. Often a `}` too many ends \
    the runbook too early.
    """,
    .tooDeep:
      """
    Blocks, parts and expressions are limited in depth, since nobody follows what is nested \
    deeper. Move the inner part into a part of its own.
    """,
    .badName:
      """
    Names of values and groups become variables: lower-case letters, digits and `_`. Names \
    of steps, phases, parts and runbooks are lower-case letters, digits and `-`. Both begin \
    with a letter.
    """,
    .misplacedForm:
      """
    The form is known and stands in the wrong place: declarations stand directly in the \
    file's block, statements in a runbook, part, phase or block, and what a step does in the \
    step.
    """,
    .repeatedForm:
      """
    Each form of a step stands once, but `require`, `unless`, `check` and `output`. Of two, \
    nobody could say which one counts.
    """,
    .formOrder:
      """
    The parts of a form have one order, so that every runbook reads alike: `step NAME \
    "title" on GROUP after A when EXPR`, `check … within D every D lasting else "…"`.
    """,
    .chainedComparison:
      """
    `a < b < c` would compare the truth of the first with the last. Write `a < b and b < c`.
    """,
    .fileName:
      """
    A runbook or part is called like its file, so that `reprise run NAME` and `use NAME` \
    find what they name.
    """,
    .emptyBlock:
      """
    A block without steps, or a step that does nothing, is most often one that was \
    forgotten.
    """,
  ]
}

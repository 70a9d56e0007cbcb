import RunbookPlan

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
  case unlistedValue = "R319"
  case badTemplate = "R350"
  case noJinja = "R351"
  case batchSelection = "R330"
  case badLine = "R326"
  case idleValidation = "R327"
  case rollbackAsks = "R328"
  case uncheckedPipeline = "R340"
  case lostErrexit = "R341"
  case bashSyntax = "R342"
  case answerAsFailure = "R343"
  case openDocument = "R344"
  case askForm = "R380"
  case lastingOutput = "R381"
  case badList = "R360"
  case valueUnavailable = "R361"
  case severalHosts = "R362"
  case needsHost = "R370"
  case localPath = "R371"
  case delegation = "R372"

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
  case unusedAddress = "R416"

  case unknownInput = "R501"
  case missingInput = "R502"
  case badInput = "R503"
  case badConstraint = "R504"
  case openInput = "R505"
  case credentialInput = "R506"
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
    A row must have as many fields as the header. A bad row is an error if a group selects it; \
    otherwise all bad rows share one warning.
    """,
    .duplicateHost:
      """
    Each host may appear only once in the inventory; otherwise a step would run on it twice.
    """,
    .missingAddress:
      """
    A host that a group selects needs an address that can be given to ssh: one word that \
    does not begin with `-`.
    """,
    .unknownHost:
      """
    `hosts NAME is "h"` must use the host names in the inventory's `name` column.
    """,
    .emptyGroup:
      """
    No host in the inventory matches the condition. A step without hosts would do nothing and \
    still appear to succeed.
    """,
    .unknownColumn:
      """
    The inventory has no such column. Column names are lower-cased, and every character other \
    than a letter or digit becomes `_`.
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
    Some rows do not describe a valid host. No group selects them, so the run is not affected.
    """,
    .noInventory:
      """
    Groups select hosts from an inventory. Declare it in the runbook or, for all runbooks, \
    in site.runbook.
    """,
    .badHostName:
      """
    A host name must be one word, because it is used in space-separated lists, paths and \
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
    so it is an error to use one. The same goes for a variable whose value the inventory leaves \
    open. Passwords belong in a `secret`, since a column that the runbook reads is stored with \
    the run. Connection options belong in your SSH configuration.
    """,
    .nearMiss:
      """
    Comparisons are exact, and `in` splits at spaces. A value that nearly matches usually means \
    that a host is selected, or left out, by mistake. `reprise hosts NAME` shows the result.
    """,
    .unusedAddress:
      """
    Without a column called `address`, hosts are reached by their names, as with `ssh NAME`, and \
    a name may lead to another machine than the table says. `inventory "F" { address COLUMN }` \
    chooses the column; `{ address name }` keeps the names.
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
    The value does not match the input's type: `true` or `false`, an integer, or a number with \
    one of the units `ms`, `s`, `m`, `h`. Or it is outside the input's `in`, `matching`, `from` or `to`.
    """,
    .badConstraint:
      """
    `in` lists the choices of a string, list or int. `matching` gives a pattern for the whole of a string, or for \
    each item of a list. `from` and `to` bound an int or a duration. The default must be allowed, or empty.
    """,
    .openInput:
      """
    A warning of `reprise check`. Whoever may start the runbook from the page or the API chooses this value, and with \
    it a file, a server or hosts. Limit it with `in` or `matching`, or mark it `restricted` or `reserved`.
    """,
    .credentialInput:
      """
    An input is stored with its run, and shown in reports, pages and notifications. So a text input \
    can't be named like a password, a token or a key. Declare a `secret`, which is masked and never \
    stored. If the value only names a credential, say so: `tls_secret_name`, `token_file`.
    """,
  ]
}

/// Explanations of mistakes in names and types.
extension DiagnosticCode {
  static let names: [DiagnosticCode: String] = [
    .unknownName:
      """
    This name is not declared in this file or in site.runbook. A part sees its parameters, its \
    own declarations and the site's, but not those of the runbook that uses it.
    """,
    .unknownGroup:
      """
    `on`, `rolling`, `lock` and `report` name a group that is declared with `hosts`, in this \
    file or in site.runbook, or a parameter of the type `hosts`.
    """,
    .unknownStep:
      """
    `after` refers to statements in the same `parallel` block. Elsewhere, statements run in the \
    order written.
    """,
    .unknownPart:
      """
    `use NAME` reads `parts/NAME.runbook` in the directory of the runbooks.
    """,
    .unknownVariable:
      """
    The code reads a lower-case variable that is neither declared nor assigned. On the host it \
    would be empty or abort the script. Write `${name:-}` if it may be unset. Upper-case names \
    are assumed to come from the host's environment.
    """,
    .twoMeanings:
      """
    A name can be declared only once in a file. A group `db` also declares `db_addresses`, and a \
    per-host output `x` also declares `x_by_host`. The site's names are visible in every file.
    """,
    .duplicateStep:
      """
    Names of steps, phases and uses must be unique in the enclosing phase or file, because the \
    history and `resume` identify them by path. To use a part twice, add `as NAME`.
    """,
    .reservedName:
      """
    `and or not in true false` are reserved words, and `host`, `host_…` and `reprise_…` are \
    built-in variables. A group named `failure` would make `on failure` ambiguous.
    """,
    .unused:
      """
    An unused input, secret, group or parameter is misleading: whoever sets it expects an \
    effect. A name counts as used if it appears in an expression, a reference or a string, or as \
    a word in code.
    """,
    .wrongKind:
      """
    The name exists but can't be used here. Secrets can be read only in code, counts and \
    durations must be literals or inputs, and groups must be declared with `hosts`.
    """,
    .orderCycle:
      """
    The statements wait for each other through `after`, so none of them could ever start.
    """,
    .partCycle:
      """
    A part can't use itself, directly or through other parts: the expansion would never end.
    """,
    .tooLarge:
      """
    Files and plans have size limits, so that oversized input fails here instead of exhausting \
    memory. docs/limits.md lists them.
    """,
    .noHost:
      """
    `$host` and `$host_…` describe the host that a step runs on. A step without `on` runs \
    locally, and `when` is evaluated once for all hosts, so neither has a host.
    """,
    .badArgument:
      """
    A `use` must pass each parameter of the part exactly once: `use part(name: value, other)`, \
    where `other` is short for `other: other`.
    """,
    .typeMismatch:
      """
    Values are strings, integers, booleans or durations, and are never converted implicitly. An \
    inventory column is a string: compare it with text in double quotes.
    """,
    .notACondition:
      """
    The expression in `when`, `where` or a check must be a boolean. Compare the value with \
    something.
    """,
    .outOfRange:
      """
    The value is not valid here: for example zero attempts, a zero duration or a malformed file \
    mode.
    """,
    .literalNeeded:
      """
    This string is read before any values are known, so it can't contain variables. Write `$$` \
    for a dollar sign.
    """,
  ]
}

/// Explanations of mistakes in steps and blocks.
extension DiagnosticCode {
  static let steps: [DiagnosticCode: String] = [
    .severalActions:
      """
    A step has only one action, so that each action is checkpointed and is never repeated \
    because another one failed.
    """,
    .missingRollback:
      """
    Every `run` needs `rollback CODE` or `no rollback "why"`, so that you decide how to undo it \
    before an incident rather than during one.
    """,
    .needlessRollback:
      """
    `write`, `stash` and `upload` have a built-in rollback. Read-only steps and `confirm` have \
    nothing to undo.
    """,
    .needsAction:
      """
    This keyword applies to an action that the step does not have. To wait for something, write \
    `check … within D`.
    """,
    .guardNegation:
      """
    `! command` succeeds whenever the command fails, even if the tool is missing or the daemon \
    is down. `not` before the code swaps only "holds" and "does not hold"; any other exit status \
    remains "cannot tell". In `unless` and under `not`, a final `|| exit 1` has the same flaw as `!`.
    """,
    .guardPipeline:
      """
    Without its daemon, `docker ps | grep -q x` exits with 1, as if x were absent, so the guard would let the \
    action run. Use two commands: `x=$(docker ps) || exit 2`, then test `$x`. Many commands \
    exit with 1 for an error too, so the pipeline's status can't tell the two apart.
    """,
    .uncheckedPipeline:
      """
    A command that fails before a `|` fails its pipeline, so that `pg_dump typo | gzip` is no \
    backup. Reprise can ensure that in sh and bash, for up to 60 commands. It can't between \
    backticks if an escape changes what the `|` joins, as in nested ones: write `$(…)` there. \
    In another shell, add `set -o pipefail`. So too for a background job that the code both \
    kills and waits for. In a here-document for a shell, `a | b` may be data for an earlier \
    command, unless that has `</dev/null`.
    """,
    .answerAsFailure:
      """
    `diff` exits with 1 if the files differ, and `grep` and `pgrep` do if they find nothing. Before \
    a `|`, that fails the pipeline, and under `not … says` or `unless … says` it is inconclusive. \
    Append `|| test $? = 1` to the command, which still lets a real error through. If a count \
    of 0 is meant to fail, append `|| exit` to its pipeline.
    """,
    .openDocument:
      """
    A here-document ends only at a line that holds nothing but its delimiter. With a space before or \
    after that word, the shell takes the rest of the code as text, and succeeds without running it. \
    Indent the word as far as the least indented line of the code, and remove any space after it.
    """,
    .lostErrexit:
      """
    Code without a `#!` line stops at the first command that fails. With one, it runs as that \
    line says, and only its last command decides. Add `set -eu`, or remove the line and declare \
    `shell is "bash"`. `set +e` says that the code checks each status itself. A script that \
    the code hands to another shell needs one of the two as well, if it is a here-document of \
    several lines, or if commands follow a `cd`.
    """,
    .bashSyntax:
      """
    On Debian, Ubuntu and Alpine, `sh` is not bash. There `[[` is a missing command, which an \
    `if` takes for a no, and `&>` starts a background job. Declare `shell is "bash"` in the \
    runbook or in site.runbook, or write the code for `sh`.
    """,
    .badLine:
      """
    A `line` is one line of the file, and `matching` takes an extended regular expression, as \
    `grep -E` reads it. That has no `\\d` and no `(?…)`: write `[0-9]` and plain groups. A pattern \
    that never matches would append the line instead of replacing the old one.
    """,
    .idleValidation:
      """
    `validate` runs before the file is replaced, so at the file's own path it finds the old \
    version. The new one is `$1`: write `nginx -t -c "$1"`, not `nginx -t`. To test the installed \
    file instead, use the step's `apply` or `check`.
    """,
    .rollbackAsks:
      """
    An action may fail because its result is already there, as `createdb` does, and then its \
    rollback destroys what the run never made. So such a rollback waits for a person. Give the \
    step the `unless` or `require` that its rollback assumes, or write `rollback anytime` if that \
    code is safe however far the action got.
    """,
    .askForm:
      """
    `ask` reads one string, int, bool or duration from a person and involves no host. Checks, \
    outputs and rollbacks belong in other steps.
    """,
    .lastingOutput:
      """
    A `lasting` output is read again on every resume and after every question, and a `fresh` one \
    before the run ends or stops. So each needs `from CODE` in a step without an action. So does an \
    `agreed` output, which is compared once across the hosts of its step.
    """,
    .outputSource:
      """
    An output is what `run` prints, or what its own `from CODE` prints. A step that runs \
    nothing needs `from`.
    """,
    .outputMissing:
      """
    The output is read where its step may not have run: before that step, after a `when` or \
    `unless`, in another alternative, in parallel, or after a failure under `continue`. Wait for \
    the step, move the read, or give the output a default. Within its own step, only `check` and \
    `rollback` can read it.
    """,
    .outputWrittenTwice:
      """
    If two steps wrote the same output, its value would depend on which ran last. Only \
    alternatives of one `first of` may do so, because only one of them succeeds.
    """,
    .secretOutput:
      """
    An output is itself a secret if its `from` code or its step's action mentions one. It must then \
    be a string of at least four bytes, with `from CODE`; it is masked, never journaled, readable \
    only in code, and read again by a resume. If the secret is only needed to log in, write \
    `not secret` after the output. It is then stored like any other, and fails if it contains a secret.
    """,
    .alternatives:
      """
    `first of` tries its alternatives in order until one succeeds. With fewer than two there \
    is nothing to choose from.
    """,
    .dangerousPath:
      """
    Paths on hosts must begin with `/` or `~/`, and must not contain `..`. `stash` refuses the \
    root directory and system directories, except single files in the subdirectories of `/etc`.
    """,
    .badAddress:
      """
    `tcp` takes "host:port", `http` an address that begins with `http://` or `https://`, and \
    a status from 100 to 599.
    """,
    .outputByHost:
      """
    A step on a group produces one value per host. In a local step, or on a host that did not \
    run that step, read `name_by_host`: one line `HOST<tab>VALUE` per host. For a `from output` \
    group this is a warning, because its hosts are known only during the run.
    """,
    .shellCommand:
      """
    `shell` code is prepended to all other shell code. A command outside its functions would run \
    before every check, action and output, and print into their results. Move it into a \
    function, and call that.
    """,
    .shellSyntax:
      """
    `reprise check` parses all shell code, without running it, with the shell that will run it, \
    if that is installed. A typo in rollback code would otherwise show up only when the rollback \
    is needed.
    """,
    .shellcheck:
      """
    If shellcheck is installed, `reprise check` shows its findings as warnings, which do not \
    block a run. To suppress one, put a comment such as `# shellcheck disable=SC2086` on the \
    line before.
    """,
    .needsHost:
      """
    `reboot`, `reconnect` and `download` act on a host of the inventory. A step without `on` \
    runs on the machine that drives the run.
    """,
    .localPath:
      """
    The destination of a `download` must differ for each host, and can't depend on what a host \
    has printed, even through a local step: a compromised host could use that to replace your files.
    """,
    .badList:
      """
    A list has at most 10,000 items, and each is one line of text that is not blank. Split longer \
    work into several loops or runs.
    """,
    .valueUnavailable:
      """
    A loop variable has a value only inside its `for` loop, and a group that a part finds has hosts \
    only after that `use`. Locks, secrets and `hosts … where` are evaluated before the run, so they \
    can read neither, nor an argument that is built from an output.
    """,
    .delegation:
      """
    `step drain on lb for web` runs on every host of `lb` for each host of `web`; without `on lb`, it runs on this machine. \
    The tasks run at the same time, so their action can't be one that edits a file: use `run`.
    """,
    .severalHosts:
      """
    The outputs of a `single` group are plain values, so the group must not have several hosts. \
    Narrow its condition, or remove `single` and read `NAME_by_host`.
    """,
    .batchSelection:
      """
    Inside `rolling db`, `db` means the current batch. A `from output` group that selects from `db` \
    and is first used there contains only hosts of that batch, so a step such as "drain via the \
    leader" is skipped for all other batches. Select the leader from a second group with the same hosts.
    """,
    .unlistedValue:
      """
    `content from file` fills in only the names after `with`. This file has another of the runbook's \
    values, so the host would get a text such as `$db_password` where you may expect the password. \
    List the name. If the dollar sign belongs in the file, copy it with `upload`, use `content from \
    template`, in which a dollar sign is plain text, or rename the runbook's value.
    """,
    .badTemplate:
      """
    Jinja2 can't parse this template, or it uses something that only Ansible has, such as `lookup` \
    or a collection's filter. Pass such a value in as an input, a secret or an output.
    """,
    .noJinja:
      """
    Templates are parsed and rendered by Jinja2 on this machine, with the Python of Ansible if that \
    is installed, and with `python3` otherwise. Hosts need neither. `reprise doctor` shows what is found.
    """,
    .missingFile:
      """
    A file with code or content must be readable when the runbook is compiled, and a file of a \
    `shell … from directory` by everyone, since its copy on the hosts is. A missing \
    `upload` file is only a warning, because it may be created later; if it is still missing \
    when its step starts, the run fails partway through.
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
    This character is valid only in strings, code and comments. Strings use straight double \
    quotes, comments start with `//`, statements need no `;`, and the logical operators are \
    `and`, `or` and `not`.
    """,
    .unclosedString:
      """
    A string must end on the line where it starts. Write `\\n` for a line break and `\\"` for a \
    double quote.
    """,
    .unclosedCode:
      """
    Code in single backticks must fit on one line and can't contain a backtick. Put longer code \
    in a fence of three backticks.
    """,
    .unclosedFence:
      """
    A fence ends at the next line that contains only three backticks. Without one, the rest of \
    the file would be code.
    """,
    .fenceLine:
      """
    Nothing may follow the opening fence, not even a language name, and the closing fence must \
    be alone on its line. `#!` works only on the first line of the code. A script file needs one \
    unless its name ends in `.sh`. In a file for `shell from file`, it selects no shell.
    """,
    .emptyCode:
      """
    Empty code does nothing and always succeeds, so as a check it would always hold.
    """,
    .badEscape:
      """
    Strings support the escapes `\\"`, `\\\\`, `\\n` and `\\t`. Double a literal backslash.
    """,
    .badDollar:
      """
    In a string, `$name` and `${name}` refer to the runbook's values; shell variables are not \
    available. Write `$$` for a dollar sign.
    """,
    .badNumber:
      """
    Numbers must be integers of at most 10^15. For a fraction, use a smaller unit: `1500ms`.
    """,
    .durationUnit:
      """
    A duration needs a unit, so that 30 seconds can't be mistaken for 30 minutes: `500ms`, \
    `30s`, `5m`, `2h`.
    """,
    .unexpectedToken:
      """
    This is a syntax error. The message says what was expected; docs/language.md has an example \
    of each construct.
    """,
    .unknownForm:
      """
    Each entry in a block starts with a keyword. This one is misspelt, or is not valid in this \
    kind of block.
    """,
    .unclosedBlock:
      """
    The marked `{` has no matching `}`. The indentation of the following lines usually shows \
    where it is missing.
    """,
    .trailingContent:
      """
    A file contains exactly one runbook or part. The usual cause of this error is an extra `}` \
    that closes it too early.
    """,
    .tooDeep:
      """
    Blocks, parts and expressions have a nesting limit. Simplify the expression, or move the \
    inner blocks into a part.
    """,
    .badName:
      """
    Names of values and groups become variables: lower-case letters, digits and `_`. Names \
    of steps, phases, parts and runbooks are lower-case letters, digits and `-`. Both begin \
    with a letter.
    """,
    .misplacedForm:
      """
    This keyword is in the wrong place. Declarations belong at the top level of the file, \
    statements in a runbook, part, phase or block, and actions and checks in a step.
    """,
    .repeatedForm:
      """
    A keyword may appear only once in a step, except for `require`, `unless`, `check` and \
    `output`.
    """,
    .formOrder:
      """
    Clauses have a fixed order, so that all runbooks read alike: `step NAME "title" on GROUP \
    after A when EXPR`, `check … within D every D lasting else "…"`.
    """,
    .chainedComparison:
      """
    `a < b < c` would compare the boolean result of `a < b` with `c`. Write `a < b and b < c`.
    """,
    .fileName:
      """
    A runbook or part must have the same name as its file, so that `reprise run NAME` and `use \
    NAME` can find it.
    """,
    .emptyBlock:
      """
    A block without steps, or a step that does nothing, is usually unfinished. Complete it or \
    remove it.
    """,
  ]
}

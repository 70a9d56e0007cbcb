"""For each row of docs/limits.md, a check for each of its numbers, from left to right.

A number that is enforced in several places has a tuple of checks. The values come from the page.
A check has a method `verify(number, fixture)`, where `fixture` gets a pytest fixture by name.
"""

import limits_commands as command
import limits_requests as request
from limits_requests import Maximum, Refusal
from limits_source import Constant, Literal, StatusName

PROGRAM_OUTPUT = Constant("Program.swift", "outputLimit")
RATE_REFUSAL = StatusName("RateLimiter.swift", "throw HTTPError(.#,")


def web(name):
    return Constant("WebLimits.swift", name)


def rate(name):
    start = f"let {name}: RateLimiter.Rate = RateLimiter.Rate("
    return [
        Literal("WebLimits.swift", start + "burst: #,"),
        Literal("WebLimits.swift", start + "…, perSecond: #)"),
    ]


CHECKS = {
    # Runbooks
    "A runbook, inventory or secret file": [
        (Constant("TextFile.swift", "limit"), Constant("Lexer.swift", "sizeLimit"))
    ],
    "Statements in a runbook, with its parts expanded": [
        Constant("PlanBuilder.swift", "statementLimit")
    ],
    "Nesting of blocks and parts, or of JSON in an inventory": [
        (command.nested_blocks, Constant("JSONReader.swift", "deepest"))
    ],
    'Pieces of an argument such as `"v$version"`, through all parts': [
        Constant("PartExpander.swift", "pieceLimit")
    ],
    "Operators and parentheses in one expression": [command.operators],
    "An integer, or a duration in milliseconds": [(command.integer, command.duration)],
    'A script (`file "F"`, `shell from file`)': [command.script],
    "A directory of code (`shell from directory`)": [
        Constant("CodeDirectories.swift", "sizeLimit"),
        command.directory_entries,
    ],
    # Inventories
    "Nested groups, in a runbook or an Ansible inventory": [
        (
            Constant("Binder+Review.swift", "chainLimit"),
            Constant("AnsibleGroups.swift", "depthLimit"),
        )
    ],
    "Hosts from all ranges in a file": [Constant("HostRange.swift", "limit")],
    "Title rows above a table's header": [command.title_rows],
    "Inherited Ansible groups and variables, summed over all hosts": [
        Constant("AnsibleInventory.swift", "inheritanceLimit")
    ],
    "References in an Ansible template that is used": [
        Constant("AnsibleVariables.swift", "referenceLimit")
    ],
    "`ansible-inventory`": [Constant("InventoryFile.swift", "timeoutSeconds"), PROGRAM_OUTPUT],
    # Values and files
    "An input, column, `$group` or `$group_addresses` that a step reads": [command.input_value],
    "An input with `matching`": [Constant("InputPattern.swift", "longestValue")],
    "A file of inputs": [Literal("InputFile.swift", "guard bytes.count <= #,")],
    "An output": [command.output],
    "`$NAME_by_host`": [Constant("SupervisorEncoder.swift", "valueLimit")],
    "All values of one step": [Constant("SupervisorEncoder.swift", "environmentLimit")],
    "Items in a list": [Constant("ListText.swift", "itemLimit")],
    "Iterations of nested loops, multiplied": [Constant("Plan/Loop.swift", "mostIterations")],
    "An answer to `ask`": [command.answer],
    "An approval's comment": [Constant("Approval.swift", "longestComment")],
    "`content from file`": [Literal("ActionLowering.swift", "if file.bytes.count > # ||")],
    "Entries in an uploaded directory": [Constant("LocalDirectory.swift", "entryLimit")],
    "Files that a `download` matches": [Constant("RemoteFile.swift", "mostMatches")],
    "A downloaded file that changes at every read": [
        Constant("PartialDownload.swift", "largestSnapshot")
    ],
    # Secrets
    "A secret": [command.shortest_secret, Literal("SecretVault.swift", "|| value.count > # {")],
    "A secret sent to `serve`": [Constant("HandedSecrets.swift", "longest")],
    "A secret's command": [Literal("SecretReading.swift", "    ?? #\n"), PROGRAM_OUTPUT],
    "Expanded references in a `.env` file": [Constant("EnvironmentFile.swift", "expansionLimit")],
    "A sudo password": [Constant("SudoLogin.swift", "longest")],
    # Runs and hosts
    "Stored output of an action, per stream": [
        Literal("DrivingOptions.swift", 'outputLimit: String = "#M"', lambda mib: mib << 20)
    ],
    "A check without `within`, or the `from` code of an output": [
        Literal("ExchangeBuilder.swift", "defaultLimit = #", lambda ms: ms // 1000)
    ],
    "Checksumming a file for a transfer": [
        Literal("ExchangeBuilder.swift", "checksumLimit = #", lambda ms: ms // 1000)
    ],
    "Output that `says` searches": [command.searched_output],
    "Free space for state on a host": [Constant("TaskState.swift", "leastFree")],
    "Concurrent SSH logins": [
        (
            Constant("SSHOptions.swift", "maxLogins"),
            Literal("ProcessLimits.swift", "connectors: Int { min(#,"),
        ),
        Literal("LoginQueue.swift", "case .openSSH: #"),
        Literal("ProcessLimits.swift", "mostFiles / #"),
    ],
    "Concurrent logins per sshd, jump host or ProxyCommand": [
        Literal("LoginQueue.swift", "case .server, .proxy: #"),
        Literal("LoginQueue.swift", "proxyTime: Duration = .seconds(#)"),
    ],
    "A login banner": [
        Constant("SupervisorDecoder.swift", "bannerLimit"),
        (
            Constant("SupervisedTransport.swift", "handshake"),
            Literal("SSHOptions.swift", "connectTimeout: Duration = .seconds(#)"),
        ),
    ],
    "An idle transaction in a PostgreSQL journal": [
        Literal("AbandonedTransactions.swift", 'let silence: String = "#s"'),
        Literal("AbandonedTransactions.swift", "case .reading: …_session_timeout', '#s'"),
    ],
    "A secret output's fingerprint": [
        Literal("SecretVault.swift", "return Int(hash >> #)", lambda shift: 64 - shift),
        Literal("SecretVault.swift", "return Int(hash >> #)", lambda shift: 2 ** (64 - shift)),
    ],
    "A run's snapshot": [Constant("RunState+Snapshot.swift", "mostSnapshotBytes")],
    # Patroni runbooks
    "`diagnose`: reading the DCS": [Constant("access/dcs.py", "TIMEOUT")],
    "`diagnose`: reading a member's WAL": [Constant("examine/storage.py", "SCAN_SECONDS")],
    "`diagnose`: logs": [
        (Literal("facts.sh", "head -n # | tac"), Literal("facts.sh", "--tail # --since")),
        Constant("examine/logs.py", "TAIL_BYTES"),
    ],
    "`diagnose`: errors": [Literal("facts.sh", "recent=$(($(date +%s) - #))")],
    "`repair`: age of the diagnosis when starting, resuming or cloning a member": [
        Literal("repair.runbook", "is_recent() { … -lt #; }")
    ],
    "`configure`: parameters": [Constant("configuration/change.py", "MOST_CHANGES")],
    "PgBouncers per list": [Constant("access/pgbouncer.py", "MOST_POOLERS")],
    # The page and the API
    "Request headers": [web("headerBytes"), Refusal(request.header, size=20_000)],
    "A request body": [Maximum(request.body), Refusal(request.body)],
    "A connection": [web("requestTimeout"), web("connectionBytes"), web("writeTimeout")],
    "Open connections": [web("connections")],
    "Reads per guest": [*rate("reads"), RATE_REFUSAL],
    "Changes per guest": [*rate("writes"), RATE_REFUSAL],
    "Unauthenticated requests per address": [*rate("strangers"), RATE_REFUSAL],
    "Concurrent previews": [
        Constant("RunLauncher.swift", "mostPreviews"),
        StatusName("RequestFailure.swift", "case .busy: (status, code) = (.#,"),
    ],
    "A preview": [
        Literal("RunLauncher.swift", "Program.run(…, seconds: #)"),
        StatusName("RequestFailure.swift", "case .failed: (status, code) = (.#,"),
    ],
    "Items per API page": [Maximum(request.page), Refusal(request.page)],
    "An idempotency key": [
        Maximum(request.idempotency_key),
        Refusal(request.idempotency_key, size=1000),
    ],
    # Notifications, assistants and drafts
    "A chat message": [
        Constant("ChatMessage.swift", "usualLimit"),
        Constant("ChatMessage.swift", "shortLimit"),
    ],
    "Inputs in a chat message": [
        Literal("Notice.swift", "shown = all.prefix(#)"),
        Literal("Notice.swift", "shown = …$0.count > # ?"),
    ],
    "A receiver's `Retry-After`": [Constant("WebhookResponse.swift", "longestWait")],
    "Pending `reprise mcp` calls": [
        Constant("PendingCalls.swift", "limit"),
        Constant("AssistantServer.swift", "seconds"),
    ],
    "History for `new --from`": [
        Constant("CommandList.swift", "limit"),
        Literal("CommandList.swift", "file.bytes.count <= # else"),
        Constant("ShellLines.swift", "lineLimit"),
    ],
    "A page for `new --from`": [
        Constant("MarkdownPage.swift", "sizeLimit"),
        command.page_line,
        Constant("PageDraft.swift", "stepLimit"),
        Constant("CodeBlockReader.swift", "questionLimit"),
    ],
    # What is shown
    "Diagnostics per runbook": [Constant("Diagnostic.swift", "limit")],
    "An inventory script's error": [Constant("ScriptFailure.swift", "longest")],
    "Each stream in `exec`": [Constant("FoldedOutput.swift", "shownBytes")],
    "Diffs per uploaded directory in `plan`": [Constant("TaskProber.swift", "mostDiffs")],
    "Texts per `result`": [Constant("StatedResult.swift", "mostTexts")],
    "Later runs that `rollback` warns about": [Constant("LaterRun.swift", "most")],
    "The run list": [Constant("RunsPage.swift", "most")] * 2,
    "A run's page": [
        Constant("FailureCards.swift", "most"),
        Constant("StepGrid.swift", "mostColumns"),
        Constant("TimelineChart.swift", "mostLanes"),
    ],
    "A step's combined log": [
        Constant("StepLogPage.swift", "mostStreams"),
        Constant("StepLogPage.swift", "mostBytes"),
        Constant("StepLogPage.swift", "mostLines"),
    ],
    "`/api/runs`": [Literal("APIRoutes.swift", "all.prefix(#)")],
    "`/api/run/ID/events`": [Literal("APIRoutes.swift", "after: after, limit: #)")],
}

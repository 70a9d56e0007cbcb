"""Checks for rows of docs/limits.md: an entry for each number in the row, from left to right.

A number that is enforced in several places has a tuple of checks. The values come from the page.
A check has a method `verify(number, fixture)`, where `fixture` gets a pytest fixture by name.
"""

import limits_commands as command
import limits_patroni as patroni
import limits_requests as request
from limits_patroni import Constant
from limits_requests import Maximum, Refusal

from reprise_patroni.access import dcs, pgbouncer
from reprise_patroni.configuration import change
from reprise_patroni.examine import logs, storage

# A number from the program's `Limits`, which LimitsPageTests compares with the page.
GENERATED = ()

CHECKS = {
    "Nesting of blocks and parts, or of JSON in an inventory": [command.nested_blocks],
    "Operators and parentheses in one expression": [command.operators],
    "An integer, or a duration in milliseconds": [(command.integer, command.duration)],
    'A script (`file "F"`, `shell from file`)': [command.script],
    "A directory of code (`shell from directory`)": [GENERATED, command.directory_entries],
    "Title rows above a table's header": [command.title_rows],
    "An input, column, `$group` or `$group_addresses` that a step reads": [command.input_value],
    "An output": [command.output],
    "An answer to `ask`": [command.answer],
    "A secret": [command.shortest_secret, GENERATED],
    "Output that `says` searches": [command.searched_output],
    "A page for `new --from`": [GENERATED, command.page_line, GENERATED, GENERATED],
    # Patroni runbooks
    "`diagnose`: reading the DCS": [Constant(dcs.TIMEOUT)],
    "`diagnose`: reading a member's WAL": [Constant(storage.SCAN_SECONDS)],
    "`diagnose`: logs": [
        (patroni.LogLines("systemd"), patroni.LogLines("docker")),
        Constant(logs.TAIL_BYTES),
    ],
    "`diagnose`: errors": [patroni.ErrorAge()],
    "`repair`: age of the diagnosis when starting, resuming or cloning a member": [
        patroni.DiagnosisAge()
    ],
    "`configure`: parameters": [Constant(change.MOST_CHANGES)],
    "PgBouncers per list": [Constant(pgbouncer.MOST_POOLERS)],
    # The page and the API
    "Request headers": [GENERATED, Refusal(request.header, size=20_000)],
    "A request body": [Maximum(request.body), Refusal(request.body)],
    "Reads per guest": [GENERATED, GENERATED, request.TooFrequent("GET")],
    "Changes per guest": [GENERATED, GENERATED, request.TooFrequent("POST")],
    "Unauthenticated requests per address": [
        GENERATED,
        GENERATED,
        request.TooFrequent("GET", is_invited=False),
    ],
    "Concurrent previews": [GENERATED, request.TooManyPreviews()],
    "A preview": [GENERATED, request.FailedPreview()],
    "Items per API page": [Maximum(request.page), Refusal(request.page)],
    "An idempotency key": [
        Maximum(request.idempotency_key),
        Refusal(request.idempotency_key, size=1000),
    ],
}

openapi: 3.0.3
info:
  title: Reprise
  version: "1"
  description: |
    Start runs, read them and decide about them. Get a token with `reprise invite NAME --token`.
    Fields are only ever added, so ignore those that you don't know. The items of lists are what the
    commands print with `--json`.
servers:
  - url: .
security:
  - token: []
paths:
  /runbooks:
    get:
      operationId: listRunbooks
      summary: The runbooks that the caller may see, with their inputs
      parameters: &paging
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/after"
      responses:
        "200":
          description: A page of `reprise list --json`
          content:
            application/json:
              schema:
                type: object
                required: [items]
                properties:
                  items: {type: array, items: {$ref: "#/components/schemas/Runbook"}}
                  next: {$ref: "#/components/schemas/Next"}
        4XX: &error {$ref: "#/components/responses/Error"}
        5XX: *error
  /plans:
    post:
      operationId: plan
      summary: Preview a run; its checks run on the hosts, and nothing changes
      requestBody: {$ref: "#/components/requestBodies/Preview"}
      responses:
        "200": {$ref: "#/components/responses/Verdicts"}
        4XX: *error
        5XX: *error
  /runs:
    get:
      operationId: listRuns
      summary: Runs, newest first. Any other parameter is refused as `invalidFilter`.
      parameters:
        - $ref: "#/components/parameters/limit"
        - {name: after, in: query, description: The `next` of the previous page, schema: {type: string}}
        - {name: runbook, in: query, description: A name from `/runbooks`, schema: {type: string}}
        - {name: environment, in: query, schema: {type: string}}
        - name: state
          in: query
          description: A run's `state`; or `open` if it has no final outcome, or `waiting` if it needs an answer or is in doubt. Starts that were `refused` or `missed` are listed only under these states.
          schema:
            type: string
            enum: [open, waiting, running, interrupted, stopped, succeeded, failed, cancelled, rolledBack, rollbackFailed, closed, refused, missed]
        - {name: person, in: query, description: Who started it, schema: {type: string}}
        - {name: host, in: query, description: One of its hosts, schema: {type: string}}
        - {name: input, in: query, description: "`NAME=VALUE`", schema: {type: string, pattern: "^[a-z][a-z0-9_]*="}}
      responses:
        "200":
          description: A page of `reprise runs --json`
          content:
            application/json:
              schema:
                type: object
                required: [items]
                properties:
                  items: {type: array, items: {$ref: "#/components/schemas/RunSummary"}}
                  next: {$ref: "#/components/schemas/Next"}
        4XX: *error
        5XX: *error
    post:
      operationId: start
      summary: Start a run
      parameters:
        - name: Idempotency-Key
          in: header
          description: A caller's key starts one run, for as long as that run is stored.
          schema: {type: string, minLength: 1, maxLength: 255}
      requestBody: {$ref: "#/components/requestBodies/Start"}
      responses:
        "200": {$ref: "#/components/responses/AlreadyStarted"}
        "201": {$ref: "#/components/responses/Started"}
        4XX: *error
        5XX: *error
  /alertmanager:
    post:
      operationId: alert
      summary: Alertmanager's webhook; starts one run each time that a group of alerts begins to fire
      description: Give inputs as further parameters, named `input.NAME`.
      parameters:
        - {name: runbook, in: query, required: true, schema: {type: string}}
        - {name: environment, in: query, schema: {$ref: "#/components/schemas/Environment"}}
        - {name: limit, in: query, schema: {$ref: "#/components/schemas/Limit"}}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [groupKey, alerts]
              properties:
                groupKey: {type: string}
                alerts:
                  type: array
                  items:
                    type: object
                    required: [status, startsAt]
                    properties:
                      status: {type: string, example: firing}
                      startsAt: {type: string}
      responses:
        "200": {$ref: "#/components/responses/AlreadyStarted"}
        "201": {$ref: "#/components/responses/Started"}
        "204": {description: No alert is firing}
        4XX: *error
        5XX: *error
  /alerts/{alert}:
    parameters:
      - {name: alert, in: path, required: true, schema: {type: string}}
    post:
      operationId: deliverAlerts
      summary: The webhook of a section `[alert NAME]`; starts one run for each host and set of inputs that the alerts name
      description: If an alert is refused, the others still start, and the answer is the first refusal.
      requestBody:
        required: true
        content:
          application/json:
            schema: {type: object, description: In the format of the section's sender}
      responses:
        "200":
          description: All of these runs were started by earlier deliveries
          content: &alertRuns
            application/json:
              schema:
                type: object
                required: [items]
                properties:
                  items: {type: array, items: {$ref: "#/components/schemas/Run"}}
        "201":
          description: At least one of these runs is new
          content: *alertRuns
        "204": {description: No alert is firing}
        4XX: *error
        5XX: *error
  /commands:
    post:
      operationId: startCommand
      summary: What `reprise --server` sends; the server runs that command line with the caller's rights
      description: |
        The same `id` again follows the command, and starts no other. A command that the caller may not run
        gets 200 too, and ends with its message and exit status. Other fields are ignored.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [id, command, arguments]
              properties:
                id: {$ref: "#/components/schemas/CommandID"}
                command: {$ref: "#/components/schemas/Argument"}
                arguments: {type: array, items: {$ref: "#/components/schemas/Argument"}}
                files: {type: object, nullable: true, additionalProperties: {type: string}, description: "The texts of the arguments `@FILE`, by path"}
                serverOption: {type: string, nullable: true, description: "The `--server` of suggested commands"}
                sudoPassword: {type: string, nullable: true, description: "For `--ask-sudo-password`"}
                zone: {type: string, nullable: true, example: Europe/Paris}
                offset: {type: integer, nullable: true, minimum: -2147483648, maximum: 2147483647, description: "Seconds ahead of UTC, if the zone is unknown"}
                terminal:
                  type: object
                  nullable: true
                  required: [terminals, width, height, variables]
                  properties:
                    terminals:
                      type: array
                      description: Those of the descriptors 0, 1 and 2 that are a terminal
                      items: {type: integer, minimum: -2147483648, maximum: 2147483647}
                    width: &cells {type: integer, minimum: 0, maximum: 65535}
                    height: *cells
                    variables: {type: object, additionalProperties: {type: string}, description: "`TERM`, `NO_COLOR` and the locale"}
      responses: &frames
        "200": {$ref: "#/components/responses/Frames"}
        4XX: *error
        5XX: *error
  /commands/{command}:
    parameters: &command
      - {name: command, in: path, required: true, description: Its `id`, schema: {type: string}}
    get:
      operationId: followCommand
      summary: More output of one of the caller's commands
      parameters:
        - name: from
          in: query
          description: The bytes of the whole frames received so far, without heartbeats. What comes before is forgotten.
          schema: {type: integer, minimum: 0, maximum: 9007199254740991, default: 0}
      responses: *frames
  /commands/{command}/input:
    parameters: *command
    post:
      operationId: sendInput
      summary: A typed line, Ctrl-D, Ctrl-C, a new size of the terminal, or that the caller needs no more output
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [kind, number]
              properties:
                kind: {type: string, enum: [line, end, interrupt, resize, present, leave]}
                number: {type: integer, description: It counts from 1. One that is not above the last is ignored.}
                prompts: {type: integer, nullable: true, description: How many prompt frames the caller had got. A line for an earlier one is ignored.}
                text: {type: string, nullable: true}
                width: &newCells {type: integer, nullable: true, minimum: 0, maximum: 65535}
                height: *newCells
      responses:
        "204": {description: The command has it}
        4XX: *error
        5XX: *error
  /schedules:
    get:
      operationId: listSchedules
      summary: The schedules that the caller may see
      parameters: *paging
      responses:
        "200":
          description: A page of `reprise schedules --json`
          content:
            application/json:
              schema:
                type: object
                required: [items]
                properties:
                  items: {type: array, items: {$ref: "#/components/schemas/Schedule"}}
                  next: {$ref: "#/components/schemas/Next"}
        4XX: *error
        5XX: *error
  /schedules/{schedule}/pause:
    parameters: &schedule
      - {name: schedule, in: path, required: true, schema: {type: string}}
    post:
      operationId: pauseSchedule
      summary: Start no more runs of a schedule, on any server
      responses: &scheduleResponses
        "200":
          description: The schedule as it is now
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Schedule"}
        4XX: *error
        5XX: *error
  /schedules/{schedule}/resume:
    parameters: *schedule
    post:
      operationId: resumeSchedule
      summary: End a schedule's pause, without making up for it
      responses: *scheduleResponses
  /runs/{run}:
    parameters: &run
      - $ref: "#/components/parameters/run"
    get:
      operationId: getRun
      summary: A run, with its revision, its questions and the decisions that are available
      responses:
        "200": {$ref: "#/components/responses/Run"}
        4XX: *error
        5XX: *error
  /runs/{run}/tasks:
    parameters: *run
    get:
      operationId: listTasks
      summary: Every task with its state, as `reprise show --json`
      parameters: *paging
      responses:
        "200":
          description: A page of tasks
          content:
            application/json:
              schema:
                type: object
                required: [items]
                properties:
                  items:
                    type: array
                    items:
                      type: object
                      required: [run, step, state]
                      properties:
                        run: {type: string}
                        step: {type: string}
                        host: {type: string}
                        delegate: {type: string}
                        batch: {type: array, items: {type: integer}}
                        state: {type: string}
                        attempts: {type: integer}
                        durationMilliseconds: {type: integer}
                        isUnchanged: {type: boolean}
                        failure: {type: string}
                  next: {$ref: "#/components/schemas/Next"}
        4XX: *error
        5XX: *error
  /runs/{run}/history:
    parameters: *run
    get:
      operationId: listHistory
      summary: Attempts and decisions in order, as `reprise history --json`
      parameters: *paging
      responses:
        "200":
          description: A page of history
          content:
            application/json:
              schema:
                type: object
                required: [items]
                properties:
                  items:
                    type: array
                    items:
                      type: object
                      required: [run, time, kind]
                      properties:
                        run: {type: string}
                        time: {type: string, format: date-time}
                        kind: {type: string}
                        step: {type: string}
                        host: {type: string}
                        delegate: {type: string}
                        state: {type: string}
                        exitStatus: {type: integer}
                        note: {type: string}
                        by: {type: string}
                        comment: {type: string}
                        check: {type: string, description: The check that has failed}
                        found: {type: array, items: {type: string}, description: The lines of its output that show why}
                        changes:
                          type: array
                          description: What a correction has replaced
                          items:
                            type: object
                            required: [name]
                            properties:
                              name: {type: string}
                              before: {type: string}
                              after: {type: string}
                  next: {$ref: "#/components/schemas/Next"}
        4XX: *error
        5XX: *error
  /runs/{run}/events:
    parameters: *run
    get:
      operationId: listEvents
      summary: The journal; to follow a run, pass the last `sequence` as `after`
      parameters: *paging
      responses:
        "200":
          description: A page of `reprise history --events --json`
          content:
            application/json:
              schema:
                type: object
                required: [items]
                properties:
                  items:
                    type: array
                    items:
                      type: object
                      required: [run, sequence, time, event]
                      properties:
                        run: {type: string}
                        sequence: {type: integer}
                        time: {type: string, format: date-time}
                        event: {type: string}
                  next: {$ref: "#/components/schemas/Next"}
        4XX: *error
        5XX: *error
  /runs/{run}/report:
    parameters: *run
    get:
      operationId: getReport
      summary: Tasks, checks, outputs, inputs and decisions, as `reprise report --format json`
      responses:
        "200":
          description: The report
          content:
            application/json:
              schema:
                type: object
                required: [run, runbook, state, tasks, outputs]
                properties:
                  run: {type: string}
                  runbook: {type: string}
                  state: {type: string}
                  tasks: {type: array, items: {type: object}}
                  outputs: {type: array, items: {type: object}}
        4XX: *error
        5XX: *error
  /runs/{run}/output:
    parameters: *run
    get:
      operationId: getOutput
      summary: What the last attempt of a task printed, byte for byte
      parameters:
        - {name: task, in: query, required: true, schema: {$ref: "#/components/schemas/Task"}}
        - name: stream
          in: query
          description: >-
            By default `error` if the task has failed or printed nothing else. `check` is what its failed checks have
            printed, in all attempts.
          schema: {type: string, enum: [output, error, check]}
        - name: attempt
          in: query
          description: Every attempt and rollback in turn, by default with both streams.
          schema: {type: string, enum: [all]}
      responses:
        "200":
          description: The bytes
          content:
            application/octet-stream:
              schema: {type: string, format: binary}
        4XX: *error
        5XX: *error
  /runs/{run}/diff:
    parameters: *run
    post:
      operationId: diff
      summary: The file changes that the run has yet to make, as `reprise diff --json`; nothing changes
      responses:
        "200": {$ref: "#/components/responses/Verdicts"}
        4XX: *error
        5XX: *error
  /runs/{run}/notes:
    parameters: *run
    post:
      operationId: addNote
      summary: Add a note to a run in any state; its revision stays the same
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [text]
              additionalProperties: false
              properties:
                text: {type: string, minLength: 1, maxLength: 1000, description: Must not be blank; is kept as one line}
      responses:
        "200": {$ref: "#/components/responses/Run"}
        4XX: *error
        5XX: *error
  /runs/{run}/answer:
    parameters: *run
    post:
      operationId: answer
      summary: Answer a question
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [seen, task, answer]
              additionalProperties: false
              properties:
                seen: {$ref: "#/components/schemas/Revision"}
                task: {$ref: "#/components/schemas/Task"}
                answer: {type: string, enum: ["yes", "no"]}
                comment: {type: string, maxLength: 1000}
                value: {type: string, description: For an `ask`}
                resume: {type: boolean, description: "After a yes to a stopped run, true resumes it now, and false keeps the server from continuing it"}
                original: {$ref: "#/components/schemas/Original"}
      responses: &decided
        "200": {$ref: "#/components/responses/Run"}
        "202": {$ref: "#/components/responses/Pending"}
        4XX: *error
        5XX: *error
  /runs/{run}/stop:
    parameters: *run
    post:
      operationId: stop
      summary: Start nothing new; running actions continue on their hosts
      requestBody: {$ref: "#/components/requestBodies/Seen"}
      responses: *decided
  /runs/{run}/cancel:
    parameters: *run
    post:
      operationId: cancel
      summary: Terminate the running actions; the run can still be resumed or rolled back
      requestBody: {$ref: "#/components/requestBodies/Seen"}
      responses: *decided
  /runs/{run}/close:
    parameters: *run
    post:
      operationId: close
      summary: End the run permanently and release its locks
      requestBody: {$ref: "#/components/requestBodies/Seen"}
      responses: *decided
  /runs/{run}/resume:
    parameters: *run
    post:
      operationId: resume
      summary: Continue the run, and retry what has failed
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [seen]
              additionalProperties: false
              properties:
                seen: {$ref: "#/components/schemas/Revision"}
                override:
                  type: array
                  minItems: 1
                  description: As `reprise resume --override`; needs the role `force`
                  items:
                    enum: [lasting-check, moved-role, missed-step, reinstalled-host, replaced-host, rollback-lock, lost-copy, skipped-guard, short-list, later-runs, overlap, temporary-change, window, freeze]
                secrets: {$ref: "#/components/schemas/Secrets"}
                allHosts: {type: boolean, description: Drop the `--limit` of the last resume}
                original: {$ref: "#/components/schemas/Original"}
                without: {$ref: "#/components/schemas/Without"}
      responses: *decided
  /runs/{run}/rollback:
    parameters: *run
    get:
      operationId: previewRollback
      summary: What a rollback would and would not undo
      parameters:
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/after"
        - {name: pastPointOfNoReturn, in: query, schema: {type: boolean}}
      responses:
        "200": {$ref: "#/components/responses/Verdicts"}
        4XX: *error
        5XX: *error
    post:
      operationId: rollback
      summary: Undo the run
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [seen]
              additionalProperties: false
              properties:
                seen: {$ref: "#/components/schemas/Revision"}
                pastPointOfNoReturn: {type: boolean}
                override:
                  type: array
                  minItems: 1
                  description: As `reprise rollback --override`; needs the role `force`
                  items:
                    enum: [reinstalled-host, rollback-lock, lost-copy, later-runs, overlap, temporary-change]
                secrets: {$ref: "#/components/schemas/Secrets"}
                without: {$ref: "#/components/schemas/Without"}
      responses: *decided
  /runs/{run}/accept:
    parameters: *run
    post:
      operationId: accept
      summary: Accept a task in doubt as done, and resume
      requestBody: {$ref: "#/components/requestBodies/SeenTask"}
      responses: *decided
  /runs/{run}/rerun:
    parameters: *run
    post:
      operationId: rerun
      summary: Start a task in doubt again, or the action of a failed one, and resume
      requestBody: {$ref: "#/components/requestBodies/SeenTask"}
      responses: *decided
  /runs/{run}/skip-rollback:
    parameters: *run
    post:
      operationId: skipRollback
      summary: Leave the change of a task whose rollback is stuck, and resume
      requestBody: {$ref: "#/components/requestBodies/SeenTask"}
      responses: *decided
  /runs/{run}/rewind:
    parameters: *run
    post:
      operationId: rewind
      summary: Undo a stopped run back to a step, and go forward again
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [seen, task]
              additionalProperties: false
              properties:
                seen: {$ref: "#/components/schemas/Revision"}
                task: {$ref: "#/components/schemas/Task"}
                repeatIrreversible: {type: boolean, description: "Run the `no rollback` steps in the way again. Without it, such a step refuses the rewind."}
                original: {$ref: "#/components/schemas/Original"}
                override: {type: array, minItems: 1, items: {enum: [later-runs, overlap, temporary-change, window, freeze]}}
                secrets: {$ref: "#/components/schemas/Secrets"}
      responses: *decided
  /runs/{run}/continue:
    parameters: *run
    post:
      operationId: continueWithout
      summary: Let a running run continue without hosts that do not answer
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [seen, without]
              additionalProperties: false
              properties:
                seen: {$ref: "#/components/schemas/Revision"}
                without: {$ref: "#/components/schemas/Without"}
      responses: *decided
components:
  securitySchemes:
    token: {type: http, scheme: bearer}
  parameters:
    run: {name: run, in: path, required: true, description: The whole id, schema: {type: string}}
    limit: {name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 1000, default: 100}}
    after:
      name: after
      in: query
      description: The `next` of the previous page
      schema: {type: integer, minimum: 0, maximum: 2147483647}
  requestBodies:
    Preview:
      required: true
      content:
        application/json:
          schema:
            type: object
            required: [runbook]
            additionalProperties: false
            properties:
              runbook: &runbook {type: string, description: A name from `/runbooks`}
              inputs: &inputs
                type: object
                additionalProperties:
                  anyOf: [{type: string}, {type: number}, {type: boolean}]
              limit: {$ref: "#/components/schemas/Limit"}
              only: {$ref: "#/components/schemas/Steps"}
              skip: {$ref: "#/components/schemas/Steps"}
              startAt: {type: string, description: The first step or phase to run}
              override: {$ref: "#/components/schemas/StartOverride"}
              environment: {$ref: "#/components/schemas/Environment"}
              secrets: {$ref: "#/components/schemas/Secrets"}
    Start:
      required: true
      content:
        application/json:
          schema:
            type: object
            required: [runbook]
            additionalProperties: false
            properties:
              runbook: *runbook
              inputs: *inputs
              limit: {$ref: "#/components/schemas/Limit"}
              only: {$ref: "#/components/schemas/Steps"}
              skip: {$ref: "#/components/schemas/Steps"}
              startAt: {type: string, description: The first step or phase to run}
              override: {$ref: "#/components/schemas/StartOverride"}
              environment: {$ref: "#/components/schemas/Environment"}
              secrets: {$ref: "#/components/schemas/Secrets"}
              digest: {$ref: "#/components/schemas/Digest"}
              reason: {type: string, maxLength: 1000, description: Why the run is started}
              at:
                type: string
                description: Start it later, at a time with its offset, or in the environment's next `window`
                anyOf: [{enum: [window]}, {format: date-time}]
    Seen:
      required: true
      content:
        application/json:
          schema:
            type: object
            required: [seen]
            additionalProperties: false
            properties:
              seen: {$ref: "#/components/schemas/Revision"}
    SeenTask:
      required: true
      content:
        application/json:
          schema:
            type: object
            required: [seen, task]
            additionalProperties: false
            properties:
              override: {type: array, minItems: 1, items: {enum: [later-runs, overlap, temporary-change, window, freeze]}}
              secrets: {$ref: "#/components/schemas/Secrets"}
              seen: {$ref: "#/components/schemas/Revision"}
              task: {$ref: "#/components/schemas/Task"}
              original: {$ref: "#/components/schemas/Original"}
  responses:
    Run:
      description: The run as it is now
      content: &runContent
        application/json:
          schema: {$ref: "#/components/schemas/Run"}
    Pending: {description: The run's process has not responded within 10 seconds; it may still act, content: *runContent}
    Started: {description: The new run, content: *runContent}
    AlreadyStarted: {description: The run that this key has started before, content: *runContent}
    Verdicts:
      description: A verdict for each task, as `--json` prints them
      content:
        application/json:
          schema:
            type: object
            required: [items]
            properties:
              items:
                type: array
                items:
                  type: object
                  required: [verdict]
                  properties:
                    step: {type: string}
                    host: {type: string}
                    delegate: {type: string}
                    verdict: {type: string}
              digest: {$ref: "#/components/schemas/Digest"}
              warning: {type: string, description: What the runbook's last run has left half done}
              next: {$ref: "#/components/schemas/Next"}
    Frames:
      description: |
        Frames of one byte for the kind, two for the length (high byte first), and that many bytes. The kinds are
        0 heartbeat, 1 standard output, 2 standard error, 3 prompt, 4 hide typing, 5 show typing, 6 exit status,
        and 7 a roll call, which the input `present` answers.
        The response may end anywhere, and does after a minute: ask for the rest until you have the exit status.
      content:
        application/octet-stream:
          schema: {type: string, format: binary}
    Error:
      description: |
        400 `invalidRequest`, `invalidFilter`; 401 `unauthorized`; 403 `forbidden`, `notApprover`; 404 `notFound`;
        409 `stale`, `notAvailable`, `notAsked`, `invalidValue`, `invalidInput`, `invalidRunbook`, `keyReused`,
        `lockHeld`, `blackout`, `collision`, `edited`, `laterRuns`, `newerVersion`, `notStarted`; 413 `tooLarge`; 429 `tooManyRequests`, with `Retry-After`; 500 `internal`; 503 `unavailable`.
      content:
        application/json:
          schema:
            type: object
            required: [error, message]
            properties:
              error: {type: string}
              message: {type: string}
  schemas:
    CommandID: {type: string, pattern: "^[0-9A-Za-z-]{16,64}$", description: A random word}
    Argument: {type: string, pattern: "^[^\\x00]*$"}
    Next: {type: string, description: Pass it as `after`. The last page has none.}
    Limit: {type: string, minLength: 1, description: "Hosts, groups or patterns, separated by commas"}
    Steps: {type: array, minItems: 1, items: {type: string}, description: Names or paths of steps and phases}
    Task: {type: string, description: "`STEP`, `STEP@HOST` or `STEP@HOST#BATCH`"}
    Original:
      type: boolean
      description: Go on with the version that the run has stored. Without it, an edit of the run's files gets 409 `edited`.
    Without:
      type: array
      minItems: 1
      items: {type: string}
      description: Hosts of the run to leave behind, as with `--without`. The run never contacts them again.
    Environment: {type: string, description: "One of the runbook's `environments`"}
    Secrets:
      type: object
      description: The values of `from prompt` secrets. They are never stored, so a resume needs them again.
      additionalProperties:
        anyOf: [{type: string}, {type: number}, {type: boolean}]
    StartOverride:
      type: array
      minItems: 1
      items: {enum: [skipped-guard, short-list, overlap, temporary-change, window, freeze]}
      description: As `reprise run --override`; needs the role `force`
    Digest:
      type: string
      pattern: "^[0-9a-f]{32}$"
      description: |
        From `/plans`: identifies the runbook, inputs and hosts that were previewed. A start with a digest is refused
        as `stale` if any of them differs.
    Revision:
      type: string
      description: |
        Identifies the state that the caller saw; opaque. A decision is refused as `stale` if the run has stopped or
        been resumed since, or if what it decides about has changed: the question, the changing actions that a cancel
        would kill, or the `overridden by` files of a rollback.
    Runbook:
      type: object
      required: [runbook, mistakes, inputs]
      properties:
        runbook: {type: string}
        title: {type: string}
        documentation: {type: string}
        mistakes: {type: integer}
        environments: {type: array, items: {type: string}, description: Those in which it is offered to the caller}
        inputs:
          type: array
          items:
            type: object
            required: [name, type]
            properties:
              name: {type: string}
              type: {type: string}
              default: {type: string}
              documentation: {type: string}
              choices: {type: array, items: {type: string}}
              pattern: {type: string}
              least: {type: string}
              most: {type: string}
              access: {type: string, enum: [restricted, reserved]}
    Schedule:
      type: object
      required: [schedule, runbook, cron, timeZone]
      properties:
        schedule: {type: string}
        runbook: {type: string}
        environment: {type: string}
        cron: {type: string}
        timeZone: {type: string}
        next: {type: string, format: date-time, description: Absent while it is paused}
        pausedBy: {type: string}
        heldBy: {type: string, description: The run that keeps the next one from starting}
        reason: {type: string, description: Why that run holds it}
        lastRun: {$ref: "#/components/schemas/RunSummary"}
    RunSummary:
      type: object
      required: [run, runbook, state, started, last, by, hosts, isResumable]
      properties:
        run: {type: string}
        runbook: {type: string}
        title: {type: string}
        state:
          type: string
          enum: [running, interrupted, stopped, succeeded, failed, cancelled, rolledBack, rollbackFailed, closed, refused, missed]
        reason: {type: string}
        startsAt: {type: string, format: date-time, description: "For a run that is queued with `at`"}
        started: {type: string, format: date-time}
        last: {type: string, format: date-time}
        by: {type: string}
        hosts: {type: integer}
        isResumable: {type: boolean}
        listedName: {type: string}
        environment: {type: string}
        isWaiting: {type: boolean}
        isRollingBack: {type: boolean}
        isPartlyRolledBack: {type: boolean}
        needsNewerVersion: {type: boolean, description: "A later release has written it, and this server leaves it alone"}
        copiedTo: {type: string, description: The state to which the run was copied after it had ended}
        without: {$ref: "#/components/schemas/Without"}
    Run:
      allOf:
        - $ref: "#/components/schemas/RunSummary"
        - type: object
          required: [listedName, revision, questions, doubts, failures, notUndoneYet, notAppliedYet, leftHalfDone, decisions, leftBehind]
          properties:
            listedName: {type: string, description: The runbook's name in `/runbooks`}
            revision: {$ref: "#/components/schemas/Revision"}
            warning: {type: string, description: "For a new run: what the one before has left half done"}
            commit: {type: string, description: The git commit of the runbook in effect}
            modified: {type: boolean, description: Its files differ from that commit}
            startReason: {type: string, description: Why it was started}
            notes:
              type: array
              items:
                type: object
                required: [time, by, text]
                properties:
                  time: {type: string, format: date-time}
                  by: {type: string}
                  text: {type: string}
            questions:
              type: array
              description: For a run with `startsAt`, those that can be answered beforehand
              items:
                type: object
                required: [task, text, type, mayAnswer]
                properties:
                  task: {$ref: "#/components/schemas/Task"}
                  text: {type: string}
                  mark: {type: string, description: "One answer covers all with this mark; also for `reprise approve --seen`"}
                  type: {type: string, description: "`confirm`, or the type of the value that is asked for"}
                  mayAnswer: {type: boolean}
                  deadline: {type: string, format: date-time, description: "With a `timeout`: when it stops accepting answers"}
            awaitedHosts:
              type: array
              description: The hosts that a running run needs, and that do not answer
              items:
                type: object
                required: [reason, since, deadline]
                properties:
                  host: {type: string}
                  reason: {type: string}
                  since: {type: string, format: date-time}
                  deadline: {type: string, format: date-time, description: When the run expects to give the host up}
            waitingChecks:
              type: array
              description: Up to 100 checks of a running run that do not hold yet, with what their last try got
              items:
                type: object
                required: [task, check, isRollback, exitStatus, isInconclusive, deadline]
                properties:
                  task: {$ref: "#/components/schemas/Task"}
                  check: {type: string}
                  isRollback: {type: boolean}
                  exitStatus: {type: integer}
                  isInconclusive: {type: boolean}
                  found: {type: string}
                  remedy: {type: string}
                  deadline: {type: string, format: date-time}
            proposal:
              type: object
              description: What a yes approves, while a question is open
              required: [inputs, hosts, skippedSteps, files, edits, authors]
              properties:
                inputs: {type: object, additionalProperties: {type: string}, description: Credentials are masked}
                hosts: &names {type: array, items: {type: string}}
                skippedSteps: *names
                files:
                  type: array
                  description: The local files that are still to be uploaded
                  items:
                    type: object
                    required: [path]
                    properties:
                      path: {type: string}
                      sha256: {type: string, description: Omitted if the file does not exist yet}
                edits: {type: array, items: {type: string}, description: "What has changed since the start, and who did it"}
                authors: {type: array, items: {type: string}, description: Those who can't answer a question `by another`}
            skippedByLimit: {type: array, items: {type: string}, description: The steps that the limit leaves without hosts}
            notSelected: {type: array, items: {type: string}, description: "The steps that `only`, `skip` and `startAt` leave out"}
            doubts:
              type: array
              items:
                type: object
                required: [task, reason]
                properties:
                  task: {$ref: "#/components/schemas/Task"}
                  reason: {type: string}
            failures:
              type: array
              description: The first 100, in the order of the steps
              items:
                type: object
                required: [task, reason, isRollback]
                properties:
                  task: {$ref: "#/components/schemas/Task"}
                  reason: {type: string}
                  isRollback: {type: boolean, description: "Its rollback failed, not the step"}
                  remedy: {type: string, description: The `else` text of the check}
            result:
              type: object
              description: The runbook's own result, once the run has ended or stopped
              required: [text, isOutdated]
              properties:
                text: {type: string}
                isOutdated: {type: boolean, description: The run has changed something since}
            notUndoneYet:
              type: array
              description: Steps with `rollback at end` that are in effect while the run is stopped or waits for a person
              items: {$ref: "#/components/schemas/Task"}
            notAppliedYet:
              type: array
              description: Likewise, the `apply` steps whose files have changed
              items: {$ref: "#/components/schemas/Task"}
            fromBeforeCorrection:
              type: array
              description: Tasks and skipped steps that a successful run has kept from before a correction
              items: {$ref: "#/components/schemas/Task"}
            undoneAcrossVersions:
              type: array
              description: Tasks whose rollback has applied a correction to changes kept from before it
              items: {$ref: "#/components/schemas/Task"}
            rollouts:
              type: array
              description: Each outermost `rolling` or `for` that has begun and is not finished
              items:
                type: object
                required: [of, total, done, notReached]
                properties:
                  of: {type: string, enum: [hosts, items]}
                  total: {type: integer}
                  done: {type: integer}
                  notReached: {type: array, items: {type: string}}
            leftHalfDone:
              type: array
              description: Tasks of a successful run that were skipped or removed after their action had run without success
              items: {$ref: "#/components/schemas/Task"}
            decisions:
              type: array
              description: To make one, post its other fields and `seen` to `/runs/{run}/{decision}`.
              items:
                type: object
                required: [decision]
                properties:
                  decision:
                    type: string
                    enum: [stop, cancel, resume, rollback, close, accept, rerun, skip-rollback, continue]
                  task: {$ref: "#/components/schemas/Task"}
                  override: {type: array, items: {type: string}, description: The safeguards in the way}
                  allHosts: {type: boolean}
                  pastPointOfNoReturn: {type: boolean}
                  without: {$ref: "#/components/schemas/Without"}
            leftBehind:
              type: array
              description: The hosts that the run continues without
              items:
                type: object
                required: [host, by, unknown, changed, notRun, keepsLock]
                properties:
                  host: {type: string}
                  by: {type: string}
                  unknown: &tasks {type: array, items: {$ref: "#/components/schemas/Task"}}
                  changed: *tasks
                  failed: *tasks
                  notRun: *tasks
                  keepsLock: {type: boolean}

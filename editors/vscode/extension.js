// Speaks with `reprise lsp`, which knows the language. Plain, so that there is nothing to build and no package
// to fetch.
const { spawn } = require("child_process");
const vscode = require("vscode");

const language = "runbook";

/** One `reprise lsp` and the questions that wait for its answers. */
class Server {
  constructor(program, told) {
    this.waiting = new Map();
    this.last = 0;
    this.received = Buffer.alloc(0);
    this.told = told;
    this.process = spawn(program, ["lsp"], { stdio: ["pipe", "pipe", "ignore"] });
    this.process.stdout.on("data", (bytes) => this.take(bytes));
    this.process.stdin.on("error", () => {});
    this.process.on("error", (error) => {
      vscode.window.showErrorMessage(
        `reprise can't be started: ${error.message}. The setting runbook.program says where it is.`);
    });
    this.process.on("close", () => {
      this.hasEnded = true;
      for (const { reject } of this.waiting.values()) reject(new Error("reprise lsp has ended"));
      this.waiting.clear();
    });
  }

  take(bytes) {
    this.received = Buffer.concat([this.received, bytes]);
    for (;;) {
      const end = this.received.indexOf("\r\n\r\n");
      if (end < 0) return;
      const length = Number(/Content-Length: (\d+)/i.exec(this.received.toString("utf8", 0, end))[1]);
      if (this.received.length < end + 4 + length) return;
      const message = JSON.parse(this.received.toString("utf8", end + 4, end + 4 + length));
      this.received = this.received.subarray(end + 4 + length);
      const question = this.waiting.get(message.id);
      if (message.method) this.told(message.method, message.params);
      else if (question) {
        this.waiting.delete(message.id);
        if (message.error) question.reject(new Error(message.error.message));
        else question.resolve(message.result);
      }
    }
  }

  write(message) {
    if (this.hasEnded) return;
    const bytes = Buffer.from(JSON.stringify({ jsonrpc: "2.0", ...message }));
    this.process.stdin.write(`Content-Length: ${bytes.length}\r\n\r\n`);
    this.process.stdin.write(bytes);
  }

  tell(method, params) {
    this.write({ method, params });
  }

  ask(method, params) {
    if (this.hasEnded) return Promise.reject(new Error("reprise lsp has ended"));
    const id = ++this.last;
    this.write({ id, method, params });
    return new Promise((resolve, reject) => this.waiting.set(id, { resolve, reject }));
  }
}

const range = ({ start, end }) =>
  new vscode.Range(start.line, start.character, end.line, end.character);
const location = ({ uri, range: found }) => new vscode.Location(vscode.Uri.parse(uri), range(found));
const edit = ({ range: changed, newText }) => new vscode.TextEdit(range(changed), newText);

function showMessage({ type, message }) {
  if (type === 1) vscode.window.showErrorMessage(message);
  else if (type === 2) vscode.window.showWarningMessage(message);
  else vscode.window.showInformationMessage(message);
}

async function activate(context) {
  const found = vscode.languages.createDiagnosticCollection(language);
  const program = vscode.workspace.getConfiguration("runbook").get("program");
  const server = new Server(program, (method, params) => {
    if (method === "window/showMessage") showMessage(params);
    if (method !== "textDocument/publishDiagnostics") return;
    found.set(vscode.Uri.parse(params.uri), params.diagnostics.map((mistake) => {
      const shown = new vscode.Diagnostic(
        range(mistake.range), mistake.message, mistake.severity - 1);
      shown.code = mistake.code;
      shown.source = mistake.source;
      shown.relatedInformation = mistake.relatedInformation.map(
        (note) => new vscode.DiagnosticRelatedInformation(location(note.location), note.message));
      return shown;
    }));
  });
  context.subscriptions.push(found, { dispose: () => server.process.kill() });

  const about = (document) => ({ textDocument: { uri: document.uri.toString() } });
  const at = (document, position) => ({
    ...about(document), position: { line: position.line, character: position.character },
  });
  const isOurs = (document) => document.languageId === language && document.uri.scheme === "file";
  const open = (document) => {
    if (!isOurs(document)) return;
    server.tell("textDocument/didOpen", {
      textDocument: {
        uri: document.uri.toString(), languageId: language, version: document.version,
        text: document.getText(),
      },
    });
  };
  await server.ask("initialize", { processId: process.pid, rootUri: null, capabilities: {} });
  server.tell("initialized", {});
  vscode.workspace.textDocuments.forEach(open);

  const { workspace, languages } = vscode;
  context.subscriptions.push(
    workspace.onDidOpenTextDocument(open),
    workspace.onDidChangeTextDocument(({ document }) => {
      if (!isOurs(document)) return;
      server.tell("textDocument/didChange", {
        textDocument: { uri: document.uri.toString(), version: document.version },
        contentChanges: [{ text: document.getText() }],
      });
    }),
    workspace.onDidSaveTextDocument((document) => {
      if (isOurs(document)) server.tell("textDocument/didSave", about(document));
    }),
    workspace.onDidCloseTextDocument((document) => {
      if (isOurs(document)) server.tell("textDocument/didClose", about(document));
    }),
    languages.registerCompletionItemProvider(language, {
      async provideCompletionItems(document, position) {
        const items = await server.ask("textDocument/completion", at(document, position));
        return items.map((item) => {
          const shown = new vscode.CompletionItem(item.label, item.kind - 1);
          shown.detail = item.detail;
          shown.documentation = item.documentation;
          shown.range = range(item.textEdit.range);
          shown.insertText = item.textEdit.newText;
          return shown;
        });
      },
    }, "$", "{"),
    languages.registerHoverProvider(language, {
      async provideHover(document, position) {
        const hover = await server.ask("textDocument/hover", at(document, position));
        return hover && new vscode.Hover(
          new vscode.MarkdownString(hover.contents.value), range(hover.range));
      },
    }),
    languages.registerDefinitionProvider(language, {
      async provideDefinition(document, position) {
        const places = await server.ask("textDocument/definition", at(document, position));
        return [places ?? []].flat().map(location);
      },
    }),
    languages.registerReferenceProvider(language, {
      async provideReferences(document, position) {
        return (await server.ask("textDocument/references", at(document, position))).map(location);
      },
    }),
    languages.registerRenameProvider(language, {
      async prepareRename(document, position) {
        return range(await server.ask("textDocument/prepareRename", at(document, position)));
      },
      async provideRenameEdits(document, position, newName) {
        const { changes } = await server.ask(
          "textDocument/rename", { ...at(document, position), newName });
        const all = new vscode.WorkspaceEdit();
        for (const [uri, edits] of Object.entries(changes)) {
          all.set(vscode.Uri.parse(uri), edits.map(edit));
        }
        return all;
      },
    }),
    languages.registerDocumentFormattingEditProvider(language, {
      async provideDocumentFormattingEdits(document) {
        return (await server.ask("textDocument/formatting", about(document))).map(edit);
      },
    }),
  );
}

module.exports = { activate };

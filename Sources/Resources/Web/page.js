"use strict";
// The page works without this script. It adds live updates, running timers and copy buttons.
(() => {
  const page = document.body.dataset;
  let ahead = Number(page.now) - Date.now();

  // The server renders times in the zone that this cookie names. A page that came without it is loaded again, once.
  const zone = `reprise-zone=${Intl.DateTimeFormat().resolvedOptions().timeZone}`;
  const knowsZone = () => document.cookie.split("; ").includes(zone);
  if (!knowsZone()) {
    document.cookie = `${zone}; Path=${page.root.replace(/(.)\/$/, "$1")}; Max-Age=31536000; SameSite=Lax`;
    const isElsewhere = Number(page.offset) !== -new Date(Number(page.now)).getTimezoneOffset();
    if (isElsewhere && knowsZone() && document.querySelector("#list, #now")) location.reload();
  }

  const two = number => String(number).padStart(2, "0");
  const elapsed = seconds =>
    seconds < 100 ? `${seconds}s`
    : seconds < 3600 ? `${Math.floor(seconds / 60)}m ${two(seconds % 60)}s`
    : seconds < 86400 ? `${Math.floor(seconds / 3600)}h ${two(Math.floor(seconds / 60) % 60)}m`
    : `${Math.floor(seconds / 86400)}d ${Math.floor(seconds / 3600) % 24}h`;
  const clock = seconds => {
    const hours = Math.floor(seconds / 3600), minutes = Math.floor(seconds / 60) % 60;
    return (hours ? `${hours}:${two(minutes)}` : minutes) + ":" + two(seconds % 60);
  };
  const tick = () => {
    for (const time of document.querySelectorAll("time[data-since], time[data-until]")) {
      const { since = Date.now() + ahead, until = Date.now() + ahead } = time.dataset;
      const seconds = Math.max(0, Math.floor((until - since) / 1000));
      const text = (time.className === "clock" ? clock : elapsed)(seconds);
      if (time.textContent !== text) time.textContent = text;
    }
  };

  // Patches `old` to match `next`. Unchanged nodes stay, so focus, selection and screen readers are
  // undisturbed.
  const change = (old, next) => {
    // The output in a step of the graph is fetched separately.
    if (old.dataset?.log && old.dataset.log === next.dataset.log) return;
    // A section that the user has opened or closed stays that way.
    const isTheirs = name => name === "open" && old.wasClicked;
    for (const { name } of [...old.attributes])
      if (!next.hasAttribute(name) && !isTheirs(name)) old.removeAttribute(name);
    for (const { name, value } of next.attributes)
      if (old.getAttribute(name) !== value && !isTheirs(name)) old.setAttribute(name, value);
    // Elements with a key keep their identity, so a typed comment stays with its own question.
    const key = node => node.dataset?.key;
    const keys = new Set([...next.childNodes].map(key));
    for (const node of [...old.childNodes]) if (key(node) !== undefined && !keys.has(key(node))) node.remove();
    let known = old.firstChild;
    for (const node of [...next.childNodes]) {
      if (known?.nodeName !== node.nodeName || key(known) !== key(node)) {
        old.insertBefore(node, known);
        continue;
      }
      if (node.nodeType === Node.ELEMENT_NODE) change(known, node);
      else if (known.data !== node.data) known.data = node.data;
      known = known.nextSibling;
    }
    while (known) {
      const obsolete = known;
      known = known.nextSibling;
      obsolete.remove();
    }
  };

  // A button that has just appeared, moved or changed its meaning is dimmed, and ignores clicks
  // for a second: they were aimed at whatever was there before.
  const hold = button => {
    button.heldUntil = performance.now() + 1000;
    button.animate({ opacity: [0.35, 0.35] }, 1000);
  };
  const isHeld = button => performance.now() < button.heldUntil;
  let fading;
  const tellIgnored = () => {
    const notice = document.getElementById("ignored");
    notice.textContent = page.ignored;
    clearTimeout(fading);
    fading = setTimeout(() => { notice.textContent = ""; }, 8000);
  };
  document.addEventListener("click", event => {
    const button = event.target.closest(".decide");
    if (!button || !isHeld(button)) return;
    event.preventDefault();
    tellIgnored();
  });
  // A button that moves or goes away while it is pressed gets no click at all.
  let pressed;
  document.addEventListener("pointerdown", event => { pressed = event.target.closest(".decide"); });
  document.addEventListener("pointerup", () => {
    if (pressed && (!pressed.isConnected || isHeld(pressed))) tellIgnored();
  });
  const buttons = () => new Map([...document.querySelectorAll(".decide")].map(button => [button, {
    top: button.getBoundingClientRect().top,
    meaning: `${button.textContent} ${button.form?.elements.seen.value}`,
  }]));
  const guarded = update => {
    const before = buttons();
    update();
    for (const [button, { top, meaning }] of buttons()) {
      const old = before.get(button);
      if (old?.meaning !== meaning || Math.abs(old.top - top) > 8) hold(button);
    }
  };
  const fill = (id, markup) => {
    const old = document.getElementById(id), next = old.cloneNode(false);
    next.innerHTML = markup;
    change(old, next);
  };
  const settle = () => {
    tick();
    for (const button of document.querySelectorAll(".copy[hidden]")) button.hidden = false;
    const title = document.querySelector("[data-title]")?.dataset.title;
    if (title) document.title = `${title} · ${page.name}`;
  };

  document.addEventListener("click", event => {
    const part = event.target.closest("summary")?.parentNode;
    if (part) part.wasClicked = true;
    const button = event.target.closest(".copy");
    if (!button) return;
    const code = button.previousElementSibling;
    const done = () => { button.textContent = "✓"; };
    const select = () => getSelection().selectAllChildren(code);
    if (navigator.clipboard) navigator.clipboard.writeText(code.textContent).then(done, select);
    else select();
  });

  // A comment survives a refused answer, which loads the page again.
  const drafts = () => document.querySelectorAll(".question textarea");
  const draftKey = field => `${location.pathname} ${field.closest(".question").dataset.key}`;
  for (const field of drafts()) {
    if (location.search.includes("note=")) field.value = sessionStorage.getItem(draftKey(field)) ?? "";
    sessionStorage.removeItem(draftKey(field));
  }
  document.addEventListener("submit", () => {
    for (const field of drafts()) sessionStorage.setItem(draftKey(field), field.value);
  });
  // The second half of a double click must not confirm.
  document.querySelectorAll(".confirmation .decide").forEach(hold);

  const link = document.getElementById("link");
  const say = text => { if (link.textContent !== text) link.textContent = text; };
  let asOf = page.asof;
  // After this much silence the server counts as lost: a dead connection may never close by itself.
  const patience = 15000;

  // Live updates of a run. Each message has the changed parts and the last event that they reflect.
  let stream, again, heard = 0, last = page.event;
  const hear = event => {
    heard = Date.now();
    const message = JSON.parse(event.data);
    ahead = message.now - heard;
    asOf = message.asOf;
    if (event.lastEventId) last = event.lastEventId;
    guarded(() => {
      say("");
      for (const [id, markup] of Object.entries(message.parts ?? {})) fill(id, markup);
      settle();
    });
  };
  const leave = () => { stream?.close(); stream = undefined; clearTimeout(again); };
  const lose = () => {
    leave();
    say(page.lost.replace("%", asOf));
    again = setTimeout(watch, 2000);
  };
  const watch = () => {
    leave();
    heard = Date.now();
    const address = new URL(page.stream, location);
    address.searchParams.set("after", last);
    stream = new EventSource(address);
    stream.onmessage = hear;
    stream.onerror = lose;
  };

  const load = async address => {
    const answer = await fetch(address, { cache: "no-store", signal: AbortSignal.timeout(patience) });
    if (!answer.ok) throw answer.status;
    return new DOMParser().parseFromString(await answer.text(), "text/html");
  };
  // Polls a page, one request at a time: overlapping requests would append the same output twice.
  let isAsking = false;
  const ask = async (address, take) => {
    if (isAsking) return;
    isAsking = true;
    try {
      const next = await load(address);
      asOf = next.body.dataset.asof;
      take(next);
      say("");
    } catch { say(page.lost.replace("%", asOf)); }
    isAsking = false;
    settle();
  };
  const reload = next => change(document.getElementById("list"), next.getElementById("list"));

  const showsEnd = box => box.scrollHeight - box.scrollTop - box.clientHeight < 40;

  // An open step of the graph shows its output. That is fetched again while the step runs, and when it has changed.
  const print = async box => {
    const step = box.parentNode, seen = step.className + step.firstChild.textContent;
    if (!step.open || box.isLoading || (box.seen === seen && !step.matches(".running"))) return;
    box.isLoading = true;
    try {
      const next = (await load(box.dataset.log)).getElementById("printed"), old = box.firstChild;
      const isKept = old?.nodeName === next.nodeName, isFollowing = step.matches(".running") && (!isKept || showsEnd(old));
      if (isKept) change(old, next);
      else box.replaceChildren(next);
      if (isFollowing) box.firstChild.scrollTop = box.firstChild.scrollHeight;
      box.seen = seen;
    } catch { say(page.lost.replace("%", asOf)); }
    box.isLoading = false;
  };
  const printAll = () => document.querySelectorAll("[open] > [data-log]").forEach(print);
  document.addEventListener("toggle", printAll, true);

  // Follows an action's output or the run's log, fetching only the new part.
  const output = document.getElementById("output");
  // A log that stays open for hours forgets its beginning, to which a link leads.
  const forget = () => {
    const earlier = document.getElementById("earlier");
    if (!earlier) return;
    let size = output.textContent.length;
    while (output.childElementCount > 3000 || size > 2e6) {
      size -= output.firstChild.textContent.length;
      output.firstChild.remove();
      earlier.hidden = false;
      earlier.lastElementChild.search =
        earlier.lastElementChild.search.replace(/before=\d+/, `before=${output.firstChild?.dataset.entry ?? 0}`);
    }
  };
  const follow = next => {
    const isAtEnd = showsEnd(output);
    const more = next.getElementById("output");
    for (const line of output.querySelectorAll("[data-unfinished]")) line.remove();
    output.append(...more.childNodes);
    if (isAtEnd) forget();
    if (more.dataset.more) output.dataset.more = more.dataset.more;
    else delete output.dataset.more;
    if (isAtEnd) output.scrollTop = output.scrollHeight;
    // Also update the task's state, its checks and its streams.
    for (const part of ["#task", "#checks", "#streams"])
      if (next.querySelector(part)) change(document.querySelector(part), next.querySelector(part));
  };

  let turn = 0;
  setInterval(() => {
    if (document.hidden) return;
    tick();
    turn += 1;
    if (page.stream && stream && Date.now() - heard > patience) lose();
    if (document.getElementById("list") && turn % 5 === 0) ask(location.href, reload);
    if (turn % 2 === 0) printAll();
    if (output?.dataset.more) ask(output.dataset.more, follow);
  }, 1000);
  if (page.stream) {
    // A browser allows six connections per server, so a hidden page closes its stream.
    document.addEventListener("visibilitychange", () => document.hidden ? leave() : watch());
    if (!document.hidden) watch();
  }
  // A long graph opens at the step that matters now.
  document.querySelector(".node:is(.failed, .inDoubt, .waiting, .running)")?.scrollIntoView({ block: "nearest" });
  const match = document.querySelector("pre#output mark");
  if (match) match.scrollIntoView({ block: "center" });
  else if (output && !new URLSearchParams(location.search).has("from")) output.scrollTop = output.scrollHeight;
  settle();
})();

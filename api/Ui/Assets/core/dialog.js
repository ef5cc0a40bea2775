// Questions, messages and the command that does the same.
import { asCurl, writes } from './api.js';
import { html, render } from './html.js';
import { explanation } from './router.js';

/** Shows a dialog until it is closed. `content` gets a function that closes it with a result. */
export function show(title, content, { isWide = false } = {}) {
  return new Promise(done => {
    const dialog = document.createElement('dialog');
    dialog.className = isWide ? 'wide' : '';
    dialog.setAttribute('aria-label', title);
    const close = result => { dialog.close(); dialog.remove(); done(result); };
    const draw = () => render(html`<form method="dialog" @submit=${event => event.preventDefault()}><h2>${title}</h2>${content(close, draw)}</form>`, dialog);
    dialog.addEventListener('cancel', event => { event.preventDefault(); close(undefined); });
    dialog.addEventListener('click', event => { if (event.target === dialog || event.target.closest('a[href]:not([target])')) close(undefined); });
    document.body.append(dialog);
    draw();
    dialog.showModal();
    dialog.querySelector('[autofocus]')?.focus();
  });
}

/**
 * Asks before something that cannot be taken back. The safe button has the focus.
 * @param {{title: string, text: any, action: string, typed?: string, request?: [string, string, any?]}} question typed: what must be typed first; request: shown as a command.
 */
export const confirm = ({ title, text, action, typed, request }) => show(title, (close, draw) => {
  let entered = '';
  const isReady = () => !typed || entered === typed;
  return html`<div class="text">${text}</div>
    ${typed ? html`<label>Type <b>${typed}</b> to continue<input @input=${event => { entered = event.target.value; event.target.closest('form').querySelector('.danger').disabled = !isReady(); }}></label>` : ''}
    ${request ? command(...request) : ''}
    <footer><button type="button" autofocus @click=${() => close(false)}>Cancel</button>
    <button type="button" class="danger" ?disabled=${!isReady()} @click=${() => close(true)}>${action}</button></footer>`;
});

/** The line that does the same as a button. */
export const command = (method, path, body) => commandLine(asCurl(method, path, body));

/** The same for a line that is more than one request. */
export const commandLine = line => html`<details class="command"><summary>The same as a command</summary><code>${line}</code>${copyButton(line)}</details>`;

/** Copies text, also where the browser has no clipboard for this page, or refuses it. */
export async function copy(text) {
  try { return await navigator.clipboard.writeText(text); } catch { /* The old way works everywhere. */ }
  const before = document.activeElement;
  const area = Object.assign(document.createElement('textarea'), { value: text });
  (document.querySelector('dialog[open]') ?? document.body).append(area);
  area.select();
  document.execCommand('copy');
  area.remove();
  before?.focus();
}

/** Gives the person a file. */
export function download(name, content, type = 'application/octet-stream') {
  const anchor = Object.assign(document.createElement('a'), { href: URL.createObjectURL(content instanceof Blob ? content : new Blob([content], { type })), download: name });
  anchor.click();
  URL.revokeObjectURL(anchor.href);
}

/** A small button that copies a text. */
export const copyButton = (text, title = 'Copy', size = 'small') => html`<button type="button" class=${size} title=${`Copy ${text.slice(0, 60)}`} @click=${async event => {
  const button = event.currentTarget;
  await copy(text);
  const shown = [...button.childNodes].find(node => node instanceof Text);
  shown.data = 'Copied';
  setTimeout(() => { shown.data = title; }, 1200);
}}>${title}</button>`;

const messages = [];

/** Says that something was done, or was not. `undo` and `request`, which is offered as a command, are optional. A message that `isKept` stays until it is closed. */
export function say(text, { isError = false, isKept = isError, undo, request } = {}) {
  const message = { text, isError, undo, line: request && asCurl(...request) };
  const host = document.getElementById('messages');
  const draw = () => render(messages.map(each => html`<p class=${each.isError ? 'bad' : ''}>${each.text}
    ${each.isError && explanation(each.text) ? html`<a href=${explanation(each.text)}>Why?</a>` : ''}
    ${each.line ? copyButton(each.line, 'Copy as command') : ''}
    ${each.undo ? html`<button type="button" class="small" @click=${() => { drop(each); each.undo(); }}>Undo</button>` : ''}
    <button type="button" class="plain" aria-label="Close" @click=${() => drop(each)}>x</button></p>`), host);
  const drop = each => { if (messages.includes(each)) messages.splice(messages.indexOf(each), 1); draw(); };
  messages.push(message);
  draw();
  if (!isKept) setTimeout(() => drop(message), 8000);
  return { update: next => { message.text = next; draw(); }, end: () => drop(message) };
}

export const overtaken = 'Somebody else has changed it meanwhile. Nothing was written.';

/** Runs a write and says what came of it. Returns undefined if it failed. */
export async function attempt(action, done, options) {
  const button = document.activeElement?.closest('button');
  button?.classList.add('busy');
  try {
    writes.last = null;
    const result = await action();
    // The answer to a write with cas that lost.
    if (done && result === false) throw new Error(overtaken);
    if (done) say(done, { request: writes.last, ...options });
    return result ?? true;
  } catch (failure) {
    // A conflict stays in its form, so its message need not.
    say(failure.message, { isError: true, isKept: failure.message !== overtaken });
    return undefined;
  } finally {
    button?.classList.remove('busy');
  }
}

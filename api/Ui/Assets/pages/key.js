// One key: reading first, editing as a step of its own, never over a newer version.
import { ask, datacenter, del, facts, flagsOf, get, inPath, parse, put } from '../core/api.js';
import { code, editor, hex, languageOf } from '../core/code.js';
import { confirmOutdated, conflictBanner } from '../core/conflict.js';
import { attempt, command, confirm, copyButton, download as saveFile, overtaken, say, show } from '../core/dialog.js';
import { difference, merge } from '../core/diff.js';
import { bytes, bytesOf, textOf } from '../core/format.js';
import { html } from '../core/html.js';
import { ago, failed, nameOfToken, toNode, waiting, writer } from '../core/parts.js';
import { can } from '../core/rights.js';
import { go, link, linkWith } from '../core/router.js';

const draftKey = 'praetor-draft';
const mostDraft = 64 * 1024;

/** entry: as stored; base: what the edit began with; text: what the editor holds. */
let state = {};

const keyOf = ({ values, query }) => query.get('k') ?? values.key ?? '';
const path = (key, query = '') => `kv/${inPath(key)}${query ? `?${query}` : ''}`;

async function load(place) {
  const key = keyOf(place);
  try {
    [state.entry] = await get(path(key), { signal: place.signal });
    state.failure = null;
    [state.session] = state.entry.Session && await get(`session/info/${state.entry.Session}`, { signal: place.signal }).catch(() => []) || [];
    if (place.signal.aborted) return;
  } catch (failure) {
    if (failure.name === 'AbortError') return;
    state.entry = null;
    state.failure = failure.status === 404 ? null : failure;
  }
  state.isRead = true;
  place.redraw();
}

/** Every way to write a held key asks first. */
const mayBreakLock = verb => !state.entry?.Session
  || confirm({ title: `${verb} a key that is held?`, action: `${verb} all the same`, text: 'A session holds this key as a lock. Writing to it breaks the lock: its holder may go on as if it still held it.' });

/** Opens the editor. A draft brings its text, and the entry that it began with. */
async function begin(place, { text, base } = { text: textOf(state.entry?.Value), base: state.entry }) {
  if (text === null) return say('This value is binary. Save it to a file, change that, and upload it.');
  if (!await mayBreakLock('Edit')) return;
  const language = languageOf(keyOf(place), text);
  Object.assign(state, { base, first: base, text, problems: [], language });
  const own = state.editor = editor({
    text, language, label: `Value of ${keyOf(place)}`, save: () => save(place),
    changed: (next, problems) => {
      // An editor that was closed may still report, and its text belongs to an older version.
      if (state.editor !== own) return;
      Object.assign(state, { text: next, problems });
      if (next.length < mostDraft) keepDraft(place);
      place.redraw();
    },
  });
  place.redraw();
  requestAnimationFrame(() => state.editor?.focusText());
}

/** A long value is left out. A conflict then shows the whole newer one. */
function keepDraft(place) {
  const base = state.base?.Value?.length > 2 * mostDraft ? { ...state.base, Value: '' } : state.base;
  sessionStorage.setItem(draftKey, JSON.stringify({ dc: datacenter.name, key: keyOf(place), text: state.text, base }));
}

function resume(place) {
  const { draft: { text, base }, entry } = state;
  state.draft = null;
  begin(place, { text, base: base?.ModifyIndex === entry?.ModifyIndex ? entry : base });
}

const end = place => { state.editor = null; sessionStorage.removeItem(draftKey); place.redraw(); };

/** A write without the lease would make the key permanent. */
const leaseOf = entry => entry?.Lease ? `&ttl=${encodeURIComponent(entry.Lease)}` : '';

/** The entry whose flags and lease a write keeps. A key can expire or be deleted during the edit. */
const model = () => state.base ?? state.first;

/** Writes only over the version that was read. Flags stay as they were: a write without them would reset them. */
const target = place => path(keyOf(place), `cas=${state.base?.ModifyIndex ?? 0}&flags=${flagsOf(model())}${leaseOf(model())}`);

/** Asks if the key is no longer the entry that the user saw. Returns the entry that may be replaced, or undefined. */
async function confirmSeen(place, seen, verb) {
  await load(place);
  const now = state.entry, shown = entry => entry ? textOf(entry.Value) ?? `binary data of index ${entry.ModifyIndex}` : '';
  return now?.ModifyIndex === seen?.ModifyIndex || await confirmOutdated(keyOf(place), verb, shown(seen), shown(now)) ? now : undefined;
}

/** Writes a whole value without the editor. */
async function replace(place, value, seen) {
  const base = await confirmSeen(place, seen, 'Overwrite');
  if (base === undefined || !await mayBreakLock('Overwrite')) return;
  Object.assign(state, { base, first: base });
  await write(place, value);
}

/** True if an entry has this text or file as its value. */
async function hasValue(entry, value) {
  const stored = bytesOf(entry?.Value), given = new Uint8Array(await new Blob([value]).arrayBuffer());
  return stored.length === given.length && stored.every((byte, i) => byte === given[i]);
}

async function write(place, text) {
  const request = ['PUT', target(place), text];
  const isWritten = await attempt(() => put(request[1], text));
  if (isWritten === undefined) return;
  if (!isWritten) {
    say(overtaken, { isError: true, isKept: false });
    return load(place);
  }
  const before = state.base;
  end(place);
  await load(place);
  // Undo can be pressed on another page, and after another write.
  const back = path(keyOf(place), `cas=${state.entry?.ModifyIndex}&flags=${flagsOf(before)}${leaseOf(before)}&dc=${datacenter.name}`);
  // What was just read may be the write of another already.
  const old = before && await hasValue(state.entry, text) && textOf(before.Value);
  say(`Saved at index ${state.entry?.ModifyIndex}.`, { request, undo: typeof old === 'string' && (() => attempt(() => put(back, old), 'The previous value is restored.')) });
  if (place.isNew) go(linkWith({ k: keyOf(place) }, 'key'));
}

async function save(place) {
  const before = textOf(state.base?.Value) ?? '';
  const isHeld = !!state.base?.Session;
  const isSure = await show(state.base ? 'Save these changes?' : 'Create this key?', close => html`${difference(before, state.text)}
    ${isHeld ? html`<p class="banner bad">A session holds this key. Writing to it breaks the lock: the holder's index becomes 0, and it may go on as if it still held the lock.</p>` : ''}
    ${model()?.Lease ? html`<p class="banner">Its lease of ${model().Lease} begins again. An owner that renews it will write its own value back.</p>` : ''}
    ${state.problems.map(problem => html`<p class="warn">Line ${problem.line}: ${problem.text}</p>`)}
    ${command('PUT', target(place), state.text)}
    <footer><button type="button" ?autofocus=${isHeld} @click=${() => close(false)}>Continue editing</button><button type="button" class=${isHeld ? 'danger' : 'main'} ?autofocus=${!isHeld} @click=${() => close(true)}>${isHeld ? 'Break the lock and save' : 'Save'}</button></footer>`, { isWide: true });
  if (isSure) await write(place, state.text);
}

function lastWrite(place) {
  const [row] = place.topic(`key:${keyOf(place)}`).rows;
  return row?.since ? html`, written ${ago(row.since)} ago${row.by ? ' ' : ''}${writer(row.by)}` : '';
}

/** Shown when the key changes during an edit. */
function conflict(place) {
  const [base, theirs] = [textOf(state.base?.Value) ?? '', textOf(state.entry?.Value) ?? ''];
  const merged = merge(base, state.text, theirs);
  const { entry } = state, indexes = `${state.base?.ModifyIndex ?? 0} -> ${entry?.ModifyIndex ?? 'deleted'}`;
  const using = text => () => { state.base = entry; state.editor.replace(text); };
  return conflictBanner({
    title: html`<b>${keyOf(place)} changed while you edited</b>: index ${indexes}${lastWrite(place)}.`,
    before: base, theirs, take: using(theirs), merge: merged === null ? undefined : using(merged), keep: using(state.text),
  });
}

const editing = place => html`${(state.entry?.ModifyIndex ?? 0) !== (state.base?.ModifyIndex ?? 0) ? conflict(place) : ''}
  ${state.editor}
  <div class="title">${state.problems.length ? state.problems.slice(0, 3).map(problem => html`<span class="warn">Line ${problem.line}, column ${problem.column}: ${problem.text}</span>`)
    : html`<span class="dim">${state.language ? `${state.language}: no error found` : 'text'}${state.text.includes('\r') ? ', lines end with CR LF' : ''}${state.text && !state.text.endsWith('\n') ? ', no newline at the end' : ''}</span>`}
  <span class="gap"></span><button type="button" @click=${() => end(place)}>Cancel</button><button type="button" class="main" @click=${() => save(place)}>Save</button></div>`;

async function history(place) {
  const answer = await attempt(() => ask('GET', path(keyOf(place), 'history')));
  if (!answer) return;
  const versions = (await answer.json()).toReversed(), seen = state.entry, now = textOf(seen?.Value) ?? '';
  const chosen = await show('Versions', close => html`<p class="dim">Compared with what is stored now. The last ten are kept, and deletions.</p>
    ${versions.map((version, i) => html`<details class="card" ?open=${i === 1}><summary>${version.Time ? ago(Date.parse(version.Time)) : ''} index ${version.ModifyIndex} ${version.ModifyIndex === state.entry?.ModifyIndex ? html`<span class="tag">now</span>` : ''} ${version.Deleted ? html`<b class="bad">deleted</b>` : bytes(bytesOf(version.Value).length)} ${version.By ? `by ${nameOfToken(version.By)}` : ''}</summary>
      ${version.Deleted ? '' : textOf(version.Value) === null ? html`<p>Binary data.</p>` : html`${difference(now, textOf(version.Value))}${version.ModifyIndex === state.entry?.ModifyIndex ? '' : html`<button type="button" @click=${() => close(version)}>Restore this version</button>`}`}</details>`)}
    <footer><button type="button" class="danger" @click=${() => close('purge')}>Delete with all versions</button> <button type="button" autofocus @click=${() => close()}>Close</button></footer>`, { isWide: true });
  if (chosen === 'purge') await purge(place, seen);
  else if (chosen) await replace(place, textOf(chosen.Value), seen);
}

/** The folder of a key. */
const toFolder = key => `${link('kv')}/${inPath(key.replace(/[^/]*$/, ''))}`;

/** For secrets that should never have been stored. */
async function purge(place, seen) {
  const key = keyOf(place);
  if (!await confirm({ title: `Delete ${key} with all versions?`, action: 'Delete with all versions', request: ['DELETE', path(key, 'purge')], text: 'Nobody can read or restore it afterwards. The files of the servers contain it until their next snapshots.' })) return;
  if (await confirmSeen(place, seen, 'Delete') === undefined) return;
  if (await attempt(() => del(path(key, 'purge')), `${key} and its history are deleted.`)) go(toFolder(key));
}

async function remove(place) {
  const key = keyOf(place), seen = state.entry, query = `cas=${seen.ModifyIndex}`;
  if (!await confirm({ title: `Delete ${key}?`, action: 'Delete', request: ['DELETE', path(key, query)], text: state.entry.Session ? 'A session holds this key as a lock.' : 'Its last versions can be restored.' })) return;
  const entry = await confirmSeen(place, seen, 'Delete');
  if (entry && await attempt(() => del(path(key, `cas=${entry.ModifyIndex}`)), `${key} is deleted.`)) go(toFolder(key));
}

/** The key can change while the file is chosen. */
function upload(place, input) {
  const [file] = input.files, seen = state.beforeUpload ?? state.entry;
  input.value = '';
  if (file) replace(place, file, seen);
}

async function download(place) {
  const answer = await attempt(() => ask('GET', path(keyOf(place), 'raw')));
  if (answer) saveFile(keyOf(place).split('/').at(-1) || 'value', await answer.blob());
}

function value(place) {
  const text = textOf(state.entry.Value), data = bytesOf(state.entry.Value);
  if (!data.length) return html`<p class="empty">The value is empty.</p>`;
  return text === null ? hex(data) : code(text);
}

/** What keeps a session alive. */
const conditions = ({ TTL: ttl, NodeChecks: ofNode, ServiceChecks: ofServices }) => [ttl && `, TTL ${ttl}`, [...ofNode ?? [], ...(ofServices ?? []).map(each => each.ID)].map(id => `, check ${id}`)];

const lock = () => state.entry?.Session ? html`<section class="banner">Held by session <code>${state.entry.Session}</code>${state.session ? html` on ${toNode(state.session.Node)} (${state.session.Name || 'no name'})${conditions(state.session)}` : ''}. <a href=${linkWith({ filter: state.entry.Session }, 'locks')}>Renew or destroy it</a>
  ${copyButton(`${state.entry.Key} ${state.entry.LockIndex} ${state.entry.Session}`, 'Copy key, lock index and session')}</section>` : '';

const create = place => {
  state.name ??= place.values.folder ? `${place.values.folder.replace(/\/$/, '')}/` : '';
  return html`<h1>New key</h1><label>Name, with its folders<input .value=${state.name} autofocus @input=${event => { state.name = event.target.value; }}></label>
    <p><button type="button" class="main" @click=${() => state.name && go(linkWith({ k: state.name, edit: '1' }, 'key'))}>Continue</button></p>`;
};

export const page = {
  topics: place => keyOf(place) ? [`key:${keyOf(place)}`] : [],
  title: place => ({ name: keyOf(place) || 'New key' }),
  keys: place => ({ e: ['edit the value', () => state.isRead && !state.editor && begin(place)], 'Ctrl S': ['save', () => state.editor && save(place)] }),
  enter: async place => {
    state = {};
    if (!keyOf(place)) return;
    await load(place);
    const draft = parse(sessionStorage.getItem(draftKey) ?? 'null');
    if (draft?.key === keyOf(place) && draft.dc === datacenter.name) state.draft = draft;
    if (place.query.get('edit') && !state.entry) begin(place);
    state.isReadOnly = !await can('key', 'write', keyOf(place));
    place.redraw();
  },
  view: place => {
    const key = keyOf(place);
    if (!key) return create(place);
    const { index } = place.topic(`key:${key}`);
    if (state.isRead && index > (state.seen ?? 0)) {
      const isNews = state.seen !== undefined || index > (state.entry?.ModifyIndex ?? 0);
      state.seen = index;
      if (isNews) load(place);
    }
    const folder = key.replace(/[^/]*$/, '');
    return html`<div class="title"><h1><a href=${folder ? `${link('kv')}/${inPath(folder)}` : link('kv')}>${folder || 'Key/Value'}</a>${folder ? '' : ' / '}${key.slice(folder.length)}</h1><span class="gap"></span>
        ${state.entry && !state.editor ? html`<button type="button" class="main" title="e" @click=${() => begin(place)}>Edit</button><button type="button" @click=${() => history(place)}>History</button>
          ${copyButton(textOf(state.entry.Value) ?? state.entry.Value, 'Copy value', '')}<button type="button" @click=${() => download(place)}>Save to a file</button>
          <label class="button">Upload<input type="file" class="hidden" @click=${() => { state.beforeUpload = state.entry; }}
            @change=${event => upload(place, event.target)}></label>
          <button type="button" class="danger" @click=${() => remove(place)}>Delete</button>` : ''}</div>
      ${lock()}
      ${state.isReadOnly && state.entry ? html`<p class="dim">Your token may read this key, but not write it. <a href=${linkWith({ resource: 'key', access: 'write', segment: key }, 'acls', 'explain')}>Why?</a></p>` : ''}
      ${state.draft && !state.editor ? html`<p class="banner">An edit of this key was not saved.
        <button type="button" class="small" @click=${() => resume(place)}>Continue with it</button>
        <button type="button" class="small" @click=${() => { state.draft = null; sessionStorage.removeItem(draftKey); place.redraw(); }}>Forget it</button></p>` : ''}
      ${!state.isRead && !state.editor ? waiting(key) : state.failure ? failed(state.failure, () => load(place))
        : state.editor ? editing(place)
          : state.entry ? html`<p class="dim">${languageOf(key, textOf(state.entry.Value) ?? '') || (textOf(state.entry.Value) === null ? 'bytes' : 'text')}, ${bytes(bytesOf(state.entry.Value).length)}, flags ${flagsOf(state.entry)}, ${state.entry.Lease ? `lease ${state.entry.Lease}, ` : ''}index ${state.entry.ModifyIndex}${lastWrite(place)}.${facts.aclsEnabled ? html` <a href=${linkWith({ resource: 'key', access: 'write', segment: key, who: 1 }, 'acls', 'explain')}>Who may write it?</a>` : ''}</p>${value(place)}`
            : html`<div class="empty"><p>There is no key of this name.</p><p><button type="button" class="main" @click=${() => begin(place)}>Create it</button> <button type="button" @click=${() => history(place)}>Was it deleted?</button></p></div>`}`;
  },
};

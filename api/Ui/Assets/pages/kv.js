// What is the value, who changed it, can I put it back?
import { get, inPath, quote, read } from '../core/api.js';
import { code, hex } from '../core/code.js';
import { attempt, show } from '../core/dialog.js';
import { bytes, bytesOf, number, textOf } from '../core/format.js';
import { html } from '../core/html.js';
import { empty, hiddenNotice, Reading, toKey } from '../core/parts.js';
import { go, keep, kept, link, linkWith } from '../core/router.js';
import { redraw } from '../core/store.js';
import { column, Table } from '../core/table.js';
import { deletedList, readDeleted } from './deleted.js';
import { download, entriesOf, move, remove, removeRows, upload } from './folder.js';

const step = 500;
/** The rows of the open folder, and how many pages of them are wanted. */
let level, pages;
let found = null;
/** The same for its deleted keys. They are read when they are first shown. */
let deleted, deletedPages;
/** The key whose value is shown beside the list. */
let chosen = null;
let abort = new AbortController();

const table = new Table({
  label: 'Keys', key: 'id', open: row => toFolderOrKey(row), peek: row => choose(row), nameOf: row => row.folder + row.id,
  actions: { 'Save keys to a file': rows => attempt(() => download('selected/', entriesOf(rows))), 'Delete keys': removeRows },
  columns: [
    { name: 'name', title: 'Name', width: 'minmax(160px, 1fr)', view: row => html`<a href=${toFolderOrKey(row)}>${row.isFolder ? `${row.name}/` : row.name || '(this folder)'}</a>` },
    { name: 'keys', title: 'Keys', width: '72px', isNumber: true, view: row => row.isFolder ? number(row.keys) : '' },
    { name: 'bytes', title: 'Size', width: '60px', isNumber: true, view: row => bytes(row.bytes) },
    { name: 'session', title: 'Lock', width: '36px', view: row => row.session ? html`<a href=${link('locks')}>held</a>` : '' },
    { name: 'index', title: 'Index', width: '80px', isNumber: true },
  ],
});

const toFolderOrKey = row => row.isFolder ? `${link('kv')}/${inPath(row.folder + row.name)}/` : linkWith({ k: row.folder + row.name }, 'key');
const folderOf = ({ values }) => values.folder ? `${values.folder.replace(/\/$/, '')}/` : '';

/** Reads all wanted pages again. A row that appears among those that were read before is new; one of a further page is not. */
async function readLevel(place, before) {
  const folder = folderOf(place), wanted = pages, rows = [];
  const known = new Map(before?.rows.map(row => [row.id, row]));
  let more = true, hasHidden = false;
  for (let page = 0; more && page < wanted; page++) {
    const { value: answer, isFiltered } = await read(`internal/ui/kv/${inPath(folder)}?limit=${step}&after=${encodeURIComponent(rows.at(-1)?.id ?? '')}`, { signal: place.signal });
    rows.push(...answer.rows.map(([name, isFolder, keys, size, , session, index]) => ({ id: isFolder ? `${name}/` : name, name, isFolder, keys, bytes: size, session, index, folder })));
    ({ more } = answer);
    hasHidden ||= isFiltered;
  }
  const now = performance.now(), end = !before ? -1 : before.more ? rows.findLastIndex(row => known.has(row.id)) : rows.length;
  rows.forEach((row, i) => {
    const old = known.get(row.id);
    row.changedAt = old?.index === row.index ? old.changedAt : i <= end ? now : 0;
    row.addedAt = old?.addedAt ?? row.changedAt;
  });
  return { rows, more, hasHidden };
}

function search(place, words, inValues) {
  abort.abort();
  abort = new AbortController();
  const { signal } = abort;
  if (!words.trim()) { found = null; return place.redraw(); }
  const path = `internal/ui/search?in=${inValues ? 'keys,values' : 'keys'}&prefix=${encodeURIComponent(folderOf(place))}&q=${encodeURIComponent(words)}&limit=200`;
  const ask = async () => ({ ...await get(path, { signal }), words });
  matches.marked.clear();
  if (found) Object.assign(found, { read: ask }).start();
  else found = new Reading(ask, redraw);
}

/** A text with the words of the search marked. */
function marked(text, asked) {
  const words = asked.trim().split(/\s+/).sort((a, b) => b.length - a.length).map(word => word.replace(/\W/g, '\\$&'));
  return text.split(new RegExp(`(${words.join('|')})`, 'i')).map((part, i) => i % 2 ? html`<mark>${part}</mark>` : part);
}

const toMatch = match => linkWith({ k: match.name }, 'key');

const matches = new Table({
  label: 'Found keys', key: 'id', open: toMatch,
  columns: [column('name', 'Key', 240, 1, match => html`<a href=${toMatch(match)}>${marked(match.name, match.words)}</a>`), column('line', 'Line', 160, 1, match => marked(match.line ?? '', match.words))],
});

const results = (folder, answer) => !answer.matches.length ? empty(`No key below ${folder || 'the root'} has these words.`)
  : html`${matches.hide(answer.matches.some(match => match.line) ? [] : ['line']).set(answer.matches.map((match, id) => ({ ...match, id, words: answer.words })))}
    ${answer.more ? html`<p class="dim">There are more: add a word.</p>` : ''}`;

/** A token can be allowed to read keys that it may not list. */
const byName = folder => html`<form class="title" @submit=${event => { event.preventDefault(); go(toMatch({ name: event.target.key.value })); }}>
  <input name="key" required aria-label="Name of a key" placeholder="Name of a key" .value=${folder}><button type="submit">Open</button></form>`;

function choose({ isFolder, folder, name }) {
  chosen = isFolder ? null : { key: folder + name, entry: new Reading(() => get(`kv/${inPath(folder + name)}`), redraw) };
  redraw();
}

const beside = changes => html`<section class="side" tabindex="0" aria-label="Value"><h2>${toKey(chosen.key)}</h2>
  ${chosen.entry.follow(changes).view('the value', ([{ Value: value }]) => textOf(value) === null ? hex(bytesOf(value)) : code(textOf(value)))}</section>`;

const crumbs = folder => html`<a href=${link('kv')}>Key/Value</a>${folder.split('/').filter(Boolean).map((part, i, all) => html` / <a href=${`${link('kv')}/${inPath(all.slice(0, i + 1).join('/'))}/`}>${part}</a>`)}`;

const toFolder = folder => `${link('kv')}/${inPath(folder)}`;

/** What can be done with the folder as a whole. */
async function more(place) {
  const folder = folderOf(place);
  await show('This folder', close => html`<p><button type="button" @click=${() => { close(); attempt(() => download(folder)); }}>Save all keys to a file</button> <span class="dim">without locks and leases</span></p>
    <label>Import a file of "kv export"<input type="file" accept="application/json" @change=${async event => { const [file] = event.target.files; close(); await attempt(() => upload(file)); }}></label>
    ${folder ? html`<p><button type="button" @click=${async () => { close(); const to = await move(folder); if (to) go(toFolder(to)); }}>Move or copy this folder</button></p>` : ''}
    <footer>${folder ? html`<button type="button" class="danger" @click=${async () => { close(); if (await remove(folder)) go(toFolder(folder.replace(/[^/]+\/$/, ''))); }}>Delete this folder</button>` : ''}<button type="button" autofocus @click=${() => close()}>Close</button></footer>`);
}

/** The deleted keys of the folder, or `none` if it has none. */
function deletedOr(none, place, index) {
  const folder = folderOf(place), loadMore = () => { deletedPages++; deleted.start(); };
  deleted ??= new Reading(() => readDeleted(folder, deletedPages, place.signal), redraw);
  if (deleted.follow({ index }).failure && !kept('deleted')) return none;
  return deleted.view('deleted keys', answer => answer.rows.length ? deletedList(folder, answer, loadMore) : none);
}

const noKeys = folder => empty('There are no keys here.', `praetor kv put ${quote(`${folder}name`)} value`, 'key');

const deletedButton = () => html`<button type="button" aria-pressed=${String(!!kept('deleted'))}
  @click=${() => { keep({ deleted: kept('deleted') ? '' : '1' }); redraw(); }}>Deleted keys</button>`;

function content(place, index) {
  const folder = folderOf(place), loadMore = () => { pages++; level.start(); };
  if (found?.isDone) return found.view('keys', answer => results(folder, answer));
  if (kept('deleted')) return deletedOr(empty('The history has no deleted key here.', '', 'key'), place, index);
  return level.view('keys', ({ rows, more: hasMore, hasHidden }) => !rows.length ? deletedOr(noKeys(folder), place, index)
    : html`<div class="split"><div>${table.set(rows)}</div>${chosen ? beside({ index }) : ''}</div>${hasHidden ? hiddenNotice('key') : ''}
      ${hasMore ? html`<p><button type="button" @click=${loadMore}>More than ${number(rows.length)}: load more</button></p>` : ''}`);
}

export const page = {
  isFull: true,
  topics: place => [`kv:${folderOf(place)}`],
  title: place => ({ name: folderOf(place) || 'Key/Value' }),
  enter: place => {
    abort.abort();
    [found, chosen, level, pages] = [null, null, null, 1];
    deleted = null;
    deletedPages = 1;
    level = new Reading(() => readLevel(place, level?.value), redraw);
  },
  view: place => {
    const folder = folderOf(place), { index } = place.topic(`kv:${folder}`);
    // The stream tells only that something below has changed.
    level.follow({ index });
    return html`<div class="title"><h1>${crumbs(folder)}</h1>
        <input type="search" aria-label="Find keys" placeholder="Find keys below: words in any order" size="36" @input=${event => search(place, event.target.value, event.target.closest('.title').querySelector('[type=checkbox]').checked)}>
        <label><input type="checkbox" @change=${event => search(place, event.target.closest('.title').querySelector('[type=search]').value, event.target.checked)}>in values</label>
        <span class="gap"></span>${deletedButton()}
        <a class="button main" href=${folder ? `${link('kv')}/${inPath(folder)}create` : link('kv', 'create')}>New key</a>
        <button type="button" aria-label="More" @click=${() => more(place)}>...</button></div>
      ${content(place, index)}
      ${level.failure?.status === 403 ? byName(folder) : ''}`;
  },
};

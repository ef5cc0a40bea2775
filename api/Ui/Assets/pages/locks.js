// Who holds it, and why does nobody?
import { address, asCurl, put } from '../core/api.js';
import { attempt, commandLine, confirm, copyButton } from '../core/dialog.js';
import { count, someOf, span } from '../core/format.js';
import { html } from '../core/html.js';
import { rank, status } from '../core/icons.js';
import { ago, empty, filterBox, filtered, hiddenRows, shown, toKey, toNode } from '../core/parts.js';
import { keep, linkWith } from '../core/router.js';
import { settings } from '../core/settings.js';
import { actionColumn, column, numberColumn, Table } from '../core/table.js';

async function end(session) {
  const path = `session/destroy/${session.id}`;
  if (await confirm({ title: 'Destroy this session?', action: 'Destroy session', request: ['PUT', path], text: session.keys.length ? `These keys are ${session.behavior === 'delete' ? 'deleted' : 'released'}: ${session.keys.join(', ')}` : 'It holds no key.' }))
    await attempt(() => put(path), 'The session is destroyed.');
}

async function endAll(rows) {
  const paths = rows.map(row => address(`session/destroy/${row.id}`).href), what = count(rows.length, 'session');
  const keys = behavior => someOf(rows.flatMap(row => row.behavior === behavior ? row.keys : [])) || 'none';
  const text = html`<p>Keys that are released: ${keys('release')}. Keys that are deleted: ${keys('delete')}.</p>${commandLine(paths.map(path => asCurl('PUT', path)).join(' && '))}`;
  if (await confirm({ title: `Destroy ${what}?`, action: `Destroy ${what}`, typed: what, text }))
    await attempt(async () => { for (const path of paths) await put(path); }, `${what} destroyed.`, { request: null });
}

const timeOf = ms => new Date(ms).toLocaleTimeString('en-GB', settings.isUtc ? { timeZone: 'UTC' } : {});

const none = html`<span class="dim">none</span>`;
const endButton = session => html`<button type="button" class="small danger" @click=${() => end(session)}>Destroy</button>`;
const renewButton = ({ id }) => html`<button type="button" class="small" @click=${() => attempt(() => put(`session/renew/${id}`), 'The session is renewed.')}>Renew</button>`;
const delayOf = ({ session, since, delay }) => session ? span(delay / 1000) : html`<b class="warn">${since ? `free at ${timeOf(since + delay)}` : `free within ${span(delay / 1000)}`}</b>`;

const locks = new Table({
  label: 'Locks', key: 'key', nameOf: row => row.key,
  columns: [column('key', 'Key', 130, 2, row => toKey(row.key)), column('name', 'Holder', 80, 1, row => row.name || row.session || none), column('node', 'Node', 80, 1, row => row.node && toNode(row.node)),
    numberColumn('since', 'Unchanged for', 104, row => ago(row.since)), numberColumn('lockIndex', 'Lock index', 80), numberColumn('delay', 'Lock-delay', 124, delayOf),
    actionColumn(110, row => row.holder && html`${copyButton(`${row.key} ${row.lockIndex} ${row.session}`, 'Copy')} ${endButton(row.holder)}`)],
});

/** The view by key has those that do not fit. */
const heldKeys = ({ id, keys }) => keys.length > 1 ? html`<a href=${linkWith({ by: 'key', filter: id }, 'locks')}>${count(keys.length, 'key')}: ${keys.slice(0, 5).join(', ')}</a>` : keys.length ? toKey(keys[0]) : none;

/** A session that is renewed but holds nothing waits for a lock, or was forgotten. A token that misses keys cannot tell. */
const idleMark = ({ keys, ttlMs, since }) => !keys.length && ttlMs && Date.now() - Math.abs(since) > ttlMs && !hiddenRows('key') ? html`<span class="warn">none, older than its TTL</span>` : '';

/** The worst first, because the cell can be too narrow for all. */
const checksOf = ({ checks, statuses }) => checks.length
  ? checks.map((id, i) => [statuses[i], id]).sort(([a], [b]) => rank(a) - rank(b)).map(([known, id]) => html`${status(known, known || 'not known')} ${id} `) : none;

const sessions = new Table({
  label: 'Sessions', key: 'id', nameOf: row => row.id, actions: { 'Destroy sessions': endAll },
  columns: [column('keys', 'Keys held', 160, 2, row => idleMark(row) || heldKeys(row)), column('node', 'Node', 60, 1, row => toNode(row.node)), column('name', 'Name', 70, 1.4), column('ttl', 'TTL', 44, 0, row => row.ttl || none),
    column('checks', 'Checks', 90, 2.4, checksOf), column('behavior', 'Behavior', 84, 0, row => `${row.behavior} keys`),
    column('id', 'Session', 64, 0, row => html`<code title=${row.id}>${row.id.slice(0, 8)}</code>`), actionColumn(170, row => html`${row.ttl && renewButton(row)} ${copyButton(row.id, 'Copy id')} ${endButton(row)}`)],
});

const hiddenLocks = () => hiddenRows('session') || hiddenRows('key');

/** Sessions, those with keys first. */
export const sessionList = rows => html`${filtered(sessions, rows.toSorted((a, b) => b.keys.length - a.keys.length || a.node.localeCompare(b.node)), ['id', 'name', 'node', 'keys', 'checks'], 'session')}${hiddenLocks()}`;

/** Keys that are held, and those whose lock-delay is still running. */
const byKey = place => shown(place.topic('locks'), 'locks', ({ rows }) => {
  const found = rows.map(row => {
    const holder = place.topic('sessions').byKey.get(row.session);
    return { ...row, holder, name: holder?.name ?? '', node: holder?.node ?? '' };
  }).sort((a, b) => a.key.localeCompare(b.key));
  return found.length ? html`${filtered(locks, found, ['key', 'session', 'name', 'node'], 'lock')}${hiddenLocks()}` : empty('No key is held or in a lock-delay.', '', 'key');
});

export const page = {
  isFull: true,
  topics: () => ['sessions', 'locks'],
  title: () => ({ name: 'Locks' }),
  view: place => shown(place.topic('sessions'), 'sessions', ({ rows }) => {
    const isByKey = place.query.get('by') === 'key';
    return html`<div class="title"><h1>Locks and sessions</h1>${filterBox(place, { hint: 'key, node or session' })}
        <button type="button" aria-pressed=${String(isByKey)} @click=${() => { keep({ by: isByKey ? '' : 'key' }); place.redraw(); }}>By key</button></div>
      ${isByKey ? byKey(place) : rows.length ? sessionList(rows) : empty('No session holds a lock.', 'praetor lock service/web/leader ./only-one-of-us', 'session')}`;
  }),
};

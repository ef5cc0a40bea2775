// Who holds it, and why does nobody?
import { put } from '../core/api.js';
import { attempt, confirm, copyButton } from '../core/dialog.js';
import { filter } from '../core/filter.js';
import { span } from '../core/format.js';
import { html } from '../core/html.js';
import { ago, empty, filterBox, plainTable, shown, toKey, toNode } from '../core/parts.js';
import { keep } from '../core/router.js';
import { settings } from '../core/settings.js';

async function end(session) {
  const path = `session/destroy/${session.id}`;
  if (await confirm({ title: 'End this session?', action: 'End session', request: ['PUT', path], text: session.keys.length ? `These keys are ${session.behavior === 'delete' ? 'deleted' : 'released'}: ${session.keys.join(', ')}` : 'It holds no key.' }))
    await attempt(() => put(path), 'The session has ended.');
}

const timeOf = ms => new Date(ms).toLocaleTimeString('en-GB', settings.isUtc ? { timeZone: 'UTC' } : {});

const lock = ({ key, session, holder, lockIndex, since, delay }) => html`<tr><td>${toKey(key)}</td><td>${holder?.name || session || html`<span class="dim">none</span>`}</td>
  <td>${holder ? toNode(holder.node) : ''}</td><td>${ago(since)}</td><td>${lockIndex}</td>
  <td>${session ? span(delay / 1000) : html`<b class="warn">${since ? `free at ${timeOf(since + delay)}` : `free within ${span(delay / 1000)}`}</b>`}</td>
  <td>${holder ? html`${copyButton(`${key} ${lockIndex} ${session}`, 'Copy key, lock index and session')} <button type="button" class="small danger" @click=${() => end(holder)}>End</button>` : ''}</td></tr>`;

/** Keys that are held, and those whose lock-delay is still running. */
const byKey = place => shown(place.topic('locks'), 'locks', ({ rows }) => {
  const found = rows.map(row => {
    const holder = place.topic('sessions').byKey.get(row.session);
    return { ...row, holder, name: holder?.name ?? '', node: holder?.node ?? '' };
  }).filter(filter(place.query.get('filter') ?? '', ['key', 'session', 'name', 'node'])).sort((a, b) => a.key.localeCompare(b.key));
  return found.length ? plainTable(['Key', 'Holder', 'Node', 'Unchanged for', 'Lock index', 'Lock-delay', ''], found.slice(0, 500).map(lock))
    : empty(rows.length ? 'No lock fits this filter.' : 'No key is held or in a lock-delay.', '', 'key');
});

export const page = {
  topics: () => ['sessions', 'locks'],
  title: () => ({ name: 'Locks' }),
  view: place => shown(place.topic('sessions'), 'sessions', ({ rows }) => {
    const isByKey = place.query.get('by') === 'key';
    const test = filter(place.query.get('filter') ?? '', ['id', 'name', 'node', 'keys']);
    const found = rows.filter(test).sort((a, b) => b.keys.length - a.keys.length || a.node.localeCompare(b.node));
    return html`<div class="title"><h1>Locks and sessions</h1>${filterBox(place, { hint: 'key, node or session' })}
        <button type="button" aria-pressed=${String(isByKey)} @click=${() => { keep({ by: isByKey ? '' : 'key' }); place.redraw(); }}>By key</button></div>
      ${isByKey ? byKey(place) : found.length ? html`<div class="scroll"><table class="plain-table"><thead><tr><th>Keys held</th><th>Node</th><th>Name</th><th>TTL</th><th>When it ends</th><th>Session</th><td></td></tr></thead><tbody>${found.slice(0, 500).map(row => html`<tr>
          <td>${row.keys.length ? row.keys.map(key => html`${toKey(key)} `) : html`<span class="dim">none</span>`}</td><td>${toNode(row.node)}</td><td>${row.name}</td><td>${row.ttl || html`<span class="dim">no limit</span>`}</td>
          <td>keys are ${row.behavior === 'delete' ? 'deleted' : 'released'}</td><td class="mono">${row.id} ${copyButton(row.id)}</td><td>${row.ttl ? html`<button type="button" class="small" @click=${() => attempt(() => put(`session/renew/${row.id}`), 'The session is renewed.')}>Renew</button>` : ''} <button type="button" class="small danger" @click=${() => end(row)}>End</button></td></tr>`)}</tbody></table></div>`
        : rows.length ? html`<p class="empty">No session fits this filter.</p>` : empty('Nobody holds a lock.', 'praetor lock service/web/leader ./only-one-of-us', 'session')}`;
  }),
};

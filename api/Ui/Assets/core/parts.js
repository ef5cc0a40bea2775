// Parts that several pages share.
import { ApiError, datacenter, facts, get, read as readAnswer, token, unanswered } from './api.js';
import { copyButton, show as showDialog } from './dialog.js';
import { filter } from './filter.js';
import { clock, cut, exact, number, since } from './format.js';
import { html } from './html.js';
import { rank, status } from './icons.js';
import { explanation, keep, kept, linkIn, linkWith } from './router.js';
import { settings } from './settings.js';
import { connection, redraw as drawAgain, topic } from './store.js';

/** The worst of some statuses. */
export const worst = statuses => statuses.reduce((found, each) => rank(each) < rank(found) ? each : found, 'passing');

/** Maintenance is a critical check with a known id. */
export const statusOfCheck = ({ id, status: given }) => /^_(node_maintenance$|service_maintenance:)/.test(id) ? 'maintenance' : given;

/** A time that is shown relative, with the exact one on hover. */
export const ago = ms => ms ? html`<time datetime=${exact(ms)} title=${exact(ms)}>${since(ms)}</time>` : '';

/** The time of an entry in a list of changes. */
export const at = ms => html`<time class="mono dim" datetime=${exact(ms)} title=${exact(ms)}>${clock(ms, settings.isUtc)}</time>`;

/** What is shown while something is read for the first time. */
export const waiting = (what, reads = [...unanswered]) => html`<div aria-busy="true">${[70, 90, 55, 80].map(width => { const line = document.createElement('div'); line.className = 'wait'; line.style.width = `${width}%`; return line; })}
  <p class="dim late">Still waiting for ${what}. ${reads.length ? html`<code>${reads.map(each => each.path).join(', ')}</code> <button type="button" class="small" @click=${() => reads.forEach(each => each.cancel())}>Cancel</button>` : ''}</p></div>`;

/** What is not an error, but turned off: the answer of the agent, what the feature does, and how to turn it on. */
const features = [
  [/Connect must be enabled/, 'The service mesh is off', 'It encrypts the calls between services, and decides which service may call which.', 'connect {\n  enabled = true\n}'],
  [/ACL support disabled/, 'Access control is off', 'Anyone who reaches this agent may read and change everything. With access control, tokens say who may do what.', 'acl {\n  enabled        = true\n  default_policy = "deny"\n}'],
  [/Coordinate support disabled/, 'Coordinates are off', 'They estimate the round trip between any two nodes.', 'disable_coordinates = false'],
  [/[Pp]eering must be enabled/, 'Peering is off', 'It lets services of other clusters be found and called here.', 'peering {\n  enabled = true\n}'],
];

/** An error inside the part that failed, with the server's own text. A missing right links to its explanation. */
export function failed(failure, retry) {
  const feature = features.find(([text]) => text.test(failure.message));
  if (feature) {
    const [, title, what, lines] = feature;
    return html`<div class="empty"><h2>${title}</h2><p>${what}</p><p>Turned on in the configuration of the agents:</p><pre>${lines}</pre><p>The agent says: ${failure.message}</p></div>`;
  }
  const why = explanation(failure.message);
  return html`<div class="banner bad" role="alert"><p>${failure.message}</p>
    <p>${failure instanceof ApiError ? html`<span class="dim">${failure.path}, status ${failure.status}${failure.index ? `, index ${failure.index}` : ''}</span>` : ''} ${why ? html`<a href=${why}>Why?</a>` : ''}
    ${copyButton(failure.message)} ${retry ? html`<button type="button" class="small" @click=${retry}>Try again</button>` : ''}</p></div>`;
}

/** Says that a list can be longer than the token sees. */
export const hiddenNotice = resource => html`<p class="dim">Entries that your token may not read are not shown. <a href=${linkWith({ resource, access: 'read' }, 'acls', 'explain')}>Show permissions</a></p>`;

/** An empty list: why it is empty, and a command that fills it. With access control, entries can also be hidden. */
export const empty = (why, command = '', resource = '') => html`<div class="empty"><p>${why}</p>${command ? html`<pre>${command}</pre>` : ''}
  ${facts.aclsEnabled && resource ? hiddenNotice(resource) : ''}</div>`;

/** A list that its filter has emptied. */
export const noMatch = what => html`<div class="empty"><p>No ${what} fits this filter.
  <button type="button" class="small" @click=${() => { keep({ filter: '', status: '', kind: '', source: '' }); drawAgain(); }}>Clear</button></p></div>`;

/** The rows that fit the filter box, in a table. `searched` names the fields that plain words look into. */
export function filtered(table, rows, searched, what) {
  const found = rows.filter(filter(kept('filter'), searched));
  return found.length ? table.set(found) : noMatch(what);
}

/** A filter box for a part of a page, unless its list is seen at a glance. */
export const filterIfLong = (place, length, hint) => length > 12 || kept('filter') ? html`<div class="title">${filterBox(place, { hint })}</div>` : '';

/** Items of different heights cannot be in a table: `draw` gets the first ones, and more on request. */
export function firstOf(items, step, draw) {
  const steps = Number(kept('steps')) || 1, left = items.length - steps * step;
  return html`${draw(items.slice(0, steps * step))}${left > 0 ? html`<p><button type="button" class="small" @click=${() => { keep({ steps: steps + 1 }); drawAgain(); }}>Show more</button> <span class="dim">${number(left)} not shown</span></p>` : ''}`;
}

/** Shows what a topic has, or why it has nothing. */
export function shown(known, what, view) {
  if (known.error) return failed(new Error(known.error));
  if (known.isKnown) return view(known);
  return /^(live|connecting)$/.test(connection().state) ? waiting(what, []) : html`<div class="empty"><h1>Nothing to show yet</h1><p>This page updates as soon as ${datacenter.name} answers.</p></div>`;
}

/** Reads something for a page. Shows it, or waits, or says what went wrong. What was read stays until there is something newer, dimmed if that takes long. */
export class Reading {
  constructor(read, redraw) { Object.assign(this, { read, redraw, started: 0, turn: 0 }); this.start(); }

  async start() {
    const turn = ++this.started;
    if (this.pause) await this.pause;
    const timer = this.isDone && setTimeout(() => { this.slowTurn = turn; this.redraw(); }, 300);
    const outcome = await this.read().then(value => ({ value, failure: null }), failure => ({ failure }));
    clearTimeout(timer);
    // An older answer must not replace a newer one.
    if (outcome.failure?.name === 'AbortError' || turn < this.turn) return;
    Object.assign(this, outcome, { turn });
    this.isDone = true;
    this.redraw();
  }

  /** Reads again at an interval until the signal ends: for what changes without an event. */
  every(ms, signal) {
    const next = () => setTimeout(async () => { if (signal.aborted) return; if (!document.hidden && this.isDone && this.failure?.status !== 403) await this.start(); next(); }, ms);
    next();
    return this;
  }

  /** Reads again when the index of a topic has changed. The first one counts, too: a write can come between the read and the stream. */
  follow({ index }) {
    // One read at a time: the end of this one draws the page, which comes here again.
    if (this.turn < this.started) return this;
    if (index && index !== this.seen) this.start();
    this.seen = index || this.seen;
    return this;
  }

  view(what, show) {
    if (this.failure) return failed(this.failure, () => { this.failure = null; this.isDone = false; this.start(); this.redraw(); });
    return this.isDone ? html`${this.slowTurn > this.turn ? html`<i class="old" hidden></i>` : ''}${show(this.value)}` : waiting(what);
  }
}

/** Reads a list as rows. Its `notice` says if the agent has left some out for the token. */
export const readList = ({ signal, redraw }, path, rowOf, resource) => new Reading(async () => {
  const { value, isFiltered } = await readAnswer(path, { signal });
  return Object.assign(value.map(rowOf), { notice: isFiltered && value.length ? hiddenNotice(resource) : '' });
}, redraw);

/** The box above a list, and buttons that count each status. Both live in the address. */
export function filterBox({ query, redraw }, { counts = {}, hint = 'words, tag:v1, node:db, -not, /regex/', error = '' } = {}) {
  const change = values => { keep(values); redraw(); };
  const chosen = query.get('status') ?? '';
  return html`<input type="search" aria-label="Filter" placeholder=${`Filter: ${hint}`} size="36" .value=${query.get('filter') ?? ''} aria-invalid=${!!error} title=${error || null} @input=${event => change({ filter: event.target.value })}>
    <span class="chips">${Object.entries(counts).filter(([name, count]) => count || name === chosen).map(([name, count]) => html`<button type="button" class="small" aria-pressed=${String(name === chosen)} @click=${() => change({ status: name === chosen ? '' : name })}>${status(name)} ${number(count)}</button>`)}</span>`;
}

/** The columns of a list that the address hides. */
export const hiddenColumns = query => query.get('hide')?.split(',') ?? [];

/** A button for choosing among the optional columns of a table. */
export function columnsButton({ query, redraw }, table) {
  const change = (name, isShown) => { keep({ hide: [...hiddenColumns(query).filter(each => each !== name), ...isShown ? [] : [name]].join(',') }); redraw(); };
  const choose = () => showDialog('Columns', close => html`
    ${table.allColumns.filter(column => !column.isFixed).map(({ name, title }) => html`<label><input type="checkbox" .checked=${!hiddenColumns(query).includes(name)} @change=${event => change(name, event.target.checked)}>${title}</label>`)}
    <footer><button type="button" autofocus @click=${() => close()}>Close</button></footer>`);
  return html`<button type="button" class="small" @click=${choose}>Columns</button>`;
}

/** Lists leave out sidecars until this button is pressed. */
export const sidecarsButton = ({ query, redraw }) => html`<button type="button" class="small" aria-pressed=${String(query.has('proxies'))}
  title="Sidecar proxies"
  @click=${() => { keep({ proxies: query.has('proxies') ? '' : '1' }); redraw(); }}>Sidecars</button>`;

/** Tabs of a page; the address tells which is open. */
export const tabs = (items, open, base) => html`<nav class="tabs" aria-label="Parts">${items.map(([name, title]) => html`<a href=${`${base}/${name}`} aria-current=${name === open && 'page'}>${title}</a>`)}</nav>`;

/** Tags in a row, the rest behind a number. */
export const tags = (list, most = 6) => html`${(list ?? []).slice(0, most).map(tag => html`<span class="tag" title=${tag}>${tag}</span> `)}${(list ?? []).length > most ? html`<span class="dim" title=${list.slice(most).join(', ')}>+${list.length - most}</span>` : ''}`;

/** Pairs as a list; addresses of the web become links. */
export const pairs = map => Object.keys(map ?? {}).length
  ? html`<dl class="facts">${Object.entries(map).map(([name, value]) => html`<dt>${name}</dt><dd>${/^https?:\/\/\S+$/.test(value) ? html`<a href=${value} target="_blank" rel="noopener noreferrer">${value}</a>` : String(value)}</dd>`)}</dl>`
  : html`<p class="dim">None.</p>`;

const mostOutput = 4096;

/** The output of a check: JSON is formatted, a long one is cut. */
export function output(text) {
  if (!text) return html`<p class="dim">No output.</p>`;
  let shownText = text;
  if (/^\s*[{[]/.test(text)) try { shownText = JSON.stringify(JSON.parse(text), null, 2); } catch { /* It is text. */ }
  return shownText.length <= mostOutput ? html`<pre class="output" tabindex="0">${shownText}</pre>`
    : html`<pre class="output" tabindex="0">${shownText.slice(0, mostOutput)}</pre><details><summary>All ${number(text.length)} characters</summary><pre class="output" tabindex="0">${shownText}</pre></details>`;
}

/** A reason beside the name of its service, without the generated name of its check. */
export const brief = why => why.replace(/^Service '.*?' check: /, '').replace(/^overall-check$/, 'as the peer says');

/** How a check with this status is said in a sentence. */
export const lasts = each => each.since ? html`${statusOfCheck(each)} for ${ago(each.since)}` : statusOfCheck(each);

/** What a check does, and how often. */
export const schedule = each => html`<p class="dim">${[each.type && `type ${each.type}`, each.target, each.interval && `every ${each.interval}`, each.timeout && `timeout ${each.timeout}`, each.notes].filter(Boolean).join(', ')}</p>`;

/** One check with what it does and what it said. `about` tells what it belongs to, where that is not clear. */
export const check = (each, { isOpen = each.status !== 'passing', about = each.service ? '' : html`<span class="tag">node</span>` } = {}) => html`<details class="card" ?open=${isOpen}>
  <summary>${status(statusOfCheck(each))} <b>${each.name || each.id}</b> ${about} <span class="dim">${lasts(each)}</span></summary>
  ${output(each.output)}
  ${schedule(each)}</details>`;

/** A table that is short enough to be drawn whole. An empty title is a column of shapes or buttons. */
export const plainTable = (titles, rows) => html`<div class="scroll"><table class="plain-table"><thead><tr>${titles.map(title => title ? html`<th>${title}</th>` : html`<td></td>`)}</tr></thead><tbody>${rows}</tbody></table></div>`;

/** Marks a row from a peer, or from one of several datacenters. */
export const origin = ({ dc, peer }) => html`${datacenter.isAll ? html` <span class="tag">${dc}</span>` : ''}${peer ? html` <span class="tag peer">peer ${peer}</span>` : ''}`;

/** Marks a gateway, or a member of the mesh. The row is one of the topic `services`. */
export const role = ({ kind, flags }) => flags?.includes('gateway') ? html` <span class="tag role">${kind.replace('-', ' ')}</span>`
  : flags?.length ? html` <span class="tag role" title=${flags.includes('proxy') ? 'Has a sidecar' : 'Speaks TLS itself'}>mesh</span>` : '';

/** The topic of one service or node, which can be a peer's. */
export const topicOf = (kind, { peer, name }) => `${peer ? `peer:${peer}:` : ''}${kind}:${name}`;

/** Imported instances stay as they were when the contact is lost, and get a check that says since when (datacenters 6.5). */
export function lostContact(rows) {
  const lost = rows[0]?.checks.find(each => each.id === 'peerHealth');
  return lost ? html`<p class="banner">This may be out of date: ${lost.output}</p>` : '';
}

/** Links to the operator's dashboards (ui 5). `values` fills the placeholders. */
export const dashboards = (kind, values, meta) => Object.entries(facts.dashboards ?? {}).filter(([title, template]) => (title === 'node') === (kind === 'node') && /^https?:/.test(template)).map(([title, template]) => {
  const to = template.replaceAll(/\{\{([\w.-]+)\}\}/g, (_, name) => encodeURIComponent({ Datacenter: datacenter.name, ...values }[name] ?? meta?.[name.replace(/^\w+\.Meta\./, '')] ?? ''));
  return html`<a class="button" href=${to} target="_blank" rel="noopener noreferrer">${title === kind ? 'Dashboard' : title}</a>`;
});

/** Descriptions of tokens by accessor, as far as they may be read. */
const descriptions = new Map();
const mostDescriptions = 200;
token.onChange(() => descriptions.clear());

/** What people call a token. */
export function nameOfToken(accessor) {
  if (!descriptions.has(accessor) && descriptions.size < mostDescriptions) {
    descriptions.set(accessor, '');
    // With the header given here, a writer that is deleted does not count as the end of the token in use.
    get(`acl/token/${accessor}`, { headers: { 'X-Consul-Token': token.secret } })
      .then(found => { descriptions.set(accessor, found.Description); drawAgain(); }, () => {});
  }
  return descriptions.get(accessor) || accessor.slice(0, 8);
}

/** Who wrote something, if that is known. */
export const writer = accessor => accessor
  ? html`by <a href=${linkIn({}, 'acls', 'tokens', accessor)} title=${nameOfToken(accessor)}>${cut(nameOfToken(accessor), 32)}</a>` : '';

/** Says below a list from the stream that the token may not read all of it. */
export const hiddenRows = resource => topic('cluster').value?.[{ session: 'seesSessions', key: 'seesKeys' }[resource] ?? 'seesAll'] === false ? hiddenNotice(resource) : '';

/** Where a thing of the catalog is found. `where` is a row, for its datacenter and peer. */
export const toService = (name, where = {}) => html`<a href=${linkIn(where, 'services', name)}>${name}</a>`;
export const toNode = (name, where = {}) => html`<a href=${linkIn(where, 'nodes', name)}>${name}</a>`;
export const toInstance = row => html`<a href=${linkIn(row, 'services', row.service, 'instances', row.node, row.id)}>${row.id}</a>`;
export const toKey = key => html`<a href=${linkWith({ k: key }, 'key')}>${key}</a>`;


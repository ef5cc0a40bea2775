// One node: its health, services, distance to others, sessions.
import { datacenter, facts, get, isThisAgent, put } from '../core/api.js';
import { withLocalChecks } from '../core/checks.js';
import { distance } from '../core/coordinates.js';
import { attempt, confirm } from '../core/dialog.js';
import { html } from '../core/html.js';
import { rank, status } from '../core/icons.js';
import { ago, check, dashboards, empty, filterBox, filtered, filterIfLong, firstOf, lostContact } from '../core/parts.js';
import { origin, pairs, Reading, shown, sidecarsButton, statusOfCheck, tabs, toNode, topicOf, toService } from '../core/parts.js';
import { link, linkIn } from '../core/router.js';
import { column, numberColumn, Table } from '../core/table.js';
import { changeList } from './changes.js';
import { sessionList } from './locks.js';
import { banner, instanceList, instanceTable, okAmong, prepared } from './service.js';

const parts = [['health-checks', 'Health'], ['service-instances', 'Services'], ['round-trip-time', 'Round trip'], ['lock-sessions', 'Sessions'], ['members', "Members' view"], ['metadata', 'Meta'], ['changes', 'Changes']];
/** A peer tells only about instances. */
const partsOfImports = parts.filter(([name]) => ['health-checks', 'service-instances', 'metadata'].includes(name));
let readings = {};

function health(place, rows) {
  const checks = withLocalChecks(place, rows).flatMap(row => row.checks).sort((a, b) => rank(a.status) - rank(b.status) || (a.service ? 1 : 0) - (b.service ? 1 : 0));
  const owners = new Map(rows.map(row => [row.id, row.service]));
  const card = each => check(each, each.service ? { about: html`<span class="tag">${owners.get(each.service) ?? each.service}</span>` } : {});
  return checks.length ? html`<div class="stack">${firstOf(checks, 50, some => some.map(card))}</div>` : empty('It has no checks.');
}

const byService = instanceTable(column('service', 'Service', 110, 1, row => toService(row.service, row)));

/** As on the page of its service, an instance has the checks of its node and of its sidecar, too. */
function services(place, rows) {
  const byId = new Map(rows.flatMap(row => row.checks).map(each => [each.id, each]));
  const all = prepared(place, rows.filter(row => row.service).map(row => {
    const checks = [...row.checks, ...(row.shared ?? []).flatMap(id => byId.get(id) ?? [])];
    return { ...row, checks, maintenance: checks.some(each => statusOfCheck(each) === 'maintenance') };
  }));
  if (!all.length) return empty('No service is registered on it.', '', 'service');
  const counted = all.filter(row => !row.proxy), troubles = [...new Set(counted.flatMap(row => row.trouble ?? []))];
  return html`<div class="title"><span>${okAmong(counted)}</span>${counted.length < all.length ? sidecarsButton(place) : ''}</div>
    ${troubles.slice(0, 3).map(banner)}${instanceList(place, byService, place.query.has('proxies') ? all : counted)}`;
}

const distances = new Table({ label: 'Round trips', key: 'node', columns: [column('node', 'To', 140, 1, row => toNode(row.node)), numberColumn('ms', 'Round trip', 90, row => `${row.ms.toFixed(2)} ms`)] });

/** A stroke for each node, the nearest first. Outliers lie more than 1.5 interquartile ranges above the third quartile. */
function strip(others) {
  const [low, high, most] = [0.25, 0.75, 1].map(share => others[Math.floor((others.length - 1) * share)].ms), far = others.filter(each => each.ms > high + 1.5 * (high - low)).reverse();
  const strokes = (nodes, top) => nodes.map(each => `M${Math.round(each.ms / (most || 1) * 1000)} ${top}V39`).join('');
  return html`<section class="card"><svg class="chart" viewBox="-4 0 1008 40" preserveAspectRatio="none" role="img" aria-label="Round trips to all nodes">
      <path d=${`M0 39H1000${strokes(others, 16)}`} stroke="currentColor" vector-effect="non-scaling-stroke"/><path class="warn" d=${strokes(far, 0)} stroke="currentColor" stroke-width="3" vector-effect="non-scaling-stroke"/></svg>
    <p class="dim">From 0 to ${most.toFixed(2)} ms. ${far.length ? 'Outliers:' : 'No outliers.'} ${far.slice(0, 8).map((each, i) => html`${i ? ', ' : ''}${toNode(each.node)} ${each.ms.toFixed(2)} ms`)}${far.length > 8 ? ' ...' : ''}</p></section>`;
}

function roundTrip(place) {
  const { values } = place;
  return readings.coordinates.view('distances', found => {
    const own = found.find(each => each.Node === values.name);
    const others = own ? found.filter(each => each.Node !== values.name).map(each => ({ node: each.Node, ms: distance(own.Coord, each.Coord) })).sort((a, b) => a.ms - b.ms) : [];
    if (!others.length) return html`<p class="empty">There is no distance to show: it takes two nodes with coordinates, and some minutes.</p>`;
    const part = share => others[Math.min(others.length - 1, Math.floor(others.length * share))].ms.toFixed(2);
    return html`<dl class="facts"><dt>Least</dt><dd>${part(0)} ms</dd><dt>Median</dt><dd>${part(0.5)} ms</dd><dt>95 of 100 below</dt><dd>${part(0.95)} ms</dd><dt>Most</dt><dd>${others.at(-1).ms.toFixed(2)} ms to ${toNode(others.at(-1).node)}</dd></dl>
      ${strip(others)}<div class="title">To ${filterBox(place, { hint: 'node' })}</div>${filtered(distances, others, ['node'], 'node')}`;
  });
}

const sessions = place => shown(place.topic('sessions'), 'sessions', ({ rows }) => {
  const own = rows.filter(row => row.node === place.values.name);
  return own.length ? html`${filterIfLong(place, own.length, 'key or session')}${sessionList(own)}` : empty('No sessions.', '', 'session');
});

const gossipStatuses = ['none', 'alive', 'leaving', 'left', 'failed'];

/** What gossip knows, which needs no leader. An agent gossips only within its datacenter. */
function members({ values, signal, redraw }, rows) {
  if (!datacenter.isLocal) return empty(`Only the agents of ${datacenter.name} know its members. Run there:`, 'praetor members -detailed');
  readings.members ??= new Reading(() => get('agent/members', { signal }), redraw).every(10_000, signal);
  return readings.members.view('members', found => {
    const member = found.find(each => each.Name === values.name), failure = rows.flatMap(row => row.checks).find(each => each.id === 'serfHealth' && each.status === 'critical');
    if (!member) return empty('No agent of this name takes part in gossip.');
    const state = gossipStatuses[member.Status];
    return html`<section class="card"><h2>As ${facts.node} sees it</h2><dl class="facts"><dt>Status</dt><dd>${state}</dd><dt>Address</dt><dd class="mono">${member.Addr}, port ${member.Port}</dd>
      <dt>Last seen</dt><dd>${state === 'alive' ? 'now' : failure?.since ? html`${ago(failure.since)} ago` : 'not known'}</dd></dl></section>
      <section class="card"><h2>Tags</h2>${pairs(member.Tags)}</section>`;
  });
}

const meta = (_, rows) => pairs(rows[0]?.nodeMeta);

const changes = () => readings.changes.view('changes', found => found.changes.length ? changeList(found.changes) : html`<p class="dim">Nothing since this server started.</p>`);

const views = { 'health-checks': health, 'service-instances': services, 'round-trip-time': roundTrip, 'lock-sessions': sessions, members, metadata: meta, changes };

async function remove(name, known) {
  const isMember = known?.role !== 'external';
  const request = isMember ? ['PUT', `agent/force-leave/${encodeURIComponent(name)}`] : ['PUT', 'catalog/deregister', { Datacenter: datacenter.name, Node: name }];
  if (await confirm({ title: `Remove ${name} from ${datacenter.name}?`, action: 'Remove', typed: name, request, text: isMember ? 'It counts as left, and its services are deregistered. An agent that is still alive joins again.' : 'The node and its services leave the catalog.' }))
    await attempt(() => put(request[1], request[2]), `${name} is removed.`);
}

/** Only the agent itself can put its node in maintenance. */
function maintenance(rows) {
  const isOn = rows.some(row => row.checks.some(each => each.id === '_node_maintenance'));
  return html`<button type="button" @click=${() => attempt(() => put(`agent/maintenance?enable=${!isOn}`), isOn ? 'Maintenance has ended.' : 'This node is in maintenance.')}>${isOn ? 'End maintenance' : 'Maintenance'}</button>`;
}

/** Only an agent of the same datacenter can make a member leave. */
const action = (known, rows) => isThisAgent(known.name) ? maintenance(rows)
  : datacenter.isLocal || known.role === 'external' ? html`<button type="button" class="danger" @click=${() => remove(known.name, known)}>Remove</button>`
    : known.status === 'failed' ? html`<span class="dim">To remove it, run in ${datacenter.name}: <code>praetor force-leave ${known.name}</code></span>` : '';

const inList = (topic, { name, peer }) => topic('nodes').rows.find(row => row.name === name && row.peer === (peer ?? ''));

export const page = {
  topics: ({ values }) => [topicOf('node', values), 'nodes', ...values.tab === 'lock-sessions' ? ['sessions'] : []],
  title: ({ values }, { topic }) => {
    const checks = topic(topicOf('node', values)).rows.find(row => !row.service)?.checks ?? [];
    const state = inList(topic, values)?.status ?? 'passing';
    const bad = state === 'maintenance' ? 0 : checks.filter(each => statusOfCheck(each) === 'critical').length;
    return { name: values.name, bad, status: state };
  },
  enter: ({ values, signal, redraw }) => {
    readings = {
      coordinates: new Reading(() => get('coordinate/nodes', { signal }), redraw),
      changes: new Reading(() => get(`internal/ui/changes?about=${encodeURIComponent(values.name)}`, { signal }), redraw),
    };
  },
  view: place => {
    const { topic, values } = place, offered = values.peer ? partsOfImports : parts, [open] = offered.find(([name]) => name === values.tab) ?? offered[0];
    return shown(topic(topicOf('node', values)), values.name, ({ rows }) => {
      const known = inList(topic, values);
      if (!rows.length && !known) return html`<h1>${values.name}</h1>${empty(html`There is no such node. <a href=${link('nodes')}>All nodes</a>`, '', 'node')}`;
      return html`<div class="title">${status(known?.status ?? 'unknown')}<h1>${values.name}</h1>${origin(values)}<span class="mono">${known?.address ?? ''}</span><span class="tag">${known?.role ?? ''}</span><span class="gap"></span>
          ${dashboards('node', { 'Node.Name': values.name }, rows[0]?.nodeMeta)}${known && !values.peer ? action(known, rows) : ''}</div>
        ${lostContact(rows)}${tabs(offered, open, linkIn(values, 'nodes', values.name))}${views[open](place, rows)}`;
    });
  },
};

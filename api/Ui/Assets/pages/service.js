// Why is it failing, who is hurt, how do I reach it?
import { facts, get } from '../core/api.js';
import { line } from '../core/chart.js';
import { copyButton } from '../core/dialog.js';
import { count } from '../core/format.js';
import { html } from '../core/html.js';
import { rank, status } from '../core/icons.js';
import { ofService } from '../core/metrics.js';
import { ago, at, dashboards, empty, lasts, lostContact, origin, output, pairs, Reading, schedule, shown, tabs, tags, toInstance, toNode, topicOf, toService, worst } from '../core/parts.js';
import { link, linkIn, linkWith } from '../core/router.js';
import { dns } from './dns.js';
import { changeLine } from './overview.js';
import { proxyCards, reportedTraffic, reportsOf } from './proxies.js';
import { routes } from './routing.js';

const parts = [['instances', 'Instances'], ['checks', 'Checks'], ...facts.connectEnabled ? [['topology', 'Topology'], ['intentions', 'Intentions'], ['routing', 'Routing'], ['proxies', 'Proxies']] : [], ['dns', 'DNS'], ['tags', 'Tags and meta'], ['changes', 'Changes']];
/** A peer tells only about instances. */
const partsOfImports = parts.filter(([name]) => ['instances', 'checks', 'dns', 'tags'].includes(name));

/** What is read once for a part of the page; forgotten when another page opens. */
let readings = new Map();
/** The last instances that were seen, for when the service goes while its page is open. */
let lastRows = [];
const reading = (place, key, read) => {
  if (!readings.has(key)) readings.set(key, new Reading(read, place.redraw));
  return readings.get(key);
};

/** The same for what proxies report, which is read again while its part is open. */
const repeated = (place, key, read) => {
  if (!readings.has(key)) {
    const path = location.pathname, timer = setInterval(() => location.pathname === path && !document.hidden && readings.get(key)?.start(), 5000);
    place.signal.addEventListener('abort', () => clearInterval(timer));
  }
  return reading(place, key, read);
};

const statusOf = row => row.maintenance ? 'maintenance' : row.checks.length ? worst(row.checks.map(each => each.status)) : 'unknown';
const addressOf = row => `${row.address || row.nodeAddress}${row.port ? `:${row.port}` : ''}`;

/** Equal outputs of several instances are shown once. */
function failures(rows) {
  const found = new Map();
  for (const row of rows) for (const each of row.checks) {
    if (each.status === 'passing') continue;
    const key = `${each.name}\n${each.status}\n${each.output.replace(/\d+(\.\d+)?(ms|us|s)\b/g, '')}`;
    const known = found.get(key) ?? { ...each, places: [] };
    known.places.push(row);
    found.set(key, known);
  }
  return [...found.values()].sort((a, b) => rank(a.status) - rank(b.status) || b.places.length - a.places.length);
}

const instances = (_, rows) => html`
  ${failures(rows).map(each => html`<section class="card"><p>${status(each.status)} <b>${each.name}</b> ${lasts(each)} on ${count(each.places.length, 'instance')}:
    ${each.places.slice(0, 8).map(row => html`${toNode(row.node, row)} `)}${each.places.length > 8 ? '...' : ''} ${each.output ? copyButton(each.output, 'Copy output') : ''}</p>${each.places[0].peer && !each.output ? html`<p class="dim">A peer tells the status, but not the reason.</p>` : output(each.output)}${schedule(each)}</section>`)}
  <div class="scroll"><table class="plain-table"><thead><tr><td></td><th>Node</th><th>Id</th><th>Address</th><th>Tags</th><th>Since</th><td></td></tr></thead><tbody>
  ${rows.toSorted((a, b) => rank(statusOf(a)) - rank(statusOf(b)) || a.node.localeCompare(b.node)).slice(0, 500).map(row => html`<tr><td>${status(statusOf(row))}</td><td>${toNode(row.node, row)}</td>
    <td>${toInstance(row)}</td><td class="mono">${addressOf(row)}</td><td>${tags(row.tags)}</td><td>${statusOf(row) === 'passing' ? '' : ago(Math.max(...row.checks.filter(each => each.status !== 'passing').map(each => each.since)))}</td>
    <td>${copyButton(addressOf(row))}</td></tr>`)}</tbody></table></div>
  ${rows.length > 500 ? html`<p class="dim">The worst 500 of ${count(rows.length, 'instance')}.</p>` : ''}`;

/** A check that fails everywhere points at what all depend on; one that fails once, at the machine. */
function checks(_, rows) {
  const byName = Map.groupBy(rows.flatMap(row => row.checks.map(each => ({ ...each, node: row.node }))), each => each.name);
  return html`<div class="scroll"><table class="plain-table"><thead><tr><td></td><th>Check</th><th>Fails on</th><th>What it means</th></tr></thead><tbody>${[...byName].map(([name, all]) => {
    const failing = all.filter(each => each.status !== 'passing');
    return html`<tr><td>${status(worst(all.map(each => each.status)))}</td><td>${name}</td><td>${failing.length} of ${all.length}</td>
      <td class="dim">${failing.length === 0 ? '' : failing.length === all.length && all.length > 1 ? 'all instances: look at what they depend on' : html`${failing.slice(0, 5).map(each => html`${toNode(each.node, rows[0])} `)}`}</td></tr>`;
  })}</tbody></table></div>`;
}

/** Up to four numbers about traffic. */
const numbers = stats => (stats ?? []).slice(0, 4).map(each => html`<span class="tag" title=${each.desc}>${each.label} ${each.value}</span> `);

const edge = (name, each, direction, stats) => html`<li>${status(each.ChecksCritical ? 'critical' : each.ChecksWarning ? 'warning' : 'passing')} ${toService(each.Name)}
  ${each.Intention?.Allowed ? html`<span class="ok">allowed</span>` : html`<span class="bad">denied</span> <a class="button" href=${`${link('intentions', 'create')}?${new URLSearchParams(direction === 'up' ? { source: name, destination: each.Name } : { source: each.Name, destination: name })}`}>Allow</a>`}
  <span class="dim">${each.Source ?? ''}</span> ${numbers(stats)}</li>`;

/** The traffic of the last minutes; without a provider, that of the last seconds from the built-in proxies. */
const traffic = (place, { Protocol: protocol, Downstreams: callers }) => facts.metricsProvider
  ? reading(place, 'traffic', () => ofService(place.values.name, protocol)).view('metrics', ({ own, series, problems }) => {
    const [label, title] = Object.entries(series?.labels ?? {})[0] ?? [];
    return html`<p>${numbers(own)}</p>${problems.map(text => html`<p class="warn">${text}</p>`)}${label && series.data.length ? html`<p class="dim">${title}</p>${line(series.data.map(point => point[label] ?? null), { width: 800, label: title })}` : ''}`;
  })
  : html`${repeated(place, 'traffic', () => reportedTraffic(place.values.name, (callers ?? []).map(each => each.Name), place.signal)).view('traffic', ({ own }) => html`<p>${numbers(own)}</p>`)}
    <p class="dim">Built-in proxies report their last seconds. History and latencies need a metrics store: ui_config { metrics_provider = "prometheus", metrics_proxy { base_url = "http://prometheus:9090" } }</p>`;

const topology = place => reading(place, 'topology', () => get(`internal/ui/service-topology/${encodeURIComponent(place.values.name)}?kind=`, { signal: place.signal })).view('callers', found => html`<section class="card"><h2>Traffic</h2>${traffic(place, found)}</section><div class="pair">
  <section class="card"><h2>Calls it</h2><ul class="list">${(found.Downstreams ?? []).map(each => edge(place.values.name, each, 'down', readings.get('traffic')?.value?.callers[each.Name]))}</ul>${found.Downstreams?.length ? '' : html`<p class="dim">Nobody that the mesh knows of.</p>`}</section>
  <section class="card"><h2>Is called by it</h2><ul class="list">${(found.Upstreams ?? []).map(each => edge(place.values.name, each, 'up', readings.get('traffic')?.value?.called[each.Name]))}</ul>${found.Upstreams?.length ? '' : html`<p class="dim">Nothing that the mesh knows of.</p>`}</section></div>`);

const intentions = place => reading(place, 'intentions', () => get(`connect/intentions/match?by=destination&name=${encodeURIComponent(place.values.name)}`, { signal: place.signal })).view('intentions', found => html`
  <p class="dim">The first that fits decides.</p><div class="scroll"><table class="plain-table"><thead><tr><th>Source</th><th>Action</th><th>Destination</th><th>Precedence</th></tr></thead><tbody>
  ${(found[place.values.name] ?? []).map(each => html`<tr><td>${each.SourceName}</td><td class=${each.Action === 'deny' ? 'bad' : 'ok'}>${each.Action || count(each.Permissions.length, 'permission')}</td><td>${each.DestinationName}</td><td>${each.Precedence}</td></tr>`)}
  <tr><td>everyone else</td><td colspan="3" class="dim">as the default says</td></tr></tbody></table></div>`);

const routing = place => reading(place, 'routing', () => get(`discovery-chain/${encodeURIComponent(place.values.name)}`, { signal: place.signal })).view('routes', found => routes(place, found.Chain));

const proxies = place => repeated(place, 'proxies', () => reportsOf(place.values.name, place.signal)).view('proxies', proxyCards);

const statuses = place => reading(place, 'statuses', () => get(`health/checks/${encodeURIComponent(place.values.name)}?history`, { signal: place.signal })).view('status changes', found => found.length
  ? html`<ul class="list">${found.slice(-200).toReversed().map(each => html`<li>${each.Time ? at(Date.parse(each.Time)) : ''} ${status(each.Status)} ${toNode(each.Node)} ${each.Name} <span class="why">${each.Output.split('\n')[0]}</span></li>`)}</ul>` : html`<p class="dim">No check has changed its status.</p>`);

const others = place => reading(place, 'changes', () => get(`internal/ui/changes?about=${encodeURIComponent(place.values.name)}`, { signal: place.signal })).view('changes', found => found.changes.length
  ? html`<ul class="list">${found.changes.map(change => changeLine(change))}</ul>` : html`<p class="dim">Nothing since this server remembers.</p>`);

const changes = place => html`<section class="card"><h2>Status of its checks</h2>${statuses(place)}</section><section class="card"><h2>All changes since this server started</h2>${others(place)}</section>`;

/** Services behind a gateway. */
const linked = place => reading(place, 'linked', () => get(`catalog/gateway-services/${encodeURIComponent(place.values.name)}`, { signal: place.signal })).view('linked services', found => found?.length
  ? html`<ul class="list">${found.map(each => html`<li>${toService(each.Service.Name)}</li>`)}</ul>` : html`<p class="empty">Only gateways have linked services, and none is linked to this one.</p>`);

const views = { instances, services: linked, upstreams: linked, checks, dns, topology, intentions, routing, proxies, changes, tags: (_, rows) => html`<section class="card"><h2>Tags</h2><p>${tags([...new Set(rows.flatMap(row => row.tags ?? []))], 100)}</p></section><section class="card"><h2>Meta</h2>${pairs(rows[0]?.meta)}</section>` };

export const page = {
  topics: place => [topicOf('service', place.values)],
  enter: () => { readings = new Map(); lastRows = []; },
  title: (place, { topic }) => {
    const rows = topic(topicOf('service', place.values)).rows ?? [];
    const bad = rows.filter(row => rank(statusOf(row)) <= rank('critical')).length;
    return { name: place.values.name, bad, status: worst(rows.map(statusOf)) };
  },
  view: place => {
    const { values, topic, tab = 'instances' } = place;
    return shown(topic(topicOf('service', place.values)), values.name, ({ rows }) => {
      if (rows.length) lastRows = rows;
      else if (lastRows.length) return html`<h1>${values.name}</h1><p class="banner">This service is gone. This is its last state. <a href=${linkWith({ filter: values.name }, 'changes')}>What removed it?</a></p><div class="stack gone">${instances(place, lastRows)}</div>`;
      else return html`<h1>${values.name}</h1>${empty(html`No instance of this service is registered. <a href=${link('services')}>All services</a>`, '', 'service')}`;
      const passing = rows.filter(row => statusOf(row) === 'passing' || statusOf(row) === 'unknown').length;
      return html`<div class="title">${status(worst(rows.map(statusOf)))}<h1>${values.name}</h1>${origin(values)}<span>${passing} of ${count(rows.length, 'instance')} ok</span>${tags([...new Set(rows.flatMap(row => row.tags ?? []))])}<span class="gap"></span>
          ${dashboards('service', { 'Service.Name': values.name, 'Service.Namespace': 'default', 'Service.Partition': 'default' }, rows[0].meta)}</div>
        ${lostContact(rows)}${tabs(values.peer ? partsOfImports : parts, tab, linkIn(values, 'services', values.name))}
        ${(values.peer && !partsOfImports.some(([name]) => name === tab) ? instances : views[tab])(place, rows)}`;
    });
  },
};

export { addressOf, statusOf };

// Why is it failing, who is hurt, how do I reach it?
import { datacenter, facts, get } from '../core/api.js';
import { line } from '../core/chart.js';
import { withLocalChecks } from '../core/checks.js';
import { copyButton } from '../core/dialog.js';
import { count, someOf } from '../core/format.js';
import { ofInstances, reported, statusOfTrouble, textOfTrouble } from '../core/health.js';
import { html } from '../core/html.js';
import { rank, status } from '../core/icons.js';
import { ofService } from '../core/metrics.js';
import { ago, at, dashboards, empty, filtered, filterIfLong, firstOf, lasts, lostContact, origin, output, pairs } from '../core/parts.js';
import { Reading, schedule, shown, statusOfCheck, tabs, tags, toInstance, toNode, topicOf, toService, worst } from '../core/parts.js';
import { link, linkIn, linkWith } from '../core/router.js';
import { actionColumn, column, numberColumn, statusColumn, Table } from '../core/table.js';
import { changeList } from './changes.js';
import { dns, dnsName } from './dns.js';
import { intentionRow, table as intentionTable } from './intentions.js';
import { proxyCards, reportsOf } from './proxies.js';
import { routes } from './routing.js';
import { numbers, picture } from './topology.js';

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

function ports(row) {
  const all = (row.ports ?? []).map(each => `${each.Name} ${each.Port}`);
  return html`<span title=${all.join(', ')}>${all.map((text, i) => html`${i ? ', ' : ''}<span>${text}</span>`)}</span>`;
}

/** Outputs that differ only in addresses and numbers are shown once. */
function failures(rows) {
  const found = new Map();
  for (const row of rows) for (const each of row.checks) {
    if (each.status === 'passing') continue;
    const key = `${each.name}\n${each.status}\n${each.output.replace(/[\w.:[\]-]+/g, word => /\d/.test(word) ? '*' : word)}`;
    const known = found.get(key) ?? { ...each, places: [] };
    known.target ||= each.target;
    known.isVaried ||= known.output !== each.output;
    known.places.push(row);
    found.set(key, known);
  }
  return [...found.values()].sort((a, b) => rank(a.status) - rank(b.status) || b.places.length - a.places.length);
}

const failure = each => html`<section class="card"><p>${status(statusOfCheck(each))} <b>${each.name}</b>
  ${lasts(each)} on ${count(each.places.length, 'instance')}:
  ${each.places.slice(0, 8).map((row, i) => html`${i ? ', ' : ''}${toNode(row.node, row)}`)}${each.places.length > 8 ? ' ...' : ''} ${each.output ? copyButton(each.output, 'Copy output') : ''}</p>
  ${each.places[0].peer && !each.output ? html`<p class="dim">A peer tells the status, but not the reason.</p>` : output(each.output)}
  ${each.isVaried && html`<p class="dim">This is the output on ${each.places[0].node}. The others differ in addresses or numbers.</p>`}
  ${schedule(each)}</section>`;

/** Gives rows of instances what tables show, the worst first. Rows are replaced when they change, so each is prepared once. */
function prepared(place, rows) {
  for (const row of rows) {
    if (row.status) continue;
    const times = row.checks.filter(each => each.status !== 'passing').map(each => each.since);
    Object.assign(row, { status: statusOf(row), endpoint: addressOf(row), since: times.length ? Math.max(...times) : 0 });
  }
  const ofAll = ofInstances(place, datacenter.name);
  return rows.map(row => {
    const trouble = !row.peer && !row.maintenance && ofAll.get(row.service);
    return trouble ? { ...row, trouble, status: worst([row.status, statusOfTrouble(trouble)]) } : row;
  }).sort((a, b) => rank(a.status) - rank(b.status) || a.key.localeCompare(b.key));
}

/** The rows are prepared ones. An instance without checks counts as ok, as in DNS. */
const okAmong = rows => `${rows.filter(row => rank(row.status) >= rank('unknown')).length} of ${count(rows.length, 'instance')} ok`;

/** A table of instances; `first` is the column that tells them apart. */
const instanceTable = first => new Table({
  label: 'Instances', key: 'key', open: row => linkIn(row, 'services', row.service, 'instances', row.node, row.id),
  columns: [statusColumn, first, column('id', 'Id', 110, 1, toInstance), column('endpoint', 'Address', 150, 1, row => html`<code>${row.endpoint}</code>`),
    column('ports', 'Ports', 170, 3, ports),
    column('tags', 'Tags', 100, 1, row => tags(row.tags, 4)), numberColumn('since', 'Since', 72, row => ago(row.since)), actionColumn(64, row => copyButton(row.endpoint))],
});

const searched = ['node', 'service', 'id', 'endpoint', 'tags'];

/** The rows are prepared ones. */
function instanceList(place, table, rows) {
  const hasPorts = table.host.classList.toggle('ports', rows.some(row => row.ports?.length));
  return html`${filterIfLong(place, rows.length, 'words, tag:v1, status:critical')}
    ${filtered(table.hide(hasPorts ? [] : ['ports']), rows, searched, 'instance')}`;
}

const byNode = instanceTable(column('node', 'Node', 110, 1, row => toNode(row.node, row)));

const instances = (place, rows) => html`${firstOf(failures(withLocalChecks(place, rows)), 3, some => some.map(failure))}
  ${instanceList(place, byNode, prepared(place, rows))}`;

/** A check that fails everywhere points at what all depend on; one that fails once, at the machine. */
const meaning = ({ failing, all }) => failing.length === all.length && all.length > 1 ? 'all instances: look at what they depend on' : failing.slice(0, 5).map(({ row }) => html`${toNode(row.node, row)} `);

const checkTable = new Table({
  label: 'Checks', key: 'name',
  columns: [statusColumn, column('name', 'Check', 140, 1), column('bad', 'Fails on', 110, 0, row => `${row.bad} of ${row.all.length}`), column('', 'Where', 280, 2, meaning)],
});

function checks(_, rows) {
  const found = [...Map.groupBy(rows.flatMap(row => row.checks.map(each => ({ ...each, row }))), each => each.name)].map(([name, all]) => {
    const failing = all.filter(each => each.status !== 'passing');
    return { name, all, failing, bad: failing.length, status: worst(failing.map(statusOfCheck)) };
  });
  return found.length ? checkTable.set(found.sort((a, b) => rank(a.status) - rank(b.status))) : empty('It has no checks.');
}

/** The traffic of the last minutes. */
const history = (place, protocol) => reading(place, 'metrics', () => ofService(place.values.name, protocol)).view('metrics', found => {
  const { own, series, problems } = found, [label, title] = Object.entries(series?.labels ?? {})[0] ?? [];
  return html`<p>${numbers(own)}</p>${problems.map(text => html`<p class="warn">${text}</p>`)}${label && series.data.length
    ? html`<p class="dim">${title}</p>${line(series.data.map(point => point[label] ?? null), { width: 800, label: title })}` : ''}`;
});

function topology(place) {
  const name = encodeURIComponent(place.values.name), read = path => () => get(path, { signal: place.signal });
  const traffic = repeated(place, 'traffic', read(`internal/mesh/traffic/${name}`)), { failure } = traffic;
  return repeated(place, 'topology', read(`internal/ui/service-topology/${name}?kind=`)).view('callers', found => html`
    ${picture(place, found, !failure && traffic.value || [], readings.get('metrics')?.value)}
    ${failure && html`<p class="dim">The traffic of built-in proxies is not known: ${failure.message}</p>`}
    ${facts.metricsProvider ? html`<section class="card"><h2>The last minutes</h2>${history(place, found.Protocol)}</section>`
    : html`<p class="dim">Built-in proxies report their last seconds.
      For history and latencies, set <code>ui_config.metrics_provider</code>.</p>`}`);
}

const intentions = place => reading(place, 'intentions', () => get(`connect/intentions/match?by=destination&name=${encodeURIComponent(place.values.name)}`, { signal: place.signal })).view('intentions', found => html`
  <div class="title"><p class="dim">The first that matches decides. For all other callers, the default does.</p><span class="gap"></span>
    <a class="button" href=${linkWith({ destination: place.values.name }, 'intentions', 'create')}>New intention</a></div>
  ${found[place.values.name]?.length ? intentionTable.set(found[place.values.name].map(intentionRow)) : empty('No intention has this destination.')}`);

const routing = place => reading(place, 'routing', () => get(`discovery-chain/${encodeURIComponent(place.values.name)}`, { signal: place.signal })).view('routes', found => routes(place, found.Chain));

const proxies = place => repeated(place, 'proxies', () => reportsOf(place.values.name, place.signal)).view('proxies', proxyCards);

const statuses = place => reading(place, 'statuses', () => get(`health/checks/${encodeURIComponent(place.values.name)}?history`, { signal: place.signal })).view('status changes', found => found.length
  ? firstOf(found.toReversed(), 50, some => html`<ul class="list changes">${some.map(each => html`<li>${each.Time ? at(Date.parse(each.Time)) : ''} ${status(each.Status)} <span class="why">${toNode(each.Node)} ${each.Name}: ${each.Output.split('\n')[0]}</span></li>`)}</ul>`) : html`<p class="dim">No check has changed its status.</p>`);

const others = place => reading(place, 'changes', () => get(`internal/ui/changes?about=${encodeURIComponent(place.values.name)}`, { signal: place.signal })).view('changes', found => found.changes.length
  ? changeList(found.changes) : html`<p class="dim">No changes in the history of this server.</p>`);

const changes = place => html`<section class="card"><h2>Status of its checks</h2>${statuses(place)}</section><section class="card"><h2>All changes since this server started</h2>${others(place)}</section>`;

/** Services behind a gateway. */
const linked = place => reading(place, 'linked', () => get(`catalog/gateway-services/${encodeURIComponent(place.values.name)}`, { signal: place.signal })).view('linked services', found => found?.length
  ? firstOf(found, 50, some => html`<ul class="list">${some.map(each => html`<li>${toService(each.Service.Name)}</li>`)}</ul>`) : html`<p class="empty">Only gateways have linked services, and none is linked to this one.</p>`);

/** Instances can differ: each name of their meta comes with all its values. */
function tagsAndMeta(_, rows) {
  const all = [...new Set(rows.flatMap(row => row.tags))], meta = Map.groupBy(rows.flatMap(row => Object.entries(row.meta)), ([name]) => name);
  return html`<section class="card"><h2>Tags</h2><p class="whole dim">${all.length ? tags(all, 100) : 'None.'}</p></section>
    <section class="card"><h2>Meta</h2>${pairs(Object.fromEntries([...meta].map(([name, found]) => [name, someOf([...new Set(found.map(([, value]) => value))])])))}</section>`;
}

const views = { instances, services: linked, upstreams: linked, checks, dns, topology, intentions, routing, proxies, changes, tags: tagsAndMeta };

/** What its proxies report. Calls to a service that is all in maintenance fail by plan. */
const troublesOf = (place, rows) => place.values.peer || rows.every(row => row.maintenance) ? []
  : reported(place, datacenter.name).filter(each => each.Service === place.values.name);

const statusOfAll = (place, rows) => worst([...rows.map(statusOf), ...troublesOf(place, rows).map(statusOfTrouble)]);

const banner = trouble => html`<p class=${statusOfTrouble(trouble) === 'critical' ? 'banner bad' : 'banner'}>${textOfTrouble(trouble)}</p>`;

export const page = {
  topics: place => [topicOf('service', place.values), ...place.tab === 'topology' ? ['troubled'] : []],
  enter: () => { readings = new Map(); lastRows = []; },
  title: (_, place) => {
    const rows = place.topic(topicOf('service', place.values)).rows ?? [];
    const bad = prepared(place, rows).filter(row => row.status === 'critical').length;
    return { name: place.values.name, bad, status: statusOfAll(place, rows) };
  },
  view: place => {
    const { values, topic, tab = 'instances' } = place;
    return shown(topic(topicOf('service', place.values)), values.name, ({ rows }) => {
      if (rows.length) lastRows = rows;
      else if (lastRows.length) return html`<h1>${values.name}</h1><p class="banner">This service is gone. This is its last state. <a href=${linkWith({ filter: values.name }, 'changes')}>What removed it?</a></p><div class="stack gone">${instances(place, lastRows)}</div>`;
      else return html`<h1>${values.name}</h1>${empty(html`No instance of this service is registered. <a href=${link('services')}>All services</a>`, '', 'service')}`;
      const troubles = troublesOf(place, rows), all = prepared(place, rows);
      return html`<div class="title">${status(statusOfAll(place, rows))}<h1>${values.name}</h1>${origin(values)}
          <span>${okAmong(all)}${troubles.length && !all.some(row => row.trouble) ? ' by checks' : ''}</span>
          ${tags([...new Set(rows.flatMap(row => row.tags ?? []))])}<span class="gap"></span>
          ${dashboards('service', { 'Service.Name': values.name, 'Service.Namespace': 'default', 'Service.Partition': 'default' }, rows[0].meta)}${copyButton(dnsName(values), 'Copy DNS name', '')}</div>
        ${lostContact(rows)}${troubles.slice(0, 3).map(banner)}
        ${tabs(values.peer ? partsOfImports : parts, tab, linkIn(values, 'services', values.name))}
        ${(values.peer && !partsOfImports.some(([name]) => name === tab) ? instances : views[tab])(place, rows)}`;
    });
  },
};

export { addressOf, banner, instanceList, instanceTable, okAmong, prepared, statusOf, troublesOf };

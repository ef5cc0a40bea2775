// Which services fail, and why?
import { get } from '../core/api.js';
import { download, show } from '../core/dialog.js';
import { filter } from '../core/filter.js';
import { count, number } from '../core/format.js';
import { lostShare, shareOf, withReports } from '../core/health.js';
import { html } from '../core/html.js';
import { rank, status } from '../core/icons.js';
import { ago, brief, columnsButton, empty, filterBox, hiddenColumns, hiddenRows, noMatch } from '../core/parts.js';
import { origin, output, Reading, role, shown, sidecarsButton, tags, toNode, toService, waiting } from '../core/parts.js';
import { linkIn } from '../core/router.js';
import { statusColumn, Table } from '../core/table.js';

const searched = ['name', 'tags', 'why', 'kind', 'source', 'peer'];

/** Shows why a service fails without leaving the list. */
const peek = (row, isAsked) => isAsked && show(row.name, (close, draw) => {
  peeked ??= new Reading(() => get(`health/service/${encodeURIComponent(row.name)}?${new URLSearchParams({ dc: row.dc, peer: row.peer })}`), draw);
  return html`${peeked.view('instances', found => {
    const failing = found.flatMap(each => each.Checks.filter(check => check.Status !== 'passing'));
    return html`<p>${number(row.instances - row.bad)} of ${count(row.instances, 'instance')} ok</p>
      ${row.why && (row.trouble || !failing.length) ? html`<p class="banner">${row.why}</p>` : ''}
      ${failing.slice(0, 5).map(check => html`<section class="card">
        <p>${status(check.Status)} <b>${check.Name}</b> on ${toNode(check.Node, row)}</p>${output(check.Output)}</section>`)}`;
  })}<footer><a class="button" href=${linkIn(row, 'services', row.name)}>Open</a><button type="button" autofocus @click=${() => close()}>Close</button></footer>`;
}, { isWide: true }).then(() => { peeked = null; });
let peeked = null;

const table = new Table({
  label: 'Services', key: 'unique', open: row => linkIn(row, 'services', row.name), peek,
  actions: { 'Save as CSV': save, 'Save as JSON': rows => saveJson(rows) },
  columns: [
    { ...statusColumn, sort: row => rank(row.status) - lostShare(row) / 2 },
    { name: 'name', isFixed: true, title: 'Service', width: 'minmax(150px, 1.4fr)',
      view: row => html`${toService(row.name, row)}${origin(row)}${role(row)}` },
    { name: 'instances', title: 'Instances', width: '140px', isNumber: true, view: row => row.bad ? shareOf(row) : number(row.instances) },
    { name: 'why', title: 'Why', width: 'minmax(140px, 2fr)', view: row => html`<span class="dim" title=${row.why}>${brief(row.why)}</span>` },
    { name: 'tags', title: 'Tags', width: 'minmax(80px, 1fr)', view: row => tags(row.tags, 4) },
    { name: 'nodes', title: 'Nodes', width: '60px', isNumber: true },
    { name: 'since', title: 'Since', width: '72px', isNumber: true,
      view: row => row.status !== 'passing' ? ago(row.since) : '', sort: row => -Math.abs(row.since) },
  ],
});

/** A sidecar is a part of its service. */
const isSidecar = row => row.kind === 'connect-proxy';

const needsDetails = query => /(^|\s)-?(node|meta\.[\w-]+):/.test(query.get('filter') ?? '');

/** Gives the rows what node: and meta. look into. */
function addDetails(rows, details) {
  const byKey = new Map(details.map(each => [each.unique, each]));
  for (const row of rows) Object.assign(row, { node: byKey.get(row.unique)?.nodes ?? [], metas: byKey.get(row.unique)?.metas });
}

const saved = ['name', 'dc', 'peer', 'status', 'instances', 'critical', 'warning', 'nodes', 'tags', 'why'];

const saveJson = rows => download('services.json', JSON.stringify(rows, saved, 2), 'application/json');

/** The list as it is shown, for a table of its own. */
function save(rows) {
  const quote = value => `"${String(value).replaceAll('"', '""').replace(/^[=+@-]/, "'$&")}"`;
  download('services.csv', [saved, ...rows.map(row => saved.map(name => row[name]))].map(line => line.map(quote).join(',')).join('\r\n'), 'text/csv');
}

export const page = {
  isFull: true,
  topics: ({ query }) => needsDetails(query) ? ['services', 'service-details'] : ['services'],
  title: (_, place) => {
    const bad = withReports(place, place.topic('services').rows).filter(row => row.status === 'critical' && !isSidecar(row)).length;
    return { name: 'Services', bad, status: bad ? 'critical' : 'passing' };
  },
  view: place => {
    const { topic, query } = place;
    // The topics change with the filter.
    queueMicrotask(place.subscribe);
    const details = needsDetails(query) && topic('service-details');
    return shown(topic('services'), 'services', ({ rows }) => {
      const all = withReports(place, rows).filter(row => query.has('proxies') || !isSidecar(row));
      if (details) addDetails(all, details.rows);
      const test = filter(query.get('filter') ?? '', searched);
      const wanted = query.get('status'), kind = query.get('kind'), source = query.get('source');
      const counts = { critical: 0, warning: 0, maintenance: 0, unknown: 0, passing: 0 };
      for (const row of all) counts[row.status]++;
      const found = all.filter(row => (!wanted || row.status === wanted) && (!kind || row.kind === kind) && (!source || row.source === source) && test(row));
      return html`<div class="title"><h1>Services</h1>
          ${filterBox(place, { counts, hint: 'words, tag:v1, node:db, -not', error: test.error })}${sidecarsButton(place)}
          <span class="gap"></span>${columnsButton(place, table)}<button type="button" class="small" aria-label="Save as CSV" title="Save as CSV" @click=${() => save(found)}>CSV</button>
          <button type="button" class="small" aria-label="Save as JSON" title="Save as JSON" @click=${() => saveJson(found)}>JSON</button><span class="dim" role="status">${number(found.length)} of ${number(all.length)}</span></div>
        ${details && !details.isKnown ? waiting('nodes and meta') : all.length ? found.length ? table.hide(hiddenColumns(query)).set(found, query.get('sort') || table.sort || 'status') : noMatch('service')
          : hiddenRows('service') ? empty('Your token sees no service.') : empty('There are no services. One is registered like this:', 'praetor services register -name web -port 8080')}${hiddenRows('service')}`;
    });
  },
};

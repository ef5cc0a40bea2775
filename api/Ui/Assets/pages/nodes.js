// Is the machine gone, or only unreachable?
import { datacenter, facts, get } from '../core/api.js';
import { distance } from '../core/coordinates.js';
import { filter } from '../core/filter.js';
import { number } from '../core/format.js';
import { nodesWithReports } from '../core/health.js';
import { html } from '../core/html.js';
import { rank } from '../core/icons.js';
import { ago, columnsButton, empty, filterBox, hiddenColumns, hiddenRows, noMatch, origin, Reading, shown, toNode } from '../core/parts.js';
import { keep, linkIn } from '../core/router.js';
import { statusColumn, Table } from '../core/table.js';

const mostGroups = 12;
let distances = null, releases = null;

/** Round trips from this agent, by node. */
async function readDistances(signal) {
  const all = await get('coordinate/nodes', { signal }), own = all.find(each => each.Node === facts.node);
  return new Map(own ? all.map(each => [each.Node, each === own ? 0 : distance(own.Coord, each.Coord)]) : []);
}

/** Coordinates of other datacenters and peers cannot be compared with ours. */
const roundTrip = row => row.dc === facts.datacenter && !row.peer ? distances?.value?.get(row.name) : undefined;

/** Praetor's own version of each member. The catalog knows only that of the API, and gossip only this datacenter. */
const readReleases = async signal =>
  new Map((await get('agent/members', { signal })).map(each => [each.Name, each.Tags.praetor]));

function addRelease(row) {
  row.api ??= row.version && `API ${row.version}`;
  const version = row.dc === facts.datacenter && !row.peer && releases?.value?.get(row.name) || row.api;
  if (version !== row.version) Object.assign(row, { version, searched: undefined });
}

const table = new Table({
  label: 'Nodes', key: 'unique', open: row => linkIn(row, 'nodes', row.name),
  columns: [
    { ...statusColumn, sort: row => rank(row.status) - (row.services ? 1 - row.ok / row.services : 0) / 2 },
    { name: 'group', isFixed: true, title: 'Group', width: 'minmax(60px, .8fr)' },
    { name: 'name', isFixed: true, title: 'Node', width: 'minmax(140px, 1.2fr)', view: row => html`${toNode(row.name, row)}${origin(row)}` },
    { name: 'address', title: 'Address', width: 'minmax(100px, 1fr)' },
    { name: 'role', title: 'Role', width: '64px' },
    { name: 'services', title: 'Services', width: '64px', isNumber: true },
    { name: 'why', title: 'Why', width: 'minmax(110px, 2fr)', view: row => html`<span class="dim" title=${row.why}>${row.why}</span>` },
    { name: 'version', title: 'Version', width: '116px' },
    { name: 'rtt', title: 'Round trip', width: '84px', isNumber: true, view: row => roundTrip(row)?.toFixed(2).concat(' ms'), sort: row => roundTrip(row) ?? Number.MAX_VALUE },
    { name: 'since', title: 'Since', width: '72px', isNumber: true, view: row => row.failing ? ago(row.since) : '', sort: row => -Math.abs(row.since) },
  ],
});

function groupChoice({ query, redraw }, rows) {
  const fields = ['', 'version', ...[...new Set(rows.flatMap(row => Object.keys(row.meta ?? {})))].sort().map(key => `meta.${key}`)];
  return html`<select aria-label="Group by" @change=${event => { keep({ group: event.target.value }); redraw(); }}>
    ${fields.map(field => html`<option value=${field} .selected=${field === (query.get('group') ?? '')}>${field ? `By ${field}` : 'No groups'}</option>`)}</select>`;
}

/** The sizes of the largest groups: they tell how far an upgrade is. */
function groupSizes(rows) {
  const groups = [...Map.groupBy(rows, row => row.group)].sort(([, a], [, b]) => b.length - a.length);
  return html`<p>${groups.slice(0, mostGroups).map(([name, members]) => html`<span class="tag" title=${name}>${name}</span> ${number(members.length)} `)}${groups.length > mostGroups ? `and ${number(groups.length - mostGroups)} more` : ''}</p>`;
}

export const page = {
  isFull: true,
  topics: () => ['nodes'],
  // Round trips can come after the rows that are sorted by them.
  enter: ({ signal, redraw }) => {
    const again = () => { table.asked = ''; redraw(); };
    distances = datacenter.isLocal ? new Reading(() => readDistances(signal), again) : null;
    releases = datacenter.isLocal ? new Reading(() => readReleases(signal), redraw).every(30_000, signal) : null;
  },
  title: (_, { topic }) => {
    const bad = (topic('nodes').rows ?? []).filter(row => rank(row.status) <= rank('critical')).length;
    return { name: 'Nodes', bad, status: bad ? 'critical' : 'passing' };
  },
  view: place => shown(place.topic('nodes'), 'nodes', known => {
    const { query } = place, by = query.get('group');
    known.rows.forEach(addRelease);
    const rows = nodesWithReports(place, known.rows);
    for (const row of rows) row.group = by && ((by === 'version' ? row.version : row.meta?.[by.replace('meta.', '')]) || '(none)');
    table.hide([...hiddenColumns(query), ...by ? [] : ['group'], ...distances ? [] : ['rtt']]);
    const test = filter(query.get('filter') ?? '', ['name', 'address', 'role', 'version', 'why']);
    const counts = { failed: 0, critical: 0, warning: 0, maintenance: 0, unknown: 0, passing: 0 };
    for (const row of rows) counts[row.status] = (counts[row.status] ?? 0) + 1;
    const found = rows.filter(row => (!query.get('status') || row.status === query.get('status')) && test(row));
    return html`<div class="title"><h1>Nodes</h1>${filterBox(place, { counts, hint: 'words, role:leader', error: test.error })}<span class="gap"></span>
        ${groupChoice(place, rows)}${columnsButton(place, table)}<span class="dim" role="status">${number(found.length)} of ${number(rows.length)}</span></div>${by ? groupSizes(found) : ''}
      ${found.length ? table.set(found, query.get('sort') || table.sort || 'status') : rows.length ? noMatch('node') : empty('No node is visible.')}${hiddenRows('node')}`;
  }),
};

// Is the machine gone, or only unreachable?
import { number } from '../core/format.js';
import { filter } from '../core/filter.js';
import { html } from '../core/html.js';
import { rank, status } from '../core/icons.js';
import { ago, empty, filterBox, hiddenRows, origin, shown, toNode } from '../core/parts.js';
import { keep, linkIn } from '../core/router.js';
import { Table } from '../core/table.js';

const table = new Table({
  label: 'Nodes', key: 'unique', onSort: sort => keep({ sort }), open: row => linkIn(row, 'nodes', row.name),
  columns: [
    { name: 'status', title: html`<span class="hidden">Status</span>`, width: '16px', view: row => status(row.status), sort: row => rank(row.status) },
    { name: 'name', title: 'Node', width: 'minmax(140px, 1.2fr)', view: row => html`${toNode(row.name, row)}${origin(row)}` },
    { name: 'address', title: 'Address', width: 'minmax(100px, 1fr)' },
    { name: 'role', title: 'Role', width: '80px' },
    { name: 'services', title: 'Services', width: '72px', isNumber: true },
    { name: 'why', title: 'Why', width: 'minmax(0, 2fr)', view: row => html`<span class="dim" title=${row.why}>${row.why}</span>` },
    { name: 'version', title: 'Version', width: '80px' },
    { name: 'since', title: 'Since', width: '72px', isNumber: true, view: row => row.failing ? ago(row.since) : '', sort: row => -Math.abs(row.since) },
  ],
});

export const page = {
  isFull: true,
  topics: () => ['nodes'],
  title: (_, { topic }) => {
    const bad = (topic('nodes').rows ?? []).filter(row => rank(row.status) <= rank('critical')).length;
    return { name: 'Nodes', bad, status: bad ? 'critical' : 'passing' };
  },
  view: place => shown(place.topic('nodes'), 'nodes', ({ rows }) => {
    const { query } = place;
    const test = filter(query.get('filter') ?? '', ['name', 'address', 'role', 'version', 'why']);
    const counts = { failed: 0, critical: 0, warning: 0, unknown: 0, passing: 0 };
    for (const row of rows) counts[row.status] = (counts[row.status] ?? 0) + 1;
    const found = rows.filter(row => (!query.get('status') || row.status === query.get('status')) && test(row));
    return html`<div class="title"><h1>Nodes</h1>${filterBox(place, { counts, hint: 'words, role:leader, version:1', error: test.error })}<span class="gap"></span><span class="dim" role="status">${number(found.length)} of ${number(rows.length)}</span></div>
      ${found.length ? table.set(found, query.get('sort') || table.sort || 'status') : rows.length ? html`<p class="empty">No node fits this filter.</p>` : empty('No node is to be seen.')}${hiddenRows('node')}`;
  }),
};

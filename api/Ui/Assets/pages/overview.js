// Is it us? What broke, when, and what changed just before?
import { datacenter, facts } from '../core/api.js';
import { isTroubled } from '../core/banners.js';
import { count, number } from '../core/format.js';
import { html, keyed } from '../core/html.js';
import { rank, status } from '../core/icons.js';
import { ago, at, brief, origin, plainTable, shown, toKey, toNode, toService, worst, writer } from '../core/parts.js';
import { go, link, linkIn, linkWith, toPage } from '../core/router.js';
import { connection, topicIn } from '../core/store.js';

/** Failing checks as troubles: one a service; a failed node hides the checks that it explains. */
function troubles(rows) {
  const found = new Map();
  const failedNodes = new Set(rows.filter(row => row.check === 'serfHealth' && row.status === 'critical').map(row => `${row.dc}/${row.node}`));
  for (const row of rows) {
    const service = row.of || row.service;
    const isNode = !row.service || failedNodes.has(`${row.dc}/${row.node}`);
    const key = isNode ? `${row.dc} node ${row.node}` : `${row.dc} service ${service}`;
    const known = found.get(key) ?? { key, dc: row.dc, isNode, name: isNode ? row.node : service, places: new Set(), hidden: 0, status: 'passing', since: 0, why: '' };
    if (rank(row.status) < rank(known.status) || !known.why || row.check === 'serfHealth') Object.assign(known, { status: row.status, why: [row.name, row.output.split('\n')[0]].filter(Boolean).join(': ') });
    if (isNode && row.service) known.hidden++;
    known.places.add(row.node);
    if (row.since && (!known.since || Math.abs(row.since) < Math.abs(known.since))) known.since = row.since;
    found.set(key, known);
  }
  return [...found.values()].sort((a, b) => rank(a.status) - rank(b.status) || Math.abs(b.since) - Math.abs(a.since));
}

const trouble = each => html`<li>${status(each.isNode && each.status === 'critical' ? 'failed' : each.status)}
  <b>${each.isNode ? toNode(each.name, each) : toService(each.name, each)}${origin(each)}</b>
  <span class="dim places">${each.isNode ? each.hidden ? `and ${count(each.hidden, 'check')} on it` : '' : `on ${count(each.places.size, 'node')}`}</span>
  <span class="why" title=${each.why}>${brief(each.why)}</span><span class="time"><a href=${`${linkIn(each, '')}?near=${Math.abs(each.since)}`} title="Mark what changed just before">${ago(each.since)}</a></span></li>`;

const subject = change => {
  const name = change.name;
  return { key: () => toKey(name), service: () => toService(name), node: () => toNode(name), session: () => toNode(name), config: () => html`<a href=${link('config', ...name.split('/'))}>${name}</a>` }[change.kind]?.() ?? name;
};

/** One line of what changed. */
export const changeLine = (change, mark) => html`<li class=${change.time <= mark + 1000 && mark - change.time < 600_000 ? 'marked' : ''}>${at(change.time)} <span class="why">${subject(change)} ${change.from && change.to ? `${change.from} -> ${change.to}` : change.to || change.from} ${change.place ? `(${change.place})` : ''}
  ${change.times > 1 ? html`<span class="tag">${change.times} changes</span>` : ''}</span><span class="time">${writer(change.by)}</span></li>`;

const kinds = { '': 'All', service: 'Services', node: 'Nodes', key: 'Keys', config: 'Config', acl: 'Access' };

/** Buttons that lead to the changes of one kind. */
export const kindChips = chosen => html`<span class="chips">${Object.entries(kinds).map(([kind, title]) =>
  html`<button type="button" class="small" aria-label=${`Changes: ${title}`} aria-pressed=${String(kind === chosen)} @click=${() => go(linkWith({ kind }, 'changes'))}>${title}</button>`)}</span>`;

const servers = cluster => html`<section class="card"><h2>Servers</h2>
  <p>${cluster.leader ? `${cluster.leader} leads.` : html`<b class="bad">There is no leader.</b>`}
  ${!cluster.leader ? '' : cluster.servers?.length === 1 ? 'It is the only server: while it is down, nothing can be written.' : cluster.tolerance === undefined ? '' : cluster.tolerance > 0 ? `The cluster can lose ${count(cluster.tolerance, 'more server')}.` : html`<b class="warn">The cluster can lose no server.</b>`}
  ${cluster.writeTime === undefined ? '' : `Writes take ${cluster.writeTime} ms (median).`}</p>
  <ul class="list">${(cluster.servers ?? []).map(server => html`<li>${server.healthy === undefined ? html`${status('unknown', 'not known')} ${server.name}` : html`${status(server.healthy ? 'passing' : 'critical')} ${toNode(server.name)}`} <span class="dim">${server.name === cluster.leader ? cluster.leaderSince ? html`leader for ${ago(cluster.leaderSince)}` : 'leader' : server.voter ? 'voter' : 'no voter'}</span></li>`)}</ul></section>`;

const figure = (title, to, value, bad = 0) => html`<div><dt>${to === null ? title : html`<a href=${link(to)}>${title}</a>`}</dt><dd>${number(value ?? 0)}${bad ? html`<small class="bad">${number(bad)} failing</small>` : ''}</dd></div>`;

/** Totals need operator:read. */
const totals = (cluster, bad) => cluster.keys === undefined ? '' : html`<section class="card"><h2>Everything</h2><dl class="figures">
  ${figure('Services', 'services', cluster.services, bad.services)}${figure('Instances', null, cluster.instances)}${figure('Nodes', 'nodes', cluster.nodes, bad.nodes)}${figure('Keys', 'kv', cluster.keys)}${figure('Sessions', 'locks', cluster.sessions)}</dl></section>`;

const peers = ({ peers: found }) => (found ?? []).filter(each => each.lost).map(each => html`<p class="banner">No contact with the peer <a href=${link('peers', each.name)}>${each.name}</a> for ${ago(each.lost)}. Its services are shown as they were then.</p>`);

function summary(dc, all) {
  const cluster = topicIn(dc, 'cluster').value, found = all.filter(each => each.dc === dc), isLive = connection(dc).state === 'live';
  return html`<tr><td>${!isLive ? status('unknown', 'no answer') : status(cluster?.leader === '' ? 'critical' : worst(found.map(each => each.status)))}</td><td><a href=${linkIn({ dc }, '')}>${dc}</a></td>
    <td>${!isLive ? html`<b class="bad">no answer</b>` : found.length ? `${number(found.length)} failing` : 'all pass'}</td><td>${cluster?.leader ? toNode(cluster.leader, { dc }) : '-'}</td>
    ${[cluster?.servers.length, cluster?.services, cluster?.nodes, cluster?.keys].map(value => html`<td>${value === undefined ? '-' : number(value)}</td>`)}</tr>`;
}

/** Says no more than is known: a token can see little, and a datacenter can be silent. */
const allWell = cluster => facts.aclsEnabled && !cluster?.seesAll
  ? html`<p class="banner">Nothing fails that your token may read. It may not read every service and node. <a href=${linkWith({ resource: 'service', access: 'read' }, 'acls', 'explain')}>What may it read?</a></p>`
  : isTroubled() ? html`<p class="dim">No failing check is known.</p>` : html`<p class="banner ok">${status('passing')} Everything passes.</p>`;

const recent = ({ topic, query }) => html`<section class="card"><div class="title"><h2>Recent changes</h2><span class="gap"></span>${kindChips('')}</div>${shown(topic('changes'), 'changes', ({ rows }) => rows.length
  ? html`<ul class="list changes">${rows.toSorted((a, b) => b.id - a.id).slice(0, 30).map(change => changeLine(change, Number(query.get('near'))))}</ul><p><a href=${link('changes')}>More</a></p>`
  : html`<p class="dim">No change is known.</p>`)}</section>`;

export const page = {
  topics: () => datacenter.isAll ? ['failing'] : ['failing', 'changes'],
  title: (_, { topic }) => {
    const found = troubles(topic('failing').rows ?? []);
    return { name: '', bad: found.length, status: worst(found.map(each => each.status)) };
  },
  view: place => {
    const { topic, query } = place;
    const cluster = topic('cluster').value, all = troubles(topic('failing').rows);
    const [services, nodes] = [all.filter(each => !each.isNode).length, all.filter(each => each.isNode).length];
    return html`<h1 class="hidden">Overview</h1>
      ${shown(topic('failing'), 'failing checks', () => all.length
        ? html`<section class="card"><h2>${[services && count(services, 'service'), nodes && count(nodes, 'node')].filter(Boolean).join(' and ')} ${all.length === 1 ? 'needs' : 'need'} attention</h2>
            <ul class="list troubles">${all.slice(0, 50).map(each => keyed(each.key, trouble(each)))}</ul>${all.length > 50 ? html`<p><a href=${toPage('services')}>All ${number(all.length)}</a></p>` : ''}</section>`
        : allWell(cluster))}
      ${datacenter.isAll ? html`<section class="card"><h2>Datacenters</h2>${plainTable(['', 'Datacenter', 'Health', 'Leader', 'Servers', 'Services', 'Nodes', 'Keys'], datacenter.known.map(dc => summary(dc, all)))}</section>`
        : cluster ? html`${peers(cluster)}<div class="pair">${servers(cluster)}${totals(cluster, { services, nodes })}</div>${recent({ topic, query })}` : ''}`;
  },
};

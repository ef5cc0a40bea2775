// Is it us? What broke, when, and what changed just before?
import { datacenter, facts, token } from '../core/api.js';
import { isTroubled } from '../core/banners.js';
import { findings, findingsCard, isCritical } from '../core/doctor.js';
import { count, number } from '../core/format.js';
import { okOf, troubledTopic, unread, withReports } from '../core/health.js';
import { html, keyed } from '../core/html.js';
import { rank, status } from '../core/icons.js';
import { ago, brief, origin, plainTable, role, shown, toNode, toService, worst } from '../core/parts.js';
import { link, linkIn, linkWith, toPage } from '../core/router.js';
import { connection, topicIn } from '../core/store.js';
import { changeLine, folded, kindChips } from './changes.js';

/** The kinds of harm, the worst first. */
const harms = { down: 'Down', partly: 'Partly down', mesh: 'Problems in the mesh', warning: 'Warnings', maintenance: 'In maintenance' };
const mostOfAHarm = 20;

const harmOf = row => row.critical ? row.critical + row.maintenance === row.instances ? 'down' : 'partly'
  : row.trouble ? 'mesh' : row.warning ? 'warning' : 'maintenance';

/** Nodes by their own checks. Those of their services count for the services. */
const nodeTroubles = rows => [...Map.groupBy(rows.filter(row => !row.service), row => `${row.dc}/${row.node}`)].map(([unique, checks]) => {
  const failed = checks.find(row => row.check === 'serfHealth' && row.status === 'critical');
  const paused = checks.find(row => row.check === '_node_maintenance');
  const { dc, node, name, output, since, status: found } = failed ?? paused ?? checks.find(row => row.status === 'critical') ?? checks[0];
  const state = failed ? 'failed' : paused ? 'maintenance' : found, why = [name, output.split('\n')[0]].filter(Boolean).join(': ');
  return { unique: `node ${unique}`, dc, name: node, isNode: true, status: state, harm: state in harms ? state : 'down', since, why };
});

/** Within a kind of harm: failed nodes, which explain the rest, then the larger share of lost instances, then the newer. */
function troubles(place) {
  const share = each => each.isNode ? 2 : each.critical / each.instances || Number(each.status === 'critical');
  const services = withReports(place, place.topic(troubledTopic(place)).rows, true).map(row => ({ ...row, harm: harmOf(row) }))
    .filter(row => row.kind !== 'connect-proxy' && row.status !== 'passing');
  return [...services, ...nodeTroubles(place.topic('failing').rows)]
    .sort((a, b) => share(b) - share(a) || Math.abs(b.since) - Math.abs(a.since));
}

const atProxies = ({ Affected: affected, Total: total }) => `at ${number(affected)} of ${count(total, 'proxy', 'proxies')}`;

const trouble = each => html`<li>${status(each.status)}
  <b title=${each.name}>${(each.isNode ? toNode : toService)(each.name, each)}${origin(each)}${role(each)}</b>
  <span class="places">${each.isNode ? 'node' : each.bad ? okOf(each) : atProxies(each.trouble)}</span>
  <span class="why" title=${each.why}>${brief(each.why)}</span><span class="time">${each.since ? html`<a
    href=${`${linkIn({ dc: each.dc }, '')}?near=${Math.abs(each.since)}`} title="Mark what changed just before">${ago(each.since)}</a>` : ''
  }</span></li>`;

const ofHarm = (title, found) => found.length > 0 && html`<h3>${title}</h3>
  <ul class="list troubles">${found.slice(0, mostOfAHarm).map(each => keyed(each.unique, trouble(each)))}</ul>
  ${found.length > mostOfAHarm && html`<p><a href=${toPage(found.at(-1).isNode ? 'nodes' : 'services')}>
    All ${number(found.length)}</a></p>`}`;

/** Maintenance is planned, and needs no attention. */
function headline(all, isBroken) {
  const urgent = all.filter(each => each.harm !== 'maintenance'), nodes = urgent.filter(each => each.isNode).length;
  const names = [urgent.length > nodes && count(urgent.length - nodes, 'service'), nodes && count(nodes, 'node')].filter(Boolean);
  return urgent.length ? `${names.join(' and ')} ${urgent.length === 1 ? 'needs' : 'need'} attention`
    : isBroken ? 'The cluster needs attention' : 'Nothing needs attention';
}

/** What is red in the lists. */
const failing = all => all.filter(each => rank(each.status) <= rank('critical'));

const servers = cluster => html`<section class="card"><h2>Servers</h2>
  <p>${cluster.leader ? `${cluster.leader} leads.` : html`<b class="bad">There is no leader.</b>`}
  ${!cluster.leader ? '' : cluster.servers?.length === 1 ? 'It is the only server: while it is down, nothing can be written.' : cluster.tolerance === undefined ? '' : cluster.tolerance > 0 ? `The cluster can lose ${count(cluster.tolerance, 'more server')}.` : html`<b class="warn">The cluster can lose no server.</b>`}
  ${cluster.writeTime === undefined ? '' : `Writes take ${cluster.writeTime} ms (median).`}</p>
  <ul class="list">${(cluster.servers ?? []).map(server => html`<li>${server.healthy === undefined
    ? html`${status('unknown', 'not known')} ${server.name}`
    : html`${status(server.healthy ? 'passing' : 'critical')} ${toNode(server.name)}`} <span class="dim">${server.name === cluster.leader
    ? cluster.leaderSince ? html`leader for ${ago(cluster.leaderSince)}` : 'leader'
    : server.voter ? 'voter' : 'non-voter'}</span></li>`)}</ul></section>`;

const figure = (title, to, value, bad = 0) => html`<div><dt>${to === null ? title : html`<a href=${link(to)}>${title}</a>`}</dt><dd>${number(value ?? 0)}${bad ? html`<small class="bad">${number(bad)} failing</small>` : ''}</dd></div>`;

/** Totals need operator:read. */
const totals = (cluster, bad) => cluster.keys === undefined ? '' : html`<section class="card"><h2>Everything</h2><dl class="figures">
  ${figure('Services', 'services', cluster.services, bad.services)}${figure('Instances', null, cluster.instances)}${figure('Nodes', 'nodes', cluster.nodes, bad.nodes)}${figure('Keys', 'kv', cluster.keys)}${figure('Sessions', 'locks', cluster.sessions)}</dl></section>`;

const peers = ({ peers: found }) => (found ?? []).filter(each => each.lost).map(each => html`<p class="banner">No contact with the peer <a href=${link('peers', each.name)}>${each.name}</a> for ${ago(each.lost)}. Its services are shown as they were then.</p>`);

function summary(dc, all) {
  const cluster = topicIn(dc, 'cluster').value, found = all.filter(each => each.dc === dc), isLive = connection(dc).state === 'live';
  return html`<tr><td>${!isLive ? status('unknown', 'no answer') : status(cluster?.leader === '' ? 'critical' : worst(found.map(each => each.status)))}</td><td><a href=${linkIn({ dc }, '')}>${dc}</a></td>
    <td>${!isLive ? html`<b class="bad">no answer</b>` : failing(found).length
      ? `${number(failing(found).length)} failing` : found.length ? 'none failing' : 'all pass'}</td>
    <td>${cluster?.leader ? toNode(cluster.leader, { dc }) : '-'}</td>
    ${[cluster?.servers.length, cluster?.services, cluster?.nodes, cluster?.keys].map(value => html`<td>${value === undefined ? '-' : number(value)}</td>`)}</tr>`;
}

/** Says no more than is known: a token can see little, and a datacenter can be silent. */
const allWell = (cluster, found) => facts.aclsEnabled && !cluster?.seesAll
  ? html`<p class="banner">${token.secret ? 'No failures among the services and nodes that your token can read. Others may be hidden.'
    : 'Sign in to see all services and nodes. The anonymous token sees no failures.'}
    <a href=${linkWith({ resource: 'service', access: 'read' }, 'acls', 'explain')}>Show permissions</a></p>`
  : isTroubled() || found.some(isCritical) ? html`<p class="dim">No failing check is known.</p>`
  : html`<p class="banner ok">${status('passing')} ${found.length ? 'All checks pass.' : 'Everything passes.'}</p>`;

const recent = ({ topic, query }) => html`<section class="card"><div class="title"><h2>Recent changes</h2><span class="gap"></span>${kindChips('')}</div>${shown(topic('changes'), 'changes', ({ rows }) => rows.length
  ? html`<ul class="list changes">${folded(rows.toSorted((a, b) => b.id - a.id)).slice(0, 30)
    .map(change => changeLine(change, Number(query.get('near'))))}</ul><p><a href=${link('changes')}>More</a></p>`
  : html`<p class="dim">No change is known.</p>`)}</section>`;

export const page = {
  topics: place => ['failing', troubledTopic(place), ...datacenter.isAll ? [] : ['changes']],
  title: (_, place) => {
    const found = troubles(place);
    return { name: '', bad: failing(found).length, status: worst(found.map(each => each.status)) };
  },
  view: place => {
    const { topic, query } = place;
    const cluster = topic('cluster').value, all = troubles(place), found = findings(place);
    const nodes = failing(all).filter(each => each.isNode).length, services = failing(all).length - nodes;
    const isBroken = found.some(isCritical);
    return html`<h1 class="hidden">Overview</h1>
      ${shown(topic('failing'), 'failing checks', () => shown(topic(troubledTopic(place)), 'services', () => all.length
        ? html`<section class="card"><h2>${headline(all, isBroken)}</h2>
            ${Object.entries(harms).map(([harm, title]) => ofHarm(title, all.filter(each => each.harm === harm)))}</section>${unread()}`
        : unread() || allWell(cluster, found)))}
      ${findingsCard(found)}
      ${datacenter.isAll ? html`<section class="card"><h2>Datacenters</h2>${plainTable(['', 'Datacenter', 'Health', 'Leader', 'Servers', 'Services', 'Nodes', 'Keys'], datacenter.known.map(dc => summary(dc, all)))}</section>`
        : cluster ? html`${peers(cluster)}<div class="pair">${servers(cluster)}${totals(cluster, { services, nodes })}</div>${recent({ topic, query })}` : ''}`;
  },
};

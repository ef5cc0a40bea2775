// Is it us? What broke, when, and what changed just before?
import { datacenter, facts, token } from '../core/api.js';
import { isTroubled } from '../core/banners.js';
import { findings, findingsCard, isCritical } from '../core/doctor.js';
import { count, number } from '../core/format.js';
import { unread } from '../core/health.js';
import { html } from '../core/html.js';
import { rank, status } from '../core/icons.js';
import { outageOf, sumOf } from '../core/outage.js';
import { ago, plainTable, shown, toNode, worst } from '../core/parts.js';
import { link, linkIn, linkWith } from '../core/router.js';
import { connection, topicIn } from '../core/store.js';
import { changeLine, kindChips } from './changes.js';
import { harmsCard } from './harms.js';

/** How many are red in the lists. */
const failing = tallies => sumOf(tallies, each => rank(each.status) <= rank('critical'));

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
    <td>${!isLive ? html`<b class="bad">no answer</b>` : failing(found)
      ? `${number(failing(found))} failing` : found.length ? 'none failing' : 'all pass'}</td>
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

const recent = ({ topic, query }) => html`<section class="card"><div class="title"><h2>Recent changes</h2>
  <span class="gap"></span>${kindChips('')}</div>${shown(topic('folded-changes'), 'changes', ({ rows }) => rows.length
  ? html`<ul class="list changes">${rows.toSorted((a, b) => b.id - a.id).slice(0, 30)
    .map(change => changeLine(change, Number(query.get('near'))))}</ul><p><a href=${link('changes')}>More</a></p>`
  : html`<p class="dim">No change is known.</p>`)}</section>`;

export const page = {
  topics: () => ['overview', ...datacenter.isAll ? [] : ['folded-changes']],
  title: (_, place) => {
    const found = outageOf(place).tallies;
    return { name: '', bad: failing(found), status: worst(found.map(each => each.status)) };
  },
  view: place => {
    const { topic, query } = place;
    const cluster = topic('cluster').value, outage = outageOf(place), all = outage.tallies, found = findings(place);
    const nodes = failing(all.filter(each => each.isNode)), services = failing(all) - nodes;
    return html`<h1 class="hidden">Overview</h1>
      ${shown(topic('overview'), 'failing checks', () => all.length
        ? html`${harmsCard(outage, found.some(isCritical))}${unread()}`
        : unread() || allWell(cluster, found))}
      ${findingsCard(found)}
      ${datacenter.isAll ? html`<section class="card"><h2>Datacenters</h2>${plainTable(['', 'Datacenter', 'Health', 'Leader', 'Servers', 'Services', 'Nodes', 'Keys'], datacenter.known.map(dc => summary(dc, all)))}</section>`
        : cluster ? html`${peers(cluster)}<div class="pair">${servers(cluster)}${totals(cluster, { services, nodes })}</div>${recent({ topic, query })}` : ''}`;
  },
};

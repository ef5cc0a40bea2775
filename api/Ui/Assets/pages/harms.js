// The first card of the overview: what is down, why, and what else is hurt (ui 4.1).
import { count, number } from '../core/format.js';
import { shareOf } from '../core/health.js';
import { html, keyed } from '../core/html.js';
import { status } from '../core/icons.js';
import { sumOf } from '../core/outage.js';
import { ago, brief, origin, role, toNode, toService } from '../core/parts.js';
import { linkIn, toPage } from '../core/router.js';

/**
 * @typedef {import('../core/health.js').Row} Row
 * @typedef {import('../core/outage.js').Outage} Outage
 * @typedef {import('../core/outage.js').Cause} Cause
 */

const mostOfAHarm = 20, mostNames = 10;
/** So many services that are down get a row. The others are only named, so that the first screen also has the causes. */
const mostRowsOfDown = 5;

/**
 * Links in a line, and how many more there are.
 * @type {(links: unknown[], all: number) => unknown}
 */
const inLine = (links, all) => html`${links.map((each, i) => html`${i ? ', ' : ''}${each}`)}${
  all > links.length && ` and ${number(all - links.length)} more`}`;

/** @type {(names: string[], all: number, dc: string) => unknown} */
const services = (names, all, dc) =>
  names.length ? inLine(names.slice(0, mostNames).map(name => toService(name, { dc })), all) : count(all, 'service');

/** @type {(each: { dc?: string, since?: number }) => unknown} */
const sinceOf = ({ dc, since }) => html`<span class="time">${since ? html`<a
  href=${`${linkIn({ dc, peer: '' }, '')}?near=${Math.abs(since)}`} title="Mark what changed just before">${ago(since)}</a>` : ''}</span>`;

/** @param {Row} trouble */
const atProxies = ({ Affected: affected, Total: total }) => `at ${number(affected)} of ${count(total, 'proxy', 'proxies')}`;

/** @param {Row} each */
function placesOf(each) {
  if (each.isNode) return 'node';
  if (each.isGone) return html`<b class="bad">no instance</b>`;
  return each.bad ? shareOf(each) : atProxies(each.trouble);
}

/** @param {any} each */
const row = each => keyed(each.unique, html`<li>${status(each.status)}
  <b title=${each.name}>${(each.isNode ? toNode : toService)(each.name, each)}${origin(each)}${role(each)}</b>
  <span class="places">${placesOf(each)}</span>
  <span class="why" title=${each.why}>${brief(each.why)}</span>${sinceOf(each)}
  ${each.callerCount > 0 && html`<span class="more">Called by ${services(each.callers, each.callerCount, each.dc)}</span>`}</li>`);

/** @param {Cause} cause */
function hurtBy({ dc, services: names, serviceCount, downCount }) {
  const partly = serviceCount - downCount;
  return html`${downCount > 0 && html`Down: ${services(names.slice(0, downCount), downCount, dc)}. `}${
    partly > 0 && html`Partly down: ${services(names.slice(downCount), partly, dc)}. `}`;
}

/** @param {Cause} cause */
function nodesOf({ dc, meta, nodes, nodeCount }) {
  const [key, ...value] = meta?.split(':') ?? [];
  const query = new URLSearchParams({ filter: `meta.${key}:"${value.join(':')}"` });
  return meta ? html`<a href=${`${linkIn({ dc, peer: '' }, 'nodes')}?${query}`}>Show the nodes</a>`
    : html`On ${inLine(nodes.slice(0, mostNames).map(name => toNode(name, { dc })), nodeCount)}.`;
}

/** @param {Cause} cause */
const causeRow = cause => keyed(`${cause.dc} ${cause.text} ${cause.output} ${cause.nodes[0]}`, html`<li>${status('critical')}
  <b>${cause.text}${origin({ dc: cause.dc, peer: '' })}</b>
  <span class="why" title=${cause.output}>${cause.output}</span>${sinceOf(cause)}
  <span class="more">${cause.addressOf && html`That is the address of ${toService(cause.addressOf, cause)}, which fails. `}${
    hurtBy(cause)}${nodesOf(cause)}</span></li>`);

/** @param {Outage} outage */
const causesOf = ({ causes, moreCauses, lacksMemory }) => (causes.length > 0 || lacksMemory) && html`<h3>Causes</h3>
  <ul class="list troubles causes">${causes.map(causeRow)}</ul>
  ${moreCauses > 0 && html`<p class="dim">${count(moreCauses, 'smaller cause is', 'smaller causes are')} not shown.</p>`}
  ${lacksMemory && html`<p class="dim">The server has too little memory to group the failing instances.</p>`}`;

/** @param {Outage} outage */
function down({ listed, tallies }) {
  /** @param {{ isNode?: boolean, harm?: string }} each */
  const isIt = each => !each.isNode && each.harm === 'down';
  const found = listed.filter(isIt), others = found.slice(mostRowsOfDown).sort((a, b) => a.name < b.name ? -1 : 1);
  const links = others.map((/** @type {any} */ each) => html`${toService(each.name, each)}${origin(each)}`);
  return found.length > 0 && html`<h3>Down</h3><ul class="list troubles">${found.slice(0, mostRowsOfDown).map(row)}</ul>
    ${others.length > 0 && html`<p><b class="bad">Also down:</b> ${inLine(links, sumOf(tallies, isIt) - mostRowsOfDown)}</p>`}`;
}

/** @type {(outage: Outage, title: string, isIt: (each: { isNode?: boolean, harm?: string }) => boolean) => unknown} */
function section({ listed, tallies }, title, isIt) {
  const found = listed.filter(isIt).slice(0, mostOfAHarm);
  const links = [['services', 'service'], ['nodes', 'node']].map(([page, word]) => {
    /** @type {typeof isIt} */
    const isOfPage = each => isIt(each) && !!each.isNode === (page === 'nodes');
    const all = sumOf(tallies, isOfPage);
    return all > found.filter(isOfPage).length && html`<a href=${toPage(page)}>All ${count(all, word)}</a> `;
  });
  return found.length > 0 && html`<h3>${title}</h3><ul class="list troubles">${found.map(row)}</ul>
    ${links.some(Boolean) && html`<p>${links}</p>`}`;
}

/**
 * Maintenance is planned, and needs no attention.
 * @type {(outage: Outage, isBroken: boolean) => string}
 */
function headline({ tallies }, isBroken) {
  const [services, nodes] = [false, true].map(isNode => sumOf(tallies, each => each.isNode === isNode && each.harm !== 'maintenance'));
  const names = [services && count(services, 'service'), nodes && count(nodes, 'node')].filter(Boolean);
  return names.length ? `${names.join(' and ')} ${services + nodes === 1 ? 'needs' : 'need'} attention`
    : isBroken ? 'The cluster needs attention' : 'Nothing needs attention';
}

/** @type {(outage: Outage, isBroken: boolean) => unknown} */
export const harmsCard = (outage, isBroken) => html`<section class="card"><h2>${headline(outage, isBroken)}</h2>
  ${down(outage)}${causesOf(outage)}
  ${section(outage, 'Nodes that are down', each => !!each.isNode && each.harm === 'down')}
  ${section(outage, 'Partly down', each => each.harm === 'partly')}
  ${section(outage, 'Problems in the mesh', each => each.harm === 'mesh')}
  ${section(outage, 'Warnings', each => each.harm === 'warning')}
  ${section(outage, 'In maintenance', each => each.harm === 'maintenance')}</section>`;

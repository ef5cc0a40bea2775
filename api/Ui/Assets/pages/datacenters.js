// The datacenters: whether they answer, and whether they keep up with the primary.
import { datacenter, facts, get } from '../core/api.js';
import { distance } from '../core/coordinates.js';
import { span } from '../core/format.js';
import { html } from '../core/html.js';
import { status } from '../core/icons.js';
import { ago, plainTable, Reading, toNode } from '../core/parts.js';
import { linkIn } from '../core/router.js';

/** Contacts change without an event that could tell. */
const period = 5000, patience = 4000;
/** Statuses of members in the API. */
const isAlive = 1, hasLeft = 3;
/** What each datacenter last said, also while it is silent. */
const heard = new Map();

/** Each datacenter is asked by itself: a silent one does not hold up the others. */
async function contact(name, { signal, redraw }) {
  const ask = path => get(`${path}?dc=${encodeURIComponent(name)}`, { signal: AbortSignal.any([signal, AbortSignal.timeout(patience)]) });
  try {
    const leader = await ask('status/leader');
    heard.set(name, { leader, at: Date.now(), voters: (await ask('status/peers').catch(() => null))?.length, copies: leader && facts.aclsEnabled && name !== facts.primaryDatacenter ? await ask('acl/replication').catch(() => null) : null });
  } catch (failure) {
    if (signal.aborted) return;
    heard.set(name, { at: heard.get(name)?.at, failure: failure.status ? failure.message : 'no answer' });
  }
  redraw();
}

/** All datacenters with their servers, as far as this agent knows them: a client agent knows none, and coordinates can be off. */
async function read(place) {
  const { signal } = place;
  const optional = path => get(path, { signal }).then(found => found ?? []).catch(() => []);
  const [names, pool, coordinates] = await Promise.all([get('catalog/datacenters', { signal }), optional('agent/members?wan=1'), optional('coordinate/datacenters')]);
  for (const name of names) contact(name, place);
  return names.toSorted().map(name => ({ name, servers: pool.filter(each => each.Status !== hasLeft && each.Tags.dc === name), trip: roundTrip(coordinates, name) }));
}

export function readDatacenters(place) {
  // An answer from the last visit says nothing about now.
  for (const [name, { at }] of heard) heard.set(name, { at });
  return new Reading(() => read(place), place.redraw).every(period, place.signal);
}

/** The time from here to the middle one of a datacenter's servers. */
function roundTrip(coordinates, name) {
  const serversOf = dc => coordinates.find(each => each.Datacenter === dc)?.Coordinates ?? [];
  const own = serversOf(facts.datacenter).find(each => each.Node === facts.node) ?? serversOf(facts.datacenter)[0];
  const times = own && name !== facts.datacenter ? serversOf(name).map(each => distance(own.Coord, each.Coord)).sort((a, b) => a - b) : [];
  return times.length ? `${times[Math.floor(times.length / 2)].toFixed(1)} ms` : '-';
}

/** How well a secondary copies from the primary, from its answer to acl/replication (datacenters 4.2). */
export function replication({ Enabled: isOn, SourceDatacenter: source, Tables: tables = [] }) {
  if (!isOn) return html`<span class="warn">copies nothing: its servers name no other primary_datacenter</span>`;
  const names = some => some.map(each => each.Name).join(', ');
  const failing = tables.filter(each => each.LastError > each.LastSuccess), idle = tables.filter(each => !(Date.parse(each.LastSuccess) > 0));
  if (failing.length) return html`<span class="bad">cannot copy ${names(failing)}: ${failing[0].LastErrorMessage}</span>`;
  if (idle.length) return html`<span class="warn">has not copied ${names(idle)} yet: is acl.tokens.replication set?</span>`;
  return html`<span title=${names(tables)}>follows ${source}, at index ${Math.max(...tables.map(each => each.Index))}</span>`;
}

function row({ name, servers, trip }, _, all) {
  const { leader, at, failure, copies, voters } = heard.get(name) ?? {};
  const leading = servers.find(each => `${each.Addr}:${each.Tags.port}` === leader)?.Name.replace(/\.[^.]*$/, '');
  return html`<tr><td>${failure ? status('critical', 'silent') : leader ? status('passing', 'answers') : leader === '' ? status('warning', 'no leader') : status('unknown', 'is being asked')}</td>
    <td><b><a href=${linkIn({ dc: name }, '')}>${name}</a></b> ${name === facts.datacenter ? html`<span class="tag">this one</span>` : ''}</td><td>${servers.length ? `${servers.filter(each => each.Status === isAlive).length} of ${servers.length}` : voters ?? '-'}</td>
    <td>${failure ? html`<span class="bad">${failure}</span>` : leading ? toNode(leading, { dc: name }) : leader || (leader === '' ? html`<b class="warn">none</b>` : '-')}</td>
    <td>${trip}</td><td>${at ? leader === undefined ? html`${ago(at)} ago` : 'now' : '-'}</td><td>${copies ? replication(copies) : name === facts.primaryDatacenter && all.length > 1 ? 'primary' : '-'}</td></tr>`;
}

export const readCopiedKeys = ({ signal, redraw }) => new Reading(() => get('operator/kv-replication', { signal }), redraw).every(period, signal);

const copiedPrefix = rule => html`<tr><td>${status(rule.Current ? 'passing' : 'warning')}</td><td>${rule.DestinationPrefix}</td><td>${rule.Prefix} of ${rule.SourceDatacenter}</td>
  <td class="note">${rule.Current ? 'up to date' : `${span(rule.LagSeconds)} behind. ${rule.LastErrorMessage}`}</td></tr>`;

/** The prefixes that the shown datacenter copies from others, if there are any. */
export const copiedKeys = rules => rules.value?.length
  ? html`<section class="card"><h2>Keys copied to ${datacenter.name}</h2>${rules.view('copied keys', found => plainTable(['', 'Prefix', 'Source', 'State'], found.map(copiedPrefix)))}</section>` : '';

/** The part of the page of peers. */
export const allDatacenters = found => html`${plainTable(['', 'Datacenter', 'Servers', 'Leader', 'Round trip', 'Last contact', 'Replication'], found.map(row))}
  ${found.length === 1 ? html`<p class="dim"><code>praetor join -wan ADDRESS</code> lets the servers meet those of another datacenter.</p>` : ''}`;

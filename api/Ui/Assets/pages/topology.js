// Who calls a service, what does it call, and where do calls fail?
import { datacenter } from '../core/api.js';
import { filter } from '../core/filter.js';
import { count, number } from '../core/format.js';
import { okOf, withReports } from '../core/health.js';
import { html } from '../core/html.js';
import { status } from '../core/icons.js';
import { filterIfLong, firstOf, role, toService } from '../core/parts.js';
import { linkWith } from '../core/router.js';

/**
 * @typedef {import('../core/health.js').Place & { values: { name: string }, query: URLSearchParams, topic: (name: string) => any }} Place
 * @typedef {{ label: string, desc: string, value: string }} Stat A number of a metrics provider.
 * @typedef {{ Allowed: boolean, HasPermissions: boolean, HasExact: boolean }} Intention
 * @typedef {{ Name: string, Kind?: string, InstanceCount?: number, Intention?: Intention }} Neighbour
 * @typedef {{ Source: string, Destination: string, Protocol: string, CallsPerSecond: number, ErrorPercent: number, Failing: boolean,
 *   Text: string }} Traffic What built-in proxies report about the calls between two services.
 */

/** @param {Stat[]} [stats] */
export const numbers = stats => (stats ?? []).slice(0, 4)
  .map(each => html`<span class="tag" title=${each.desc}>${each.label} ${each.value}</span> `);

/** @param {number} value */
const rounded = value => number(value < 0.05 && value > 0 ? 0.1 : Math.round(value * 10) / 10);

/** @param {Traffic} [traffic] */
const rate = traffic => !traffic ? '' : !traffic.CallsPerSecond ? html`<p>${traffic.Failing ? html`<b>calls fail</b>` : 'no calls now'}</p>`
  : html`<p>${rounded(traffic.CallsPerSecond)} ${traffic.Protocol === 'tcp' ? 'connections' : 'requests'}/s</p>
    <p>${traffic.ErrorPercent ? html`<b>${rounded(traffic.ErrorPercent)} % fail</b>`
      : traffic.Failing ? html`<b>some fail</b>` : 'none fail'}</p>`;

/**
 * Callers on the left, upstreams on the right, and an arrow for each.
 * @param {Place} place
 * @param {{ Protocol: string, Downstreams?: Neighbour[], Upstreams?: Neighbour[] }} found What the catalog and the intentions say.
 * @param {Traffic[]} reports
 * @param {{ callers?: Record<string, Stat[]>, called?: Record<string, Stat[]> }} [metrics]
 */
export function picture(place, found, reports, metrics) {
  const { name } = place.values, rows = withReports(place, place.topic('troubled').rows, true);
  const troubled = new Map(rows.map(row => [row.unique, row]));
  /** @param {string} service */
  const rowOf = service => troubled.get(`${datacenter.name}/${service}`);
  /** @type {(source: string, destination: string) => Traffic | undefined} */
  const between = (source, destination) => reports.find(each => each.Source === source && each.Destination === destination);

  /** @type {(other: Neighbour, isCaller: boolean) => { other: Neighbour, isBad: boolean, view: () => unknown }} */
  function edge(other, isCaller) {
    const [source, destination] = isCaller ? [other.Name, name] : [name, other.Name], traffic = between(source, destination);
    const { Intention: intention, Kind: kind, InstanceCount: instances } = other, row = rowOf(other.Name);
    const stats = metrics?.[isCaller ? 'callers' : 'called']?.[other.Name];
    const isDenied = !!intention && !intention.Allowed && !intention.HasPermissions;
    const isBad = isDenied || !!traffic?.Failing || !!stats?.some(each => /^(ER|Failing)$/.test(each.label) && parseFloat(each.value) >= 1);
    const allow = linkWith({ source, destination }, 'intentions', 'create');
    const rule = isDenied ? html`<p><b>denied</b> <a class="button" href=${allow}>Allow</a></p>`
      : intention?.HasPermissions ? html`<p>some requests allowed</p>` : !traffic && html`<p>allowed</p>`;
    const size = row?.bad ? okOf(row) : instances && (row?.isOfAll ? okOf({ instances, bad: instances }) : count(instances, 'instance'));
    const view = () => html`<li><div class="card">${status(row?.status ?? (instances ? 'passing' : 'unknown'))} ${toService(other.Name)}${
      role({ kind, flags: kind?.endsWith('-gateway') ? ['gateway'] : [] })}
        <p class="dim">${size} ${numbers(stats)}</p>
        ${traffic?.Failing && html`<p class="bad">${traffic.Text}</p>`}</div>
      <div class=${`wire arrow ${isBad ? 'bad' : ''} ${isDenied ? 'denied' : ''}`}><span>${rule}${rate(traffic)}</span></div></li>`;
    return { other, isBad, view };
  }

  /** @type {(title: string, known: Neighbour[], isCaller: boolean) => unknown} */
  function side(title, known, isCaller) {
    // Transparent proxies and redirects make calls that no registration names.
    const seen = reports.filter(each => each.Source && each[isCaller ? 'Destination' : 'Source'] === name)
      .map(each => each[isCaller ? 'Source' : 'Destination']).filter(each => !known.some(other => other.Name === each));
    const all = [...known, ...seen.map(each => ({ Name: each }))], direction = isCaller ? 'down' : 'up';
    const edges = all.filter(filter(place.query.get('filter') ?? '', ['Name'])).map(other => edge(other, isCaller))
      .sort((a, b) => Number(b.isBad) - Number(a.isBad));
    /** @param {typeof edges} some */
    const list = some => html`<ul class=${direction}>${some.map(each => each.view())}</ul>`;
    const none = all.length ? 'No service matches this filter.' : isCaller ? 'No caller is known.' : 'It calls no service of the mesh.';
    return html`<h2>${title}</h2><div>${edges.length ? firstOf(edges, 12, list) : html`<p class="dim none">${none}</p>`}</div>`;
  }

  const own = between('', name), [callers, called] = [found.Downstreams ?? [], found.Upstreams ?? []];
  return html`${filterIfLong(place, Math.max(callers.length, called.length), 'name')}
    <div class="flow topology">${side(`Callers of ${name}`, callers, true)}
      <div class="centre"><div class="wire arrow"></div><div class="card marked">${status(rowOf(name)?.status ?? 'passing')} <b>${name}</b>
        <p class="dim">speaks ${found.Protocol}</p><div class=${own?.Failing ? 'bad' : 'dim'}>${rate(own)}</div></div>
        <div class="wire"></div></div>
      ${side(`Called by ${name}`, called, false)}</div>`;
}

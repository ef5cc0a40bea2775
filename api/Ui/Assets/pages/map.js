// Which services call which, and where does that fail?
import { get } from '../core/api.js';
import { count, number } from '../core/format.js';
import { isPartlyDown, okOf, withReports } from '../core/health.js';
import { html, keyed } from '../core/html.js';
import { rank, status } from '../core/icons.js';
import { box } from '../core/layout.js';
import { graphOf, mapOf, otherEnd } from '../core/mesh.js';
import { empty, firstOf, hiddenRows, Reading, shown } from '../core/parts.js';
import { go, link, linkWith } from '../core/router.js';

/**
 * @typedef {import('../core/health.js').Place & { query: URLSearchParams, topic: (name: string) => any }} Place
 * @typedef {import('../core/mesh.js').Call} Call
 * @typedef {import('../core/mesh.js').Service} Service
 * @typedef {ReturnType<typeof mapOf>} Drawing
 */

const period = 5000, mostNames = 30, mostSources = 5;
/** What the menu and the text around the map take. A narrow screen scrolls the map. */
const around = { width: 210, height: 150 }, leastRoom = { width: 900, height: 480 };

/** @type {any} */
let traffic;
/** The service under the pointer or with the focus. Its calls are drawn stronger. */
let pointedAt = '';

/** @param {string} name */
const toMap = name => html`<a href=${linkWith({ around: name }, 'map')}>${name}</a>`;

/**
 * Names often differ only at their ends, so a long one loses its middle.
 * @param {string} name
 */
const shortened = name => name.length > 19 ? `${name.slice(0, 8)}...${name.slice(-9)}` : name;

/** @param {Service} service */
const isPartly = ({ health }) => !!health && isPartlyDown(health);

/**
 * Red is for what is lost, so that it stands out among the services that only miss some instances.
 * @param {Service} service
 */
const shapeOf = service => isPartly(service) ? status('warning', 'partly down') : status(service.status);

/** @type {(title: string, services: Service[]) => unknown} */
const namesOf = (title, services) => services.length > 0 && html`<p>${title}: ${services.slice(0, mostNames).map((each, i) =>
  html`${i ? ', ' : ''}${shapeOf(each)} ${toMap(each.name)}`)}${
  services.length > mostNames && ` and ${number(services.length - mostNames)} more`}</p>`;

/** @param {Service} service */
const sizeOf = ({ health, instances }) => health?.bad ? okOf(health) : instances ? count(instances, 'instance') : 'no instance';

/** @type {(place: Place, service: Service, at: { left: number, top: number }, map: Drawing) => unknown} */
function boxOf({ redraw, query }, service, { left, top }, map) {
  const { name, calls } = service, folded = new Set(calls.map(call => otherEnd(call, name)).filter(other => !map.shown.has(other))).size;
  const called = calls.filter(call => call.source === name && map.shown.has(call.destination)).map(call => call.destination);
  /** @param {string} next */
  const point = next => () => { pointedAt = next; redraw(); };
  const frame = `left: ${left}px; top: ${top}px; width: ${box.width}px; height: ${box.height}px`;
  return keyed(name, html`<li class=${isPartly(service) ? 'partly' : service.status} title=${service.health?.why ?? ''}
    aria-current=${name === query.get('around') && 'true'} .style=${frame}
    @pointerenter=${point(name)} @pointerleave=${point('')} @focusin=${point(name)} @focusout=${point('')}>
    <p>${shapeOf(service)} <a href=${link('services', name, 'topology')} title=${name}>${shortened(name)}</a></p>
    <p class="dim">${sizeOf(service)} ${folded > 0 && html`<a href=${linkWith({ around: name }, 'map')}
      aria-label=${`${count(folded, 'more neighbour')} of ${name}`}>+${number(folded)} more</a>`}</p>
    ${called.length > 0 && html`<span class="hidden">calls ${called.join(', ')}</span>`}</li>`);
}

/**
 * One drawing for all arrows of a kind. The boxes and the list below say the same in words.
 * @type {(map: Drawing, kind: string, isIt: (call: Call) => boolean) => unknown}
 */
function arrowsOf(map, kind, isIt) {
  const some = map.arrows.filter(isIt);
  return html`<svg class=${kind} width=${map.width} height=${map.height} aria-hidden="true"><path class="line"
    d=${some.map(each => each.line).join('')}/><path d=${some.map(each => each.head).join('')}/></svg>`;
}

/**
 * One line for the calls that fail for one reason. Each denied call has its own, with a way to allow it.
 * @param {Call[]} calls
 */
const wrongLines = calls => [...Map.groupBy(calls, call => `${call.destination}\n${call.state === 'denied' ? call.source : call.why}`)]
  .map(([, same]) => {
    const [{ source, destination, state, why }] = same;
    const sources = same.slice(0, mostSources).map((call, i) => html`${i ? ', ' : ''}${toMap(call.source)}`);
    return html`<li><span>${sources}${same.length > mostSources && ` and ${number(same.length - mostSources)} more`} ->
      ${toMap(destination)}</span><b class="bad">${state}</b><span class="why" title=${why}>${why}</span>
      ${state === 'denied' && html`<a class="button" href=${linkWith({ source, destination }, 'intentions', 'create')}>Allow</a>`}</li>`;
  });

/** @type {(place: Place, graph: ReturnType<typeof graphOf>) => unknown} */
function picture(place, graph) {
  const wanted = place.query.get('around') ?? '', start = graph.services.get(wanted);
  const width = Math.max(leastRoom.width, innerWidth - around.width), height = Math.max(leastRoom.height, innerHeight - around.height);
  const map = mapOf(graph, { width, height }, start);
  const left = [...graph.services.values()].filter(each => !map.shown.has(each.name)).sort((a, b) => rank(a.status) - rank(b.status));
  const folded = left.filter(each => each.calls.length);
  const wrong = graph.calls.filter(call => call.state !== 'usual' && (!start || call.source === wanted || call.destination === wanted));
  const what = start ? html`Around ${wanted}. <a href=${link('map')}>Whole mesh</a>` : wanted && `${wanted} is not in the mesh.`;
  return html`<p class="legend"><span role="status">${count(graph.services.size, 'service')}, ${count(graph.calls.length, 'call')}${
      folded.length > 0 && `, ${count(folded.length, 'service')} folded`}.</span> <span>${what}</span>
      <span class="gap"></span><span class="failing">failing</span><span class="denied">denied</span></p>
    ${map.boxes.length > 0 && html`<div class="scroll"><div class="map" .style=${`width: ${map.width}px; height: ${map.height}px`}>
      ${['usual', 'failing', 'denied'].map(state => arrowsOf(map, state, call => call.state === state))}
      ${arrowsOf(map, 'pointed', call => call.source === pointedAt || call.destination === pointedAt)}
      <ul aria-label="Services">${map.boxes.map(at => boxOf(place, /** @type {Service} */ (graph.services.get(at.name)), at, map))}</ul>
    </div></div>`}
    ${namesOf('Hurt, and folded', folded.filter(each => rank(each.status) <= rank('warning')))}
    ${namesOf('Without a known call', left.filter(each => !each.calls.length))}
    ${wrong.length > 0 && html`<section class="card"><h2>Calls ${start && `to and from ${wanted} `}that fail or are denied</h2>
      ${firstOf(wrongLines(wrong), 20, (/** @type {unknown[]} */ lines) => html`<ul class="list calls">${lines}</ul>`)}</section>`}`;
}

/** @param {Place} place */
function content(place) {
  const troubled = place.topic('troubled');
  return shown(place.topic('calls'), 'calls', (/** @type {any} */ { rows }) => shown(troubled, 'services', () => {
    const graph = graphOf(rows, withReports(place, troubled.rows, true), !traffic.failure && traffic.value || []);
    return graph.services.size ? picture(place, graph)
      : empty(hiddenRows('service') ? 'Your token sees no sidecar, gateway or native service.' : 'No service is in the mesh.');
  }));
}

/** @param {any} event */
function find(event) {
  event.preventDefault();
  go(linkWith({ around: event.target.around.value.trim() }, 'map'));
}

export const page = {
  topics: () => ['calls', 'troubled'],
  title: () => ({ name: 'Map' }),
  /** @param {Place} place */
  enter: ({ signal, redraw }) => {
    pointedAt = '';
    traffic = new Reading(() => get('internal/mesh/calls', { signal }), redraw).every(period, signal);
  },
  /** @param {Place} place */
  view: place => html`<div class="title"><h1>Map</h1><span class="gap"></span>
      <form class="title" @submit=${find}><input name="around" type="search" aria-label="Start at a service"
        placeholder="Start at a service" .value=${place.query.get('around') ?? ''}></form></div>
    ${content(place)}
    ${traffic.failure && html`<p class="dim">The traffic is not known: ${traffic.failure.message}</p>`}
    ${hiddenRows('service')}`,
};

// The services of the mesh and their calls as a graph, and the part of it that fits a screen (ui 4.16). Pure.
import { isDown, lostShare } from './health.js';
import { rank } from './icons.js';
import { layOut } from './layout.js';

/**
 * @typedef {import('./health.js').Row} Row
 * @typedef {import('../pages/topology.js').Traffic} Traffic
 * @typedef {{ source: string, destination: string, state: 'denied' | 'failing' | 'usual', why: string }} Call
 * @typedef {{ name: string, kind: string, instances: number, status: string, health?: Row, calls: Call[] }} Service With calls to it, too.
 */

/** So many services are tried for a place on the map. */
const mostTried = 80;
/** Of a service with more neighbours, the others wait until all hurt services have their place. */
const firstNeighbours = 6;

/**
 * @param {Row[]} rows Of the topic `calls`.
 * @param {Row[]} troubled Services that do not pass.
 * @param {Traffic[]} reports What built-in proxies have seen, which includes calls that nothing names.
 */
export function graphOf(rows, troubled, reports) {
  const healthOf = new Map(troubled.filter(row => !row.peer).map(row => [row.name, row]));
  const gone = new Set(rows.filter(row => row.gone).map(row => row.name));
  /** @param {string} name */
  function whyDown(name) {
    const health = healthOf.get(name);
    if (gone.has(name)) return `${name} is not registered`;
    return health && isDown(health) ? `${name} has no healthy instance` : '';
  }
  /** @type {Map<string, Service>} */
  const services = new Map();
  /** @type {(name: string, row?: Row) => Service} */
  function serviceOf(name, row) {
    const health = healthOf.get(name), instances = row?.instances ?? health?.instances ?? 0;
    const status = gone.has(name) ? 'critical' : health?.status ?? (instances ? 'passing' : 'unknown');
    const service = services.get(name) ?? { name, kind: row?.kind ?? '', instances, status, health, calls: [] };
    services.set(name, service);
    return service;
  }
  /** @type {Map<string, Call>} */
  const calls = new Map();
  /** @type {(source: string, destination: string) => Call} */
  function callOf(source, destination) {
    const key = `${source}\n${destination}`, known = calls.get(key), why = whyDown(destination);
    if (known) return known;
    /** @type {Call} */
    const call = { source, destination, state: why ? 'failing' : 'usual', why };
    calls.set(key, call);
    for (const name of [source, destination]) serviceOf(name).calls.push(call);
    return call;
  }

  for (const row of rows) serviceOf(row.name, row);
  for (const { Source: source, Destination: destination, Failing: isFailing, Text: why } of reports.filter(each => each.Source)) {
    Object.assign(callOf(source, destination), isFailing && { state: 'failing', why });
  }
  for (const row of rows) {
    for (const name of row.calls) callOf(row.name, name);
    for (const name of row.denied) Object.assign(callOf(row.name, name), { state: 'denied', why: 'no intention allows it' });
  }
  return { services, calls: [...calls.values()] };
}

/** @type {(call: Call, name: string) => string} */
export const otherEnd = (call, name) => call.source === name ? call.destination : call.source;

/** @param {Service} service */
const isHurt = service => rank(service.status) <= rank('warning') || service.calls.some(call => call.state !== 'usual');

/**
 * Returns the services in the order in which they get a place: the start or else the worst, each followed by its neighbours.
 * @type {(services: Map<string, Service>, start?: Service) => string[]}
 */
function byInterest(services, start) {
  /** @param {Service} service */
  const harmOf = service =>
    rank(service.status) <= rank('critical') ? 2 + (service.health ? lostShare(service.health) : 1) : Number(isHurt(service));
  const worstFirst = [...services.values()].map(service => ({ service, harm: harmOf(service) }))
    .sort((a, b) => b.harm - a.harm || b.service.calls.length - a.service.calls.length).map(each => each.service);
  const places = new Map(worstFirst.map((service, i) => [service.name, i]));
  /** @param {string} name */
  const neighboursOf = name => (services.get(name)?.calls ?? []).map(call => otherEnd(call, name))
    .sort((a, b) => (places.get(a) ?? 0) - (places.get(b) ?? 0));

  const order = new Set(start ? [start.name] : []);
  for (const { name } of start ? [] : worstFirst.filter(isHurt).slice(0, mostTried)) {
    // Those that came as neighbours bring no further ones yet, or the callers of one database would fill the map.
    if (!order.has(name)) [name, ...neighboursOf(name).slice(0, firstNeighbours)].forEach(each => order.add(each));
  }
  if (!order.size && worstFirst.length) order.add(worstFirst[0].name);
  // A set also visits what is added during the loop.
  for (const name of order) if (order.size < mostTried) neighboursOf(name).forEach(each => order.add(each));
  return [...new Set([...order, ...start ? [] : places.keys()])].slice(0, mostTried);
}

/**
 * Lays out as many services as fit. One that would make the map too wide or too high is left out, and the next is tried.
 * @param {ReturnType<typeof graphOf>} graph
 * @param {{ width: number, height: number }} room
 * @param {Service} [start] The service around which the map is drawn.
 */
export function mapOf({ services, calls }, room, start) {
  const order = byInterest(services, start).filter(name => services.get(name)?.calls.length), candidates = new Set(order);
  const near = calls.filter(call => candidates.has(call.source) && candidates.has(call.destination));
  /** @param {Set<string>} names */
  const drawingOf = names => layOut([...names], near.filter(call => names.has(call.source) && names.has(call.destination)));
  const shown = new Set(order.slice(0, 1));
  for (const name of order.slice(1)) {
    const { width, height } = drawingOf(shown.add(name));
    if (width > room.width || height > room.height) shown.delete(name);
  }
  return { ...drawingOf(shown), shown };
}

// What the overview ranks: the services and nodes that do not pass, and the causes that the servers have found (ui 4.1).
import { isDown, lostShare, nothingRegistered, withReports } from './health.js';

/**
 * @typedef {import('./health.js').Row} Row
 * @typedef {import('./health.js').Place & { topic: (name: string) => any }} Place
 * @typedef {{ dc: string, text: string, output: string, addressOf?: string, meta?: string, since: number, nodes: string[],
 *   nodeCount: number, services: string[], serviceCount: number, downCount: number }} Cause
 * @typedef {{ dc: string, isNode: boolean, harm: string, status: string, count: number }} Tally How many there are of one kind.
 * @typedef {{ listed: Row[], causes: Cause[], moreCauses: number, lacksMemory: boolean, tallies: Tally[] }} Outage
 */

/** @param {Row} row */
const harmOf = row => row.critical ? isDown(row) ? 'down' : 'partly' : row.trouble ? 'mesh' : row.warning ? 'warning' : 'maintenance';

/**
 * Nodes by their own checks. Those of their services count for the services.
 * @type {(checks: Row[]) => Row[]}
 */
const nodesOf = checks => [...Map.groupBy(checks.filter(row => !row.service), row => `${row.dc}/${row.node}`)].map(([unique, own]) => {
  const failed = own.find(row => row.check === 'serfHealth' && row.status === 'critical');
  const paused = own.find(row => row.check === '_node_maintenance');
  const { dc, node, name, output, since, status: found } = failed ?? paused ?? own.find(row => row.status === 'critical') ?? own[0];
  const status = failed ? 'failed' : paused ? 'maintenance' : found, why = [name, output.split('\n')[0]].filter(Boolean).join(': ');
  const harm = status === 'warning' || status === 'maintenance' ? status : 'down';
  return { unique: `node ${unique}`, dc, name: node, isNode: true, status, harm, since, why };
});

/**
 * What the servers have counted, and not listed.
 * @type {(dc: string, isNode: boolean, counts: Record<string, number>) => Tally[]}
 */
const unlisted = (dc, isNode, counts) => Object.entries(counts).filter(([, count]) => count)
  .map(([harm, count]) => ({ dc, isNode, harm, status: harm === 'down' || harm === 'partly' ? 'critical' : harm, count }));

/**
 * A service that is called, but not registered.
 * @type {(row: Row) => Row}
 */
const asGone = row =>
  ({ ...row, unique: `gone ${row.dc}/${row.name}`, isGone: true, status: 'critical', harm: 'down', why: nothingRegistered });

/**
 * The servers rank only what is down.
 * @param {Row} row
 */
const rankOf = row => row.rank || Number.MAX_SAFE_INTEGER;

/**
 * Within a harm: by rank, then what others depend on, then the larger share of lost instances, then the newer.
 * @type {(a: Row, b: Row) => number}
 */
const byHarm = (a, b) => rankOf(a) - rankOf(b) || (b.dependents ?? 0) - (a.dependents ?? 0)
  || lostShare(b) - lostShare(a) || Math.abs(b.since) - Math.abs(a.since);

/** @type {(place: Place) => Outage} */
export function outageOf(place) {
  /** @type {Row[]} */
  const overviews = place.topic('overview').rows.map((/** @type {Row} */ row) => ({ ...row.overview, dc: row.dc }));
  /** @type {(name: string) => any[]} */
  const allOf = name => overviews.flatMap(({ dc, [name]: rows = [] }) => rows.map((/** @type {Row} */ row) => ({ ...row, dc })));
  const services = allOf('services').map(row => ({ ...row, unique: `${row.dc}/${row.peer && `${row.peer}/`}${row.name}` }));
  /** @type {Row[]} */
  const troubled = withReports(place, services, true).filter(row => row.kind !== 'connect-proxy' && row.status !== 'passing')
    .map(row => ({ ...row, harm: harmOf(row) }));
  const listed = [...[...troubled, ...allOf('gone').map(asGone)].sort(byHarm), ...nodesOf(allOf('nodes')).sort(byHarm)];
  const more = overviews.flatMap(each => [...unlisted(each.dc, false, each.moreServices), ...unlisted(each.dc, true, each.moreNodes)]);
  // A service that is known only from a report may be among the unlisted ones, and must not count twice.
  const counted = listed.filter(row =>
    row.isNode || row.isGone || row.instances || !more.some(each => each.dc === row.dc && !each.isNode));
  return {
    listed,
    causes: allOf('causes').sort((a, b) => b.downCount - a.downCount),
    moreCauses: overviews.reduce((sum, each) => sum + each.moreCauses, 0),
    lacksMemory: overviews.some(each => each.lacksMemory),
    tallies: [...counted.map(({ dc, isNode = false, harm, status }) => ({ dc, isNode, harm, status, count: 1 })), ...more],
  };
}

/** @type {(tallies: Tally[], test: (tally: Tally) => boolean) => number} */
export const sumOf = (tallies, test) => tallies.filter(test).reduce((sum, each) => sum + each.count, 0);

// How well a service is, in the same way on every page: by its checks, and by what its proxies report.
import { facts, get, token } from './api.js';
import { isTroubled } from './banners.js';
import { number, someOf } from './format.js';
import { html } from './html.js';
import { connection, display, shownDatacenters } from './store.js';
import { sortAnew } from './table.js';

/**
 * @typedef {{ signal: AbortSignal, redraw: () => void, subscribe: () => void }} Place
 * @typedef {{ Service: string, Kind: string, Cause: string, Harm: string, Text: string, Affected: number, Total: number,
 *   Callers?: string[] }} Trouble
 * @typedef {{ Troubles?: Trouble[], More?: number, error?: string }} Answer
 * @typedef {Record<string, any>} Row A row of the topic `services`.
 */

const period = 3000;
/** A hidden tab shows only its title and icon, and asks once in so many periods. */
const hiddenPeriods = 10;

/**
 * By datacenter. Answers outlive their page, so that the next one does not begin green.
 * @type {Map<string, Answer>}
 */
const answers = new Map();
token.onChange(() => answers.clear());
/** @type {AbortSignal | undefined} */
let following;

/**
 * Reports are not state, so the stream does not carry them.
 * @param {Place} place
 */
async function follow({ signal, redraw }) {
  for (let turn = 0; !signal.aborted; turn++) {
    for (const dc of shownDatacenters()) {
      if (display.isPaused || document.hidden && turn % hiddenPeriods || connection(dc).state === 'reconnecting') continue;
      const answer = await get(`internal/mesh/troubles?dc=${encodeURIComponent(dc)}`, { signal })
        .catch(failure => /Connect must be enabled/.test(failure.message) ? {} : { error: failure.message });
      if (signal.aborted) return;
      // A proxy that does not run is known from its checks, which are shown anyway.
      answer.Troubles &&= answer.Troubles.filter((/** @type {Trouble} */ each) => each.Cause !== 'proxy' || each.Callers?.length);
      if (JSON.stringify(answer) === JSON.stringify(answers.get(dc))) continue;
      answers.set(dc, answer);
      // The first answer belongs to the opening of the page, although its rows are there already.
      if (!turn && answer.Troubles?.length) sortAnew();
      redraw();
    }
    await new Promise(done => setTimeout(done, period));
  }
}

/**
 * What the proxies of a datacenter report, the worst first. It is read again while the page is open.
 * @type {(place: Place, dc: string) => Trouble[]}
 */
export function reported(place, dc) {
  if (facts.connectEnabled && following !== place.signal) {
    following = place.signal;
    follow(place);
  }
  return answers.get(dc)?.Troubles ?? [];
}

/**
 * The worst report of each service that counts for its instances. A report does not name them, so it must concern all.
 * @type {(place: Place, dc: string) => Map<string, Trouble>}
 */
export const ofInstances = (place, dc) =>
  new Map(reported(place, dc).filter(each => each.Affected === each.Total).reverse().map(each => [each.Service, each]));

/** Says what is not known of the reports; empty if all is. */
export function unread() {
  if (!facts.connectEnabled || isTroubled()) return '';
  const texts = shownDatacenters().map(dc => {
    const { error, More: more } = answers.get(dc) ?? { error: 'no answer yet' };
    return error ? `What the proxies of ${dc} report is not known: ${error}` : more && `Proxies report ${number(more)} more problems.`;
  }).filter(Boolean);
  return texts.length ? texts.map(text => html`<p class="dim">${text}</p>`) : '';
}

/** @param {Trouble} trouble */
export const statusOfTrouble = trouble => trouble.Harm === 'risk' ? 'warning' : 'critical';

/** @param {Trouble} trouble */
export function textOfTrouble({ Service: service, Text: text, Callers: callers = [] }) {
  const others = callers.filter(name => name !== service);
  return others.length ? `${text} (callers: ${someOf(others)})` : text;
}

/** @param {Row} row */
export const okOf = row => `${number(row.instances - row.bad)} of ${number(row.instances)} ok`;

/**
 * True if a service has no instance that gets calls, and maintenance is not the only reason.
 * @param {Row} row
 */
export const isDown = row => row.critical > 0 && row.critical + row.maintenance === row.instances;

/**
 * True if a service is critical, but some of its calls still work.
 * @param {Row} row
 */
export const isPartlyDown = row =>
  row.status === 'critical' && row.trouble?.Harm !== 'outage' && (row.critical ? !isDown(row) : row.trouble?.Harm === 'partial');

/** Why a service is down that others call, and that has no instance. */
export const nothingRegistered = 'Nothing is registered';

/**
 * The share of its instances that a service has lost, from 0 to 1. A report of proxies counts for all or none.
 * @param {Row} row
 */
export const lostShare = row => isDown(row) ? 1 : row.critical / row.instances || Number(row.status === 'critical');

/**
 * How many instances are ok, with a bar that shows their share.
 * @param {Row} row
 */
export const shareOf = row => html`<i class=${`share ${row.status}`} .style=${`--ok-share: ${100 - 100 * row.bad / row.instances}%`}></i>${
  isDown(row) ? html`<b class="bad">${okOf(row)}</b>` : okOf(row)}`;

/** @param {Row} row */
export const ofCounts = ({ instances, critical, warning, maintenance }) =>
  critical ? 'critical' : warning ? 'warning' : maintenance ? 'maintenance' : instances ? 'passing' : 'unknown';

/** @param {Row} row */
function prepared(row) {
  row.bad ??= row.critical + row.warning + row.maintenance;
  row.status ??= ofCounts(row);
  return row;
}

/**
 * A report comes before a check: it names the cause, where the check of a sidecar only says "connection refused".
 * @type {(row: Row, trouble: Trouble, isOfAll: boolean) => Row}
 */
function withTrouble(row, trouble, isOfAll) {
  // Calls to a service that is all in maintenance fail by plan.
  if (row.maintenance && row.maintenance === row.instances) return row;
  const status = row.critical ? 'critical' : statusOfTrouble(trouble);
  const why = [textOfTrouble(trouble), row.why].filter(Boolean).join(' | ');
  const bad = isOfAll ? row.instances : row.bad;
  // A report does not say since when.
  return { ...row, status, trouble, why, isOfAll, bad, searched: undefined, since: row.bad ? row.since : 0 };
}

/**
 * Gives rows of services their `status`, the count `bad`, and their worst reported `trouble`.
 * @param {Place} place
 * @param {Row[]} rows
 * @param {boolean} isPartial True if the rows leave out services whose checks pass. Those with a report are then added.
 */
export function withReports(place, rows, isPartial = false) {
  /** @type {Map<string, Trouble & { dc: string }>} */
  const left = new Map();
  for (const dc of shownDatacenters()) {
    for (const each of reported(place, dc)) if (!left.has(`${dc}/${each.Service}`)) left.set(`${dc}/${each.Service}`, { ...each, dc });
  }
  const ofAll = new Map(shownDatacenters().map(dc => [dc, ofInstances(place, dc)]));
  /** @type {(row: Row, trouble: Trouble) => Row} */
  const add = (row, trouble) => withTrouble(row, trouble, !!ofAll.get(row.dc)?.has(trouble.Service));
  const found = rows.map(row => {
    const trouble = left.get(row.unique);
    left.delete(row.unique);
    return trouble ? add(prepared(row), trouble) : prepared(row);
  });
  return !isPartial ? found : [...found, ...[...left].map(([unique, trouble]) => {
    const isGateway = trouble.Kind.endsWith('-gateway'), flags = [isGateway ? 'gateway' : 'proxy'];
    return add({ unique, dc: trouble.dc, name: trouble.Service, kind: isGateway ? trouble.Kind : '', flags }, trouble);
  })];
}

/**
 * Takes the instances with a report from what rows of nodes count as ok. A node with a trouble of its own has none that is ok.
 * @param {Place} place
 * @param {Row[]} rows Of the topic `nodes`.
 */
export function nodesWithReports(place, rows) {
  const ofAll = new Map(shownDatacenters().map(dc => [dc, ofInstances(place, dc)]));
  return rows.map(row => {
    /** @type {Trouble[]} */
    const found = (!row.peer && row.proxied || []).flatMap((/** @type {string} */ name) => ofAll.get(row.dc)?.get(name) ?? []);
    if (!found.length) return row;
    const grave = found.find(each => statusOfTrouble(each) === 'critical'), ofChecks = row.why.replace(/^\d+ of \d+ ok\. /, '');
    const reasons = grave ? [textOfTrouble(grave), ofChecks] : [ofChecks, textOfTrouble(found[0])];
    return { ...row, why: `${row.ok - found.length} of ${row.services} ok. ${reasons.filter(Boolean).join(' | ')}`, searched: undefined };
  });
}

// What `praetor doctor` finds: faults of the cluster itself, each with its remedy.
import { facts, get, root, token } from './api.js';
import { count, someOf } from './format.js';
import { html } from './html.js';
import { status } from './icons.js';
import { origin } from './parts.js';
import { connection, display, shownDatacenters, topicIn } from './store.js';

/**
 * @typedef {{ signal: AbortSignal, redraw: () => void }} Place
 * @typedef {{ Severity: string, Topic: string, Nodes?: string[], Text: string, Remedy: string, dc: string }} Finding
 */

/** An examination calls all servers, and tries ports. */
const period = 60_000;

/**
 * By datacenter. Answers outlive their page, so that a return to it asks no sooner.
 * @type {Map<string, { asked: number, Findings?: Finding[], error?: string }>}
 */
let answers = new Map();
token.onChange(() => { answers = new Map(); });
/** @type {AbortSignal | undefined} */
let following;

/** The stream tells where the token has the right. Browsers log each refused request as an error. */
const examined = () => shownDatacenters().filter((/** @type {string} */ dc) => topicIn(dc, 'cluster').value?.doctor);

/** @param {Place} place */
function refresh({ redraw }) {
  // An answer for an earlier token must not reach the map of the next one.
  const kept = answers, asked = Date.now();
  for (const dc of examined()) {
    if (document.hidden || display.isPaused || connection(dc).state !== 'live' || asked - (kept.get(dc)?.asked ?? 0) < period) continue;
    kept.set(dc, { ...kept.get(dc), asked });
    get(`operator/doctor?dc=${encodeURIComponent(dc)}`)
      .catch(failure => failure.status === 403 ? {} : { error: failure.message })
      .then(answer => { kept.set(dc, { ...answer, asked }); redraw(); });
  }
}

/**
 * The findings of the shown datacenters, the worst first. They are read again while the page is open.
 * @type {(place: Place) => Finding[]}
 */
export function findings(place) {
  if (following !== place.signal) {
    following = place.signal;
    const timer = setInterval(refresh, 2000, place);
    place.signal.addEventListener('abort', () => clearInterval(timer));
  }
  refresh(place);
  /** @type {Finding[]} */
  const all = examined().flatMap((/** @type {string} */ dc) => answers.get(dc)?.Findings?.map(each => ({ ...each, dc })) ?? []);
  return all.sort((a, b) => Number(isCritical(b)) - Number(isCritical(a)));
}

/** @param {Finding} finding */
export const isCritical = finding => finding.Severity === 'critical';

/**
 * Findings put commands between backticks.
 * @param {string} text
 */
const withCode = text => text.split('`').map((part, at) => at % 2 ? html`<code>${part}</code>` : html`${part}`);

/** @param {Finding} each */
const item = each => html`<li>${status(each.Severity)}<div>
  <p><b>${each.Topic}</b>${origin({ dc: each.dc, peer: '' })} <span class="dim">${someOf(each.Nodes ?? [])}</span></p>
  <p>${withCode(each.Text)}</p><p class="dim">Remedy: ${withCode(each.Remedy)}</p>
  ${each.Topic === 'move' && each.dc === facts.datacenter
    && html`<p><a href=${`${root}operator/move/ui/`}>Show the move</a></p>`}</div></li>`;

/** @param {Finding[]} all */
export function findingsCard(all) {
  const failures = examined().map((/** @type {string} */ dc) => answers.get(dc)?.error
    ? html`<p class="dim">${dc} could not be examined: ${answers.get(dc)?.error}</p>` : '');
  return html`${all.length > 0 && html`<details class="card findings" open><summary>${status(all[0].Severity)}
    <b>${count(all.length, 'finding')} about the cluster</b>
    <span class="dim">${[...new Set(all.map(each => each.Topic))].join(', ')}</span></summary>
    <ul>${all.map(item)}</ul></details>`}${failures}`;
}

// Is an Envoy connected, what has it accepted, and why has it refused the rest?
import { html } from '../core/html.js';
import { ago, toNode } from '../core/parts.js';

/**
 * A report (mesh 14). Owners of services can send any other object in its place.
 * @typedef {'Accepted' | 'Pending' | 'Missing'} State
 * @typedef {Record<State | 'Refused', number> & { Type: string }} Counts
 * @typedef {{ Type: string, Name: string, Words: string }} Refusal
 * @typedef {Record<State, Record<string, string[]>> & { EndCause?: string, Problems: string[], Refused: Refusal[] }} Details
 * @typedef {{ Connected: boolean, Version?: string, Agent?: string, Since: string, Counts: Counts[], Details?: Details }} Envoy
 */

/** @type {State[]} */
const states = ['Accepted', 'Pending', 'Missing'];

/** @type {<T>(value: T[] | undefined) => T[]} */
const listOf = value => Array.isArray(value) ? value.filter(Boolean) : [];

/** @type {(value: unknown) => string} */
const textOf = value => typeof value === 'string' ? value : '';

/** @type {(value: unknown) => number} */
const numberOf = value => typeof value === 'number' ? value : 0;

/**
 * The more, the earlier it is shown.
 * @param {Envoy} envoy
 */
export const envoyTroubles = envoy => (envoy.Connected ? 0 : 1) + listOf(envoy.Details?.Problems).length
  + listOf(envoy.Counts).filter(each => each.Refused).length;

/** @type {(total: number, list: string[]) => unknown} */
const names = (total, list) => list.length
  ? html`<details><summary>${total}</summary>${list.map(name => html`<div><code>${textOf(name)}</code></div>`)}
    ${list.length < total ? html`<div class="dim">and ${total - list.length} more</div>` : ''}</details>`
  : total;

/** @type {(counts: Counts, details?: Details) => unknown} */
const row = (counts, details) => html`<tr><td>${textOf(counts.Type)}</td>
  ${states.map(state => html`<td>${names(numberOf(counts[state]), listOf(details?.[state]?.[textOf(counts.Type)]))}</td>`)}
  <td class=${counts.Refused ? 'bad' : ''}>${numberOf(counts.Refused)}</td></tr>`;

/** @param {Envoy} envoy */
const table = envoy => html`<div class="scroll"><table class="plain-table">
  <thead><tr><th>Resources</th>${states.map(state => html`<th>${state}</th>`)}<th>Refused</th></tr></thead>
  <tbody>${listOf(envoy.Counts).map(each => row(each, envoy.Details))}</tbody></table></div>`;

/** @param {Envoy} envoy */
function connection(envoy) {
  const [name, agent] = [`Envoy ${textOf(envoy.Version)}`.trim(), envoy.Agent ? toNode(envoy.Agent) : 'an agent'];
  return envoy.Connected ? html`<span class="ok">${name} is connected</span> to ${agent}, for ${ago(Date.parse(textOf(envoy.Since)))}.`
    : html`<span class="bad">${name} is not connected.</span> It was last seen by ${agent}.`;
}

/** @param {Details} details */
const causes = details => html`
  ${details.EndCause ? html`<p class="bad">The agent has ended its stream: ${textOf(details.EndCause)}</p>` : ''}
  ${listOf(details.Problems).map(text => html`<p class="warn">${textOf(text)}</p>`)}
  ${listOf(details.Refused).map(each => html`<p><span class="bad">Refused</span> <code>${textOf(each.Name)}</code> (${textOf(each.Type)}):
    <q>${textOf(each.Words)}</q></p>`)}`;

/**
 * One Envoy on the service page.
 * @param {{ ID: string, Node: string, ReportedAt: string, Envoy: Envoy }} report
 */
export const envoyCard = ({ ID: id, Node: node, ReportedAt: reported, Envoy: envoy }) => html`<section class="card"><h2>${id}</h2>
  <p>On ${toNode(node)}. ${connection(envoy)} <span class="dim">Reported ${ago(Date.parse(reported))} ago.</span></p>
  ${envoy.Details ? causes(envoy.Details)
    : html`<p class="dim">Names and causes are hidden: you may not read all services that it calls.</p>`}
  ${listOf(envoy.Counts).length ? table(envoy) : ''}</section>`;

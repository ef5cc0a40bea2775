// Is this agent itself well?
import { ask, facts, get, put } from '../core/api.js';
import { line } from '../core/chart.js';
import { attempt } from '../core/dialog.js';
import { bytes, count, number } from '../core/format.js';
import { html } from '../core/html.js';
import { Reading } from '../core/parts.js';

const mostLines = 5000;
let readings = {};
let lines = [];
/** The lines that are shown during a pause. */
let held = null;
let log = null;
let wanted = { level: 'info', log: '', filter: '', settings: '' };

/** Follows the agent's log until the page is left or another level is chosen. */
async function follow(place) {
  log?.abort();
  log = new AbortController();
  const { signal } = log;
  place.signal.addEventListener('abort', () => log.abort());
  try {
    const reader = (await ask('GET', `agent/monitor?loglevel=${wanted.level}`, { signal })).body.pipeThrough(new TextDecoderStream()).getReader();
    for (let rest = ''; ;) {
      const { value, done } = await reader.read();
      if (done || signal.aborted) return;
      const next = (rest + value).split('\n');
      rest = next.pop();
      lines = [...lines, ...next].slice(-mostLines);
      place.redraw();
    }
  } catch (failure) {
    if (!signal.aborted) { lines = [...lines, failure.message]; place.redraw(); }
  }
}

const nameOf = ({ Name: name, Labels: labels }) => [name, ...Object.entries(labels ?? {}).map(([label, value]) => `${label}=${value}`)].join(' ');

const metrics = ({ Gauges = [], Counters = [], Samples = [] }) => html`<div class="scroll" tabindex="0"><table class="plain-table"><thead><tr><th>In the last ten seconds</th><th class="number">Value</th><th class="number">Mean</th><th class="number">Most</th></tr></thead><tbody>
  ${[...Gauges.map(each => ({ name: nameOf(each), value: each.Value })), ...Counters.map(each => ({ name: nameOf(each), value: each.Count })), ...Samples.map(each => ({ name: nameOf(each), value: each.Count, mean: each.Mean, most: each.Max }))]
    .filter(each => each.name.toLowerCase().includes(wanted.filter)).slice(0, 200).map(each => html`<tr><td class="mono">${each.name}</td><td class="number">${number(Math.round(each.value * 100) / 100)}</td><td class="number">${each.mean?.toFixed(2) ?? ''}</td><td class="number">${each.most?.toFixed(2) ?? ''}</td></tr>`)}</tbody></table></div>`;

const titles = {
  'api.http': 'HTTP requests', 'dns.domain_query': 'DNS questions', 'rpc.queries_blocking': 'Waiting requests', 'raft.commitTime': 'Commits', 'raft.leader.lastContact': 'Contacts of the leader',
  'raft.leader.dispatchLog': 'Log syncs of the leader', 'raft.apply': 'Writes', 'memberlist.health.score': 'Troubled gossip (0 is well)', 'serf.member.flap': 'Flapping members',
  'rpc.rate_limit.exceeded': 'Requests over the limit', 'runtime.alloc_bytes': 'Memory', 'runtime.gc_pause_ns': 'Pauses for memory', 'session_ttl.active': 'Sessions with a TTL',
};

/** Small charts of the last hour: how often, and how long at worst. */
const charts = ({ lines: all, step }) => all.length ? html`<div class="charts">${all.map(({ name, kind, values, worst }) => {
  const newest = values.findLast(value => value !== null), shown = name === 'runtime.alloc_bytes' ? bytes(newest) : number(Math.round(kind === 'gauge' ? newest : newest / step));
  const slow = worst && Math.max(...worst.filter(value => value !== null)) / (name.endsWith('_ns') ? 1e6 : 1);
  return html`<div title=${name}><p><b>${titles[name] ?? name}</b> ${shown}${kind === 'gauge' ? '' : '/s'} <span class="dim">${worst ? `at worst ${slow.toFixed(1)} ms` : ''}</span></p>${line(values, { label: `${titles[name] ?? name} in the last hour` })}</div>`;
})}</div>` : html`<p class="dim">The first ten seconds are not over.</p>`;

const settings = object => {
  const rows = [];
  const visit = (value, name) => value && typeof value === 'object' && !Array.isArray(value) ? Object.entries(value).forEach(([key, each]) => visit(each, name ? `${name}.${key}` : key)) : rows.push([name, JSON.stringify(value)]);
  visit(object, '');
  const found = rows.filter(([name, value]) => `${name} ${value}`.toLowerCase().includes(wanted.settings));
  return html`<p class="dim">${count(found.length, 'setting')}</p><dl class="facts">${found.slice(0, 300).map(([name, value]) => html`<dt>${name}</dt><dd class="mono">${value}</dd>`)}</dl>`;
};

const box = (place, name, label) => html`<input type="search" aria-label=${label} placeholder=${label} .value=${wanted[name]} @input=${event => { wanted[name] = event.target.value.toLowerCase(); place.redraw(); }}>`;

export const page = {
  title: () => ({ name: 'Agent' }),
  enter: place => {
    const { signal, redraw } = place;
    [lines, held] = [[], null];
    readings = { self: new Reading(() => get('agent/self', { signal }), redraw), metrics: new Reading(() => get('agent/metrics', { signal }), redraw).every(10_000, signal), charts: new Reading(() => get('internal/ui/metrics-history', { signal }), redraw).every(10_000, signal) };
    follow(place);
  },
  view: place => html`<div class="title"><h1>Agent ${facts.node}</h1><span class="tag">${facts.server ? 'server' : 'client'} in ${facts.datacenter}</span><span class="dim">version ${facts.version}, API of Consul ${facts.apiLevel}</span><span class="gap"></span>
      <button type="button" @click=${() => attempt(() => put('agent/reload'), 'The configuration was read again.')}>Reload configuration</button></div>
    <section class="card"><div class="title"><h2>Log</h2><select aria-label="Level" @change=${event => { wanted.level = event.target.value; lines = []; follow(place); }}>${['error', 'warn', 'info', 'debug', 'trace'].map(level => html`<option ?selected=${level === wanted.level}>${level}</option>`)}</select>${box(place, 'log', 'Words in the log')}
      <button type="button" aria-pressed=${String(!!held)} @click=${() => { held = held ? null : lines; place.redraw(); }}>Pause</button></div>
      <pre class="output log" tabindex="0">${(held ?? lines).filter(each => each.toLowerCase().includes(wanted.log)).slice(-200).join('\n') || 'Waiting for the next line.'}</pre></section>
    <section class="card"><h2>The last hour</h2>${readings.charts.view('the last hour', charts)}</section>
    <section class="card"><div class="title"><h2>Metrics</h2>${box(place, 'filter', 'Name')}</div>${readings.metrics.view('metrics', metrics)}</section>
    <section class="card"><div class="title"><h2>Configuration</h2>${box(place, 'settings', 'Name or value')}</div>${readings.self.view('the configuration', found => settings(found.DebugConfig ?? found.Config))}</section>`,
};

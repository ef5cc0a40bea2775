// Is this agent itself well?
import { ask, facts, get, put } from '../core/api.js';
import { line } from '../core/chart.js';
import { attempt } from '../core/dialog.js';
import { bytes, count, number, span } from '../core/format.js';
import { html } from '../core/html.js';
import { failed, pairs, Reading } from '../core/parts.js';

const mostLines = 5000;
let readings = {};
let lines = [];
/** The lines that are shown during a pause. */
let held = null;
let log = null;
/** The step that all charts point at, and the name of the large one. */
let cursor = null, large = '';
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
  'api.http': 'HTTP requests', 'dns.domain_query': 'DNS questions', 'rpc.queries_blocking': 'Waiting requests',
  'raft.commitTime': 'Committed writes', 'raft.leader.lastContact': 'Answers of other servers to the leader',
  'raft.leader.dispatchLog': 'Disk writes of the leader', 'raft.apply': 'Writes',
  'memberlist.health.score': 'Missed answers in gossip', 'serf.member.flap': 'Nodes that failed and came back',
  'rpc.rate_limit.exceeded': 'Requests over the limit', 'runtime.alloc_bytes': 'Memory',
  'runtime.gc_pause_ns': 'Garbage collections', 'session_ttl.active': 'Sessions with a TTL',
  'raft.applied_index': 'Applied log entries', 'fsm.*': 'Changes of the state', 'acl.blocked.*': 'Registrations denied',
};

/** For the numbers that are easily misread. */
const notes = {
  'api.http': 'Times leave out blocking queries and streams.',
  'memberlist.health.score': 'Above 0, this agent or its network is slow.',
};

/** One chart: how often, and how long at worst. The pointer and the arrow keys move the cursor. */
function chart({ name, kind, values, worst, p99 }, step, redraw) {
  const title = titles[name] ?? name, last = values.length - 1, isLarge = name === large;
  const text = value => value === null ? '-' : name === 'runtime.alloc_bytes' ? bytes(value) : kind === 'gauge' ? number(Math.round(value)) : `${number(Math.round(value / step * 10) / 10)}/s`;
  const times = (worst ?? []).filter((value, i) => value !== null && (cursor ?? i) === i);
  const ms = value => `${(value / (name.endsWith('_ns') ? 1e6 : 1)).toFixed(1)} ms`, slow = p99?.[cursor ?? last];
  const point = at => { cursor = at === null ? null : Math.min(last, Math.max(0, Math.round(at))); redraw(); };
  const move = ({ clientX, currentTarget }) => { const { left, width } = currentTarget.getBoundingClientRect(); point((clientX - left) / width * last); };
  const press = ({ key }) => { if (key === 'ArrowLeft' || key === 'ArrowRight') point((cursor ?? last) + (key === 'ArrowLeft' ? -1 : 1)); };
  return html`<div class=${isLarge && 'large'}><p><b>${title}</b> ${text((cursor === null ? values.findLast(value => value !== null) : values[cursor]) ?? null)}
      <span class="dim">${slow ? `p99 ${ms(slow)}, ` : ''}${times.length ? `at worst ${ms(Math.max(...times))}` : ''}</span></p>
    <button type="button" class="plain" aria-label=${`Chart of ${title}`} aria-expanded=${String(isLarge)} @click=${() => { large = isLarge ? '' : name; redraw(); }}
      @pointermove=${move} @pointerleave=${() => point(null)} @keydown=${press}>${line(values, { label: `${title} in the last hour`, cursor })}</button>
    <p class="dim">${notes[name]}</p>
    ${isLarge ? html`<p class="dim"><code>${name}</code> over ${span(values.length * step)}, from 0 to ${text(Math.max(...values))}</p>` : ''}
    ${isLarge && p99?.some(Boolean) && html`${line(p99, { label: `p99 of ${title}`, cursor })}<p class="dim">p99, from 0 to ${ms(Math.max(...p99))}</p>`}</div>`;
}

const charts = ({ lines: all, step }, redraw) => !all.length ? html`<p class="dim">The first sample takes ten seconds.</p>`
  : html`<p class="dim">${cursor === null ? 'Now' : `At the cursor: ${span((all[0].values.length - 1 - cursor) * step)} ago`}</p><div class="charts">${all.map(each => chart(each, step, redraw))}</div>`;

/** A part that the agent could not read is null. */
const machine = ({ Host: host, CPU: cpu, Memory: memory, Disk: disk, Errors: errors }) => pairs({
  ...host && { System: `${host.hostname}, ${host.platform} ${host.platformVersion}, kernel ${host.kernelVersion}, up for ${span(host.uptime)}` }, ...cpu && { Processors: cpu.length },
  ...memory && { Memory: `${bytes(memory.available)} of ${bytes(memory.total)} free` }, ...disk && { [`Disk ${disk.path}`]: `${bytes(disk.free)} of ${bytes(disk.total)} free` }, ...errors && { Errors: errors },
});

/** What the last reload could not apply. */
const pending = keys => keys && html`<p class="banner">Changed, and waiting for a restart: <code>${keys}</code></p>`;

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
    [lines, held, cursor, large] = [[], null, null, ''];
    readings = { self: new Reading(() => get('agent/self', { signal }), redraw), metrics: new Reading(() => get('agent/metrics', { signal }), redraw).every(10_000, signal), charts: new Reading(() => get('internal/ui/metrics-history', { signal }), redraw).every(10_000, signal) };
    readings.host = new Reading(() => get('agent/host', { signal }), redraw).every(10_000, signal);
    follow(place);
  },
  view: place => html`<div class="title"><h1>Agent ${facts.node}</h1><span class="tag">${facts.server ? 'server' : 'client'} in ${facts.datacenter}</span><span class="dim">version ${facts.version}, API of Consul ${facts.apiLevel}</span><span class="gap"></span>
      <button type="button" @click=${() => attempt(() => put('agent/reload'), 'The configuration was reloaded.').then(() => readings.self.start())}>Reload configuration</button></div>
    ${pending(readings.self.value?.Stats?.reload?.needs_restart)}${readings.self.failure?.status === 403 ? failed(readings.self.failure) : html`
    <section class="card"><div class="title"><h2>Log</h2><select aria-label="Level" @change=${event => { wanted.level = event.target.value; lines = []; follow(place); }}>${['error', 'warn', 'info', 'debug', 'trace'].map(level => html`<option ?selected=${level === wanted.level}>${level}</option>`)}</select>${box(place, 'log', 'Words in the log')}
      <button type="button" aria-pressed=${String(!!held)} @click=${() => { held = held ? null : lines; place.redraw(); }}>Pause</button></div>
      <pre class="output log" tabindex="0">${(held ?? lines).filter(each => each.toLowerCase().includes(wanted.log)).slice(-200).join('\n') || 'Waiting for the next line.'}</pre></section>
    <section class="card"><h2>The last hour</h2>${readings.charts.view('the last hour', found => charts(found, place.redraw))}</section>
    <section class="card"><h2>Machine</h2>${readings.host.view('the machine', machine)}</section>
    <section class="card"><div class="title"><h2>Metrics</h2>${box(place, 'filter', 'Name')}</div>${readings.metrics.view('metrics', metrics)}</section>
    <section class="card"><div class="title"><h2>Configuration</h2>${box(place, 'settings', 'Name or value')}</div>${readings.self.view('the configuration', found => settings(found.DebugConfig ?? found.Config))}</section>`}`,
};

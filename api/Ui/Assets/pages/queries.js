// Prepared queries.
import { get } from '../core/api.js';
import { html } from '../core/html.js';
import { empty, Reading, toService } from '../core/parts.js';

let list;
let result = null;

const failover = ({ NearestN: nearest, Datacenters: names, Targets: targets }) =>
  [...nearest ? [`the nearest ${nearest}`] : [], ...names ?? [], ...(targets ?? []).map(each => each.Peer ? `peer ${each.Peer}` : each.Datacenter)].join(', ') || '-';

export const page = {
  topics: () => ['queries'],
  title: () => ({ name: 'Prepared queries' }),
  enter: ({ signal, redraw }) => { result = null; list = new Reading(() => get('query', { signal }), redraw); },
  view: place => html`<h1>Prepared queries</h1>${list.follow(place.topic('queries')).view('queries', found => found.length ? html`<div class="scroll"><table class="plain-table"><thead><tr><th>Name</th><th>Service</th><th>Elsewhere if none is healthy</th><td></td></tr></thead><tbody>${found.map(each => html`<tr><td><b>${each.Name || each.ID}</b></td><td>${toService(each.Service.Service)}</td>
      <td>${failover(each.Service.Failover ?? {})}</td><td><button type="button" class="small" @click=${async () => { result = await get(`query/${each.ID}/execute`).catch(failure => ({ error: failure.message })); place.redraw(); }}>Run</button></td></tr>`)}</tbody></table></div>`
      : empty('There are no prepared queries.', '', 'query'))}
    ${result ? html`<section class="card"><h2>Answer</h2><pre class="output" tabindex="0">${JSON.stringify(result, null, 2)}</pre></section>` : ''}`,
};

// One instance of a service: health, address, proxy, meta.
import { datacenter, get, isThisAgent, put } from '../core/api.js';
import { withLocalChecks } from '../core/checks.js';
import { attempt, confirm } from '../core/dialog.js';
import { statusOfTrouble } from '../core/health.js';
import { html } from '../core/html.js';
import { rank, status } from '../core/icons.js';
import { check, lostContact, origin, pairs, Reading, shown, tags, toNode, topicOf, toService, worst } from '../core/parts.js';
import { linkIn } from '../core/router.js';
import { addressOf, banner, statusOf, troublesOf } from './service.js';

let raw;
/** The heading of the part that the address names, until the page has gone there. */
let wanted;

function goToWanted() {
  [...document.querySelectorAll('main h2')].find(heading => heading.textContent === wanted)?.parentElement.scrollIntoView();
  wanted = null;
}

const maintain = row => attempt(() => put(`agent/service/maintenance/${encodeURIComponent(row.id)}?enable=${!row.maintenance}`), row.maintenance ? 'Maintenance has ended.' : `${row.id} is in maintenance.`);

/** Deregisters where it counts: else the agent registers it again. The catalog takes the datacenter from the body only. */
async function deregister(row) {
  const isHere = isThisAgent(row.node), agent = row.checks.find(each => each.id === 'serfHealth');
  const request = isHere ? ['PUT', `agent/service/deregister/${encodeURIComponent(row.id)}`] : ['PUT', 'catalog/deregister', { Datacenter: datacenter.name, Node: row.node, ServiceID: row.id }];
  const text = isHere ? 'It is registered at this agent and is deregistered at once.' : !agent ? 'Its node has no agent. It leaves the catalog.' : agent.status !== 'passing' ? 'Its node does not answer. It leaves the catalog.'
    : `The agent on ${row.node} is alive and will register it again within minutes. Run there: praetor services deregister -id ${row.id}`;
  if (await confirm({ title: `Deregister ${row.id} in ${datacenter.name}?`, action: 'Deregister', request, text })) await attempt(() => put(request[1], request[2]), `${row.id} is deregistered.`);
}

const actions = row => html`${isThisAgent(row.node) ? html`<button type="button" @click=${() => maintain(row)}>${row.maintenance ? 'End maintenance' : 'Maintenance'}</button>` : ''}
  <button type="button" class="danger" @click=${() => deregister(row)}>Deregister</button>`;

/** The instance and its node. Proxies and gateways come with what config entries add to them. */
async function readFields({ name, node, id, peer }, signal) {
  if (peer) return (await get(`health/service/${encodeURIComponent(name)}?peer=${encodeURIComponent(peer)}`, { signal })).find(each => each.Node.Node === node && each.Service.ID === id) ?? { Service: {} };
  const found = await get(`catalog/node-services/${encodeURIComponent(node)}?merge-central-config`, { signal });
  return { Node: found?.Node, Service: found?.Services?.find(each => each.ID === id) ?? {} };
}

/** Those of a node are texts; those of a service have a port. */
const tagged = (title, owner) => Object.entries(owner?.TaggedAddresses ?? {}).map(([tag, to]) => html`<dt>${title}, ${tag}</dt><dd class="mono">${to.Port ? `${to.Address}:${to.Port}` : to.Address ?? to}</dd>`);

const proxy = ({ Mode: mode, Upstreams: upstreams, Expose: expose, Config: config, MeshGateway: gateway } = {}) => pairs(Object.fromEntries([['Mode', mode || 'direct'],
  ...gateway?.Mode ? [['Mesh gateway', gateway.Mode]] : [],
  ...Object.entries(config ?? {}).map(([name, value]) => [`Config.${name}`, typeof value === 'string' ? value : JSON.stringify(value)]),
  ...(upstreams ?? []).map(each => [
    `Calls ${[each.DestinationName, each.DestinationPeer || each.Datacenter].filter(Boolean).join(' in ')}${
      each.DestinationPort ? `, port ${each.DestinationPort}` : ''}`,
    each.LocalBindSocketPath || `${each.LocalBindAddress || '127.0.0.1'}:${each.LocalBindPort}`]),
  ...(expose?.Paths ?? []).map(each => [`Exposes ${each.Path}`, `port ${each.ListenerPort} to ${each.LocalPathPort}`])]));

export const page = {
  topics: ({ values }) => [topicOf('service', values)],
  title: ({ values }) => ({ name: values.id }),
  enter: ({ redraw, values, signal }) => {
    raw = new Reading(() => readFields(values, signal), redraw);
    wanted = { addresses: 'Address', upstreams: 'Proxy', 'exposed-paths': 'Proxy', metadata: 'Meta' }[values.tab];
  },
  view: place => shown(place.topic(topicOf('service', place.values)), place.values.id, ({ rows }) => {
    const { values } = place, [row] = withLocalChecks(place, rows.filter(each => each.node === values.node && each.id === values.id));
    if (!row) return html`<h1>${values.id}</h1><p class="empty">This instance is no longer registered. <span>Other instances: ${toService(values.name, values)}</span></p>`;
    if (wanted && raw.isDone) requestAnimationFrame(goToWanted);
    const troubles = troublesOf(place, rows).filter(each => each.Affected === each.Total);
    return html`<div class="title">${status(worst([statusOf(row), ...troubles.map(statusOfTrouble)]))}
        <h1>${row.id}</h1><span>${toService(row.service, row)} on ${toNode(row.node, row)}</span>${origin(row)}
        ${tags(row.tags)}<span class="gap"></span>
        ${row.peer ? '' : actions(row)}</div>${lostContact(rows)}${troubles.slice(0, 3).map(banner)}
      <section class="stack"><h2>Health</h2>${row.checks.toSorted((a, b) => rank(a.status) - rank(b.status)).map(each => check(each))}${row.checks.length ? '' : html`<p class="dim">It has no checks.</p>`}</section>
      <section class="card"><h2>Address</h2><dl class="facts"><dt>Service</dt><dd class="mono">${addressOf(row)}</dd>${tagged('Service', raw.value?.Service)}
        ${row.ports?.map(each => html`<dt>Port ${each.Name}</dt><dd class="mono">${each.Port}${each.Default && ' (default)'}</dd>`)}
        <dt>Node</dt><dd class="mono">${row.nodeAddress}</dd>${tagged('Node', raw.value?.Node)}<dt>Weights</dt><dd>${row.weights.join(' / ')} (passing / warning)</dd></dl></section>
      ${row.proxy ? html`<section class="card"><h2>Proxy</h2><p>For ${toService(row.proxy, row)}${row.peer ? '' : ', with what config entries add'}</p>${raw.view('the proxy', found => proxy(found.Service.Proxy))}</section>` : ''}
      <section class="card"><h2>Meta</h2>${pairs(row.meta)}</section>
      <details class="card"><summary>All fields as JSON</summary>${raw.view('fields', found => html`<pre class="output" tabindex="0">${JSON.stringify(found.Service, null, 2)}</pre>`)}</details>
      <p><a href=${linkIn(row, 'services', row.service)}>All instances</a></p>`;
  }),
};

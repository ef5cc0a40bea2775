// User events as this agent saw them.
import { facts, get, put, read } from '../core/api.js';
import { attempt, copyButton, show } from '../core/dialog.js';
import { count, textOf } from '../core/format.js';
import { html } from '../core/html.js';
import { empty, hiddenNotice, Reading } from '../core/parts.js';
import { actionColumn, column, numberColumn, Table } from '../core/table.js';

const mostPayload = 400;
/** Each service costs a request. */
const mostServices = 20;
let events;

/** Reads the events, then waits for the next one as long as the page is open. */
async function follow({ signal, redraw }) {
  events = new Reading(async () => {
    const first = await read('event/list', { signal });
    wait(first.index);
    return first;
  }, redraw);
  async function wait(index) {
    while (!signal.aborted) {
      const next = await read(`event/list?index=${index}&wait=5m`, { signal }).catch(() => null);
      // The agent is away, or restarts with other indexes.
      if (!next) { index = 0; await new Promise(done => setTimeout(done, 3000)); continue; }
      ({ index } = next);
      events.value = next;
      redraw();
    }
  }
}

/** Says how many living agents would take an event. They compare the ids of their services, and tags only together with a service. */
async function audience({ node, service, tag }) {
  const matching = (path, field, pattern, more = '') => get(`${path}?${new URLSearchParams({ filter: `${more}${field} matches \`${pattern || '.'}\`` })}`);
  let nodes = await matching('health/state/passing', 'Node', node, 'CheckID == serfHealth and '), names = [];
  if (service) {
    names = Object.keys(await matching('catalog/services', 'ServiceID', service));
    const instances = await Promise.all(names.slice(0, mostServices).map(name => matching(`catalog/service/${encodeURIComponent(name)}`, 'ServiceID', service)));
    const tags = new RegExp(tag), hosts = new Set(instances.flat().filter(each => !tag || each.ServiceTags?.some(name => tags.test(name))).map(each => each.Node));
    nodes = nodes.filter(each => hosts.has(each.Node));
  }
  return `${names.length > mostServices ? 'At least ' : ''}${count(nodes.length, 'node matches', 'nodes match')} now${facts.aclsEnabled ? ', as far as your token sees' : ''}.`;
}

const fire = () => show('Fire an event', close => {
  const wanted = { node: '', service: '', tag: '' }, matches = document.createElement('output');
  const counted = new Reading(() => audience(wanted), () => { matches.textContent = counted.failure?.message ?? counted.value; });
  let timer = 0;
  const recount = ({ target }) => { wanted[target.name] = target.value; clearTimeout(timer); timer = setTimeout(() => counted.start(), 300); };
  const size = event => { event.target.closest('form').querySelector('.size').textContent = `${new TextEncoder().encode(event.target.value).length} of about ${mostPayload} bytes`; };
  return html`<label>Name<input name="name" autofocus required></label><label>Payload<textarea name="payload" rows="3" @input=${size}></textarea></label><p class="size dim"></p>
    <label>Only nodes (regular expression)<input name="node" @input=${recount}></label><label>Only with service<input name="service" @input=${recount}></label><label>Only with tag<input name="tag" @input=${recount}></label>
    ${matches}
    <footer><button type="button" @click=${() => close()}>Cancel</button><button type="submit" class="main" @click=${async event => {
      const { name, payload, ...filters } = Object.fromEntries(new FormData(event.target.closest('form')));
      if (name && await attempt(() => put(`event/fire/${encodeURIComponent(name)}?${new URLSearchParams(Object.entries(filters).filter(([, value]) => value))}`, payload), `${name} is on its way.`)) close();
    }}>Fire</button></footer>`;
});

const rowOf = each => ({
  ...each, payload: each.Payload ? textOf(each.Payload) ?? `${each.Payload} (base64)` : '',
  filters: [each.NodeFilter && `node ${each.NodeFilter}`, each.ServiceFilter && `service ${each.ServiceFilter}`, each.TagFilter && `tag ${each.TagFilter}`].filter(Boolean).join(', '),
});

const table = new Table({
  label: 'Events', key: 'ID',
  columns: [column('Name', 'Name', 110, 1), column('payload', 'Payload', 150, 3, row => html`<code>${row.payload}</code>`), column('filters', 'Filters', 110, 1), numberColumn('LTime', 'Number', 72),
    actionColumn(64, row => row.payload && copyButton(row.payload))],
});

export const page = {
  isFull: true,
  title: () => ({ name: 'Events' }),
  enter: follow,
  view: () => html`<div class="title"><h1>Events</h1><span class="dim">The last 256 that ${facts.node} saw.</span><span class="gap"></span><button type="button" class="main" @click=${fire}>Fire an event</button></div>
    ${events.view('events', ({ value, isFiltered }) => value.length ? html`${table.set(value.map(rowOf).reverse())}${isFiltered ? hiddenNotice('event') : ''}`
      : empty('No event since this agent started.', 'praetor event -name deploy v42', 'event'))}`,
};

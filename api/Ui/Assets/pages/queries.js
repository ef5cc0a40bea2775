// Prepared queries.
import { del, get, post, put } from '../core/api.js';
import { editor } from '../core/code.js';
import { Edit, orMissing } from '../core/conflict.js';
import { attempt, confirm, show } from '../core/dialog.js';
import { html } from '../core/html.js';
import { empty, filterBox, filtered, Reading, readList, toService } from '../core/parts.js';
import { redraw as drawAgain } from '../core/store.js';
import { actionColumn, column, Table } from '../core/table.js';

const template = { Name: 'web', Service: { Service: 'web', Failover: { NearestN: 2 } } };
let list, result;

const failover = ({ NearestN: nearest, Datacenters: names, Targets: targets }) =>
  [...nearest ? [`the nearest ${nearest}`] : [], ...names ?? [], ...(targets ?? []).map(each => each.Peer ? `peer ${each.Peer}` : each.Datacenter)].join(', ') || '-';

/** A token that this person may not read is not written back as its placeholder. */
const versionOf = ({ ID, CreateIndex, ModifyIndex: index, ...query }) =>
  ({ index, value: query.Token === '<hidden>' ? { ...query, Token: '' } : query });

const editOf = query => new Edit('This query', versionOf(query), async () => {
  const [stored] = await orMissing(get(`query/${query.ID}`)) ?? [];
  return stored ? versionOf(stored) : { index: 0, value: null };
}, true);

function edit(query) {
  const { ID: id } = query, version = editOf(query), asText = value => JSON.stringify(value, null, 2);
  let text = asText(version.seen.value);
  const field = editor({ text, language: 'json', label: 'Definition', changed: next => { text = next; } });
  const write = async () => {
    await (id ? version.save(index => put(`query/${id}?cas=${index}`, text)) : post('query', text));
    // The next action begins with the row, which must have this version.
    await list.start();
  };
  return show(id ? 'Change the query' : 'New query', (close, draw) => html`
    ${query.Token === '<hidden>' && html`<p class="banner">It has a token that you may not read.
      Saving removes it, unless you enter it again.</p>`}${field}
    ${version.view(() => JSON.parse(text), value => { field.replace(asText(value)); draw(); }, draw)}
    <footer><button type="button" @click=${() => close()}>Cancel</button>
    <button type="button" class="main" @click=${async () => await attempt(write, 'The query is saved.') ? close() : draw()}>Save</button>
    </footer>`, { isWide: true });
}

async function remove(query) {
  const target = index => `query/${query.ID}?cas=${index}`, request = ['DELETE', target(query.ModifyIndex)];
  const text = 'Its name is no longer found, by HTTP and by DNS.';
  if (!await confirm({ title: `Delete ${query.Name || query.ID}?`, action: 'Delete', request, text })) return;
  await attempt(() => editOf(query).remove(index => del(target(index))), 'The query is deleted.');
}

function buttons({ query }) {
  const ask = verb => () => { result = new Reading(() => get(`query/${encodeURIComponent(query.Name || query.ID)}/${verb}`), drawAgain); };
  const actions = { Run: ask('execute'), Explain: ask('explain'), Edit: () => edit(query), Delete: () => remove(query) };
  return Object.entries(actions).map(([title, run]) => html` <button type="button" class="small" @click=${run}>${title}</button>`);
}

const rowOf = query => ({ query, name: query.Name || query.ID, service: query.Service.Service, failover: failover(query.Service.Failover ?? {}) });

const table = new Table({
  label: 'Prepared queries', key: 'name',
  columns: [column('name', 'Name', 110, 1), column('service', 'Service', 110, 1, row => toService(row.service)), column('failover', 'Failover', 180, 1), actionColumn(220, buttons)],
});

export const page = {
  topics: () => ['queries'],
  title: () => ({ name: 'Prepared queries' }),
  enter: place => { result = null; list = readList(place, 'query', rowOf, 'query'); },
  view: place => html`<div class="title"><h1>Prepared queries</h1>${filterBox(place, { hint: 'name or service' })}<span class="gap"></span><button type="button" class="main" @click=${() => edit(template)}>New query</button></div>
    ${list.follow(place.topic('queries')).view('queries', found => found.length ? filtered(table, found, ['name', 'service'], 'query') : empty('There are no prepared queries.', '', 'query'))}${list.value?.notice}
    ${result ? html`<section class="card"><h2>Answer</h2>${result.view('the answer', found => html`<pre class="output" tabindex="0">${JSON.stringify(found, null, 2)}</pre>`)}</section>` : ''}`,
};
